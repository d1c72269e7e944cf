/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends a thread's vm_read, which can wait in the kernel for a pager.  No time limit of mach_msg
   ends that wait.

   thread_abort ends it, but that call can wait too: the task that is read may keep its map locked.
   So a thread of its own makes the call.  */
#ifndef DR_MACH_ABORTER_H
#define DR_MACH_ABORTER_H

#include <mach.h>
#include <pthread.h>
#include <stdbool.h>
#include <time.h>

/* All zero at first.  */
struct aborter
{
  mach_port_t victim;
  pthread_t thread;
  bool runs, must_stop;
};

/* An abort does nothing before the victim waits, so it is repeated.  */
static inline void *
aborter_work (void *argument)
{
  static const struct timespec pause = { 0, 100 * 1000 * 1000 };
  struct aborter *aborter = argument;

  while (!__atomic_load_n (&aborter->must_stop, __ATOMIC_ACQUIRE))
    {
      thread_abort (aborter->victim);
      nanosleep (&pause, NULL);
    }
  return NULL;
}

/* Begins to abort the calls of the thread VICTIM, and never waits.  The right stays the caller's,
   and must last until aborter_stop.  Does nothing if ABORTER runs, or if no thread can be made.  */
static inline void
aborter_start (struct aborter *aborter, mach_port_t victim)
{
  if (aborter->runs)
    return;
  aborter->victim = victim;
  aborter->runs = pthread_create (&aborter->thread, NULL, aborter_work, aborter) == 0;
}

/* Returns when no further abort can come.  The victim calls this once nobody can start ABORTER.  */
static inline void
aborter_stop (struct aborter *aborter)
{
  __atomic_store_n (&aborter->must_stop, true, __ATOMIC_RELEASE);
  if (aborter->runs)
    pthread_join (aborter->thread, NULL);
}

#endif
