/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The threads that serve a port.  More start while requests wait for another machine, so that the
   other requests still get their answers.  */
#ifndef NETMSG_REQUEST_THREADS_H
#define NETMSG_REQUEST_THREADS_H

#include <stdbool.h>

struct request_threads
{
  void *(*serve) (void *); /* the body of each thread; it does not return */
  unsigned reserved;       /* threads that never wait for another machine */
  unsigned count, waiting; /* atomic */
};

/* Serves with COUNT threads, of which the caller is one.  Does not return.  */
void request_threads_run (struct request_threads *threads, unsigned count);

/* Begins a request that may wait for another machine.  False: too many wait, so refuse it.  */
bool request_threads_begin_wait (struct request_threads *threads);

/* Ends a request for which request_threads_begin_wait has returned true.  */
void request_threads_end_wait (struct request_threads *threads);

#endif
