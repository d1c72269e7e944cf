/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The exec servers.  They make a task, give it to the process server, and let it run when the
   process server has agreed (node/proc/exec.c).  A program from another node really runs at once.
   That doubles the states, so only scripts with `early' have it.

   The answer is always necessary.  Without it, a task runs on if its process has ended and been
   waited for.  And the process counts as killed if the old task ends before the request
   arrives.  */
#include "core/base/status.h"
#include "sim/process/world.h"

void
start_ask (struct world *w, struct task *asking, struct task *old, unsigned node)
{
  struct start *s = w->start;
  while (s->stage != NO_START)
    s++;
  dr_assert (s < w->start + STARTS_MAX);
  *s = (struct start){
    .stage = START_ASKED, .node = node, .asking = asking, .old = old, .origin = asking->node
  };
  s->proc = old->proc;
  s->job = old->job;
  s->program = asking->next->program;
  s->placed = asking->next->verb == SPREAD;
  asking->started = AWAITED;
}

static void
forget (struct world *w, struct start *s)
{
  if (s->call.reply != MK_NULL)
    mk_mod_refs (w->outside, s->call.reply, MK_RECEIVE, -1);
  *s = (struct start){};
}

void
starts_forget (struct world *w, const struct task *task)
{
  for (struct start *s = w->start; s < w->start + STARTS_MAX; s++)
    if (s->asking == task)
      s->asking = NULL;
}

void
starts_end (struct world *w, unsigned node)
{
  for (struct start *s = w->start; s < w->start + STARTS_MAX; s++)
    if (s->stage != NO_START && s->node == node && s->stage != START_ASKED)
      forget (w, s);
}

static bool
runs_early (const struct world *w, const struct start *s)
{
  return w->script->early && s->node != s->origin;
}

/* Only `spread -r' may begin a job again, once for each fault.  */
static void
run (struct world *w, struct start *s)
{
  const struct script *script = w->script;
  unsigned faults
      = script->crashes - w->crashes + script->cuts - w->cuts + script->silences - w->silences;
  s->new->runs = true;
  if (script->early && s->placed && w->runs++ > (script->repeats ? faults : 0))
    fail (w, "job %u begins %u times", s->job, w->runs);
}

static void
assign (struct world *w, struct start *s)
{
  s->new = task_make (w, s->node, s->job, s->program);
  s->new->proc = s->proc;
  s->stage = START_ASSIGNS;
  tell ("node %u makes task %u for job %u", s->node, (unsigned)(s->new - w->task), s->job);
  ask (w, s->node, s->proc, (struct request){ REQUEST_REASSIGN, 0, &s->new->port }, &s->call);
  if (runs_early (w, s))
    run (w, s);
}

bool
start_step (struct world *w, struct start *s)
{
  struct answer a;
  bool travels = s->node != s->origin;
  switch (s->stage)
    {
    case NO_START:
      return false;
    case START_ASKED:
      if (travels && w->node[s->node].gone)
        {
          forget (w, s);
          return true;
        }
      if (travels && !node_answers (w, s->node))
        return false;
      s->failed = !travels && !s->old->alive; /* a dead task cannot make a new one */
      if (s->failed)
        s->stage = START_DONE;
      else
        assign (w, s);
      return true;
    case START_ASSIGNS:
      if (!answered (w, s->node, &s->call, &a))
        return false;
      s->failed = a.error != 0 && !runs_early (w, s);
      if (a.error)
        task_end (w, s->new);
      else if (!runs_early (w, s))
        run (w, s);
      s->stage = START_DONE;
      tell ("task %u %s", (unsigned)(s->new - w->task), a.error ? "is not wanted" : "runs");
      return true;
    case START_DONE:
      if (s->asking && s->asking->alive && travels && !node_answers (w, s->node)
          && !w->node[s->node].gone)
        return false;
      if (s->asking && s->asking->alive && !(travels && w->node[s->node].gone))
        s->asking->started = s->failed ? FAILED : SUCCEEDED;
      forget (w, s);
      return true;
    }
  return false;
}
