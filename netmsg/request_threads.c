/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "request_threads.h"

#include "netmsg/limits.h"

#include <pthread.h>

static bool
add_thread (struct request_threads *threads)
{
  pthread_t thread;

  if (__atomic_load_n (&threads->count, __ATOMIC_RELAXED) >= REQUEST_THREADS_MAX
      || pthread_create (&thread, NULL, threads->serve, NULL) != 0)
    return false;
  pthread_detach (thread);
  __atomic_add_fetch (&threads->count, 1, __ATOMIC_RELAXED);
  return true;
}

void
request_threads_run (struct request_threads *threads, unsigned count)
{
  threads->count = 1;
  for (unsigned i = 1; i < count; i++)
    add_thread (threads);
  threads->serve (NULL);
}

bool
request_threads_begin_wait (struct request_threads *threads)
{
  unsigned needed = __atomic_add_fetch (&threads->waiting, 1, __ATOMIC_RELAXED) + threads->reserved;

  if (needed <= __atomic_load_n (&threads->count, __ATOMIC_RELAXED) || add_thread (threads))
    return true;
  request_threads_end_wait (threads);
  return false;
}

void
request_threads_end_wait (struct request_threads *threads)
{
  __atomic_sub_fetch (&threads->waiting, 1, __ATOMIC_RELAXED);
}
