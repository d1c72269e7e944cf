/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/abort_thread.h"

#include "interpose/limits.h"
#include "mach/timed_wait.h"

struct aborting
{
  pthread_mutex_t lock;
  pthread_cond_t changed;
  mach_port_t thread;
  mach_port_t caller; /* the thread that calls thread_abort; null: it has not run yet */
  bool aborted;       /* that call has returned, and was not aborted itself */
  bool is_late;       /* the time is over */
  bool done;
};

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
  aborting->done = true;
  pthread_cond_signal (&aborting->changed);
  pthread_mutex_unlock (&aborting->lock);
  return NULL;
}

static bool
ends_in_time (struct aborting *aborting)
{
  struct timespec until = time_in_ms (STOP_S * 1000);

  while (!aborting->done
         && pthread_cond_timedwait (&aborting->changed, &aborting->lock, &until) == 0)
    ;
  return aborting->done;
}

bool
abort_thread (mach_port_t thread)
{
  struct aborting aborting = { .lock = PTHREAD_MUTEX_INITIALIZER, .thread = thread };
  pthread_t caller;

  timed_condition_init (&aborting.changed);
  if (pthread_create (&caller, NULL, call_abort, &aborting) == 0)
    pthread_detach (caller);
  else
    call_abort (&aborting);
  pthread_mutex_lock (&aborting.lock);
  while (!ends_in_time (&aborting))
    if (aborting.caller != MACH_PORT_NULL)
      {
        aborting.is_late = true;
        thread_abort (aborting.caller); /* its call fails, and leaves THREAD as it was */
      }
  pthread_mutex_unlock (&aborting.lock);
  mach_port_deallocate (mach_task_self (), aborting.caller);
  pthread_cond_destroy (&aborting.changed);
  pthread_mutex_destroy (&aborting.lock);
  return aborting.aborted;
}
