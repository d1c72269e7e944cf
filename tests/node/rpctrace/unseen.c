/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unseen: makes an exec whose request a tracer of the process does not see.
     unseen TRACED PROGRAM [ARGUMENT...]
   A child of vfork prints its pid, and executes PROGRAM when the file TRACED exists.  Until then
   it runs in the parent's task.  The child's own task first makes another one, which lives as long
   as PROGRAM.  */
#include <hurd.h>
#include <hurd/process.h>
#include <mach/task_special_ports.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { POLL_US = 20000 };

static task_t made;

/* A tracer takes a request to a task's kernel port for that task's own.  It awaits a new task that
   has a started thread.  */
static bool
make_task (void)
{
  mach_port_t task, port, thread;

  return !proc_pid2task (getproc (), getpid (), &task) && !task_get_kernel_port (task, &port)
         && !task_create (port, FALSE, &made) && !task_suspend (made)
         && !thread_create (made, &thread) && !thread_resume (thread);
}

int
main (int argc, char **argv)
{
  if (argc < 3)
    return 2;
  if (vfork () != 0)
    return wait (NULL) < 0 || task_terminate (made) != KERN_SUCCESS;
  dprintf (STDOUT_FILENO, "%d\n", getpid ());
  while (access (argv[1], F_OK) != 0)
    usleep (POLL_US);
  if (make_task ())
    execvp (argv[2], argv + 2);
  _exit (1);
}
