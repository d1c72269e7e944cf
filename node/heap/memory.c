/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "heap.h"

#include "mach/machine_bytes.h"

#include <mach.h>

enum { KEPT_PART = 4 };

uint64_t
heap_machine_bytes (void)
{
  static _Atomic uint64_t bytes; /* it never changes, and each growth of a disk asks */

  if (bytes == 0)
    bytes = machine_bytes ();
  return bytes;
}

uint64_t
heap_spare_bytes (void)
{
  struct vm_statistics memory;
  if (vm_statistics (mach_task_self (), &memory))
    return 0;
  uint64_t free_bytes = (uint64_t)memory.free_count * memory.pagesize;
  uint64_t kept = heap_machine_bytes () / KEPT_PART;
  return free_bytes > kept ? free_bytes - kept : 0;
}
