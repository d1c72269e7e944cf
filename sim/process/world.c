/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/process/world.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include "core/base/status.h"
#include "sim/explore/arena.h"
#include "sim/explore/states.h"
#include "sim/kernel/check.h"

FILE *world_trace;

static struct world *world; /* for the process server, which knows of no world */

void
fail (struct world *w, const char *format, ...)
{
  va_list arguments;
  if (w->violated[0] != '\0')
    return;
  va_start (arguments, format);
  vsnprintf (w->violated, sizeof w->violated, format, arguments);
  va_end (arguments);
}

void
tell (const char *format, ...)
{
  va_list arguments;
  if (world_trace == NULL)
    return;
  va_start (arguments, format);
  vfprintf (world_trace, format, arguments);
  va_end (arguments);
  putc ('\n', world_trace);
}

/* --- The beginning ------------------------------------------------------------------ */

static void
start_actor (struct world *w, const struct operation *program)
{
  struct task *init = w->task, *t = task_make (w, HOME, 0, program);
  struct answer a;
  ask (w, HOME, init->proc, (struct request){ REQUEST_TASK2PROC, 0, &t->port }, &init->call);
  while (server_serve ())
    continue;
  dr_assert (answered (w, HOME, &init->call, &a) && a.error == 0);
  t->proc = a.right;
  t->runs = true;
}

struct world *
world_make (const struct script *script)
{
  arena_reset ();
  struct world *w = world = calloc (1, sizeof *w);
  w->script = script;
  w->crashes = script->crashes;
  w->cuts = script->cuts;
  w->silences = script->silences;
  w->kernel = server_make_kernel ();
  w->outside = mk_task_create (w->kernel);
  struct task *init = task_make (w, HOME, 0, NULL);
  init->proc = server_begin (w->outside, init->port);
  w->rights_first = server_rights ();
  for (unsigned n = 1; n < NODES; n++)
    mk_allocate (w->outside, MK_RECEIVE, &w->node[n].machine);
  for (unsigned i = 0; i < ACTORS_MAX && script->actor[i]; i++)
    start_actor (w, script->actor[i]);
  return w;
}

/* --- Steps -------------------------------------------------------------------------- */

void
world_terminate (uintptr_t port)
{
  for (struct task *t = world->task; t < world->task + TASKS_MAX; t++)
    if (t->exists && t->port != MK_NULL && mk_port_identity (world->outside, t->port) == port)
      {
        if (t->node == HOME)
          task_end (world, t);
        else
          t->doomed = t->alive;
        return;
      }
}

void
world_signal (uintptr_t port)
{
  for (struct task *t = world->task; t < world->task + TASKS_MAX; t++)
    if (t->alive && t->port != MK_NULL && mk_port_identity (world->outside, t->port) == port)
      t->signalled = true;
}

static bool
terminate_arrives (struct world *w, struct task *t)
{
  if (!t->doomed || !node_answers (w, t->node))
    return false;
  task_end (w, t);
  return true;
}

/* The kernel of NODE tells that its port still exists.  */
static bool
machine_answers (struct world *w, unsigned node)
{
  struct mk_message question;
  if (!node_answers (w, node)
      || mk_receive (w->outside, w->node[node].machine, &question) != MK_SUCCESS)
    return false;
  tell ("node %u says that it is there", node);
  mk_send (w->outside,
           &(struct mk_message){ .id = SERVER_QUESTION_ANSWER,
                                 .remote = { question.remote.name, MK_MOVE_SEND_ONCE } });
  return true;
}

static bool
machine_ends (struct world *w, unsigned node)
{
  struct node *n = &w->node[node];
  if (!n->gone || n->machine == MK_NULL)
    return false;
  tell ("the right to node %u's root directory dies", node);
  mk_mod_refs (w->outside, n->machine, MK_RECEIVE, -1);
  n->machine = MK_NULL;
  return true;
}

static void
end_tasks_of (struct world *w, unsigned node)
{
  for (struct task *t = w->task; t < w->task + TASKS_MAX; t++)
    if (t->exists && t->node == node)
      task_end (w, t);
  starts_end (w, node);
}

/* The home node ends the session; the rights that came through it die one after the other.  */
static bool
home_ends_session (struct world *w, unsigned node)
{
  struct node *n = &w->node[node];
  if (n->gone || (!n->cut && !n->crashed))
    return false;
  tell ("the home node ends its session with node %u", node);
  n->gone = true;
  flights_lose (w, node);
  return true;
}

/* The other node ends the session, and netmsg there ends the tasks of the home node's programs.  */
static bool
node_ends_session (struct world *w, unsigned node)
{
  struct node *n = &w->node[node];
  if (n->over || n->crashed || !n->cut)
    return false;
  tell ("node %u ends its session with the home node", node);
  n->over = true;
  end_tasks_of (w, node);
  return true;
}

static bool
crash (struct world *w, unsigned node)
{
  struct node *n = &w->node[node];
  if (w->crashes == 0 || n->crashed || n->cut)
    return false;
  tell ("node %u dies", node);
  w->crashes--;
  n->crashed = true;
  for (unsigned i = 0; i < w->flights; i++)
    if (w->flight[i].node == node)
      w->flight[i].caller = NULL;
  end_tasks_of (w, node);
  return true;
}

static bool
cut (struct world *w, unsigned node)
{
  struct node *n = &w->node[node];
  if (w->cuts == 0 || n->crashed || n->cut)
    return false;
  tell ("the connection to node %u ends", node);
  w->cuts--;
  n->cut = true;
  return true;
}

static bool
keep_silent (struct world *w, unsigned node)
{
  struct mk_receive_status status;
  if (w->silences == 0
      || mk_get_receive_status (w->outside, w->node[node].machine, &status) != MK_SUCCESS
      || status.msgcount == 0)
    return false;
  tell ("node %u does not answer in time", node);
  w->silences--;
  server_wait ();
  return true;
}

enum { FAULTS = 3, BETWEEN_TASKS = 4, BETWEEN_NODES = 4 };

unsigned
world_steps (enum kind kind)
{
  static const unsigned steps[KINDS] = {
    [STEP_AT_HOME] = 1 + 2 * TASKS_MAX + STARTS_MAX,
    [STEP_BETWEEN]
    = BETWEEN_TASKS * TASKS_MAX + STARTS_MAX + FLIGHTS_MAX + BETWEEN_NODES * (NODES - 1),
    [STEP_FAULT] = FAULTS * (NODES - 1),
  };
  return steps[kind];
}

static bool
do_at_home (struct world *w, unsigned i)
{
  if (i-- == 0)
    return server_serve ();
  if (i < TASKS_MAX)
    return w->task[i].node == HOME && task_step (w, &w->task[i]);
  i -= TASKS_MAX;
  if (i < TASKS_MAX)
    return w->task[i].node == HOME && signal_take (w, &w->task[i]);
  i -= TASKS_MAX;
  return w->start[i].node == HOME && start_step (w, &w->start[i]);
}

static bool
do_between (struct world *w, unsigned i)
{
  if (i < BETWEEN_TASKS * TASKS_MAX)
    {
      struct task *t = &w->task[i / BETWEEN_TASKS];
      if (t->node == HOME)
        return false;
      switch (i % BETWEEN_TASKS)
        {
        case 0:
          return task_step (w, t);
        case 1:
          return signal_take (w, t);
        case 2:
          return terminate_arrives (w, t);
        default:
          return task_is_reported_dead (w, t);
        }
    }
  i -= BETWEEN_TASKS * TASKS_MAX;
  if (i < STARTS_MAX)
    return w->start[i].node != HOME && start_step (w, &w->start[i]);
  i -= STARTS_MAX;
  if (i < FLIGHTS_MAX)
    return flight_land (w, i);
  i -= FLIGHTS_MAX;
  unsigned node = 1 + i / BETWEEN_NODES;
  switch (i % BETWEEN_NODES)
    {
    case 0:
      return machine_answers (w, node);
    case 1:
      return machine_ends (w, node);
    case 2:
      return home_ends_session (w, node);
    default:
      return node_ends_session (w, node);
    }
}

bool
world_do (struct world *w, enum kind kind, unsigned i)
{
  switch (kind)
    {
    case STEP_AT_HOME:
      return do_at_home (w, i);
    case STEP_BETWEEN:
      return do_between (w, i);
    case STEP_FAULT:
      return i % FAULTS == 0   ? crash (w, 1 + i / FAULTS)
             : i % FAULTS == 1 ? cut (w, 1 + i / FAULTS)
                               : keep_silent (w, 1 + i / FAULTS);
    case KINDS:
      break;
    }
  return false;
}

/* --- What must hold ------------------------------------------------------------------- */

static bool
is_right_end (const struct script *s, int status)
{
  if (s->code && status == s->code << 8)
    return true;
  if (s->signal && status == s->signal)
    return true;
  /* The signal can end the task to which the process returns when its node is lost.  */
  if (s->signal && s->repeats && status == SERVER_KILLED)
    return true;
  return s->lost && status == SERVER_LOST;
}

void
job_reported (struct world *w, int pid, int status)
{
  unsigned job = 1;
  while (job < JOBS && w->pid[job] != pid)
    job++;
  tell ("the end of process %d is reported: status 0x%x", pid, (unsigned)status);
  if (job == JOBS)
    {
      fail (w, "the end of process %d is reported to a stranger", pid);
      return;
    }
  if (w->ends[job]++ > 0)
    fail (w, "the end of job %u is reported twice", job);
  if (job == 1 && !is_right_end (w->script, status))
    fail (w, "job 1 ends with status 0x%x", (unsigned)status);
}

/* Tells whether T runs its job's program, and can reach the home node.  */
static bool
is_at_work (const struct world *w, const struct task *t)
{
  return t->alive && t->runs && t->job != 0 && !w->node[t->node].gone
         && !((t->next->verb == EXECUTE || t->next->verb == SPREAD) && t->phase != 0);
}

void
world_check (struct world *w)
{
  unsigned tasks[JOBS] = {};
  for (struct task *t = w->task; t < w->task + TASKS_MAX; t++)
    if (is_at_work (w, t) && ++tasks[t->job] > 1)
      fail (w, "job %u runs twice at the same time", t->job);
}

void
world_check_rest (struct world *w)
{
  const char *wrong = mk_check (w->kernel);
  if (wrong)
    fail (w, "the kernel: %s", wrong);
  for (struct task *t = w->task + 1; t < w->task + TASKS_MAX; t++)
    /* Nobody knows the new task of a process that was killed before it had declared the child.  */
    if (t->alive && t->proc != MK_NULL)
      fail (w, "task %u of job %u is left", (unsigned)(t - w->task), t->job);
  if (w->ends[1] == 0)
    fail (w, "the end of job 1 is not reported");
  if (server_processes () > 0)
    fail (w, "%u processes are left", server_processes ());
  if (server_has_waiters ())
    fail (w, "a request still waits");
  if (server_rights () != w->rights_first)
    fail (w, "the process server has %zu rights, not %zu", server_rights (), w->rights_first);
}

uint64_t
world_hash (struct world *w)
{
  uint64_t hash = STATE_HASH_FIRST;
  for (const struct task *t = w->task; t < w->task + TASKS_MAX && t->exists; t++)
    if (t->alive || t->port != MK_NULL)
      state_absorb (&hash, t, sizeof *t);
  for (const struct start *s = w->start; s < w->start + STARTS_MAX; s++)
    if (s->stage != NO_START)
      state_absorb (&hash, s, sizeof *s);
  state_absorb (&hash, w->flight, w->flights * sizeof w->flight[0]);
  state_absorb (&hash, w->node,
                offsetof (struct world, rights_first) - offsetof (struct world, node));
  server_absorb (&hash);
  mk_digest (w->kernel, state_absorb, &hash);
  return hash;
}
