/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls about a task for which the kernel may wait without end.  Helper threads make them.  musl
   does not know these threads: pthread_create would wait for a fork of init, which may itself wait
   for a free page.

   Helpers go before all other threads, but only while the caller waits for them.  task_terminate
   spins until no other call uses the task's threads, and an ordinary thread may have to finish
   such a call first.  */
#include <semaphore.h>
#include <mach/mach_host.h>
#include <mach/thread_info.h>
#include "posix.h"
#include "init.h"
#include "mach/timed_wait.h"

enum {
  HELPERS_MAX = 512, /* each ended task can keep one until a tenth of the memory is free */
  PATIENCE_MS = 100,
  STACK_BYTES = 64 << 10,
};

struct helper
{
  mach_port_t thread;
  sem_t asked;
  mach_port_t task; /* a send right during an errand, otherwise null */
  vm_size_t (*call) (mach_port_t task);
  vm_size_t result;
  bool gives_way; /* it has the usual priority */
};

static struct helper helpers[HELPERS_MAX];
static unsigned helper_count;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards each helper's `task' */
static pthread_cond_t done;

/* Makes no call while it has the lock.  A helper that gives way could keep it for seconds.  */
static void
help (void *argument)
{
  struct helper *helper = argument;

  thread_wire (boot.host_priv, posix_self ()->thread, TRUE);
  for (;;)
    if (sem_wait (&helper->asked) == 0)
      {
        mach_port_t task = helper->task;

        helper->result = helper->call (task);
        pthread_mutex_lock (&lock);
        helper->task = MACH_PORT_NULL;
        pthread_mutex_unlock (&lock);
        pthread_cond_signal (&done);
        mach_port_deallocate (mach_task_self (), task);
      }
}

static void
add_helper (void)
{
  struct helper *helper = &helpers[helper_count];

  if (helper_count == HELPERS_MAX || sem_init (&helper->asked, 0, 0) != 0
      || posix_service_thread (help, helper, STACK_BYTES, &helper->thread) != KERN_SUCCESS)
    return;
  thread_goes_first (helper->thread);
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

/* Returns HELPER's result, or 0 if that takes too long.  IS_PATIENT: it may take any time while
   HELPER keeps running.  The lock is held.  */
static vm_size_t
await (struct helper *helper, bool is_patient)
{
  while (helper->task != MACH_PORT_NULL)
    {
      struct timespec until = time_in_ms (PATIENCE_MS);

      if (pthread_cond_timedwait (&done, &lock, &until) != 0
          && !(is_patient && thread_is_runnable (helper->thread)))
        break;
    }
  if (helper->task == MACH_PORT_NULL)
    return helper->result;
  helper->gives_way = true;
  thread_gives_way (helper->thread);
  return 0;
}

static vm_size_t
hand_over (vm_size_t (*call) (mach_port_t task), mach_port_t task, bool is_patient)
{
  struct helper *helper;
  vm_size_t result = 0;

  pthread_mutex_lock (&lock);
  if (!helper_of (MACH_PORT_NULL))
    add_helper ();
  helper = helper_of (MACH_PORT_NULL);
  if (helper && MACH_PORT_VALID (task)
      && mach_port_mod_refs (mach_task_self (), task, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS)
    {
      if (helper->gives_way)
        thread_goes_first (helper->thread);
      helper->gives_way = false;
      helper->task = task;
      helper->call = call;
      sem_post (&helper->asked);
      result = await (helper, is_patient);
    }
  pthread_mutex_unlock (&lock);
  return result;
}

vm_size_t
errand_run (vm_size_t (*call) (mach_port_t task), mach_port_t task)
{
  return hand_over (call, task, true);
}

void
errand_run_briefly (vm_size_t (*call) (mach_port_t task), mach_port_t task)
{
  hand_over (call, task, false);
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
}
