/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds shared mutexes whose owner has died.  */
#ifndef POSIX_ROBUST_H
#define POSIX_ROBUST_H

#include "posix.h"

/* Tells whether VALUE, a word in shared memory, looks like a mutex that a thread owns.  */
bool robust_names_owner (int value);
/* If the owner in VALUE has died, marks the mutex at ADDRESS for musl and returns true.  */
bool robust_free_word (volatile int *address, int value);
/* Lists the calling thread with the process server, before it takes a shared mutex.  */
void robust_thread_locks (void);
/* Forgets THREAD, the caller, which is ending.  */
void robust_thread_ends (struct posix_thread *thread);
/* Forgets the calling thread before exit or exec, unless it owns a mutex.  The process server has
   room for few dead owners.  */
void robust_program_ends (void);

#endif
