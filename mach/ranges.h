/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A set of offsets in bounded memory.  It may hold more offsets than were added, but never fewer.
   A range is from FROM up to TO, without TO.  */
#ifndef DR_MACH_RANGES_H
#define DR_MACH_RANGES_H

#include "mach/limits.h"

#include <stdbool.h>
#include <stdint.h>

struct range
{
  uint64_t from, to;
};

/* All zero at first.  The ranges are in order, and do not touch.  */
struct ranges
{
  unsigned count;
  struct range at[RANGES_MAX + 1]; /* the last one is used only within ranges_add */
};

/* Adds a range.  If there would be more than RANGES_MAX, the narrowest gap is added too.  */
void ranges_add (struct ranges *ranges, uint64_t from, uint64_t to);

bool ranges_overlap (const struct ranges *ranges, uint64_t from, uint64_t to);

/* Returns how many offsets the set has.  */
uint64_t ranges_size (const struct ranges *ranges);

/* Returns the first range from FROM on that is in RANGES and not in EXCEPT.  It is empty if there
   is none.  */
struct range ranges_next (const struct ranges *ranges, const struct ranges *except, uint64_t from);

#endif
