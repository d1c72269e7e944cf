/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "program_tasks.h"

#include "mach/empty_task.h"

#include <hurd.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <unistd.h>

enum {
  KILL_ROUNDS_MAX = 100, /* a task may make another one while it is being ended */
  KILL_PAUSE_US = 1000,
};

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

/* Ends the tasks that have registered PORT.  False: there was none.  Each has its own thread: the
   kernel waits for a task that waits for a page of a silent pager.  */
static bool
end_tasks (mach_port_t set, mach_port_t port)
{
  pthread_t thread;
  mach_port_t *tasks = NULL;
  mach_msg_type_number_t count = 0;
  bool found = false;

  if (processor_set_tasks (set, &tasks, &count) != KERN_SUCCESS)
    return false;
  for (unsigned i = 0; i < count; i++)
    {
      if (belongs (tasks[i], port))
        {
          found = true;
          if (pthread_create (&thread, NULL, end_task, (void *)(uintptr_t)tasks[i]) == 0)
            {
              pthread_detach (thread);
              continue; /* the thread has the right */
            }
        }
      mach_port_deallocate (mach_task_self (), tasks[i]);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)tasks, count * sizeof *tasks);
  return found;
}

void
program_tasks_end (mach_port_t port)
{
  mach_port_t set = all_tasks ();

  for (int i = 0; i < KILL_ROUNDS_MAX && set != MACH_PORT_NULL && end_tasks (set, port); i++)
    usleep (KILL_PAUSE_US);
  if (set != MACH_PORT_NULL)
    mach_port_deallocate (mach_task_self (), set);
}
