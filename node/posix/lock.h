/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The locks of node/posix.  musl's locks do nothing while musl knows of one thread only, and musl
   does not know the signal thread.

   A thread that has such a lock runs no signal handler, and waits only for the kernel or a server.
   So any system call can take a lock.  0 is unlocked.  */
#ifndef POSIX_LOCK_H
#define POSIX_LOCK_H

#include <mach.h>

typedef int posix_lock_t;

/* Waits until LOCK is unlocked, and locks it.  */
void posix_lock (posix_lock_t *lock);
/* Locks LOCK without waiting.  False: it is locked already.  */
bool posix_try_lock (posix_lock_t *lock);
void posix_unlock (posix_lock_t *lock);

/* Calls gsync_wait for a word of this task, and returns its result.  MS 0 is no limit, but the
   signal thread can get KERN_TIMEDOUT even then.  This function adds the flag for a limit.  */
kern_return_t posix_wait_at_word (const volatile int *word, int value, unsigned ms, int flags);

#endif
