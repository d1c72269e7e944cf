/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/place/ideal.h"

#include <stdbool.h>
#include <stdlib.h>

#include "core/base/status.h"
#include "sim/place/events.h"

enum { ARRIVAL, END, CHANGE };

/* Returns a fast node with a free slot, else a slow one if USE_SLOW.  Returns NODES if there is
   none.  */
static uint32_t
best_node (const uint32_t *busy, const bool *slow, uint32_t nodes, uint32_t slots, bool use_slow)
{
  uint32_t best = nodes;
  for (uint32_t i = 0; i < nodes; i++)
    if (busy[i] < slots && !slow[i])
      return i;
    else if (busy[i] < slots && use_slow)
      best = i;
  return best;
}

double
ideal_average (const struct ideal_job *jobs, uint32_t jobs_count, const struct speeds *speeds,
               uint32_t nodes, uint32_t slots, bool use_slow)
{
  struct events events = {};
  uint32_t *busy = calloc (nodes, sizeof *busy);
  bool *slow = calloc (nodes, sizeof *slow);
  uint32_t arrived = 0, started = 0, node;
  uint64_t total = 0;
  dr_assert (busy && slow);
  for (uint32_t i = 0; i < jobs_count; i++)
    events_add (&events, (struct event){ .time = jobs[i].arrives_us, .kind = ARRIVAL });
  for (uint32_t i = 0; i < speeds->count; i++)
    events_add (&events, (struct event){ .time = speeds->changes[i].time_us,
                                         .kind = CHANGE,
                                         .node = speeds->changes[i].node });
  while (events.count)
    {
      struct event e = events_take (&events);
      if (e.kind == ARRIVAL)
        arrived++;
      else if (e.kind == END)
        busy[e.node]--;
      else
        slow[e.node] = !slow[e.node];
      while (started < arrived && (node = best_node (busy, slow, nodes, slots, use_slow)) < nodes)
        {
          uint64_t end = speeds_end (speeds, node, e.time, jobs[started].length_us);
          total += end - jobs[started++].arrives_us;
          busy[node]++;
          events_add (&events, (struct event){ .time = end, .kind = END, .node = node });
        }
    }
  free (events.heap);
  free (busy);
  free (slow);
  return started ? (double)total / started : 0;
}
