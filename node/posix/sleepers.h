/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The processes of this node that wait for a word in a mapped file.  Their list is in the page that
   all processes of the node write, so any of them can wake the others.  */
#ifndef POSIX_SLEEPERS_H
#define POSIX_SLEEPERS_H

/* The length of the list, which begins the shared page (posix_shared_page).  */
#define SLEEPERS_BYTES 512

/* Lists this process as one that waits for a word of GROUP, and sleeps at COUNTER.  A wake-up takes
   it from the list.  If the list is full, nothing happens.  */
void sleepers_add (unsigned group, const volatile int *counter);
/* Wakes the other processes that are listed for GROUP.  One that does not sleep yet is not woken,
   so a waiting thread must look at its word from time to time.  */
void sleepers_wake (unsigned group);
/* Called first in a fork's child.  */
void sleepers_after_fork (void);

#endif
