/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to the task of another process.  An exec can replace that task at any moment, and any
   port can pose as a task.  */
#ifndef POSIX_OTHER_TASK_H
#define POSIX_OTHER_TASK_H

#include <mach.h>

/* Makes requests to TASK, and returns the error of the first one that fails.  */
typedef kern_return_t other_task_action (mach_port_t task, void *argument);

/* Returns the time until which a system call may wait for other processes' tasks.  */
long other_task_deadline_ns (void);

/* Calls ACTION with the task of process PID, and with its next task if that one has ended.  Each
   request has a time limit.  After UNTIL_NS, only the kernel has time to answer.  Returns 0, -ESRCH
   if PID has no task, or -ETIMEDOUT.  */
long other_task_ask (int pid, other_task_action *action, void *argument, long until_ns);

#endif
