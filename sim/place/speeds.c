/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/place/speeds.h"

uint64_t
speeds_end (const struct speeds *speeds, uint32_t node, uint64_t now, uint64_t work_us)
{
  uint64_t factor = 1;
  for (const struct speed_change *c = speeds->changes; c < speeds->changes + speeds->count; c++)
    {
      if (c->node != node)
        continue;
      if (c->time_us >= now + work_us * factor)
        break;
      if (c->time_us > now)
        {
          work_us -= (c->time_us - now) / factor;
          now = c->time_us;
        }
      factor = factor == 1 ? SLOW_FACTOR : 1;
    }
  return now + work_us * factor;
}
