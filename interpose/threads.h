/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The threads that receive.

   Only one thread at a time receives: the leader.  It also sends what it has received, even if that
   is a call in the kernel, which can take any time (vm_map, gsync_wait, memory of a slow pager).
   If a call takes long, the watching thread makes another thread the leader.  So each port keeps
   its order, a quick call needs no switch of threads, and no call can stop the others.  */
#ifndef INTERPOSE_THREADS_H
#define INTERPOSE_THREADS_H

#include "interpose/relay.h"

/* Makes another thread the leader.  If none can be made, the old leader stays.  */
void threads_next_leader (struct interposer *interposer);

/* Returns whether the calling thread is the leader.  */
bool threads_is_leader (const struct interposer *interposer);

/* Returns the calling thread's port.  The same thread gives it back with threads_put_self.  */
mach_port_t threads_get_self (void);
void threads_put_self (mach_port_t thread);

/* Starts the watching thread.  Returns false if there are no threads left.  */
bool threads_start_watch (struct interposer *interposer);

#endif
