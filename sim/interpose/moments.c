/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/interpose/moments.h"

#include <mach.h>

#include "core/base/status.h"
#include "sim/interpose/coroutines.h"
#include "sim/interpose/processes.h"
#include "sim/interpose/side.h"

enum { MOMENTS = 40, SEEDS = 5, TURNS_MAX = 20000, ID_ONCE = 100 };
enum { TRACED, OTHER };

struct attempt
{
  struct side side;
  struct processes processes;
  unsigned turns;
  mk_name once; /* TRACED's send-once right to a port of OTHER */
};

static void
let_run (struct attempt *a)
{
  dr_assert (++a->turns < TURNS_MAX); /* otherwise a task or the interposer waits for ever */
  if (!coroutines_step ())
    coroutines_pass_time ();
}

static void
rest (struct attempt *a)
{
  uint64_t until_ns = coroutines_time_ns () + PROCESSES_REST_NS;
  while (coroutines_time_ns () < until_ns || processes_are_busy (&a->processes))
    let_run (a);
}

static void
send_message (struct attempt *a, const struct mk_message *message)
{
  dr_assert (mk_send (a->side.task[TRACED]->space, message) == MK_SUCCESS);
}

static void
use_send_once (struct attempt *a)
{
  send_message (a, &(struct mk_message){ .id = ID_ONCE, .remote = { a->once, MK_MOVE_SEND_ONCE } });
}

static void
begin_call (struct attempt *a, int32_t id)
{
  send_message (a, &(struct mk_message){ .id = id,
                                         .remote = { NAME_SELF, MK_COPY_SEND },
                                         .local = { NAME_REPLY, MK_MAKE_SEND_ONCE } });
}

/* Runs TRY in new worlds, in which an interposer has attached to TRACED.  MOMENT counts turns.  */
static void
try_all (void (*try) (struct attempt *a, unsigned moment))
{
  for (unsigned i = 0; i < MOMENTS * SEEDS; i++)
    {
      struct attempt a = {};
      mk_name port;
      coroutines_begin (i);
      side_begin (&a.side);
      processes_begin (&a.processes, a.side.machine);
      dr_assert (mk_allocate (a.side.task[OTHER]->space, MK_RECEIVE, &port) == MK_SUCCESS);
      dr_assert (mk_extract_right (a.side.task[OTHER]->space, port, MK_MAKE_SEND_ONCE,
                                   a.side.task[TRACED]->space, &a.once)
                 == MK_SUCCESS);
      dr_assert (processes_attach (&a.processes, a.side.task[TRACED], 0));
      rest (&a);
      try (&a, i % MOMENTS);
      coroutines_end ();
      side_end (&a.side);
      processes_end (&a.processes);
    }
}

static void
fence_behind_waits (struct attempt *a, unsigned moment)
{
  enum { CALLS = 2 };
  struct mk_message answer;
  /* This call has no reply port, so the waits line up behind it.  */
  send_message (
      a, &(struct mk_message){ .id = MACHINE_VM_MAP, .remote = { NAME_SELF, MK_COPY_SEND } });
  begin_call (a, MACHINE_GSYNC_WAIT);
  rest (a);
  use_send_once (a);
  for (unsigned i = 0; i < CALLS; i++)
    begin_call (a, MACHINE_ALLOCATE);
  begin_call (a, MACHINE_GSYNC_WAIT);
  while (moment-- > 0)
    let_run (a);
  a->side.machine->aborts++; /* ends the first call */
  for (unsigned i = 0; i < CALLS; i++)
    while (mk_receive (a->side.task[TRACED]->space, NAME_REPLY, &answer) != MK_SUCCESS)
      let_run (a);
}

void
moments_fence_behind_waits (void)
{
  try_all (fence_behind_waits);
}

static void
end_during_detach (struct attempt *a, unsigned moment)
{
  use_send_once (a);
  begin_call (a, MACHINE_ALLOCATE);
  dr_assert (processes_detach (&a->processes));
  while (moment-- > 0)
    let_run (a);
  machine_end_task (a->side.task[TRACED]);
  machine_serve (a->side.machine);
  while (!processes_reap (&a->processes))
    let_run (a);
}

void
moments_end_during_detach (void)
{
  try_all (end_during_detach);
}
