/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls about a task for which the kernel may wait without end.  Helper threads make them.  One
   helper is always spare, because a new thread cannot start when no memory is free.  */
#include <semaphore.h>
#include <mach/mach_host.h>
#include <mach/thread_info.h>
#include "init.h"
#include "mach/timed_wait.h"

enum { HELPERS_MAX = 64, PATIENCE_MS = 100 };

struct helper
{
  mach_port_t thread;
  sem_t asked;
  mach_port_t task; /* a send right during an errand, otherwise null */
  vm_size_t (*call) (mach_port_t task);
  vm_size_t result;
};

static struct helper helpers[HELPERS_MAX];
static unsigned helper_count;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards each helper's `task' */
static pthread_cond_t done;

static void *
help (void *argument)
{
  struct helper *helper = argument;

  helper->thread = mach_thread_self ();
  caller_goes_first ();
  for (;;)
    if (sem_wait (&helper->asked) == 0)
      {
        helper->result = helper->call (helper->task);
        pthread_mutex_lock (&lock);
        mach_port_deallocate (mach_task_self (), helper->task);
        helper->task = MACH_PORT_NULL;
        pthread_cond_signal (&done);
        pthread_mutex_unlock (&lock);
      }
  return NULL;
}

static void
add_helper (void)
{
  struct helper *helper = &helpers[helper_count];
  pthread_t thread;

  if (helper_count < HELPERS_MAX && sem_init (&helper->asked, 0, 0) == 0
      && pthread_create (&thread, NULL, help, helper) == 0)
    helper_count++;
}

/* Returns the first helper that works on TASK, or NULL.  The lock is held.  */
static struct helper *
helper_of (mach_port_t task)
{
  for (unsigned i = 0; i < helper_count; i++)
    if (helpers[i].task == task)
      return &helpers[i];
  return NULL;
}

static bool
is_running (mach_port_t thread)
{
  struct thread_basic_info info;
  mach_msg_type_number_t count = THREAD_BASIC_INFO_COUNT;

  return thread_info (thread, THREAD_BASIC_INFO, (thread_info_t)&info, &count) == KERN_SUCCESS
         && info.run_state == TH_STATE_RUNNING;
}

/* Returns HELPER's result, or 0 if the kernel lets it wait.  The lock is held.  */
static vm_size_t
await (struct helper *helper)
{
  while (helper->task != MACH_PORT_NULL)
    {
      struct timespec until = time_in_ms (PATIENCE_MS);

      if (pthread_cond_timedwait (&done, &lock, &until) != 0 && !is_running (helper->thread))
        break;
    }
  return helper->task == MACH_PORT_NULL ? helper->result : 0;
}

vm_size_t
errand_run (vm_size_t (*call) (mach_port_t task), mach_port_t task)
{
  struct helper *helper;
  vm_size_t result = 0;

  pthread_mutex_lock (&lock);
  helper = helper_of (MACH_PORT_NULL);
  if (helper && MACH_PORT_VALID (task)
      && mach_port_mod_refs (mach_task_self (), task, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS)
    {
      helper->task = task;
      helper->call = call;
      sem_post (&helper->asked);
      if (!helper_of (MACH_PORT_NULL))
        add_helper ();
      result = await (helper);
    }
  pthread_mutex_unlock (&lock);
  return result;
}

bool
errand_waits_for (mach_port_t task)
{
  pthread_mutex_lock (&lock);
  bool waits = helper_of (task) != NULL;
  pthread_mutex_unlock (&lock);
  return waits;
}

void
errands_prepare (void)
{
  timed_condition_init (&done);
  add_helper ();
  add_helper ();
}
