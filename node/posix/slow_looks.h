/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Some waits end by an event that wakes nobody, such as a change of the time of day.  Their threads
   look for it about once a second.

   The kernel searches all timeouts for each new one, so thousands of such threads would stall the
   machine.  They therefore look at most 500 times a second together.  */
#ifndef POSIX_SLOW_LOOKS_H
#define POSIX_SLOW_LOOKS_H

/* The calling thread begins and ends such a wait.  */
void slow_looks_begin (void);
void slow_looks_end (void);

/* Returns the milliseconds until a thread's next look.  */
unsigned slow_looks_ms (void);

/* Forgets the parent's threads.  */
void slow_looks_after_fork (void);

#endif
