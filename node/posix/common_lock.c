/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "common_lock.h"
#include "guard.h"
#include "process.h"
#include "prototypes.h"
#include "signals.h"
#include <limits.h>

enum { FUTEX_WAIT = 0, FUTEX_WAKE = 1, LOOK_MS = 100 };

/* Not all bits: futex.c takes some values for the owners of musl's mutexes.  */
#define COUNT_MASK 0xfffffffl

/* A ticket is a count with TICKET_MARK, so it is never 0.  A reservation is a ticket, with or
   without DUE.  Without DUE, its thread waits for a change of the data, and others may take the
   lock.  With DUE, they leave the free lock to that thread.  */
enum { TICKET_MARK = COUNT_MASK + 1, DUE = 2 * TICKET_MARK };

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

static int
ticket_of (long word)
{
  return (word & COUNT_MASK) | TICKET_MARK;
}

static bool
replace_reservation (struct common_lock *lock, int seen, int new)
{
  return __atomic_compare_exchange_n (&lock->reservation, &seen, new, false, __ATOMIC_SEQ_CST,
                                      __ATOMIC_RELAXED);
}

/* A due reservation outranks the others; then the older ticket does.  COUNT is the lock's.  */
static int
rank (int reservation, int count)
{
  return reservation ? (reservation & ~COUNT_MASK) | ((count - reservation) & COUNT_MASK) : 0;
}

static void
reserve (struct common_lock *lock, int reservation)
{
  int seen = lock->reservation, count = lock->owner & COUNT_MASK;

  if (rank (reservation, count) > rank (seen, count))
    replace_reservation (lock, seen, reservation);
}

/* Ends the reservation for TICKET, if there is one.  Returns whether it was due.  */
static bool
end_reservation (struct common_lock *lock, int ticket)
{
  int seen;

  while (((seen = lock->reservation) & ~DUE) == ticket)
    if (replace_reservation (lock, seen, 0))
      return seen & DUE;
  return false;
}

static bool
lock_with_ticket (struct common_lock *lock, int ticket)
{
  long before = -1, begun_ns = 0, changed_ns = 0, look_ns = 0;

  for (;;)
    {
      long seen = lock->owner, now_ns;
      int pid = seen >> 32, reservation = lock->reservation;

      if (pid == 0 && (!(reservation & DUE) || reservation == (ticket | DUE)))
        {
          if (take (lock, seen))
            return false;
          continue;
        }
      now_ns = posix_monotonic_ns ();
      if (begun_ns == 0)
        begun_ns = now_ns;
      if (seen != before)
        {
          before = seen;
          changed_ns = now_ns;
          look_ns = now_ns + LOOK_MS * NS_PER_MS;
        }
      if (pid == 0 && now_ns - changed_ns >= COMMON_RESERVED_MS * NS_PER_MS)
        {
          replace_reservation (lock, reservation, 0);
          continue;
        }
      if (pid != 0 && now_ns >= look_ns)
        {
          if ((now_ns - changed_ns >= COMMON_LOCK_LIMIT_MS * NS_PER_MS || !process_lives (pid))
              && take (lock, seen))
            return true;
          look_ns = now_ns + LOOK_MS * NS_PER_MS;
        }
      if (pid != 0 && changed_ns - begun_ns >= COMMON_PATIENCE_MS * NS_PER_MS)
        reserve (lock, ticket | DUE);
      wait_for_change (lock, seen);
    }
}

bool
common_lock_in_turn (struct common_lock *lock, struct common_wait *wait)
{
  int ticket = wait && wait->ticket ? wait->ticket : ticket_of (lock->owner);
  bool had_owner = lock_with_ticket (lock, ticket);

  if (end_reservation (lock, ticket) && wait)
    wait->turns++;
  return had_owner;
}

void
common_lock (struct common_lock *lock)
{
  common_lock_in_turn (lock, NULL);
}

bool
common_lock_seems_abandoned (const struct common_lock *lock, long waited_ns)
{
  int pid = lock->owner >> 32;

  return pid != 0 && (waited_ns >= COMMON_LOCK_LIMIT_MS * NS_PER_MS || !process_lives (pid));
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
common_lock_note_change (struct common_lock *lock)
{
  int seen = lock->reservation;

  if (seen)
    replace_reservation (lock, seen, seen | DUE);
}

void
common_unlock (struct common_lock *lock)
{
  if (exchange (lock, posix_self ()->common_lock_word, 0) && lock->waiters != 0)
    sys_futex ((volatile int *)&lock->owner, FUTEX_WAKE, lock->reservation & DUE ? INT_MAX : 1,
               NULL, NULL, 0);
  __atomic_sub_fetch (&signal_state.common_locks, 1, __ATOMIC_SEQ_CST);
}

long
common_await_change (struct common_lock *lock, struct common_wait *wait, volatile int *counter,
                     int seen, int futex_op, const struct timespec *limit)
{
  long now_ns = posix_monotonic_ns (), result;
  long patience_ms = wait->ticket ? COMMON_LATER_PATIENCE_MS : COMMON_PATIENCE_MS;

  if (!wait->ticket || wait->turns >= COMMON_TURNS_MAX)
    *wait = (struct common_wait){ .ticket = ticket_of (posix_self ()->common_lock_word),
                                  .counter = seen,
                                  .impatient_ns = now_ns + patience_ms * NS_PER_MS };
  /* A thread that has missed no change needs no reservation.  */
  if (seen != wait->counter && now_ns >= wait->impatient_ns)
    reserve (lock, wait->ticket);
  result = sys_futex (counter, futex_op, seen, limit, NULL, 0);
  return result == -EINTR || result == -ETIMEDOUT ? result : 0;
}

void
common_wait_end (struct common_lock *lock, const struct common_wait *wait)
{
  if (end_reservation (lock, wait->ticket))
    sys_futex ((volatile int *)&lock->owner, FUTEX_WAKE, 1, NULL, NULL, 0);
}
