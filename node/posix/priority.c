/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Priorities.  A nice value is the difference between a thread's base priority in the kernel and
   the usual one; the smaller number goes first in both.  The kernel allows no priority before the
   usual one.  SCHED_OTHER is the only scheduling policy.  */
#define _GNU_SOURCE
#include "other_task.h"
#include "process.h"
#include "request_limit.h"
#include "signals.h"
#include "mach/drop_port.h"
#include "mach/priority.h"
#include <sched.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <hurd/process.h>
#include <mach/mach_host.h>

enum {
  NICE_MAX = PRIO_MAX - 1,
  QUANTUM_NS = 100000000,
  REAL_TIME_PRIORITY_MAX = 99, /* of SCHED_FIFO and SCHED_RR, which cannot be chosen */
};

/* Calls ACTION for each task that WHICH and WHO select.  Returns 0, -ETIMEDOUT if one is silent,
   or -ESRCH if there is no such task.  */
static long
each_task (int which, int who, other_task_action *action, int *nice)
{
  int self = sys_getpid (), *pids = &self;
  unsigned count = 1;
  long result = -ESRCH, error;
  int failure = 0;

  if (which != PRIO_PROCESS && which != PRIO_PGRP && which != PRIO_USER)
    return -EINVAL;
  if (which == PRIO_PROCESS && (who == 0 || who == self))
    return action (process_task (), nice) ? -ESRCH : 0;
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
  const long until_ns = other_task_deadline_ns ();
  for (unsigned i = 0; failure == 0 && i < count; i++)
    {
      error = other_task_ask (pids[i], action, nice, until_ns);
      if (result == -ESRCH || error == -ETIMEDOUT)
        result = error;
    }
  if (which != PRIO_PROCESS && count)
    vm_deallocate (mach_task_self (), (vm_address_t)pids, count * sizeof *pids);
  return failure ? posix_error (failure) : result;
}

/* Lowers the int at ARGUMENT to the task's nice value, if that is lower.  */
static kern_return_t
ask_nice (mach_port_t task, void *argument)
{
  struct task_basic_info info;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;
  kern_return_t result = task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &count);
  int *nice = argument;

  if (result == KERN_SUCCESS && info.base_priority - USUAL_PRIORITY < *nice)
    *nice = info.base_priority - USUAL_PRIORITY;
  return result;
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
static kern_return_t
set_nice (mach_port_t task, void *argument)
{
  const int *nice = argument;
  thread_array_t threads = NULL;
  mach_msg_type_number_t count = 0;
  bool answers = true;
  int former;
  kern_return_t result = task_priority (task, USUAL_PRIORITY + *nice, FALSE)
                             ?: task_threads (task, &threads, &count);

  if (result != KERN_SUCCESS)
    return result;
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
  int nice = PRIO_MAX; /* until a task has answered */
  mach_port_t thread = selected_thread (which, who);
  long error = thread ? ask_thread_nice (thread, &nice) : each_task (which, who, ask_nice, &nice);

  drop_port (thread);
  return nice == PRIO_MAX && error ? error : PRIO_MAX - MIN (nice, NICE_MAX);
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
