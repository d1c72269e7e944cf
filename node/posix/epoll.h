/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The descriptors that an epoll descriptor waits for.  */
#ifndef POSIX_EPOLL_H
#define POSIX_EPOLL_H

#include <mach.h>
#include <stdbool.h>

struct epoll;
struct pollfd;
struct waited;

/* Frees EPOLL, whose last descriptor was closed.  */
void epoll_free (struct epoll *epoll);
/* Forgets the waits of the parent's threads.  */
void epoll_after_fork (struct epoll *epoll);
/* Tells whether a thread waits for EPOLL.  */
bool epoll_is_awaited (const struct epoll *epoll);
/* Makes the waiting threads read the list again.  COUNTER is the port of the epoll descriptor.  */
void epoll_wake (mach_port_t counter);
/* (epoll_nest.c) Like poll_wait, if some of WAITED are epoll descriptors.  These have no types.
   Returns -ENOMEM if all their lists together are too long.  */
int epoll_nest_wait (struct waited *waited, struct pollfd *fds, unsigned count, long timeout_ns);

#endif
