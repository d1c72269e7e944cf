/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/abort_thread.h"

#include "interpose/limits.h"
#include "interpose/ports.h"
#include "mach/timed_wait.h"

#include <stdlib.h>

/* Shared by two threads.  The last one to leave frees it.  */
struct aborting
{
  pthread_mutex_t lock;
  pthread_cond_t changed;
  mach_port_t thread;
  mach_port_t caller; /* the thread that calls thread_abort; null: it has not run yet */
  bool aborted;       /* that call has returned, and was not aborted itself */
  bool is_late;       /* the time is over */
  bool left;
};

static void
leave (struct aborting *aborting)
{
  bool last = aborting->left;

  aborting->left = true;
  pthread_cond_signal (&aborting->changed);
  pthread_mutex_unlock (&aborting->lock);
  if (!last)
    return;
  mach_port_deallocate (mach_task_self (), aborting->caller);
  pthread_cond_destroy (&aborting->changed);
  pthread_mutex_destroy (&aborting->lock);
  free (aborting);
}

static void *
call_abort (void *argument)
{
  struct aborting *aborting = argument;

  pthread_mutex_lock (&aborting->lock);
  aborting->caller = mach_thread_self ();
  /* The call also fails while THREAD itself aborts a thread.  */
  while (!aborting->aborted && !aborting->is_late)
    {
      pthread_mutex_unlock (&aborting->lock);
      kern_return_t result = thread_abort (aborting->thread);
      pthread_mutex_lock (&aborting->lock);
      aborting->aborted = result != KERN_ABORTED;
    }
  leave (aborting);
  return NULL;
}

static bool
ends_in_time (struct aborting *aborting)
{
  struct timespec until = time_in_ms (STOP_S * 1000);

  while (!aborting->left
         && pthread_cond_timedwait (&aborting->changed, &aborting->lock, &until) == 0)
    ;
  return aborting->left;
}

bool
abort_thread (mach_port_t thread)
{
  struct aborting *aborting = memory_or_wait (sizeof *aborting);
  pthread_t caller;
  bool ended;

  pthread_mutex_init (&aborting->lock, NULL);
  timed_condition_init (&aborting->changed);
  aborting->thread = thread;
  if (pthread_create (&caller, NULL, call_abort, aborting) == 0)
    pthread_detach (caller);
  else
    call_abort (aborting);
  pthread_mutex_lock (&aborting->lock);
  while (!ends_in_time (aborting))
    if (aborting->caller != MACH_PORT_NULL)
      {
        aborting->is_late = true;
        thread_abort (aborting->caller); /* its call fails, and leaves THREAD as it was */
      }
  ended = aborting->aborted;
  leave (aborting);
  return ended;
}
