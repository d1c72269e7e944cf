/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Locks in files that processes share, also on different machines.

   A process cannot keep such a lock for ever.  It is not stopped while it has one.  If it ends, or
   does not renew the lock for COMMON_LOCK_LIMIT_MS, the next process takes the lock.  So the
   guarded data must always be consistent.

   On a slow line each page of the file can take seconds.  So the owner renews the lock between
   such steps, and before it makes a change count.  A thread has one lock at a time.  */
#ifndef POSIX_COMMON_LOCK_H
#define POSIX_COMMON_LOCK_H

#include "posix.h"

#define COMMON_LOCK_LIMIT_MS 10000
#define COMMON_LOCK_LOST (-ERESTART) /* a result: the caller unlocks, and begins again */

/* All zeroes: nobody has the lock.  */
struct common_lock
{
  /* The owner's pid in the upper half, or 0.  The lower half changes whenever somebody takes,
     renews or gives up the lock.  */
  volatile long owner;
  volatile int waiters; /* may be too many, after a process was killed */
};

void common_lock (struct common_lock *lock);
/* Shows that the owner makes progress.  False: another thread has taken the lock, and the caller
   must change nothing more.  It stays false until the next common_lock.  */
bool common_lock_renew (struct common_lock *lock);
/* Copies BYTES, and renews LOCK between the pages and at the end.  Returns 0, -EFAULT or
   COMMON_LOCK_LOST.  */
long common_lock_copy (struct common_lock *lock, void *to, const void *from, size_t bytes);
void common_unlock (struct common_lock *lock);

#endif
