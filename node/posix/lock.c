/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "posix.h"
#include "lock.h"
#include "signals.h"
#include <mach/gnumach.h>

enum {
  TIMED = 4,      /* gsync_wait's flag */
  STUCK_MS = 500, /* the signal thread looks for faults after so long a wait */
};

kern_return_t
posix_wait_at_word (const volatile int *word, int value, unsigned ms, int flags)
{
  const bool serves_faults = posix_self ()->thread == signal_state.thread;

  if (serves_faults && ms == 0)
    ms = STUCK_MS;
  kern_return_t result = gsync_wait (mach_task_self (), (vm_address_t)word, (unsigned)value, 0, ms,
                                     flags | (ms ? TIMED : 0));
  if (serves_faults && result == KERN_TIMEDOUT)
    signal_thread_serve_faults ();
  return result;
}

/* The lock's values: 1 is locked, 2 is locked and another thread may be waiting.  */
bool
posix_try_lock (posix_lock_t *lock)
{
  int seen = 0;

  return __atomic_compare_exchange_n (lock, &seen, 1, false, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED);
}

void
posix_lock (posix_lock_t *lock)
{
  if (posix_try_lock (lock))
    return;
  while (__atomic_exchange_n (lock, 2, __ATOMIC_ACQUIRE) != 0)
    posix_wait_at_word (lock, 2, 0, 0);
}

void
posix_unlock (posix_lock_t *lock)
{
  if (__atomic_exchange_n (lock, 0, __ATOMIC_RELEASE) == 2)
    gsync_wake (mach_task_self (), (vm_address_t)lock, 0, 0);
}
