/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the task of a server, and looks at its rights.  */
#ifndef NODE_TESTS_TASKS_H
#define NODE_TESTS_TASKS_H

#include <hurd.h>
#include <hurd/process.h>
#include <mach.h>
#include <string.h>

/* Returns the task of the newest process whose program has NAME in its path.  */
static inline task_t
task_of (const char *name)
{
  pid_t *pids = NULL, newest = -1;
  unsigned count = 0;
  task_t task = MACH_PORT_NULL;
  string_t path;

  proc_getallpids (getproc (), &pids, &count);
  for (unsigned i = 0; i < count; i++)
    if (pids[i] > newest && !proc_get_exe (getproc (), pids[i], path) && strstr (path, name))
      newest = pids[i];
  proc_pid2task (getproc (), newest, &task);
  return task;
}

/* Returns the most references that TASK has to one send right.  */
static inline unsigned
most_references (task_t task)
{
  mach_port_t *names = NULL;
  mach_port_type_t *types = NULL;
  unsigned count = 0, type_count = 0, references, most = 0;

  mach_port_names (task, &names, &count, &types, &type_count);
  for (unsigned i = 0; i < count; i++)
    if (!mach_port_get_refs (task, names[i], MACH_PORT_RIGHT_SEND, &references)
        && references > most)
      most = references;
  return most;
}

#endif
