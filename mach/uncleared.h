/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Memory for a caller that overwrites all of it at once.

   Each page of vm_allocate costs a fault, and the kernel clears it.  Under emulation that takes
   seven times as long as filling the page.  The kernel's allocator for drivers does neither.  */
#ifndef DR_MACH_UNCLEARED_H
#define DR_MACH_UNCLEARED_H

#include "mach/limits.h"

#include <mach.h>
#include <mach/gnumach.h>
#include <mach/mach_host.h>
#include <stddef.h>

/* Returns BYTES of ordinary memory, which the caller frees by vm_deallocate.  The pages hold old
   data of other tasks, so the caller must overwrite every byte before anybody else sees them.  HOST
   is the privileged host port, and stays the caller's.  NULL: HOST is null, BYTES is outside the
   limits or no multiple of a page, or the kernel has no such block.  Use vm_allocate then.
   A wired thread (thread_wire) may not call this: the kernel would panic instead of failing.  */
static inline void *
uncleared_allocate (mach_port_t host, vm_size_t bytes)
{
  const rpc_phys_addr_t below = (rpc_phys_addr_t)1 << 32;
  mach_port_t self = mach_task_self ();
  rpc_phys_addr_t physical;
  vm_address_t address;

  if (host == MACH_PORT_NULL || bytes < UNCLEARED_BYTES_MIN || bytes > UNCLEARED_BYTES_MAX
      || bytes % vm_page_size != 0
      || vm_allocate_contiguous (host, self, &address, &physical, bytes, 0, below, 0)
             != KERN_SUCCESS)
    return NULL;
  vm_wire (host, self, address, bytes, VM_PROT_NONE);
  return (void *)address;
}

#endif
