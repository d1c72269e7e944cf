/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When the nodes of a world are slow.  A slow node does all work more slowly, also the work that it
   has begun before.  */
#ifndef SIM_PLACE_SPEEDS_H
#define SIM_PLACE_SPEEDS_H

#include <stdbool.h>
#include <stdint.h>

#define SLOW_FACTOR 5u
#define SPEED_CHANGES_MAX 40u

struct speeds
{
  /* At `time_us` the node becomes slow, or fast again if it was slow.  Sorted by time.  */
  struct speed_change
  {
    uint64_t time_us;
    uint32_t node;
  } changes[SPEED_CHANGES_MAX];
  uint32_t count;
};

/* Returns when NODE has done the work that it begins at NOW, and that takes a fast node
   WORK_US.  */
uint64_t speeds_end (const struct speeds *speeds, uint32_t node, uint64_t now, uint64_t work_us);

#endif
