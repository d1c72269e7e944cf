/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends the tasks of interrupted forks.  A parent can be killed after task_create, and before the
   process server knows the child.  The kernel would keep that task and its memory for ever.  */
#include "init.h"
#include "usage.h"

/* A new task inherits the exception port of its parent, and that port dies with the parent.  */
static bool
parent_has_ended (mach_port_t task)
{
  mach_port_t port = MACH_PORT_NULL;

  task_get_special_port (task, TASK_EXCEPTION_PORT, &port);
  if (MACH_PORT_VALID (port))
    mach_port_deallocate (mach_task_self (), port);
  return port == MACH_PORT_DEAD;
}

/* A task with a thread or a right is in use.  fork gives it neither before it is a process.  */
static vm_size_t
end_if_unused (mach_port_t task)
{
  vm_size_t ports;

  if (usage_threads (task) > 0)
    return 0;
  usage_messages (task, &ports);
  if (ports == 0)
    task_terminate (task);
  return 0;
}

void
end_abandoned_tasks (void)
{
  mach_port_t *tasks;
  mach_msg_type_number_t count = all_tasks (&tasks);

  for (mach_msg_type_number_t i = 0; i < count; i++)
    if (parent_has_ended (tasks[i]) && !errand_waits_for (tasks[i]))
      errand_run_briefly (end_if_unused, tasks[i]);
  release_ports (tasks, count);
}
