/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "heap.h"

#include <mach.h>

enum { KEPT_PART = 4 };

uint64_t
heap_machine_bytes (void)
{
  struct vm_statistics memory;
  if (vm_statistics (mach_task_self (), &memory))
    return 0;
  return ((uint64_t)memory.free_count + memory.active_count + memory.inactive_count
          + memory.wire_count)
         * memory.pagesize;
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
