/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel copies all regions of a task in one step, and panics if they do not fit.  So a fork
   looks first.  A count takes a call for each region, so an upper bound serves while it can.  */
#include "regions.h"

enum {
  REGION_BYTES = 400, /* of the kernel's memory, for a map entry and its object */
  REGIONS_FEW = 1024, /* always fit into the kernel's reserve */
  REGIONS_PER_CHANGE = 2
};

static unsigned long regions_at_most; /* atomic */

void
regions_note_change (void)
{
  __atomic_add_fetch (&regions_at_most, REGIONS_PER_CHANGE, __ATOMIC_RELAXED);
}

bool
regions_allow_fork (void)
{
  unsigned long bound = __atomic_load_n (&regions_at_most, __ATOMIC_RELAXED), count = 0;
  struct vm_statistics memory;

  if (bound <= REGIONS_FEW || vm_statistics (mach_task_self (), &memory))
    return true;
  /* Half of the memory stays for other programs, which may run before the fork.  */
  unsigned long room = REGIONS_FEW + memory.free_count * POSIX_PAGE_SIZE / 2 / REGION_BYTES;
  if (bound <= room)
    return true;
  for (struct region at = {}; region_from (at.end, &at);)
    if (++count > room)
      return false;
  /* The bound stays if another thread has changed it meanwhile.  */
  __atomic_compare_exchange_n (&regions_at_most, &bound, count, false, __ATOMIC_RELAXED,
                               __ATOMIC_RELAXED);
  return true;
}
