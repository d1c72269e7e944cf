/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>

#include "sim/place/state.h"

void
violate (struct world *w, const char *which, const char *what, uint64_t a, uint64_t b)
{
  if (w->failed)
    return;
  w->failed = true;
  snprintf (w->result->violated, sizeof w->result->violated, "%s", which);
  snprintf (w->result->what, sizeof w->result->what, "%s (%llu, %llu) at %llu us", what,
            (unsigned long long)a, (unsigned long long)b, (unsigned long long)w->now);
}

/* A pulse may still come in time when the node has become slow.  The next one does not.  */
void
check_action (struct world *w, uint32_t number, const struct place_action *action)
{
  uint64_t since = w->nodes[number].slow_since;
  bool grants = action->kind == PLACE_START
                    ? action->peer == PLACE_HERE
                    : action->kind == PLACE_SEND && place_is_offer (&action->message);
  if (grants && since != NEVER && w->now > since + 2 * LATE_US)
    violate (w, "S5", "a slow node grants a slot", number, since);
}

void
check_idle (struct world *w)
{
  uint64_t idle = NEVER, waiting = NEVER, hang_ends = NEVER;
  if (w->now < w->no_idling_before)
    return;
  for (uint32_t i = 0; i < w->o->nodes; i++)
    {
      const struct node *n = &w->nodes[i];
      if (n->hangs_until && w->now < n->hangs_until + 2 * HANG_US)
        {
          hang_ends = earlier (hang_ends, n->hangs_until + 2 * HANG_US);
          continue;
        }
      idle = earlier (idle, n->idle_since);
      waiting = earlier (waiting, n->waiting_since);
    }
  uint64_t both = idle > waiting ? idle : waiting;
  if (both != NEVER && w->now > both + 2 * ROUND_TRIP_US)
    violate (w, "S3", "a slot is idle beside a waiting job", idle, waiting);
  w->no_idling_before = earlier (hang_ends, earlier (both, w->now) + 2 * ROUND_TRIP_US);
}

void
check_end (struct world *w)
{
  struct place_counts c;
  for (uint32_t i = 0; i < w->o->nodes; i++)
    {
      if (!w->nodes[i].engine)
        continue;
      place_count (w->nodes[i].engine, w->now, &c);
      if (c.slots_busy || c.slots_offered || c.jobs_waiting || c.jobs_running)
        violate (w, "S4", "slots or jobs are left", i, c.slots_busy + c.slots_offered);
    }
  for (uint32_t i = 0; i < w->o->jobs; i++)
    if (w->jobs[i].state != JOB_ENDED && w->jobs[i].state != JOB_LOST)
      violate (w, "S2", "a job never ended", i, w->jobs[i].state);
}
