/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "common_lock.h"
#include "guard.h"
#include "process.h"
#include "prototypes.h"
#include "signals.h"

enum { FUTEX_WAIT = 0, FUTEX_WAKE = 1, LOOK_MS = 100 };

/* Not all bits: futex.c takes some values for the owners of musl's mutexes.  */
#define COUNT_MASK 0xfffffffl

static bool
exchange (struct common_lock *lock, long seen, int pid)
{
  long word = (long)pid << 32 | ((seen + 1) & COUNT_MASK);

  if (!__atomic_compare_exchange_n (&lock->owner, &seen, word, false, __ATOMIC_SEQ_CST,
                                    __ATOMIC_RELAXED))
    return false;
  posix_self ()->common_lock_word = word;
  return true;
}

/* Takes the lock if it still is as SEEN.  */
static bool
take (struct common_lock *lock, long seen)
{
  __atomic_add_fetch (&signal_state.common_locks, 1, __ATOMIC_SEQ_CST);
  if (exchange (lock, seen, sys_getpid ()))
    return true;
  __atomic_sub_fetch (&signal_state.common_locks, 1, __ATOMIC_SEQ_CST);
  return false;
}

/* Waits until the lock is no longer as SEEN, but not longer than LOOK_MS.  */
static void
wait_for_change (struct common_lock *lock, long seen)
{
  struct timespec limit = { 0, LOOK_MS * NS_PER_MS };

  __atomic_add_fetch (&lock->waiters, 1, __ATOMIC_SEQ_CST);
  /* A signal must not make the thread use the processor that the lock's owner needs.  */
  if (sys_futex ((volatile int *)&lock->owner, FUTEX_WAIT, (int)seen, &limit, NULL, 0) == -EINTR)
    swtch_pri (0);
  __atomic_sub_fetch (&lock->waiters, 1, __ATOMIC_SEQ_CST);
}

void
common_lock (struct common_lock *lock)
{
  long before = 0, limit_ns = 0, look_ns = 0;

  for (;;)
    {
      long seen = lock->owner, now_ns;
      int pid = seen >> 32;

      if (pid == 0)
        {
          if (take (lock, seen))
            return;
          continue;
        }
      now_ns = posix_monotonic_ns ();
      if (seen != before)
        {
          before = seen;
          limit_ns = now_ns + COMMON_LOCK_LIMIT_MS * NS_PER_MS;
          look_ns = now_ns + LOOK_MS * NS_PER_MS;
        }
      if (now_ns >= look_ns)
        {
          if ((now_ns >= limit_ns || !process_lives (pid)) && take (lock, seen))
            return;
          look_ns = now_ns + LOOK_MS * NS_PER_MS;
        }
      wait_for_change (lock, seen);
    }
}

bool
common_lock_renew (struct common_lock *lock)
{
  long word = posix_self ()->common_lock_word;

  return exchange (lock, word, word >> 32);
}

long
common_lock_copy (struct common_lock *lock, void *to, const void *from, size_t bytes)
{
  for (size_t done = 0, part; common_lock_renew (lock); done += part)
    {
      part = bytes - done < POSIX_PAGE_SIZE ? bytes - done : POSIX_PAGE_SIZE;
      if (part == 0)
        return 0;
      if (posix_guarded_copy ((char *)to + done, (const char *)from + done, part))
        return -EFAULT;
    }
  return COMMON_LOCK_LOST;
}

void
common_unlock (struct common_lock *lock)
{
  if (exchange (lock, posix_self ()->common_lock_word, 0) && lock->waiters != 0)
    sys_futex ((volatile int *)&lock->owner, FUTEX_WAKE, 1, NULL, NULL, 0);
  __atomic_sub_fetch (&signal_state.common_locks, 1, __ATOMIC_SEQ_CST);
}
