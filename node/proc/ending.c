/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process.h"
#include <stdlib.h>
#include "mach/empty_task.h"
#include "mach/kernel_object.h"
#include "mach/timed_wait.h"

enum {
  WAIT_MS = 10,     /* for the end of an executed task; it nearly always ends at once */
  SUSPEND_MS = 200, /* the same for the suspension of killed tasks */
};

/* The thread that ends or suspends tasks, and the one that may wait for it, each hold this
   record.  */
struct ending
{
  pthread_mutex_t lock;
  pthread_cond_t over;
  bool is_over;
  unsigned holders, count;
  mach_port_t tasks[]; /* send rights; only `suspend` gets more than one */
};

static mach_port_t left_tasks; /* receive right; see leave_task */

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
finish (struct ending *ending)
{
  for (unsigned i = 0; i < ending->count; i++)
    mach_port_deallocate (mach_task_self (), ending->tasks[i]);
  pthread_mutex_lock (&ending->lock);
  ending->is_over = true;
  pthread_cond_signal (&ending->over);
  pthread_mutex_unlock (&ending->lock);
  drop (ending);
  return NULL;
}

static void *
terminate (void *argument)
{
  struct ending *ending = argument;

  empty_task (ending->tasks[0]);
  terminate_task (ending->tasks[0]);
  return finish (ending);
}

static void *
suspend (void *argument)
{
  struct ending *ending = argument;

  for (unsigned i = 0; i < ending->count; i++)
    task_suspend (ending->tasks[i]);
  return finish (ending);
}

/* Returns a record with room for so many TASKS, or NULL.  */
static struct ending *
new_ending (unsigned tasks)
{
  struct ending *ending = malloc (sizeof *ending + tasks * sizeof *ending->tasks);

  if (!ending)
    return NULL;
  *ending = (struct ending){ .lock = PTHREAD_MUTEX_INITIALIZER, .holders = 2 };
  timed_condition_init (&ending->over);
  return ending;
}

/* Leaves out a task that has ended.  */
static void
add_task (struct ending *ending, mach_port_t task)
{
  if (mach_port_mod_refs (mach_task_self (), task, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS)
    ending->tasks[ending->count++] = task;
}

/* Starts a thread for WORK.  False: there is no task or no thread, and ENDING is freed.  */
static bool
start (struct ending *ending, void *(*work) (void *ending))
{
  pthread_t thread;

  if (ending->count > 0 && pthread_create (&thread, NULL, work, ending) == 0)
    {
      pthread_detach (thread);
      return true;
    }
  ending->holders = 1;
  finish (ending);
  return false;
}

/* Waits at most MS for ENDING's thread, and drops the record.  */
static void
await (struct ending *ending, unsigned ms)
{
  struct timespec until = time_in_ms (ms);

  pthread_mutex_lock (&ending->lock);
  while (!ending->is_over && pthread_cond_timedwait (&ending->over, &ending->lock, &until) == 0)
    ;
  pthread_mutex_unlock (&ending->lock);
  drop (ending);
}

void
suspend_doomed (void)
{
  unsigned count = 0;

  for (const struct process *each = proc_server.processes; each; each = each->next)
    count += each->is_doomed;
  struct ending *ending = new_ending (count);
  if (!ending)
    return;
  for (const struct process *each = proc_server.processes; each; each = each->next)
    if (each->is_doomed && !each->is_ending && !MACH_PORT_VALID (each->machine)
        && task_is_local (each->task))
      add_task (ending, each->task);
  if (start (ending, suspend))
    await (ending, SUSPEND_MS);
}

/* Ends the tasks for which there was no thread, one after the other.  */
static void *
end_left_tasks (void *unused)
{
  mach_msg_header_t order;

  for (;;)
    if (mach_msg (&order, MACH_RCV_MSG, 0, sizeof order, left_tasks, 0, MACH_PORT_NULL) == 0
        && MACH_PORT_VALID (order.msgh_remote_port))
      {
        empty_task (order.msgh_remote_port);
        task_terminate (order.msgh_remote_port);
        mach_port_deallocate (mach_task_self (), order.msgh_remote_port);
      }
  return NULL;
}

bool
ending_prepare (void)
{
  pthread_t thread;

  left_tasks = mach_reply_port ();
  return left_tasks != MACH_PORT_NULL && pthread_create (&thread, NULL, end_left_tasks, NULL) == 0;
}

/* Hands the local TASK to end_left_tasks, in the place of a reply port.  That needs no memory of
   this server, and a message to a send-once right never waits.  */
static void
leave_task (mach_port_t task)
{
  mach_msg_header_t order = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, MACH_MSG_TYPE_COPY_SEND),
    .msgh_remote_port = left_tasks,
    .msgh_local_port = task,
  };

  mach_msg (&order, MACH_SEND_MSG, sizeof order, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Begins to end TASK.  Returns a record that the caller must drop, or NULL if there is nothing to
   wait for.  */
static struct ending *
begin (mach_port_t task)
{
  if (!task_is_local (task))
    {
      terminate_task (task);
      return NULL;
    }
  struct ending *ending = new_ending (1);
  if (ending)
    add_task (ending, task);
  if (ending && start (ending, terminate))
    return ending;
  leave_task (task);
  return NULL;
}

void
end_task (mach_port_t task)
{
  struct ending *ending = begin (task);

  if (ending)
    drop (ending);
}

void
end_executed_task (mach_port_t old_task, mach_port_t new_task)
{
  struct ending *ending = begin (old_task);

  if (ending && task_is_local (new_task))
    await (ending, WAIT_MS);
  else if (ending)
    drop (ending);
}
