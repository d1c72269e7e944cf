/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "carried.h"
#include "process.h"
#include "prototypes.h"
#include "signals.h"
#include "spread.h"
#include <string.h>

void
carried_put (int *ints, int nicer)
{
  struct carried carried = {
    .usage = { usage_at_end (), usage_carried.children },
    .blocked = posix_self ()->blocked_signals,
    .ignored = signals_ignored (),
    .pending = signal_state.pending | posix_self ()->pending_signals,
    .spread_repeats = spread_repeats,
    .pid = posix_process.pid,
  };
  long priority = sys_getpriority (PRIO_PROCESS, 0);

  if (priority > 0)
    carried.nice = PRIO_MAX - priority + nicer;

  memcpy (carried.limits, resource_limits, sizeof carried.limits);
  for (int which = 0; which <= ITIMER_PROF; which++)
    sys_getitimer (which, &carried.timers[which]);
  memcpy (ints + INIT_INT_MAX, &carried, sizeof carried);
}

void
carried_take (const int *ints, unsigned count)
{
  struct carried carried;

  if (count < CARRIED_INT_MAX)
    return;
  memcpy (&carried, ints + INIT_INT_MAX, sizeof carried);
  memcpy (resource_limits, carried.limits, sizeof carried.limits);
  usage_carried = carried.usage;
  posix_self ()->blocked_signals = carried.blocked & ~SIGNALS_UNBLOCKABLE;
  signals_ignore (carried.ignored);
  signal_state.pending |= carried.pending;
  spread_repeats = carried.spread_repeats;
  posix_process.pid = carried.pid;
  if (carried.nice > 0)
    sys_setpriority (PRIO_PROCESS, 0, carried.nice);
  for (int which = 0; which <= ITIMER_PROF; which++)
    if (timerisset (&carried.timers[which].it_value))
      sys_setitimer (which, &carried.timers[which], NULL);
}
