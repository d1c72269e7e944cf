/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/interpose/world.h"

#include <stdarg.h>
#include <string.h>

#include "core/base/random.h"
#include "core/base/status.h"
#include "sim/interpose/concede.h"
#include "sim/interpose/coroutines.h"
#include "sim/interpose/processes.h"
#include "sim/interpose/side.h"
#include "sim/kernel/check.h"
#include "sim/kernel/internal.h"

enum { NAMES_MAX = 512, TURNS_MAX = 200000 };

struct world
{
  const struct world_options *options;
  struct world_result *result;
  struct side side[SIDES];
  struct processes processes;
  unsigned turns; /* that the interposers had in this step */

  /* Calls that overtake a message (world.h), in this step.  */
  bool may_overtake; /* the next call would */
  bool overtook;     /* a call did */
  bool waits;        /* the task waits instead */
};

/* A step does one of these things to the interposers.  */
struct turn
{
  bool attach, detach;
  unsigned task;
  uint64_t chance;
};

static void
trace (struct world *w, const char *format, ...)
{
  va_list arguments;
  if (w->options->trace == NULL)
    return;
  va_start (arguments, format);
  vfprintf (w->options->trace, format, arguments);
  va_end (arguments);
}

static void
violate (struct world *w, const char *property, const char *format, ...)
{
  va_list arguments;
  if (w->result->violated[0] != '\0')
    return;
  strcpy (w->result->violated, property);
  va_start (arguments, format);
  vsnprintf (w->result->what, sizeof w->result->what, format, arguments);
  va_end (arguments);
}

static bool
is_broken (const struct world *w)
{
  return w->result->violated[0] != '\0';
}

/* --- the interposers run ---------------------------------------------------------------------- */

static bool
let_run (void *ctx)
{
  struct world *w = ctx;
  if (++w->turns > TURNS_MAX)
    {
      violate (w, "progress", "a task or an interposer waits for ever");
      return false;
    }
  if (!coroutines_step ())
    coroutines_pass_time ();
  return true;
}

static bool
cannot_run (void *ctx)
{
  return false;
}

/* Lets the interposers run until nothing has happened for some ticks.  */
static void
rest (struct world *w)
{
  struct mk *kernel = w->side[INTERPOSED].machine->kernel;
  uint64_t since = coroutines_time_ns ();
  while (!is_broken (w) && !processes_all_left (&w->processes)
         && coroutines_time_ns () - since < PROCESSES_REST_NS)
    {
      uint64_t before = kernel->arrivals;
      while (coroutines_step ())
        ;
      if (processes_reap (&w->processes) || kernel->arrivals != before
          || processes_are_busy (&w->processes))
        since = coroutines_time_ns ();
      let_run (w);
    }
}

/* Lets the interposers run until they have nothing more to do.  */
static void
settle (struct world *w)
{
  uint64_t until;
  rest (w);
  if (!processes_linger (&w->processes))
    return;
  until = coroutines_time_ns () + PROCESSES_LINGER_NS;
  while (!is_broken (w) && coroutines_time_ns () < until)
    let_run (w);
  rest (w);
}

/* --- comparing -------------------------------------------------------------------------------- */

static void
compare_name (struct world *w, unsigned t, mk_name name)
{
  char text[SIDES][TEXT_BYTES / 4];
  if (mk_lookup (w->side[PLAIN].task[t]->space, name) == NULL
      && mk_lookup (w->side[INTERPOSED].task[t]->space, name) == NULL)
    return;
  for (unsigned s = 0; s < SIDES; s++)
    side_look (&w->side[s], t, name, text[s]);
  if (strcmp (text[PLAIN], text[INTERPOSED]) != 0)
    violate (w, "names", "task %u's name %u: %s; interposed: %s", t, name, text[PLAIN],
             text[INTERPOSED]);
}

static void
compare_tasks (struct world *w)
{
  for (unsigned t = 0; t < TASKS_MAX; t++)
    for (mk_name name = 1; name < NAMES_MAX && w->side[PLAIN].task[t]->space != NULL; name++)
      if (name != NAME_REPLY)
        compare_name (w, t, name);
}

/* Ports that are one on one side must be one on the other.  Send-once rights that still lead
   through an interposer are left out.  */
static void
compare_ports (struct world *w)
{
  struct
  {
    uintptr_t port[SIDES];
  } seen[NAMES_MAX];
  unsigned count = 0;
  for (unsigned t = 0; t < TASKS_MAX; t++)
    for (mk_name name = 1; name < NAMES_MAX && w->side[PLAIN].task[t]->space != NULL; name++)
      {
        uintptr_t one = mk_port_identity (w->side[PLAIN].task[t]->space, name);
        uintptr_t two = mk_port_identity (w->side[INTERPOSED].task[t]->space, name);
        unsigned i = 0;
        if (one == 0)
          continue;
        while (i < count && seen[i].port[PLAIN] != one && seen[i].port[INTERPOSED] != two)
          i++;
        if (i == count && count < NAMES_MAX)
          {
            seen[count].port[PLAIN] = one;
            seen[count++].port[INTERPOSED] = two;
          }
        else if (i < count && (seen[i].port[PLAIN] != one || seen[i].port[INTERPOSED] != two))
          violate (w, "identity", "task %u's name %u is another port than before", t, name);
      }
}

static void
check (struct world *w)
{
  for (unsigned s = 0; s < SIDES && !is_broken (w); s++)
    {
      const char *wrong = mk_check (w->side[s].machine->kernel);
      if (wrong != NULL)
        violate (w, "counts", "%s", wrong);
    }
  if (!is_broken (w))
    compare_tasks (w);
  if (!is_broken (w) && processes_all_left (&w->processes))
    compare_ports (w);
}

/* --- steps ------------------------------------------------------------------------------------ */

/* Lets interposers begin or end, if the step says so.  */
static void
interpose (struct world *w, const struct turn *turn)
{
  struct machine_task *task = w->side[INTERPOSED].task[turn->task];
  if (turn->attach && task->space != NULL && processes_attach (&w->processes, task, turn->chance))
    trace (w, "  an interposer attaches to task %u\n", turn->task);
  if (turn->detach && processes_detach (&w->processes))
    trace (w, "  the interposers detach\n");
}

/* Does O on the interposed side, and notes whether O overtakes a message or can be overtaken.  */
static void
do_interposed (struct world *w, const struct operation *o, char *text)
{
  const struct machine_task *task = w->side[INTERPOSED].task[o->task];
  if (o->verb != NOTHING && w->may_overtake)
    {
      if (w->waits)
        rest (w);
      w->overtook = !w->waits;
      w->may_overtake = false;
    }
  side_do (&w->side[INTERPOSED], o, text);
  if (o->verb == SEND)
    w->may_overtake = processes_pass_for_outside (&w->processes, task, o->message.id)
                      || processes_pass_for_outside (&w->processes, task, MK_NOTIFY_PORT_DESTROYED);
}

static void
operate (struct world *w, const struct operation *o, const struct turn *turn)
{
  char text[SIDES][TEXT_BYTES / 4], what[TEXT_BYTES / 2];
  program_describe (o, what);
  side_do (&w->side[PLAIN], o, text[PLAIN]);
  trace (w, "  %s: %s\n", what, text[PLAIN]);
  interpose (w, turn);
  do_interposed (w, o, text[INTERPOSED]);
  if (strcmp (text[PLAIN], text[INTERPOSED]) != 0)
    violate (w, "answers", "%s: %s; interposed: %s", what, text[PLAIN], text[INTERPOSED]);
}

/* A message that is on its way.  PORT is where it goes; BY is the name of the send right that it
   goes by, or null.  */
struct sent
{
  uintptr_t port;
  mk_name by;
};

static struct sent
sent_by (struct world *w, const struct operation *o)
{
  const struct mk_message_right *to = &o->message.remote;
  if (o->verb != SEND)
    return (struct sent){};
  return (struct sent){ mk_port_identity (w->side[PLAIN].task[o->task]->space, to->name),
                        to->disposition == MK_COPY_SEND || to->disposition == MK_MOVE_SEND
                            ? to->name
                            : MK_NULL };
}

/* Returns whether a port may die by O.  On the second machine its other names die a moment
   later.  */
static bool
may_kill (const struct operation *o)
{
  return o->verb == END_TASK
         || (o->verb == CALL && (o->id == MACHINE_DESTROY || o->id == MACHINE_MOD_REFS));
}

/* Task T, which has sent FIRST, goes on at once.  It cannot receive then: notifications may be
   under way to it.  Nor can it send to the same port by another right: those messages are in no
   order.  */
static void
go_on (struct world *w, unsigned t, struct sent first, uint64_t *random)
{
  for (unsigned more = 3; more > 0 && !is_broken (w); more--)
    {
      struct operation o;
      struct sent next;
      program_choose (w->side[PLAIN].task, t, random, &o);
      next = sent_by (w, &o);
      if (o.verb == RECEIVE || may_kill (&o)
          || (next.port != 0 && first.port != 0
              && (next.port != first.port || next.by == MK_NULL || next.by != first.by)))
        return;
      operate (w, &o, &(struct turn){});
      if (next.port != 0)
        first = next;
    }
}

static void
step (struct world *w, unsigned number)
{
  uint64_t random = w->options->seed * 1000003 + number;
  struct turn turn = { .chance = dr_random (&random) };
  unsigned t = (unsigned)(dr_random (&random) % TASKS_MAX);
  struct operation o;
  struct sent first;
  w->turns = 0;
  w->may_overtake = w->overtook = false;
  turn.attach = dr_random (&random) % 24 == 0;
  turn.detach = dr_random (&random) % 24 == 0;
  turn.task = (unsigned)(dr_random (&random) % TASKS_MAX);
  coroutines_seed (dr_random (&random));
  trace (w, "%u:", number);
  program_choose (w->side[PLAIN].task, t, &random, &o);
  first = sent_by (w, &o);
  operate (w, &o, &turn);
  if (dr_random (&random) % 4 == 0 && !may_kill (&o))
    go_on (w, t, first, &random);
  settle (w);
  concede (w->side);
  check (w);
}

/* All interposers leave, then all tasks end.  Nothing may be left.  */
static void
finish (struct world *w)
{
  w->turns = 0;
  w->may_overtake = w->overtook = false;
  trace (w, "end: the interposers detach\n");
  processes_detach (&w->processes);
  settle (w);
  concede (w->side);
  check (w);
  for (unsigned t = 0; t < TASKS_MAX && !is_broken (w); t++)
    if (w->side[PLAIN].task[t]->space != NULL)
      operate (w, &(struct operation){ .verb = END_TASK, .task = t }, &(struct turn){});
  settle (w);
  if (!is_broken (w) && !processes_all_left (&w->processes))
    violate (w, "end", "an interposer is still needed after all tasks have ended");
}

/* Runs the world once.  No call overtakes in the steps that WAITS marks.  Returns whether the world
   broke by a difference in a step in which a call overtook.  */
static bool
run_once (const struct world_options *options, const bool *waits, struct world_result *result)
{
  struct world w = { .options = options, .result = result };
  *result = (struct world_result){};
  coroutines_begin (options->seed);
  for (unsigned s = 0; s < SIDES; s++)
    {
      w.side[s].let_run = s == PLAIN ? cannot_run : let_run;
      w.side[s].ctx = &w;
      side_begin (&w.side[s]);
    }
  processes_begin (&w.processes, w.side[INTERPOSED].machine);
  for (; result->steps < options->steps && !is_broken (&w); result->steps++)
    if (options->skip == NULL || !options->skip[result->steps])
      {
        w.waits = waits[result->steps];
        step (&w, result->steps);
      }
  if (!is_broken (&w))
    finish (&w);
  result->attached = w.processes.attached;
  coroutines_end ();
  for (unsigned s = 0; s < SIDES; s++)
    side_end (&w.side[s]);
  processes_end (&w.processes);
  return w.overtook
         && (strcmp (result->violated, "answers") == 0 || strcmp (result->violated, "names") == 0);
}

bool
world_run (const struct world_options *options, struct world_result *result)
{
  bool waits[STEPS_MAX] = { false };
  unsigned repeated = 0;
  while (run_once (options, waits, result) && !options->strict)
    {
      waits[result->steps - 1] = true;
      repeated++;
      if (options->trace != NULL)
        fprintf (options->trace, "a call overtook a message; again, and step %u waits\n",
                 result->steps - 1);
    }
  result->repeated = repeated;
  return result->violated[0] == '\0';
}
