/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/walks.h"

#include "mach/limits.h"

#include <sys/param.h>

/* Returns the time of a walk and its pause on a slow machine.  A request that takes longer waits
   for a page, and must not hold up the peer's other objects.  */
static uint64_t
longest_turn_us (uint64_t pages)
{
  return pages * WALKS_PAGE_NS * WALKS_PART / 1000;
}

uint64_t
walks_begin (struct walks *walks, uint64_t now_us, uint64_t pages)
{
  if (now_us < walks->next_us)
    return MIN (walks->next_us - now_us, WALKS_LOOK_US);
  walks->next_us = now_us + longest_turn_us (pages);
  return 0;
}

void
walks_end (struct walks *walks, uint64_t began_us, uint64_t now_us, uint64_t pages)
{
  uint64_t turn_us = (now_us - began_us) * WALKS_PART;

  if (turn_us < longest_turn_us (pages))
    walks->next_us = began_us + turn_us;
}
