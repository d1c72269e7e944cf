/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Memory from the kernel as counted buffers, so that out-of-line data is not copied.  */
#ifndef DR_MACH_MEMORY_H
#define DR_MACH_MEMORY_H

#include "core/base/buf.h"
#include "mach/limits.h"

#include <mach.h>

/* A received message's contents from this size on get pages of their own.  These can be sent out of
   line without a copy.  */
#define PAGES_FROM_BYTES 16384

/* Returns a buffer over BYTES of memory at ADDRESS, which came out of line in a message.  The last
   drop returns the memory to the kernel.  NULL: no memory, and the caller still owns the memory at
   ADDRESS.  */
struct dr_buf *memory_wrap (vm_address_t address, vm_size_t bytes);

/* Undoes memory_wrap.  The caller owns the memory again, and no other reference to BUFFER may
   exist.  */
void memory_unwrap (struct dr_buf *buffer);

/* Returns the size of the pages in which BYTES at ADDRESS lie.  */
static inline uint64_t
memory_page_bytes (vm_address_t address, vm_size_t bytes)
{
  return round_page (address + bytes) - trunc_page (address);
}

/* Returns the size of the pages of all buffers that memory_wrap has made and that still exist.  */
uint64_t memory_wrapped_bytes (void);

/* Returns BYTES of page-aligned memory as a buffer with one reference, or NULL.  Its contents are
   undefined: an earlier message may be in it.  */
struct dr_buf *memory_new (vm_size_t bytes);

/* Allocates BYTES of zeros, as vm_allocate does.  The caller deallocates them, which frees the
   pages of a long block at once.  */
kern_return_t memory_allocate (vm_address_t *address, vm_size_t bytes);

#endif
