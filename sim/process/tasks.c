/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The programs, and what the C library does for them (node/posix: exec.c, repeat.c, fork.c,
   kill.c).  A task waits for one answer at a time.  */
#include "core/base/status.h"
#include "sim/process/world.h"

struct task *
task_make (struct world *w, unsigned node, unsigned job, const struct operation *program)
{
  struct task *t = w->task;
  while (t->exists)
    t++;
  dr_assert (t < w->task + TASKS_MAX);
  *t = (struct task){ .exists = true, .alive = true, .node = node, .job = job, .next = program };
  mk_allocate (w->outside, MK_RECEIVE, &t->port);
  mk_allocate (w->outside, MK_RECEIVE, &t->call.reply);
  return t;
}

static void
destroy (struct world *w, mk_name *port)
{
  if (*port != MK_NULL)
    mk_mod_refs (w->outside, *port, MK_RECEIVE, -1);
  *port = MK_NULL;
}

void
task_end (struct world *w, struct task *t)
{
  if (!t->alive)
    return;
  tell ("task %u ends", (unsigned)(t - w->task));
  t->alive = t->doomed = false;
  destroy (w, &t->call.reply);
  destroy (w, &t->signal_call.reply);
  if (t->node == HOME)
    destroy (w, &t->port);
}

bool
task_is_reported_dead (struct world *w, struct task *t)
{
  if (t->port == MK_NULL || (t->alive && !w->node[t->node].gone)
      || (!t->alive && !node_answers (w, t->node) && !w->node[t->node].gone))
    return false;
  tell ("the home node learns that task %u is dead", (unsigned)(t - w->task));
  destroy (w, &t->port);
  return true;
}

static void
ask_home (struct world *w, struct task *t, enum request_id id, int value, const mk_name *right)
{
  ask (w, t->node, t->proc, (struct request){ id, value, right }, &t->call);
}

void
task_go_on (struct task *t)
{
  t->next++;
  t->phase = 0;
  t->attempt = 0;
  t->other = NULL;
}

static void
announce (struct world *w, struct task *t)
{
  ask (w, t->node, t->proc, (struct request){ REQUEST_SETMSGPORT, 0, &t->port }, NULL);
}

/* --- Executing a program ---------------------------------------------------------- */

enum {
  BEGINS,
  SETS_MACHINE,
  KEEPS,
  STARTS,
  AWAITS,
  RETURNS,
  CANCELS,
  IS_SURE,
  GOES_HOME,
  STARTS_HERE,
  DIES
};

static void
start (struct world *w, struct task *t, unsigned node, unsigned phase)
{
  t->place = node;
  t->phase = phase;
  start_ask (w, t, t, node);
}

/* Returns whether the exec server has answered, or will not.  */
static bool
has_outcome (struct world *w, struct task *t)
{
  if (t->started == AWAITED && t->place != t->node && w->node[t->place].gone)
    {
      starts_forget (w, t);
      t->started = w->script->denies ? FAILED : UNANSWERED;
    }
  return t->started != AWAITED;
}

static bool
began (struct world *w, struct task *t)
{
  unsigned place = t->next->verb == SPREAD ? w->script->place[t->attempt] : t->node;
  dr_assert (t->attempt < PLACES_MAX);
  if (place == t->node)
    {
      start (w, t, t->node, STARTS_HERE);
      return true;
    }
  t->place = place;
  t->phase = SETS_MACHINE;
  ask_home (w, t, REQUEST_SET_MACHINE, 0, &w->node[place].machine);
  return true;
}

static bool
has_started (struct world *w, struct task *t)
{
  if (!has_outcome (w, t))
    return false;
  if (t->started == SUCCEEDED && !t->survives)
    {
      task_end (w, t); /* the new task has taken its place */
      return true;
    }
  if (t->started == SUCCEEDED)
    {
      t->phase = AWAITS;
      ask_home (w, t, REQUEST_AWAIT_RETURN, 0, NULL);
    }
  else if (t->survives)
    {
      t->phase = CANCELS;
      ask_home (w, t, REQUEST_KEEP_TASK, 0, NULL);
    }
  else if (t->started == UNANSWERED)
    {
      t->phase = DIES;
      ask_home (w, t, REQUEST_MARK_EXIT, SERVER_LOST, NULL);
    }
  else
    {
      t->phase = GOES_HOME;
      ask_home (w, t, REQUEST_SET_MACHINE, 0, NULL);
    }
  return true;
}

static bool
has_started_here (struct world *w, struct task *t)
{
  if (!has_outcome (w, t))
    return false;
  if (t->started == SUCCEEDED)
    task_end (w, t); /* the new task has taken its place */
  else
    task_go_on (t);
  return true;
}

/* Takes the answer to REQUEST_AWAIT_RETURN.  False: T does not execute the program again.  */
static bool
has_returned (struct world *w, struct task *t, const struct answer *a)
{
  if (a->error)
    {
      task_end (w, t);
      return false;
    }
  tell ("task %u has its process back", (unsigned)(t - w->task));
  announce (w, t);
  if (!(a->value[0] & 1 << SERVER_TERMINATED))
    return true;
  t->phase = DIES;
  ask_home (w, t, REQUEST_MARK_EXIT, SERVER_TERMINATED, NULL);
  return false;
}

static bool
execute (struct world *w, struct task *t)
{
  struct answer a;
  if (t->phase == BEGINS)
    return began (w, t);
  if (t->phase == STARTS)
    return has_started (w, t);
  if (t->phase == STARTS_HERE)
    return has_started_here (w, t);
  if (!answered (w, t->node, &t->call, &a))
    return false;
  switch (t->phase)
    {
    case SETS_MACHINE:
      t->survives = false;
      if (a.error)
        start (w, t, t->node, STARTS_HERE);
      else if (!w->script->repeats)
        start (w, t, t->place, STARTS);
      else
        {
          t->phase = KEEPS;
          ask_home (w, t, REQUEST_KEEP_TASK, 1, NULL);
        }
      break;
    case KEEPS:
      t->survives = a.error == 0;
      start (w, t, t->place, STARTS);
      break;
    case AWAITS:
      if (!has_returned (w, t, &a))
        break;
      t->attempt++;
      t->phase = RETURNS;
      ask_home (w, t, REQUEST_SET_MACHINE, 0, NULL);
      break;
    case RETURNS:
      t->phase = BEGINS;
      break;
    case CANCELS:
      t->phase = IS_SURE;
      ask_home (w, t, REQUEST_AWAIT_RETURN, 0, NULL);
      break;
    case IS_SURE:
      if (!has_returned (w, t, &a))
        break;
      t->phase = GOES_HOME;
      ask_home (w, t, REQUEST_SET_MACHINE, 0, NULL);
      break;
    case DIES:
      task_end (w, t);
      break;
    case GOES_HOME:
      start (w, t, t->node, STARTS_HERE);
      break;
    }
  return true;
}

/* --- The other operations ------------------------------------------------------------ */

enum { MAKES_CHILD = 1, EXECUTES, EXITS };

/* Takes the process server's answer about the new child.  */
static bool
child_exists (struct world *w, struct task *t, const struct answer *a)
{
  struct task *child = t->other;
  if (a->error || a->value[0] == 0)
    {
      task_end (w, child);
      return false;
    }
  child->proc = a->right;
  w->pid[child->job] = a->value[0];
  w->ends[child->job] = 0; /* the job may have a new process */
  tell ("job %u is process %d", child->job, a->value[0]);
  return true;
}

/* After vfork, the parent's thread runs the child, whose own task is empty.  */
static bool
vfork_goes_on (struct world *w, struct task *t)
{
  struct answer a;
  if (t->phase == EXECUTES && !has_outcome (w, t))
    return false;
  if (t->phase == EXECUTES && t->started == FAILED)
    {
      t->phase = EXITS;
      ask (w, t->node, t->other->proc,
           (struct request){ REQUEST_MARK_EXIT, NOT_STARTED << 8, NULL }, &t->call);
      return true;
    }
  if (t->phase == EXITS)
    {
      if (!answered (w, t->node, &t->call, &a))
        return false;
      task_end (w, t->other);
    }
  task_go_on (t);
  return true;
}

static bool
fork_child (struct world *w, struct task *t)
{
  bool vforks = t->next->verb == VFORK;
  struct answer a;
  if (t->phase > MAKES_CHILD)
    return vfork_goes_on (w, t);
  if (t->phase != MAKES_CHILD)
    {
      bool away = t->next->verb == FORK_AWAY && node_answers (w, NODES - 1);
      unsigned node = away ? NODES - 1 : t->node;
      t->other = task_make (w, node, (unsigned)t->next->value, t->next->program);
      t->phase = MAKES_CHILD;
      ask_home (w, t, REQUEST_NEW_CHILD, vforks, &t->other->port);
      return true;
    }
  if (!answered (w, t->node, &t->call, &a))
    return false;
  if (!child_exists (w, t, &a))
    task_go_on (t);
  else if (vforks)
    {
      t->place = t->node;
      t->phase = EXECUTES;
      start_ask (w, t, t->other, t->node);
    }
  else
    {
      t->other->runs = true;
      task_go_on (t);
    }
  return true;
}

static bool
wait_for_child (struct world *w, struct task *t)
{
  struct answer a;
  if (t->phase == 0)
    {
      t->phase = 1;
      ask_home (w, t, REQUEST_WAIT, 0, NULL);
      return true;
    }
  if (!answered (w, t->node, &t->call, &a))
    return false;
  if (a.error == 0)
    job_reported (w, a.value[1], a.value[0]);
  task_go_on (t);
  return true;
}

static bool
kill_job (struct world *w, struct task *t)
{
  struct answer a;
  int pid = w->pid[t->next->value];
  if (t->phase == 0)
    {
      if (pid == 0)
        return false;
      t->phase = 1;
      ask_home (w, t, t->next->verb == KILL ? REQUEST_KILL : REQUEST_KEEP_SIGNAL, pid, NULL);
      return true;
    }
  if (!answered (w, t->node, &t->call, &a))
    return false;
  tell ("process %d has been killed", pid);
  task_go_on (t);
  return true;
}

static bool
leave (struct world *w, struct task *t)
{
  struct answer a;
  if (t->phase == 0)
    {
      t->phase = 1;
      ask_home (w, t, REQUEST_MARK_EXIT, t->next->value << 8, NULL);
      return true;
    }
  if (!answered (w, t->node, &t->call, &a))
    return false;
  task_end (w, t);
  return true;
}

bool
task_step (struct world *w, struct task *t)
{
  if (!t->alive || !t->runs)
    return false;
  switch (t->next->verb)
    {
    case ANNOUNCE:
      announce (w, t);
      task_go_on (t);
      return true;
    case FORK:
    case FORK_AWAY:
    case VFORK:
      return fork_child (w, t);
    case EXECUTE:
    case SPREAD:
      return execute (w, t);
    case WAIT:
      return wait_for_child (w, t);
    case KILL:
    case POST:
      return kill_job (w, t);
    case TERMINATE:
      return signal_send (w, t);
    case STAY:
      return false;
    case EXIT:
      return leave (w, t);
    case BREAK:
      task_end (w, t);
      return true;
    }
  return false;
}
