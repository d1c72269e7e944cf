/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/place/world.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/heap.h"
#include "core/base/random.h"
#include "sim/place/ideal.h"
#include "sim/place/state.h"

static void *
new_array (size_t count, size_t bytes)
{
  void *p = calloc (count, bytes);
  dr_assert (p);
  return p;
}

static uint64_t
below (struct world *w, uint64_t limit)
{
  return dr_random (&w->random) % limit;
}

/* Returns an exponentially distributed number with this MEAN, at least 1.  */
static uint64_t
spread (uint64_t *random, double mean)
{
  double u = (double)(dr_random (random) >> 11) / 9007199254740992.0;
  return (uint64_t)(-mean * log (1 - u)) + 1;
}

/* Returns the time at which a message sent now by node FROM reaches node TO.  */
static uint64_t
arrival (struct world *w, uint32_t from, uint32_t to)
{
  uint64_t *last = &w->last_arrival[(uint64_t)from * w->o->nodes + to];
  uint64_t time = w->now + ONE_WAY_MIN_US + below (w, ONE_WAY_MAX_US - ONE_WAY_MIN_US + 1);
  if (w->now < w->nodes[to].hangs_until)
    time += HANG_US;
  return *last = time > *last ? time : *last;
}

/* --- Programs and jobs --- */

static void drain (struct world *w, uint32_t number);

static void
job_over (struct world *w, uint64_t job, enum job_state state)
{
  struct job *j = &w->jobs[job];
  if (j->state != JOB_ALIVE)
    violate (w, "S2", "a job ended twice", job, j->state);
  j->state = state;
  w->jobs_open--;
  if (state == JOB_LOST)
    w->result->lost++;
  else
    {
      w->total_us += w->now - j->arrived;
      w->ended++;
    }
}

static void
home_learns_end (void *world, const struct event *e)
{
  struct world *w = world;
  struct node *home = &w->nodes[e->node];
  if (!home->engine || home->session != e->session || w->jobs[e->job].state != JOB_ALIVE)
    return;
  job_over (w, e->job, JOB_ENDED);
  place_job_ended (home->engine, w->now, e->job);
  drain (w, e->node);
}

static struct program *
program_of (struct world *w, uint32_t number, uint64_t grant)
{
  for (uint32_t i = 0; i < w->o->slots; i++)
    if (w->nodes[number].programs[i].runs && w->nodes[number].programs[i].grant == grant)
      return &w->nodes[number].programs[i];
  return NULL;
}

static void
program_ends (void *world, const struct event *e)
{
  struct world *w = world;
  struct node *n = &w->nodes[e->node];
  struct program *program = program_of (w, e->node, e->grant);
  if (!n->engine || n->session != e->session || !program)
    return;
  program->runs = false;
  events_add (&w->events, (struct event){ .time = program->home == e->node
                                                      ? w->now
                                                      : arrival (w, e->node, program->home),
                                          .happen = home_learns_end,
                                          .node = program->home,
                                          .session = program->home_session,
                                          .job = program->job });
  place_slot_free (n->engine, w->now, e->grant);
  drain (w, e->node);
}

/* Node PEER's request to run a job in a slot arrives.  It is ignored if PEER does not hold the
   slot.  */
static void
program_starts (void *world, const struct event *e)
{
  struct world *w = world;
  struct node *n = &w->nodes[e->node];
  uint64_t grant = e->grant & UINT32_MAX;
  uint32_t running = 0, i = 0;
  if (!n->engine || n->session != e->grant >> 32 || w->nodes[e->peer].session != e->session
      || !place_may_start (n->engine, e->peer == e->node ? PLACE_HERE : e->peer, grant))
    return;
  for (uint32_t k = 0; k < w->o->slots; k++)
    running += n->programs[k].runs;
  if (running >= w->o->slots || program_of (w, e->node, grant))
    {
      violate (w, "S1", "two programs have one slot", e->node, grant);
      return;
    }
  while (n->programs[i].runs)
    i++;
  n->programs[i] = (struct program){
    .job = e->job, .grant = grant, .home = e->peer, .home_session = e->session, .runs = true
  };
  events_add (&w->events, (struct event){ .time = speeds_end (&w->speeds, e->node, w->now,
                                                              w->jobs[e->job].length_us),
                                          .happen = program_ends,
                                          .node = e->node,
                                          .session = n->session,
                                          .grant = grant });
}

/* --- The network --- */

/* The slot GRANT of PEER is gone, and the job of node NUMBER that was to get it waits again.  */
static void
wait_again (struct world *w, uint32_t number, uint32_t peer, uint64_t grant)
{
  for (uint32_t i = 0; i < w->o->jobs; i++)
    {
      struct job *j = &w->jobs[i];
      if (j->home == number && j->state == JOB_ALIVE && j->waits_since == NEVER && j->peer == peer
          && j->grant == grant)
        j->waits_since = w->now;
    }
}

static void
message_arrives (void *world, const struct event *e)
{
  struct world *w = world;
  struct node *n = &w->nodes[e->node];
  struct place_message message = { .kind = e->kind, .want = (uint32_t)e->want, .grant = e->grant };
  if (!n->engine || n->session + w->nodes[e->peer].session != e->session)
    return;
  w->result->messages++;
  if (place_message (n->engine, w->now, e->peer, &message) == DR_PEER_FAULT)
    violate (w, "S0", "an honest message was called a fault", e->kind, e->grant);
  if (e->kind == PLACE_GONE)
    wait_again (w, e->node, e->peer, e->grant);
  drain (w, e->node);
}

static uint64_t
longest_wait (const struct world *w, uint32_t number)
{
  uint64_t since = NEVER;
  for (uint32_t i = 0; i < w->o->jobs; i++)
    if (w->jobs[i].home == number && w->jobs[i].state == JOB_ALIVE
        && w->jobs[i].waits_since < since)
      since = w->jobs[i].waits_since;
  return since;
}

static void
carry_out (struct world *w, uint32_t number, const struct place_action *a)
{
  const struct node *n = &w->nodes[number];
  switch (a->kind)
    {
    case PLACE_SEND:
      events_add (&w->events, (struct event){ .time = arrival (w, number, a->peer),
                                              .happen = message_arrives,
                                              .node = a->peer,
                                              .peer = number,
                                              .session = n->session + w->nodes[a->peer].session,
                                              .kind = a->message.kind,
                                              .want = a->message.want,
                                              .grant = a->message.grant });
      break;
    case PLACE_START:
      {
        uint32_t where = a->peer == PLACE_HERE ? number : a->peer;
        w->jobs[a->job].waits_since = NEVER;
        w->jobs[a->job].peer = a->peer;
        w->jobs[a->job].grant = a->grant;
        events_add (&w->events,
                    (struct event){ .time = where == number ? w->now : arrival (w, number, where),
                                    .happen = program_starts,
                                    .node = where,
                                    .peer = number,
                                    .session = n->session,
                                    .job = a->job,
                                    .grant = w->nodes[where].session << 32 | a->grant });
        break;
      }
    case PLACE_LOST:
      job_over (w, a->job, JOB_LOST);
      break;
    case PLACE_END:
      events_add (&w->events, (struct event){ .time = w->now,
                                              .happen = program_ends,
                                              .node = number,
                                              .session = n->session,
                                              .grant = a->grant });
    }
}

static void
drain (struct world *w, uint32_t number)
{
  struct node *n = &w->nodes[number];
  struct place_action a;
  while (place_next (n->engine, &a))
    {
      check_action (w, number, &a);
      carry_out (w, number, &a);
    }
  struct place_counts c;
  place_count (n->engine, w->now, &c);
  bool idle = !c.slow && n->slow_since == NEVER
              && c.slots + c.slots_spare > c.slots_offered + c.slots_busy;
  n->idle_since = !idle ? NEVER : n->idle_since == NEVER ? w->now : n->idle_since;
  n->waiting_since = c.jobs_waiting ? longest_wait (w, number) : NEVER;
  w->no_deadline_before = earlier (w->no_deadline_before, place_deadline (n->engine));
}

/* A slow node runs the thread that gives the pulse as seldom as it runs its programs.  */
static void
pulse (void *world, const struct event *e)
{
  struct world *w = world;
  struct node *n = &w->nodes[e->node];
  if (!n->engine || n->session != e->session)
    return;
  place_pulse (n->engine, w->now);
  drain (w, e->node);
  struct event next = *e;
  next.time = speeds_end (&w->speeds, e->node, w->now, PULSE_US);
  if (w->jobs_open)
    events_add (&w->events, next);
}

/* --- Faults --- */

static void
node_begins (struct world *w, uint32_t number)
{
  struct node *n = &w->nodes[number];
  struct place_config config = { .slots = w->o->slots,
                                 .peers_max = w->o->nodes,
                                 .jobs_max = 1024,
                                 .ask_all_us = ROUND_TRIP_US,
                                 .offer_us = OFFER_US,
                                 .spare_us = SPARE_US,
                                 .late_us = LATE_US,
                                 .seed = dr_random (&w->random) };
  n->engine = place_new (&config, &dr_heap);
  dr_assert (n->engine);
  n->session++;
  n->hangs_until = 0;
  if (n->slow_since != NEVER)
    n->slow_since = w->now; /* the new engine cannot know more */
  events_add (&w->events, (struct event){ .time = w->now + below (w, PULSE_US),
                                          .happen = pulse,
                                          .node = number,
                                          .session = n->session });
  n->idle_since = NEVER;
  n->waiting_since = NEVER;
}

static void
connect (struct world *w, uint32_t a, uint32_t b)
{
  place_peer_up (w->nodes[a].engine, w->now, b, w->o->slots);
  drain (w, a);
}

static void
peers_notice (void *world, const struct event *e)
{
  struct world *w = world;
  for (uint32_t i = 0; i < w->o->nodes; i++)
    if (w->nodes[i].engine && i != e->node)
      {
        place_peer_down (w->nodes[i].engine, w->now, e->node);
        drain (w, i);
      }
}

static void
node_returns (void *world, const struct event *e)
{
  struct world *w = world;
  node_begins (w, e->node);
  for (uint32_t i = 0; i < w->o->nodes; i++)
    if (w->nodes[i].engine && i != e->node)
      {
        connect (w, i, e->node);
        connect (w, e->node, i);
      }
}

static void
node_dies (struct world *w, uint32_t number)
{
  struct node *n = &w->nodes[number];
  place_free (n->engine);
  n->engine = NULL;
  n->idle_since = n->waiting_since = NEVER;
  memset (n->programs, 0, w->o->slots * sizeof *n->programs);
  for (uint32_t i = 0; i < w->o->jobs; i++)
    if (w->jobs[i].home == number && w->jobs[i].state == JOB_ALIVE)
      job_over (w, i, JOB_LOST);
  events_add (&w->events,
              (struct event){ .time = w->now + DEAD_US, .happen = peers_notice, .node = number });
  events_add (
      &w->events,
      (struct event){ .time = w->now + 2 * DEAD_US, .happen = node_returns, .node = number });
}

static void
something_fails (void *world, const struct event *e)
{
  struct world *w = world;
  uint32_t number = (uint32_t)below (w, w->o->nodes);
  if (w->now > w->last_job)
    return;
  if (w->nodes[number].engine && below (w, 2))
    node_dies (w, number);
  else
    w->nodes[number].hangs_until = w->now + below (w, 10 * HANG_US);
  w->no_idling_before = 0; /* a hang may end earlier now */
  events_add (&w->events, (struct event){ .time = w->now + 1 + below (w, 2 * e->grant),
                                          .happen = something_fails,
                                          .grant = e->grant });
}

/* A slow node may keep its slots, so S3 does not hold for it.  */
static void
speed_changes (void *world, const struct event *e)
{
  struct world *w = world;
  struct node *n = &w->nodes[e->node];
  n->slow_since = n->slow_since == NEVER ? w->now : NEVER;
  n->idle_since = NEVER;
}

/* --- The run --- */

static void
job_arrives (void *world, const struct event *e)
{
  struct world *w = world;
  struct job *j = &w->jobs[e->job];
  struct node *home = &w->nodes[j->home];
  j->state = JOB_ALIVE;
  j->arrived = j->waits_since = w->now;
  if (!home->engine || place_job (home->engine, w->now, e->job) != DR_OK)
    {
      job_over (w, e->job, JOB_LOST);
      return;
    }
  drain (w, j->home);
}

static uint64_t
next_deadline (const struct world *w, uint32_t *node)
{
  uint64_t first = NEVER;
  for (uint32_t i = 0; i < w->o->nodes; i++)
    {
      uint64_t at = w->nodes[i].engine ? place_deadline (w->nodes[i].engine) : NEVER;
      if (at < first)
        {
          first = at;
          *node = i;
        }
    }
  return first;
}

static void
run (struct world *w)
{
  while (!w->failed)
    {
      uint32_t node = 0;
      uint64_t event = w->events.count ? w->events.heap[0].time : NEVER;
      if (w->no_deadline_before < event)
        w->no_deadline_before = next_deadline (w, &node);
      uint64_t deadline = w->no_deadline_before;
      if (deadline == NEVER && event == NEVER)
        break;
      if (deadline < event)
        {
          w->now = deadline > w->now ? deadline : w->now;
          place_tick (w->nodes[node].engine, w->now);
          if (place_deadline (w->nodes[node].engine) <= w->now)
            violate (w, "S0", "a tick leaves its deadline in the past", node, deadline);
          drain (w, node);
        }
      else
        {
          struct event e = events_take (&w->events);
          w->now = e.time;
          if (w->now > w->last_job + PATIENCE_US)
            violate (w, "S2", "a job never ends", w->jobs_open, w->last_job);
          e.happen (w, &e);
        }
      check_idle (w);
    }
}

/* Adds all jobs and changes of speed.  Returns the average time of an ideal scheduler for them.  */
static double
plan (struct world *w)
{
  const struct place_world *o = w->o;
  struct ideal_job *jobs = new_array (o->jobs, sizeof *jobs);
  struct speed_change *changes = w->speeds.changes;
  double every_us = (double)o->length_us / (o->load * o->slots * o->nodes);
  uint64_t time = 0;
  for (uint32_t i = 0; i < o->jobs; i++)
    {
      time += spread (&w->random, every_us);
      w->jobs[i].home = (uint32_t)below (w, o->nodes);
      w->jobs[i].length_us = spread (&w->random, (double)o->length_us);
      jobs[i] = (struct ideal_job){ time, w->jobs[i].length_us };
      events_add (&w->events, (struct event){ .time = time, .happen = job_arrives, .job = i });
    }
  w->last_job = time;
  w->speeds.count = o->slow ? SPEED_CHANGES_MAX : 0;
  for (uint32_t i = 0; i < w->speeds.count; i++)
    {
      /* A node picked at one change changes back two changes later.  */
      uint32_t node = i % 4 < 2 ? (uint32_t)below (w, o->nodes) : changes[i - 2].node;
      changes[i] = (struct speed_change){ (i + 1) * (time / w->speeds.count), node };
      events_add (
          &w->events,
          (struct event){ .time = changes[i].time_us, .happen = speed_changes, .node = node });
    }
  if (o->faults)
    events_add (&w->events,
                (struct event){ .time = 1, .happen = something_fails, .grant = 1 + time / 40 });
  double without = ideal_average (jobs, o->jobs, &w->speeds, o->nodes, o->slots, false);
  double with = ideal_average (jobs, o->jobs, &w->speeds, o->nodes, o->slots, true);
  free (jobs);
  return with < without ? with : without;
}

bool
place_world_run (const struct place_world *o, struct place_result *result)
{
  struct world w = { .o = o, .result = result, .random = o->seed, .jobs_open = o->jobs };
  *result = (struct place_result){};
  w.nodes = new_array (o->nodes, sizeof *w.nodes);
  w.jobs = new_array (o->jobs, sizeof *w.jobs);
  w.last_arrival = new_array ((size_t)o->nodes * o->nodes, sizeof *w.last_arrival);
  for (uint32_t i = 0; i < o->nodes; i++)
    {
      w.nodes[i].programs = new_array (o->slots, sizeof *w.nodes[i].programs);
      w.nodes[i].slow_since = NEVER;
      node_begins (&w, i);
    }
  for (uint32_t i = 0; i < o->nodes; i++)
    for (uint32_t k = 0; k < o->nodes; k++)
      if (i != k)
        connect (&w, i, k);
  double ideal_us = plan (&w);
  run (&w);
  if (!w.failed)
    check_end (&w);
  if (!o->faults && w.ended)
    {
      result->average_us = (double)w.total_us / (double)w.ended;
      result->ideal_us = ideal_us;
    }
  for (uint32_t i = 0; i < o->nodes; i++)
    {
      place_free (w.nodes[i].engine);
      free (w.nodes[i].programs);
    }
  free (w.nodes);
  free (w.jobs);
  free (w.last_arrival);
  free (w.events.heap);
  return !w.failed;
}
