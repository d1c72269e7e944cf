/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "other_task.h"
#include "process.h"
#include "mach/drop_port.h"
#include <hurd/process.h>

enum {
  TASK_LIMIT_MS = 2000,   /* for one request, and for the task that follows an ended one */
  TASKS_LIMIT_MS = 15000, /* for all tasks of one system call */
  EXEC_WAIT_MS = 5,
};

long
other_task_deadline_ns (void)
{
  return posix_monotonic_ns () + TASKS_LIMIT_MS * NS_PER_MS;
}

static kern_return_t
act_in_time (other_task_action *action, mach_port_t task, void *argument, long until_ns)
{
  struct posix_thread *self = posix_self ();
  const unsigned before_ms = self->request_limit_ms;
  const long before_ns = self->requests_until_ns;

  self->request_limit_ms = TASK_LIMIT_MS;
  self->requests_until_ns = until_ns;
  kern_return_t result = action (task, argument);
  self->request_limit_ms = before_ms;
  self->requests_until_ns = before_ns;
  return result;
}

long
other_task_ask (int pid, other_task_action *action, void *argument, long until_ns)
{
  mach_port_t task;

  for (int waited_ms = 0; posix_process.proc && !proc_pid2task (posix_process.proc, pid, &task);
       waited_ms += EXEC_WAIT_MS)
    {
      kern_return_t result = MACH_PORT_VALID (task) ? act_in_time (action, task, argument, until_ns)
                                                    : MACH_SEND_INVALID_DEST;

      drop_port (task);
      if (result == KERN_SUCCESS)
        return 0;
      if (result == MACH_SEND_TIMED_OUT || result == MACH_RCV_TIMED_OUT
          || waited_ms >= TASK_LIMIT_MS || posix_monotonic_ns () > until_ns)
        return -ETIMEDOUT;
      thread_switch (MACH_PORT_NULL, SWITCH_WAIT, EXEC_WAIT_MS);
    }
  return -ESRCH;
}
