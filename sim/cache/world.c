/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a world: its machines, its faults, and its end.  */
#include "sim/cache/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/random.h"
#include "core/base/status.h"

/* --- Memory, which is scarce at times, and must be free in the end --- */

static uint64_t allocated, allocator_random;
static bool allocator_fails;

static void *
get (void *ctx, size_t bytes)
{
  if (allocator_fails && dr_random (&allocator_random) % 50 == 0)
    return NULL;
  allocated += bytes;
  return malloc (bytes);
}

static void
give_back (void *ctx, void *p, size_t bytes)
{
  allocated -= bytes;
  free (p);
}

static const struct dr_alloc heap = { get, give_back, NULL };

/* --- The machines --- */

static void
release_ports (struct world *w, struct machine *m)
{
  uint32_t port;
  struct answers_counts counts;
  while (answers_next (m->answers, &port))
    w->ports--;
  answers_count (m->answers, &counts);
  if (counts.bytes > BYTES_MAX || counts.ports > PORTS_MAX)
    world_violate (w, "C4", "a cache has %zu bytes and %u ports", counts.bytes, counts.ports);
}

static struct answers_question
as_question (uint64_t view, uint64_t node, const struct question *question)
{
  return (struct answers_question){ view, node, question, sizeof *question };
}

/* Checks an answer that a cache gives: the server would say the same at this moment.  */
static void
check (struct world *w, const struct event *event, const struct answers_answer *answer)
{
  struct reply truth = server_answer (w, event->view, event->node, &event->question);
  if (answer->length == sizeof truth && memcmp (answer->bytes, &truth, sizeof truth) == 0)
    return;
  bool others = false;
  for (uint64_t view = 1; view <= USERS; view++)
    {
      truth = server_answer (w, view, event->node, &event->question);
      others |= memcmp (answer->bytes, &truth, sizeof truth) == 0;
    }
  world_violate (w, others ? "C3" : "C1", "machine %u tells user %llu %s about node %llu",
                 event->machine, (unsigned long long)event->view,
                 others ? "another user's answer" : "an old state",
                 (unsigned long long)event->node);
}

/* A user of a machine has opened a directory, and closes it some time later.  */
static void
use (struct world *w, struct event event)
{
  event.kind = CLOSE;
  event.life = w->machines[event.machine].life;
  event.begun = answers_begin (w->machines[event.machine].answers, 0);
  world_add (w, world_pick (w, OPEN_MAX), event);
}

/* The machine keeps the port of a directory that is not used any more, for the next user.  */
static void
close_port (struct world *w, const struct event *event)
{
  struct machine *m = &w->machines[event->machine];
  struct answers_question question = as_question (event->view, event->node, &event->question);
  struct reply good = {};
  struct answers_answer answer = { &good, sizeof good, 1 };
  if (event->life == m->life
      && answers_keep (m->answers, &event->begun, NULL, &event->node, 1, &question, &answer))
    w->ports++;
  release_ports (w, m);
}

static void
ask (struct world *w, struct event event)
{
  struct machine *m = &w->machines[event.machine];
  struct answers_question question = as_question (event.view, event.node, &event.question);
  struct answers_answer answer;
  w->result->questions++;
  if (event.question.kind == OPEN && answers_port (m->answers, world_clock (w, m), &question))
    {
      struct reply good = {};
      answer = (struct answers_answer){ &good, sizeof good, 0 };
      answers_forget (m->answers, &question); /* as if a second user had found the port busy */
      release_ports (w, m);
      w->result->found++;
      if (!m->liar)
        check (w, &event, &answer);
      use (w, event);
      return;
    }
  if (answers_find (m->answers, world_clock (w, m), &question, &answer))
    {
      w->result->found++;
      if (!m->liar)
        check (w, &event, &answer);
      return;
    }
  event.kind = QUESTION;
  event.holder = m->holder;
  event.begun = answers_begin (m->answers, world_clock (w, m));
  world_send (w, event);
}

/* M becomes another holder.  The server hears later that the old one has gone.  */
static void
begin_anew (struct world *w, struct machine *m)
{
  answers_clear (m->answers);
  release_ports (w, m);
  world_add (w, DEAD, (struct event){ GONE, .holder = m->holder });
  m->holder = promises_admit (w->promises, w->now, (uint64_t)(m - w->machines));
  if (m->holder && m->lost_at && w->now < m->lost_at + PAUSE)
    world_violate (w, "C2", "a machine gets promises %llu us after it was lost",
                   (unsigned long long)(w->now - m->lost_at));
}

static void
take_reply (struct world *w, const struct event *event)
{
  struct machine *m = &w->machines[event->machine];
  struct answers_question question = as_question (event->view, event->node, &event->question);
  struct answers_answer answer = { &event->reply, sizeof event->reply, event->port };
  bool promises = event->question.kind != LIST;
  if (promises && event->promise.stamp == PROMISES_UNKNOWN)
    {
      if (event->holder == m->holder)
        begin_anew (w, m);
      return;
    }
  if (promises)
    answers_promised (m->answers, &event->begun, &event->promise, event->nodes, event->node_count);
  if (event->question.kind == OPEN && !event->reply.error)
    {
      if (answers_stand (m->answers, &event->begun, &event->promise))
        use (w, *event);
      release_ports (w, m);
      return;
    }
  if (answers_keep (m->answers, &event->begun, promises ? &event->promise : NULL, event->nodes,
                    event->node_count, &question, &answer))
    w->ports += event->port;
  release_ports (w, m);
}

static void
take_recall (struct world *w, struct event event)
{
  struct machine *m = &w->machines[event.machine];
  if (m->liar)
    return;
  answers_recall (m->answers, event.node, event.stamp);
  release_ports (w, m);
  event.kind = RETURNED;
  world_send (w, event);
}

/* --- Faults --- */

static void
harm (struct world *w)
{
  uint32_t machine = (uint32_t)world_pick (w, w->o->machines);
  struct machine *m = &w->machines[machine];
  if (m->silent_until > w->now)
    return;
  switch (world_pick (w, 4))
    {
    case 0: /* dies and starts again; its messages are lost */
      m->life++;
      begin_anew (w, m);
      break;
    case 1:
      m->liar = !m->liar;
      if (!m->liar)
        begin_anew (w, m);
      break;
    default:
      m->silent_until = w->now + world_pick (w, 3 * LEASE);
    }
}

/* --- The run --- */

static void
handle (struct world *w, const struct event *event)
{
  bool lost = event->kind != GONE && event->kind != TICK && event->kind != ASK
              && event->kind != CHANGE && event->kind != CLOSE
              && event->life != w->machines[event->machine].life;
  if (lost)
    return;
  switch (event->kind)
    {
    case ASK:
      ask (w, *event);
      break;
    case CHANGE:
      server_change (w, *event);
      break;
    case QUESTION:
      server_serve (w, *event);
      break;
    case REPLY:
      take_reply (w, event);
      break;
    case RECALL:
      take_recall (w, *event);
      break;
    case RETURNED:
      promises_returned (w->promises, event->holder, event->node, event->stamp);
      break;
    case GONE:
      promises_leave (w->promises, w->now, event->holder);
      break;
    case CLOSE:
      close_port (w, event);
      break;
    case TICK:
      break;
    }
  if (promises_deadline (w->promises) <= w->now)
    promises_tick (w->promises, w->now);
  server_carry_out (w);
}

static struct event
random_question (struct world *w)
{
  struct event event = { ASK, .machine = (uint32_t)world_pick (w, w->o->machines),
                         .view = 1 + world_pick (w, USERS) };
  event.question.kind = (uint32_t)world_pick (w, KINDS);
  event.question.name = event.question.kind == LOOKUP ? (uint32_t)world_pick (w, NAMES) : 0;
  event.node = 1 + world_pick (w, event.question.kind == STAT ? w->next_node - 1 : DIRECTORIES);
  return event;
}

/* A machine that is about to change a node returns its promise first.  The server may refuse
   the change.  */
static void
return_first (struct world *w, uint64_t node)
{
  uint32_t machine = (uint32_t)world_pick (w, w->o->machines);
  struct machine *m = &w->machines[machine];
  uint64_t stamp = answers_return (m->answers, node);
  release_ports (w, m);
  if (stamp)
    world_send (w, (struct event){ RETURNED, .machine = machine, .node = node, .stamp = stamp,
                                   .holder = m->holder });
}

static struct event
random_change (struct world *w)
{
  struct event event = { CHANGE, .view = 1 + world_pick (w, USERS) };
  event.nodes[0] = 1 + world_pick (w, DIRECTORIES);
  event.question
      = (struct question){ (uint32_t)world_pick (w, 3), (uint32_t)world_pick (w, NAMES) };
  return event;
}

static void
run_until (struct world *w, uint64_t time)
{
  world_add (w, time - w->now, (struct event){ .kind = TICK });
  while (!w->result->violated)
    {
      struct event event = world_take (w);
      uint64_t due, last = PROMISES_NEVER;
      /* An engine with a fault may leave its deadline where it was.  */
      for (; (due = promises_deadline (w->promises)) < event.time && due != last; last = due)
        {
          w->now = due > w->now ? due : w->now;
          promises_tick (w->promises, w->now);
          server_carry_out (w);
        }
      w->now = event.time;
      handle (w, &event);
      if (event.kind == TICK)
        return;
    }
}

static void
start (struct world *w)
{
  const struct promises_config config = { .holders_max = 3 * MACHINES_MAX,
                                          .machine_holders_max = MACHINES_MAX,
                                          .promises_max = PROMISES_MAX,
                                          .lease_us = LEASE,
                                          .answer_us = ANSWER,
                                          .calm_us = CALM,
                                          .again_us = AGAIN,
                                          .pause_us = PAUSE };
  const struct answers_config cache = { BYTES_MAX, PORTS_MAX };
  w->promises = promises_new (&config, &heap);
  w->next_node = DIRECTORIES + 1;
  memset (w->allowed, true, sizeof w->allowed);
  for (uint32_t i = 0; i < w->o->machines; i++)
    {
      struct machine *m = &w->machines[i];
      m->answers = answers_new (&cache, &heap);
      m->holder = promises_admit (w->promises, 0, i);
      m->drift = (int32_t)world_pick (w, 41) - 20;
    }
  allocator_fails = w->o->faults;
}

/* After the faults, each machine must find what it has just asked for.  */
static void
heal (struct world *w)
{
  w->healed = true;
  allocator_fails = false;
  for (uint32_t i = 0; i < w->o->machines; i++)
    {
      w->machines[i].silent_until = 0;
      if (w->machines[i].liar)
        begin_anew (w, &w->machines[i]);
      w->machines[i].liar = false;
    }
  run_until (w, w->now + 4 * LEASE + PAUSE_MAX);
  if (!w->result->violated && w->changing)
    world_violate (w, "C2", "%u changes never came to an end", w->changing);
  for (uint32_t i = 0; i < w->o->machines; i++)
    {
      /* The first questions may find that the server has lost the machine, or is full.  */
      uint64_t found = w->result->found;
      for (uint32_t tries = 0; w->result->found == found && !w->result->violated; tries++)
        {
          if (tries == 5)
            world_violate (w, "C1", "machine %u keeps no answer although all is well", i);
          world_add (w, 0, (struct event){ ASK, .machine = i, .view = 1, .node = 1 });
          run_until (w, w->now + 3 * DELAY_MAX);
        }
    }
  run_until (w, w->now + DEAD + 1);
}

static void
end (struct world *w)
{
  struct promises_counts counts;
  for (uint32_t i = 0; i < w->o->machines; i++)
    {
      struct machine *m = &w->machines[i];
      answers_clear (m->answers);
      release_ports (w, m);
      answers_free (m->answers);
      promises_leave (w->promises, w->now, m->holder);
    }
  promises_count (w->promises, &counts);
  w->result->recalls = counts.recalls;
  w->result->lost = counts.lost;
  promises_free (w->promises);
  if (counts.promises || w->ports || allocated)
    world_violate (w, "C4", "%u promises, %u ports and %llu bytes are left", counts.promises,
                   w->ports, (unsigned long long)allocated);
}

bool
cache_world_run (const struct cache_world *options, struct cache_result *result)
{
  static struct world world;
  struct world *w = &world;
  *w = (struct world){ .o = options, .result = result, .random = options->seed, .now = 1 };
  *result = (struct cache_result){};
  allocated = 0;
  allocator_fails = false;
  allocator_random = options->seed;
  start (w);
  for (uint32_t step = 0; step < options->steps && !result->violated; step++)
    {
      if (world_pick (w, 15) == 0)
        {
          struct event event = random_change (w);
          if (world_pick (w, 2))
            return_first (w, event.nodes[0]);
          if (world_pick (w, 5))
            {
              w->changing++;
              world_add (w, 0, event);
            }
        }
      else
        world_add (w, 0, random_question (w));
      if (options->faults && world_pick (w, 100) == 0)
        harm (w);
      run_until (w, w->now + 1 + world_pick (w, STEP_MAX));
    }
  if (!result->violated)
    heal (w);
  end (w);
  return !result->violated;
}
