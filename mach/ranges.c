/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/ranges.h"

#include <string.h>

/* Returns the first range that ends after OFFSET, or NULL.  */
static const struct range *
first_after (const struct ranges *ranges, uint64_t offset)
{
  for (const struct range *range = ranges->at; range < ranges->at + ranges->count; range++)
    if (range->to > offset)
      return range;
  return NULL;
}

/* Puts RANGE in the place of the ranges from index FIRST up to END, without END.  */
static void
replace (struct ranges *ranges, unsigned first, unsigned end, struct range range)
{
  memmove (ranges->at + first + 1, ranges->at + end, (ranges->count - end) * sizeof range);
  ranges->at[first] = range;
  ranges->count = ranges->count + 1 - (end - first);
}

static void
close_narrowest_gap (struct ranges *ranges)
{
  const struct range *at = ranges->at;
  unsigned best = 0;

  for (unsigned i = 1; i + 1 < ranges->count; i++)
    if (at[i + 1].from - at[i].to < at[best + 1].from - at[best].to)
      best = i;
  replace (ranges, best, best + 2, (struct range){ at[best].from, at[best + 1].to });
}

void
ranges_add (struct ranges *ranges, uint64_t from, uint64_t to)
{
  const struct range *at = ranges->at;
  unsigned first = 0, end;

  if (from >= to)
    return;
  while (first < ranges->count && at[first].to < from)
    first++;
  for (end = first; end < ranges->count && at[end].from <= to; end++)
    {
      from = at[end].from < from ? at[end].from : from;
      to = at[end].to > to ? at[end].to : to;
    }
  replace (ranges, first, end, (struct range){ from, to });
  if (ranges->count > RANGES_MAX)
    close_narrowest_gap (ranges);
}

bool
ranges_overlap (const struct ranges *ranges, uint64_t from, uint64_t to)
{
  const struct range *range = first_after (ranges, from);

  return range != NULL && range->from < to && from < to;
}

uint64_t
ranges_size (const struct ranges *ranges)
{
  uint64_t size = 0;

  for (unsigned i = 0; i < ranges->count; i++)
    size += ranges->at[i].to - ranges->at[i].from;
  return size;
}

struct range
ranges_next (const struct ranges *ranges, const struct ranges *except, uint64_t from)
{
  const struct range *range, *hole;

  while ((range = first_after (ranges, from)) != NULL)
    {
      from = range->from > from ? range->from : from;
      hole = first_after (except, from);
      if (hole == NULL || hole->from >= range->to)
        return (struct range){ from, range->to };
      if (hole->from > from)
        return (struct range){ from, hole->from };
      from = hole->to;
    }
  return (struct range){ 0, 0 };
}
