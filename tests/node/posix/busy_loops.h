/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the machine busy with new threads.  They go before all threads that are nice or have
   computed, however long those have waited.  */
#ifndef NODE_TESTS_BUSY_LOOPS_H
#define NODE_TESTS_BUSY_LOOPS_H

#include <pthread.h>
#include <unistd.h>
#include "kill_and_wait.h"

enum { BUSY_LOOPS = 4, BUSY_STEPS = 1000000 };

static inline void *
compute_briefly (void *unused)
{
  for (volatile int i = 0; i < BUSY_STEPS; i++)
    continue;
  return NULL;
}

static inline void
start_busy_loops (pid_t loops[BUSY_LOOPS])
{
  pthread_t thread;

  for (int i = 0; i < BUSY_LOOPS; i++)
    for (loops[i] = fork (); loops[i] == 0;)
      if (pthread_create (&thread, NULL, compute_briefly, NULL) == 0)
        pthread_join (thread, NULL);
}

static inline void
end_busy_loops (const pid_t loops[BUSY_LOOPS])
{
  for (int i = 0; i < BUSY_LOOPS; i++)
    kill_and_wait (loops[i]);
}

#endif
