/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Priorities.  A nice value is the difference between a thread's base priority in the kernel and
   the usual one; the smaller number goes first in both.  The kernel allows no priority before the
   usual one.  SCHED_OTHER is the only scheduling policy.  */
#define _GNU_SOURCE
#include "process.h"
#include "request_limit.h"
#include "signals.h"
#include "mach/drop_port.h"
#include "mach/priority.h"
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <hurd/process.h>
#include <mach/mach_host.h>

enum {
  NICE_MAX = PRIO_MAX - 1,
  TASK_LIMIT_MS = 2000,   /* for each request; any port can pose as a task */
  TASKS_LIMIT_MS = 15000, /* then only the kernel has time to answer */
  QUANTUM_NS = 100000000,
  REAL_TIME_PRIORITY_MAX = 99, /* of SCHED_FIFO and SCHED_RR, which cannot be chosen */
};

typedef long task_action (mach_port_t task, int *nice);

/* Calls ACTION, whose requests end at UNTIL_NS.  */
static long
act_in_time (task_action *action, mach_port_t task, int *nice, long until_ns)
{
  struct posix_thread *self = posix_self ();
  const unsigned before_ms = self->request_limit_ms;
  const long before_ns = self->requests_until_ns;

  self->request_limit_ms = TASK_LIMIT_MS;
  self->requests_until_ns = until_ns;
  long result = action (task, nice);
  self->request_limit_ms = before_ms;
  self->requests_until_ns = before_ns;
  return result;
}

/* Calls ACTION for each task that WHICH and WHO select.  Returns 0, the last error, or -ESRCH if
   there is no such task.  */
static long
each_task (int which, int who, task_action *action, int *nice)
{
  int self = sys_getpid (), *pids = &self;
  unsigned count = 1;
  long result = -ESRCH, error;
  int failure = 0;

  if (which != PRIO_PROCESS && which != PRIO_PGRP && which != PRIO_USER)
    return -EINVAL;
  if (which == PRIO_PROCESS && (who == 0 || who == self))
    return action (process_task (), nice);
  if (!posix_process.proc || (which == PRIO_USER && who != 0))
    return -ESRCH;
  if (which == PRIO_PROCESS)
    {
      self = who;
    }
  else
    {
      pids = NULL;
      count = 0;
      failure = which == PRIO_PGRP ? proc_getpgrppids (posix_process.proc, who, &pids, &count)
                                   : proc_getallpids (posix_process.proc, &pids, &count);
    }
  long until_ns = posix_monotonic_ns () + TASKS_LIMIT_MS * NS_PER_MS;
  for (unsigned i = 0; failure == 0 && i < count; i++)
    {
      mach_port_t task;

      if (proc_pid2task (posix_process.proc, pids[i], &task) || !MACH_PORT_VALID (task))
        continue;
      error = act_in_time (action, task, nice, until_ns);
      if (error != -ESRCH && (error || result == -ESRCH))
        result = error;
      mach_port_deallocate (mach_task_self (), task);
    }
  if (which != PRIO_PROCESS && count)
    vm_deallocate (mach_task_self (), (vm_address_t)pids, count * sizeof *pids);
  return failure ? posix_error (failure) : result;
}

/* Lowers *NICE to the task's nice value, if that is lower.  */
static long
ask_nice (mach_port_t task, int *nice)
{
  struct task_basic_info info;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;

  if (task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &count))
    return -ESRCH;
  if (info.base_priority - USUAL_PRIORITY < *nice)
    *nice = info.base_priority - USUAL_PRIORITY;
  return 0;
}

/* As on Linux, the id of one of the caller's threads selects that thread alone.  The caller drops
   the right.  */
static mach_port_t
selected_thread (int which, int who)
{
  return which == PRIO_PROCESS && who != 0 && who != sys_getpid () ? posix_port_of_tid (who)
                                                                   : MACH_PORT_NULL;
}

/* While a thread gives way to others, the kernel keeps its own priority in another member.  */
static long
ask_thread_nice (mach_port_t thread, int *nice)
{
  struct thread_sched_info info;
  mach_msg_type_number_t count = THREAD_SCHED_INFO_COUNT;

  if (thread_info (thread, THREAD_SCHED_INFO, (thread_info_t)&info, &count))
    return -ESRCH;
  *nice = (info.depressed ? info.depress_priority : info.base_priority) - USUAL_PRIORITY;
  return 0;
}

/* Some threads of servers go before all programs.  They stay there, because no nice value would
   bring them back.  */
static long
set_nice (mach_port_t task, int *nice)
{
  thread_array_t threads = NULL;
  mach_msg_type_number_t count = 0;
  bool answers = true;
  int former;

  if (task_priority (task, USUAL_PRIORITY + *nice, FALSE) || task_threads (task, &threads, &count))
    return -EACCES;
  for (unsigned i = 0; i < count; i++)
    {
      bool is_known = answers && ask_thread_nice (threads[i], &former) == 0;

      if (is_known && former >= 0)
        is_known = thread_priority (threads[i], USUAL_PRIORITY + *nice, FALSE) == 0;
      answers = is_known || !posix_request_time_is_over ();
      drop_port (threads[i]);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
  if (task == mach_task_self ())
    signal_thread_stays_prompt ();
  return 0;
}

/* Like Linux's system call, returns 20 minus the nice value, so that results are never
   negative.  */
long
sys_getpriority (int which, int who)
{
  int nice = NICE_MAX;
  mach_port_t thread = selected_thread (which, who);
  long error = thread ? ask_thread_nice (thread, &nice) : each_task (which, who, ask_nice, &nice);

  drop_port (thread);
  return error ? error : PRIO_MAX - nice;
}

long
sys_setpriority (int which, int who, int nice)
{
  if (nice > NICE_MAX)
    nice = NICE_MAX;
  if (nice < 0)
    nice = 0; /* the lowest that there is, as POSIX wants */
  mach_port_t thread = selected_thread (which, who);
  if (!thread)
    return each_task (which, who, set_nice, &nice);
  long error = thread_priority (thread, USUAL_PRIORITY + nice, FALSE) ? -EACCES : 0;
  drop_port (thread);
  return error;
}

/* ---- policies */

static long
check_process (int pid)
{
  int nice = NICE_MAX;

  return pid < 0 ? -EINVAL : each_task (PRIO_PROCESS, pid, ask_nice, &nice);
}

/* A thread's id stands for its process: all threads have the same policy.  Returns 0 for this
   process.  */
static int
process_of (int id)
{
  mach_port_t thread = posix_port_of_tid (id);

  drop_port (thread);
  return thread != MACH_PORT_NULL ? 0 : id;
}

long
sys_sched_getscheduler (int id)
{
  long error = check_process (process_of (id));

  return error ? error : SCHED_OTHER;
}

long
sys_sched_setscheduler (int id, int policy, const struct sched_param *parameter)
{
  bool real_time = policy == SCHED_FIFO || policy == SCHED_RR;
  long error = check_process (process_of (id));

  if (error)
    return error;
  if (policy != SCHED_OTHER && !real_time)
    return -EINVAL;
  if (parameter->sched_priority < sys_sched_get_priority_min (policy)
      || parameter->sched_priority > sys_sched_get_priority_max (policy))
    return -EINVAL;
  return real_time ? -EPERM : 0;
}

long
sys_sched_getparam (int id, struct sched_param *parameter)
{
  long error = check_process (process_of (id));

  if (error == 0)
    parameter->sched_priority = 0;
  return error;
}

long
sys_sched_setparam (int id, const struct sched_param *parameter)
{
  return sys_sched_setscheduler (id, SCHED_OTHER, parameter);
}

long
sys_sched_get_priority_max (int policy)
{
  if (policy == SCHED_FIFO || policy == SCHED_RR)
    return REAL_TIME_PRIORITY_MAX;
  return policy == SCHED_OTHER ? 0 : -EINVAL;
}

long
sys_sched_get_priority_min (int policy)
{
  long most = sys_sched_get_priority_max (policy);

  return most > 0 ? 1 : most;
}

long
sys_sched_rr_get_interval (int id, struct timespec *interval)
{
  long error = check_process (process_of (id));

  if (error == 0)
    *interval = (struct timespec){ .tv_nsec = QUANTUM_NS };
  return error;
}

/* ---- musl's own versions only fail, because Linux and POSIX differ about them */

int
sched_getscheduler (pid_t pid)
{
  return syscall (SYS_sched_getscheduler, pid);
}

int
sched_setscheduler (pid_t pid, int policy, const struct sched_param *parameter)
{
  return syscall (SYS_sched_setscheduler, pid, policy, parameter);
}

int
sched_getparam (pid_t pid, struct sched_param *parameter)
{
  return syscall (SYS_sched_getparam, pid, parameter);
}

int
sched_setparam (pid_t pid, const struct sched_param *parameter)
{
  return syscall (SYS_sched_setparam, pid, parameter);
}
