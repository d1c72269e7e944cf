/* SPDX-License-Identifier: GPL-2.0-or-later */
/* abandon: is killed like a program in the middle of a fork.  It leaves two tasks that the process
   server does not know: an empty one, and one whose thread was never started.  */
#include <mach.h>
#include <signal.h>
#include <unistd.h>

int
main (void)
{
  mach_port_t task, thread;

  if (task_create (mach_task_self (), FALSE, &task) == KERN_SUCCESS
      && task_create (mach_task_self (), FALSE, &task) == KERN_SUCCESS
      && thread_create (task, &thread) == KERN_SUCCESS)
    kill (getpid (), SIGKILL);
  return 1;
}
