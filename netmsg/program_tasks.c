/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "program_tasks.h"

#include "mach/empty_task.h"

#include <hurd.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

enum {
  KILL_ROUNDS_MAX = 100, /* a task may make another one while it is being ended */
  KILL_PAUSE_US = 1000,
};

bool
program_tasks_exist (mach_port_t port)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), port, &status) == KERN_SUCCESS
         && status.mps_srights;
}

bool
program_tasks_remove (mach_port_t task)
{
  mach_port_t none = MACH_PORT_NULL; /* the kernel refuses an empty array */

  return mach_ports_register (task, &none, 1) == KERN_SUCCESS;
}

static bool
belongs (mach_port_t task, mach_port_t port)
{
  mach_port_t *registered = NULL;
  mach_msg_type_number_t count = 0;
  bool found = false;

  if (mach_ports_lookup (task, &registered, &count) != KERN_SUCCESS)
    return false;
  for (unsigned i = 0; i < count; i++)
    if (MACH_PORT_VALID (registered[i]))
      {
        found = found || registered[i] == port;
        mach_port_deallocate (mach_task_self (), registered[i]);
      }
  vm_deallocate (mach_task_self (), (vm_address_t)registered, count * sizeof *registered);
  return found;
}

/* Returns a send right to the kernel's port for all tasks, or MACH_PORT_NULL.  */
static mach_port_t
all_tasks (void)
{
  mach_port_t host = MACH_PORT_NULL, name = MACH_PORT_NULL, set = MACH_PORT_NULL;

  if (get_privileged_ports (&host, NULL) != 0)
    return MACH_PORT_NULL;
  if (processor_set_default (host, &name) == KERN_SUCCESS)
    host_processor_set_priv (host, name, &set);
  mach_port_deallocate (mach_task_self (), host);
  if (name != MACH_PORT_NULL)
    mach_port_deallocate (mach_task_self (), name);
  return set;
}

/* Ends the task ARGUMENT and drops the right to it.  */
static void *
end_task (void *argument)
{
  mach_port_t task = (mach_port_t)(uintptr_t)argument;

  empty_task (task);
  task_terminate (task);
  mach_port_deallocate (mach_task_self (), task);
  return NULL;
}

/* A task that has a thread to end it.  */
struct doomed_task
{
  struct doomed_task *next;
  mach_port_t task; /* a send right, so that no other task gets this name */
};

/* Starts a thread that ends TASK, and adds TASK to *LIST, unless it is there.  Each task has its
   own thread: the kernel waits for a task that waits for a page of a silent pager.  True: the list
   has taken the right.  */
static bool
doom (struct doomed_task **list, mach_port_t task)
{
  struct doomed_task *entry;
  pthread_t thread;

  for (entry = *list; entry != NULL; entry = entry->next)
    if (entry->task == task)
      return false;
  if (mach_port_mod_refs (mach_task_self (), task, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return false;
  entry = malloc (sizeof *entry);
  if (entry == NULL || pthread_create (&thread, NULL, end_task, (void *)(uintptr_t)task) != 0)
    {
      free (entry);
      mach_port_deallocate (mach_task_self (), task);
      return false;
    }
  pthread_detach (thread);
  *entry = (struct doomed_task){ *list, task };
  *list = entry;
  return true;
}

/* Ends the tasks that have registered PORT.  False: there was none.  */
static bool
end_tasks (mach_port_t set, mach_port_t port, struct doomed_task **doomed)
{
  mach_port_t *tasks = NULL;
  mach_msg_type_number_t count = 0;
  bool found = false;

  if (processor_set_tasks (set, &tasks, &count) != KERN_SUCCESS)
    return false;
  for (unsigned i = 0; i < count; i++)
    {
      bool is_meant = belongs (tasks[i], port);

      found = found || is_meant;
      if (!is_meant || !doom (doomed, tasks[i]))
        mach_port_deallocate (mach_task_self (), tasks[i]);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)tasks, count * sizeof *tasks);
  return found;
}

void
program_tasks_end (mach_port_t port)
{
  mach_port_t set = all_tasks ();
  struct doomed_task *doomed = NULL, *entry;

  if (set == MACH_PORT_NULL)
    return;
  for (int i = 0; i < KILL_ROUNDS_MAX && end_tasks (set, port, &doomed); i++)
    usleep (KILL_PAUSE_US);
  while ((entry = doomed) != NULL)
    {
      doomed = entry->next;
      mach_port_deallocate (mach_task_self (), entry->task);
      free (entry);
    }
  mach_port_deallocate (mach_task_self (), set);
}
