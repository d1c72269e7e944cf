/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "carried.h"
#include "files.h"
#include "process.h"
#include "prototypes.h"
#include "signals.h"
#include "spread.h"
#include <stddef.h>
#include <string.h>

enum {
  SIGNAL_INTS = sizeof (siginfo_t) / sizeof (int),
  SIGNAL_COUNT_AT = INIT_INT_MAX + offsetof (struct carried, signal_count) / sizeof (int),
};

void
carried_put (int *ints, int nicer)
{
  struct carried carried = {
    .usage = { usage_at_end (), usage_carried.children },
    .clocks = posix_clock_to_carry (machine_is_elsewhere ()),
    .blocked = posix_self ()->blocked_signals,
    .ignored = signals_ignored (),
    .pending = signal_state.pending | posix_self ()->pending_signals,
    .stamp = signal_state.stamp,
    .continue_stamp = signal_state.continue_stamp,
    .names_only = fd_naming_only (),
    .spread_repeats = spread_repeats,
    .pid = posix_process.pid,
  };
  long priority = sys_getpriority (PRIO_PROCESS, 0);

  /* Timers end with the program.  The same signal from another sender travels with its siginfo.  */
  if (carried.pending)
    {
      posix_lock (&signal_state.lock);
      carried.pending &= ~signal_pending_of_timers ();
      posix_unlock (&signal_state.lock);
    }
  if (priority > 0)
    carried.nice = PRIO_MAX - priority + nicer;

  memcpy (carried.limits, resource_limits, sizeof carried.limits);
  for (int which = 0; which <= ITIMER_PROF; which++)
    sys_getitimer (which, &carried.timers[which]);
  memcpy (ints + INIT_INT_MAX, &carried, sizeof carried);
}

int *
carried_add_signals (int *ints, unsigned *count)
{
  vm_address_t memory = 0;

  if (!(signal_state.pending | posix_self ()->pending_signals))
    return ints;
  posix_lock (&signal_state.lock);
  unsigned signals = signal_pending_list (NULL, 0), more = signals * SIGNAL_INTS;
  if (vm_allocate (mach_task_self (), &memory, (*count + more) * sizeof *ints, TRUE) == 0)
    {
      int *longer = memcpy ((void *)memory, ints, CARRIED_INT_MAX * sizeof *ints);

      longer[SIGNAL_COUNT_AT] = signal_pending_list (longer + CARRIED_INT_MAX, signals);
      memcpy (longer + CARRIED_INT_MAX + more, ints + CARRIED_INT_MAX,
              (*count - CARRIED_INT_MAX) * sizeof *ints);
      *count += more;
      ints = longer;
    }
  posix_unlock (&signal_state.lock);
  return ints;
}

/* Makes the COUNT signals at INTS the pending ones.  No other thread runs yet.  */
static void
take_signals (const int *ints, unsigned count)
{
  signal_state.pending = 0;
  for (unsigned i = 0; i < count; i++)
    {
      siginfo_t info;

      memcpy (&info, ints + i * SIGNAL_INTS, sizeof info);
      if (info.si_signo > 0 && info.si_signo <= SIGNAL_MAX)
        signal_pending_add (NULL, &info);
    }
}

void
carried_take (const int *ints, unsigned count)
{
  struct carried carried;

  if (count < CARRIED_INT_MAX)
    return;
  memcpy (&carried, ints + INIT_INT_MAX, sizeof carried);
  posix_clock_take (&carried.clocks);
  if (carried.signal_count <= (count - CARRIED_INT_MAX) / SIGNAL_INTS)
    take_signals (ints + CARRIED_INT_MAX, carried.signal_count);
  memcpy (resource_limits, carried.limits, sizeof carried.limits);
  limits_resize_stack (resource_limits[RLIMIT_STACK].rlim_cur);
  usage_carried = carried.usage;
  posix_self ()->blocked_signals = carried.blocked & ~SIGNALS_UNBLOCKABLE;
  signals_ignore (carried.ignored);
  signal_state.pending |= carried.pending;
  signal_state.stamp = carried.stamp;
  signal_state.continue_stamp = carried.continue_stamp;
  fd_set_naming_only (&carried.names_only);
  spread_repeats = carried.spread_repeats;
  posix_process.pid = carried.pid;
  if (carried.nice > 0)
    signal_thread_stays_prompt ();
  /* The parent may have made this program nicer already.  */
  if (carried.nice > 0 && carried.nice > PRIO_MAX - sys_getpriority (PRIO_PROCESS, 0))
    sys_setpriority (PRIO_PROCESS, 0, carried.nice);
  for (int which = 0; which <= ITIMER_PROF; which++)
    if (timerisset (&carried.timers[which].it_value))
      sys_setitimer (which, &carried.timers[which], NULL);
}
