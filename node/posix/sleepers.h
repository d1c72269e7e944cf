/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The threads of this node that wait for a word in a mapped file.  A word is known by its key,
   which is the same in all processes (shared_key).

   A wake-up can miss a thread: it may not sleep yet, or a table may be full.  So a waiting thread
   must look at its word from time to time.  */
#ifndef POSIX_SLEEPERS_H
#define POSIX_SLEEPERS_H

/* The length of the node's list, which begins the shared page (posix_shared_page).  */
#define SLEEPERS_BYTES 3456

/* Notes that the calling thread is about to sleep for the word with KEY.  Returns the counter at
   which it must sleep.  A wake-up by this process changes the counter.  */
volatile int *sleepers_begin (unsigned key);
/* Lists COUNTER again.  A full list may have given it up.  */
void sleepers_renew (volatile int *counter);
/* Notes that the calling thread sleeps at COUNTER no more.  */
void sleepers_end (volatile int *counter);
/* Returns how many processes have threads that sleep for the word with KEY.  A killed or stopped
   process counts for up to a second.  */
unsigned sleepers_processes (unsigned key);
/* Wakes up to COUNT threads of this process that sleep for the word with KEY, and up to COUNT
   threads of other processes.  Returns a guess of how many it has woken.  */
long sleepers_wake (unsigned key, int count);
/* Called first in a fork's child.  */
void sleepers_after_fork (void);

#endif
