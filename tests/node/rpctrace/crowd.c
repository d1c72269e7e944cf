/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crowd: many threads wait at once, so a tracer needs as many threads, and ends most of them
   afterwards.  */
#include <mach.h>
#include <mach/gnumach.h>
#include <pthread.h>

enum { THREADS = 40, WAIT_MS = 300, TIMED = 4 };

static void *
wait_a_moment (void *unused)
{
  unsigned word = 0;

  gsync_wait (mach_task_self (), (vm_offset_t)&word, 0, 0, WAIT_MS, TIMED);
  return NULL;
}

int
main (void)
{
  pthread_t threads[THREADS];

  for (unsigned i = 0; i < THREADS; i++)
    if (pthread_create (&threads[i], NULL, wait_a_moment, NULL) != 0)
      return 1;
  for (unsigned i = 0; i < THREADS; i++)
    pthread_join (threads[i], NULL);
  return 0;
}
