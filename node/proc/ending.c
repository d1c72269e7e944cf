/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process.h"
#include <stdlib.h>
#include "mach/empty_task.h"
#include "mach/kernel_object.h"
#include "mach/timed_wait.h"

enum {
  ENDING_LIMIT_MS = 60000, /* a machine that is silent for so long is lost */
  WAIT_MS = 10,            /* for the end of an executed task; it nearly always ends at once */
};

/* The thread that ends a task, and the one that may wait for it, each hold this record.  */
struct ending
{
  mach_port_t task;
  pthread_mutex_t lock;
  pthread_cond_t over;
  bool is_over;
  unsigned holders;
};

bool
task_is_local (mach_port_t task)
{
  return kernel_object_kind (task) == KERNEL_OBJECT_TASK;
}

static void
drop (struct ending *ending)
{
  if (__atomic_sub_fetch (&ending->holders, 1, __ATOMIC_ACQ_REL) == 0)
    free (ending);
}

static void *
terminate (void *argument)
{
  struct ending *ending = argument;

  terminate_task (ending->task, ENDING_LIMIT_MS);
  mach_port_deallocate (mach_task_self (), ending->task);
  pthread_mutex_lock (&ending->lock);
  ending->is_over = true;
  pthread_cond_signal (&ending->over);
  pthread_mutex_unlock (&ending->lock);
  drop (ending);
  return NULL;
}

static void *
empty_and_terminate (void *argument)
{
  struct ending *ending = argument;

  if (task_is_local (ending->task))
    empty_task (ending->task);
  return terminate (ending);
}

/* Starts a thread that ends TASK with END.  Returns a record that the caller must drop, or NULL if
   there is nothing to wait for.  */
static struct ending *
begin (mach_port_t task, void *(*end) (void *ending))
{
  struct ending *ending;
  pthread_t thread;

  if (mach_port_mod_refs (mach_task_self (), task, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return NULL; /* it has ended */
  ending = malloc (sizeof *ending);
  if (ending)
    {
      *ending = (struct ending){ .task = task, .lock = PTHREAD_MUTEX_INITIALIZER, .holders = 2 };
      timed_condition_init (&ending->over);
      if (pthread_create (&thread, NULL, end, ending) == 0)
        {
          pthread_detach (thread);
          return ending;
        }
      free (ending);
    }
  terminate_task (task, 0);
  mach_port_deallocate (mach_task_self (), task);
  return NULL;
}

static void
end_without_waiting (mach_port_t task, void *(*end) (void *ending))
{
  struct ending *ending;

  if (!task_is_local (task) && terminate_task (task, 0))
    return; /* the request is in the port's queue */
  ending = begin (task, end);
  if (ending)
    drop (ending);
}

void
end_task (mach_port_t task)
{
  end_without_waiting (task, empty_and_terminate);
}

void
end_executed_task (mach_port_t old_task, mach_port_t new_task)
{
  struct ending *ending;
  struct timespec until;

  if (!task_is_local (old_task) || !task_is_local (new_task))
    {
      end_without_waiting (old_task, terminate);
      return;
    }
  ending = begin (old_task, terminate);
  if (!ending)
    return;
  until = time_in_ms (WAIT_MS);
  pthread_mutex_lock (&ending->lock);
  while (!ending->is_over && pthread_cond_timedwait (&ending->over, &ending->lock, &until) == 0)
    ;
  pthread_mutex_unlock (&ending->lock);
  drop (ending);
}
