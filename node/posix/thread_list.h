/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets the signal thread go first at musl's lock of the thread list.

   The signal thread needs that lock for each signal.  A running thread can take the lock before a
   woken one, which then goes to the end of the line.  So threads that keep starting threads would
   make their process deaf.  The signal thread therefore waits apart, and runs at each unlock.  */
#ifndef POSIX_THREAD_LIST_H
#define POSIX_THREAD_LIST_H

#include <stdbool.h>

/* Tells whether WORD is that lock.  */
bool thread_list_is_lock (const volatile int *word);

/* Lets the signal thread wait while the lock has VALUE.  It may return earlier.  */
void thread_list_wait (int value);

/* The caller has just freed the lock.  The signal thread runs now if it waits for the lock.  */
void thread_list_unlocked (void);

/* Forgets the parent's signal thread.  */
void thread_list_after_fork (void);

#endif
