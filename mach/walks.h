/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One peer's share of the kernel's time for long lock requests.

   The kernel walks through every offset of a lock request, even in an empty object.  It runs
   nothing else meanwhile.  So a pause follows each long walk, and the walks of one peer take at
   most 1 / WALKS_PART of the time.  Times are microseconds of one monotonic clock.  */
#ifndef DR_MACH_WALKS_H
#define DR_MACH_WALKS_H

#include <stdint.h>

/* All zero at first.  */
struct walks
{
  uint64_t next_us; /* when the next walk may begin */
};

/* Begins a walk through PAGES, and returns 0.  If the share is used up, nothing begins.  The result
   is then the time after which the caller asks again.  */
uint64_t walks_begin (struct walks *walks, uint64_t now_us, uint64_t pages);

/* Ends the walk through PAGES that began at BEGAN_US.  */
void walks_end (struct walks *walks, uint64_t began_us, uint64_t now_us, uint64_t pages);

#endif
