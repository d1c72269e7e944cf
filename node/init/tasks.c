/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All tasks of the node, and the priority of its servers.  */
#include <mach/mach_host.h>
#include <mach/policy.h>
#include <mach/thread_info.h>
#include "init.h"
#include "mach/priority.h"

/* The kernel's numbers: the smaller one goes first.  The kernel's own threads go before
   SERVER_PRIORITY.  */
enum { SERVER_PRIORITY = 10 };

enum { QUANTUM_MS = 10 }; /* of a thread with a fixed priority */

/* Returns a send right to the control port of the processor set that all tasks use.  */
static mach_port_t
default_processors (void)
{
  mach_port_t set = MACH_PORT_NULL, control = MACH_PORT_NULL;

  if (processor_set_default (boot.host_priv, &set) == KERN_SUCCESS)
    host_processor_set_priv (boot.host_priv, set, &control);
  mach_port_deallocate (mach_task_self (), set);
  return control;
}

static mach_msg_type_number_t
list_all (typeof (processor_set_tasks) *list, mach_port_t **ports)
{
  mach_port_t control = default_processors ();
  mach_msg_type_number_t count = 0;

  *ports = NULL;
  if (list (control, ports, &count) != KERN_SUCCESS)
    count = 0;
  mach_port_deallocate (mach_task_self (), control);
  return count;
}

mach_msg_type_number_t
all_tasks (mach_port_t **tasks)
{
  return list_all (processor_set_tasks, tasks);
}

mach_msg_type_number_t
all_threads (mach_port_t **threads)
{
  return list_all (processor_set_threads, threads);
}

void
release_ports (mach_port_t *ports, mach_msg_type_number_t count)
{
  for (mach_msg_type_number_t i = 0; i < count; i++)
    mach_port_deallocate (mach_task_self (), ports[i]);
  if (count > 0)
    vm_deallocate (mach_task_self (), (vm_address_t)ports, count * sizeof *ports);
}

bool
thread_is_runnable (mach_port_t thread)
{
  struct thread_basic_info info;
  mach_msg_type_number_t count = THREAD_BASIC_INFO_COUNT;

  return thread_info (thread, THREAD_BASIC_INFO, (thread_info_t)&info, &count) == KERN_SUCCESS
         && info.run_state == TH_STATE_RUNNING;
}

/* The kernel's task is among all tasks, and its threads keep their priorities.  */
static void
prefer (mach_port_t thread, mach_port_t control)
{
  struct thread_sched_info info;
  mach_msg_type_number_t count = THREAD_SCHED_INFO_COUNT;

  if (thread_info (thread, THREAD_SCHED_INFO, (thread_info_t)&info, &count) == KERN_SUCCESS
      && info.base_priority == USUAL_PRIORITY
      && thread_max_priority (thread, control, SERVER_PRIORITY) == KERN_SUCCESS)
    thread_priority (thread, SERVER_PRIORITY, FALSE);
}

void
servers_go_first (void)
{
  mach_port_t control = default_processors (), *tasks, *threads;
  mach_msg_type_number_t count = all_tasks (&tasks), thread_count;

  for (mach_msg_type_number_t i = 0; i < count; i++)
    if (task_threads (tasks[i], &threads, &thread_count) == KERN_SUCCESS)
      {
        for (mach_msg_type_number_t k = 0; k < thread_count; k++)
          prefer (threads[k], control);
        release_ports (threads, thread_count);
      }
  release_ports (tasks, count);
  mach_port_deallocate (mach_task_self (), control);
}

/* POLICY_FIXEDPRI is allowed only for a moment, because a program with a fixed priority could keep
   all others from running.  */
void
thread_goes_first (mach_port_t thread)
{
  mach_port_t control = default_processors ();

  prefer (thread, control);
  processor_set_policy_enable (control, POLICY_FIXEDPRI);
  thread_policy (thread, POLICY_FIXEDPRI, QUANTUM_MS);
  processor_set_policy_disable (control, POLICY_FIXEDPRI, FALSE);
  mach_port_deallocate (mach_task_self (), control);
}

void
thread_gives_way (mach_port_t thread)
{
  thread_policy (thread, POLICY_TIMESHARE, 0);
  thread_priority (thread, USUAL_PRIORITY, FALSE);
}

void
caller_gets_last_pages (void)
{
  mach_port_t thread = mach_thread_self ();

  thread_wire (boot.host_priv, thread, TRUE);
  mach_port_deallocate (mach_task_self (), thread);
}

void
caller_goes_first (void)
{
  mach_port_t thread = mach_thread_self ();

  caller_gets_last_pages ();
  thread_goes_first (thread);
  mach_port_deallocate (mach_task_self (), thread);
}
