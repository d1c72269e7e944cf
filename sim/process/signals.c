/* SPDX-License-Identifier: GPL-2.0-or-later */
/* SIGTERM, as the C library sends it (node/posix/kill.c) and takes it (node/posix/signal_post.c).
   It goes to the message port of one task.  If that task has died by then, the sender looks for the
   next one.  If that task's node is silent, the sender leaves the signal to the process server.  */
#include "core/base/status.h"
#include "sim/process/world.h"

enum { BEGINS, FINDS_TASK, FINDS_PORT, SEES_RESULT, REPORTS };

static void
ask_about (struct world *w, struct task *t, enum request_id id, unsigned phase)
{
  struct request request = { id, w->pid[t->next->value], NULL };
  t->phase = phase;
  ask (w, t->node, t->proc, request, &t->call);
}

/* Takes the right in ANSWER, and returns the task to whose port it leads.  NULL: it is dead.  */
static struct task *
task_of (struct world *w, const struct answer *answer)
{
  uint32_t type;
  for (struct task *t = w->task; t < w->task + TASKS_MAX; t++)
    if (t->exists && t->port != MK_NULL && t->port == answer->right)
      {
        mk_mod_refs (w->outside, answer->right, MK_SEND, -1);
        return t;
      }
  if (mk_type (w->outside, answer->right, &type) == MK_SUCCESS)
    mk_deallocate (w->outside, answer->right);
  return NULL;
}

static bool
is_known_dead (const struct world *w, const struct task *victim, unsigned node)
{
  return !victim->alive
         && (victim->node == node || node_answers (w, victim->node) || victim->port == MK_NULL);
}

static void
finish (struct world *w, struct task *t)
{
  tell ("job %d has its signal", t->next->value);
  task_go_on (t);
}

bool
signal_send (struct world *w, struct task *t)
{
  struct answer a;
  struct task *found;
  if (t->phase == BEGINS && w->pid[t->next->value] == 0)
    return false;
  if (t->phase == BEGINS
      || (t->phase == SEES_RESULT
          && (is_known_dead (w, t->other, t->node) || w->node[t->other->node].gone)))
    {
      ask_about (w, t, REQUEST_PID2TASK, FINDS_TASK);
      return true;
    }
  if (t->phase == SEES_RESULT && !node_answers (w, t->other->node))
    {
      t->phase = REPORTS;
      ask (w, t->node, t->proc,
           (struct request){ REQUEST_UNANSWERED, w->pid[t->next->value], &t->other->port },
           &t->call);
      return true;
    }
  if (t->phase == SEES_RESULT || !answered (w, t->node, &t->call, &a))
    return false;
  if (t->phase == REPORTS)
    {
      if (a.error)
        ask_about (w, t, REQUEST_PID2TASK, FINDS_TASK);
      else
        finish (w, t);
      return true;
    }
  if (a.error)
    {
      finish (w, t); /* the process has ended */
      return true;
    }
  found = task_of (w, &a);
  if (t->phase == FINDS_TASK && found && found != t->other)
    {
      t->other = found;
      ask_about (w, t, REQUEST_GETMSGPORT, FINDS_PORT);
    }
  else if (!found || t->phase == FINDS_TASK)
    ask_about (w, t, REQUEST_PID2TASK, FINDS_TASK); /* the process server will hear of its death */
  else
    {
      tell ("task %u is sent a signal", (unsigned)(found - w->task));
      found->signalled = found->alive;
      t->other = found;
      t->phase = SEES_RESULT;
    }
  return true;
}

bool
signal_take (struct world *w, struct task *t)
{
  struct answer a;
  if (!t->alive || !t->signalled || (t->node != HOME && !node_answers (w, t->node)))
    return false;
  if (!t->signal_call.asks)
    {
      ask (w, t->node, t->proc, (struct request){ REQUEST_MARK_EXIT, SERVER_TERMINATED, NULL },
           &t->signal_call);
      return true;
    }
  if (!answered (w, t->node, &t->signal_call, &a))
    return false;
  task_end (w, t);
  return true;
}
