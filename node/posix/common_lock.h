/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Locks in files that processes share, also on different machines.

   A process cannot keep such a lock for ever.  It is not stopped while it has one.  If it ends, or
   does not renew the lock for COMMON_LOCK_LIMIT_MS, the next process takes the lock.  So the
   guarded data must always be consistent.

   On a slow line each page of the file can take seconds.  So the owner renews the lock between
   such steps, and before it makes a change count.  A thread has one lock at a time.

   A thread on another machine sees a change late, so it would lose each race to the threads on the
   owner's machine.  A thread that has waited for COMMON_PATIENCE_MS therefore reserves the lock.
   The oldest wait wins.  A reservation decides only the order, never the exclusion.  */
#ifndef POSIX_COMMON_LOCK_H
#define POSIX_COMMON_LOCK_H

#include "posix.h"

#define COMMON_LOCK_LIMIT_MS 10000
#define COMMON_PATIENCE_MS 500
#define COMMON_RESERVED_MS 500 /* a free lock waits so long for a thread that may be dead */
/* A thread may wait for something that the changes do not bring.  Its turns then only slow the
   others.  So after COMMON_TURNS_MAX turns its wait counts as new, with more patience.  */
#define COMMON_TURNS_MAX 4
#define COMMON_LATER_PATIENCE_MS 10000
#define COMMON_LOCK_LOST (-ERESTART) /* a result: the caller unlocks, and begins again */

/* All zeroes: nobody has the lock.  */
struct common_lock
{
  /* The owner's pid in the upper half, or 0.  The lower half changes whenever somebody takes,
     renews or gives up the lock.  */
  volatile long owner;
  volatile int waiters;     /* may be too many, after a process was killed */
  volatile int reservation; /* a ticket and a state (common_lock.c), or 0 */
};

/* One call's wait for a change of the guarded data.  All zeroes: the call has not waited yet.  */
struct common_wait
{
  int ticket;        /* the lock's count when the wait began, and a mark */
  int counter;       /* the watched counter at that time; see common_wait_missed_nothing */
  int turns;         /* counts the locks that it got by a reservation */
  long impatient_ns; /* on the monotonic clock */
};

void common_lock (struct common_lock *lock);
/* The same for a call that uses common_await_change.  WAIT may be null.  Returns whether it took
   the lock away from an owner.  */
bool common_lock_in_turn (struct common_lock *lock, struct common_wait *wait);
/* Returns whether LOCK has an owner that is dead, or may be stuck.  The caller has last had the
   lock WAITED_NS ago.  It writes nothing.  */
bool common_lock_seems_abandoned (const struct common_lock *lock, long waited_ns);
/* Shows that the owner makes progress.  False: another thread has taken the lock, and the caller
   must change nothing more.  It stays false until the next common_lock.  */
bool common_lock_renew (struct common_lock *lock);
/* Copies BYTES, and renews LOCK between the pages and at the end.  Returns 0, -EFAULT or
   COMMON_LOCK_LOST.  */
long common_lock_copy (struct common_lock *lock, void *to, const void *from, size_t bytes);
/* The owner changes the data, and will wake the threads in common_await_change.  */
void common_lock_note_change (struct common_lock *lock);
void common_unlock (struct common_lock *lock);
/* Sleeps until *COUNTER is no longer SEEN, or for less time.  The caller has just unlocked LOCK.
   FUTEX_OP and LIMIT are for sys_futex.  Returns 0, -EINTR or -ETIMEDOUT.  The caller goes on with
   another such sleep, common_lock_in_turn or common_wait_end.  */
long common_await_change (struct common_lock *lock, struct common_wait *wait, volatile int *counter,
                          int seen, int futex_op, const struct timespec *limit);
/* Gives up WAIT's reservation, because its call returns.  */
void common_wait_end (struct common_lock *lock, const struct common_wait *wait);

/* Notes that the changes up to the counter's value SEEN brought nothing for WAIT's call.  The next
   common_await_change then reserves nothing, so an idle thread does not slow the busy ones.  */
static inline void
common_wait_missed_nothing (struct common_wait *wait, int seen)
{
  wait->counter = seen;
}

#endif
