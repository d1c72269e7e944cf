/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints how many tasks of this machine have no thread.  netmsg keeps one as the parent of the
   peers' programs.  */
#include <hurd.h>
#include <mach.h>
#include <stdio.h>

int
main (void)
{
  mach_port_t host, name, set, *tasks, *threads;
  mach_msg_type_number_t task_count, thread_count;
  unsigned empty = 0;

  if (get_privileged_ports (&host, NULL) || processor_set_default (mach_host_self (), &name)
      || host_processor_set_priv (host, name, &set)
      || processor_set_tasks (set, &tasks, &task_count))
    return 1;
  for (unsigned i = 0; i < task_count; i++)
    empty += task_threads (tasks[i], &threads, &thread_count) == KERN_SUCCESS && thread_count == 0;
  printf ("%u\n", empty);
  return 0;
}
