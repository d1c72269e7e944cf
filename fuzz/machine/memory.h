/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory of two tasks, in counted pages.  Our own pages exist: freed ones are poisoned, and
   freeing a page twice ends the run.  Of the other task's pages there is a record only: their
   addresses, protections and written contents.  Pages are small, so that an input can fill
   several.  */
#ifndef FUZZ_MACHINE_MEMORY_H
#define FUZZ_MACHINE_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <mach.h>

enum {
  MACHINE_SELF = 1,
  MACHINE_OTHER = 2,
  MACHINE_PAGE_BYTES = 256,
  MACHINE_OWN_BYTES_MAX = 1 << 18
};

/* The highest address of the other task.  */
#define MACHINE_OTHER_LIMIT UINT64_C (0x800000000000)

struct machine_range
{
  uint64_t start, bytes;
  vm_prot_t protection;
};

/* Frees everything.  After CALLS successful calls the next one fails for want of memory; 0: none
   fails.  */
void machine_memory_begin (unsigned calls);
/* Returns the number of our pages.  */
size_t machine_own_pages (void);
/* Allocates zeroed memory of ours; never fails.  */
void *machine_own_new (size_t bytes);
/* MEMORY, from machine_own_new, belongs to a pager that can fail.  Only mach_memory_copy may
   touch it.  */
void machine_own_foreign (void *memory);

/* Begins a new other task, without memory.  */
void machine_other_begin (void);
/* Returns range number I of the other task; NULL after the last one.  */
const struct machine_range *machine_other (unsigned i);
/* Maps memory into the other task as vm_map does.  False: something is there.  */
bool machine_other_put (uint64_t start, const void *data, size_t data_bytes, uint64_t bytes,
                        vm_prot_t protection);
/* Reads one byte of the other task, which must exist.  */
uint8_t machine_other_byte (uint64_t address);

#endif
