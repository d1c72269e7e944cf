/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Loads a static ELF64 program into another task.  The exec server uses this, and so does the first
   task, which starts servers before there is an exec server.  */
#ifndef DROVE_ELF_LOAD_H
#define DROVE_ELF_LOAD_H

#include <stddef.h>
#include <stdint.h>
#include <mach.h>

/* A program's file.  */
struct elf_source
{
  /* Reads at most WANT bytes at OFFSET, fewer at the end of the file.  *DATA is new memory of *GOT
     bytes, which the caller frees with vm_deallocate.  Returns 0 or an RPC error.  */
  int (*read) (void *cookie, uint64_t offset, size_t want, vm_address_t *data, size_t *got);
  /* May be NULL.  Maps SIZE bytes at OFFSET, in whole pages, to ADDRESS in TASK, where nothing is
     mapped yet.  The mapping is a private copy, and its pages are read when they are touched.
     After an error nothing is mapped; HURD_EOPNOTSUPP tells the caller to read instead.  */
  int (*map) (void *cookie, uint64_t offset, size_t size, mach_port_t task, vm_address_t address,
              vm_prot_t protection);
  void *cookie;
};

struct elf_program
{
  vm_address_t entry;
  vm_address_t phdr;   /* the program headers in the program's memory; 0 if they are not loaded */
  vm_size_t phdr_size; /* bytes */
};

/* Programs with more program headers, or with higher addresses, are refused.  */
#define ELF_MAX_PHDRS 64
#define ELF_ADDRESS_LIMIT UINT64_C (0x7f0000000000)

/* Maps all loadable segments of SOURCE into TASK, whose memory must be free there.  This task reads
   only what cannot be mapped, because a pager may fail.  Returns 0, HURD_ENOEXEC if the file is not
   a static x86-64 program or has another version of our C library, HURD_ENOMEM if it exceeds
   ADDRESS_SPACE_BYTES_MAX, or the error of a read or of the kernel.  After a failure TASK has a
   part of the program, and the caller should terminate it.  */
int elf_load (mach_port_t task, const struct elf_source *source, struct elf_program *program);

/* Makes a source that reads from this task's memory.  The memory at IMAGE must exist while the
   source is used.  */
struct elf_memory
{
  const void *image;
  size_t size;
};
struct elf_source elf_source_memory (struct elf_memory *memory);
/* Makes a source that reads from an open file.  The port stays the caller's.  */
struct elf_source elf_source_file (mach_port_t *file);

#endif
