/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A process can keep its old task when it executes a program on another machine. If that machine is
   lost, the process returns to the old task, which can execute the program again elsewhere. The
   parent notices nothing.  Before that, all descendants of the lost program are killed, because
   they may run on other machines.  */
#include "process.h"
#include "mach/unsent.h"
#include <mach/mig_errors.h>
#include "process_identity_server.h"

#define REPLY_ID 25004 /* of proc_await_return */

kern_return_t
S_proc_keep_task (mach_port_t port, int keep)
{
  struct process *process = process_of_port (port);

  if (!process || process->life == LIFE_ZOMBIE)
    return HURD_EOPNOTSUPP;
  process->keeps_task = keep != 0;
  return 0;
}

bool
spare_keep (struct process *process, mach_port_t old_task)
{
  bool keep = process->keeps_task && process->spare == MACH_PORT_NULL;

  process->keeps_task = false;
  if (keep)
    process->spare = old_task;
  return keep;
}

void
spare_note_signal (struct process *process, int signal)
{
  if (process->spare != MACH_PORT_NULL && !CANARY (MISSED))
    process->missed_signals |= 1u << signal;
}

kern_return_t
S_proc_unanswered_signal (mach_port_t port, pid_t pid, mach_port_t task, int signal)
{
  struct process *self = process_of_port (port),
                 *process = self ? process_of_pid (self, pid) : NULL;

  if (!process)
    return HURD_ESRCH;
  if (signal <= 0 || signal >= SIGNAL_STANDARD_END)
    return HURD_EINVAL;
  if (!MACH_PORT_VALID (task) || task != process->task)
    return HURD_EAGAIN;
  spare_note_signal (process, signal);
  mach_port_deallocate (mach_task_self (), task);
  return 0;
}

static int
take_missed_signals (struct process *process)
{
  unsigned signals = process->missed_signals;

  process->missed_signals = 0;
  return (int)signals;
}

static bool
belongs_to (const struct process *process, const struct process *job)
{
  while (process->job && process->job != job)
    process = process->job;
  return process->job == job;
}

/* Tells whether the spare task has JOB back, and nothing is left of the lost run.  */
static bool
may_run_again (const struct process *job)
{
  for (const struct process *p = proc_server.processes; p; p = p->next)
    if (p->job == job && !CANARY (EARLY))
      return false;
  return job->spare == MACH_PORT_NULL;
}

static void
answer (struct process *process)
{
  const mach_msg_type_t integer = {
    .msgt_name = MACH_MSG_TYPE_INTEGER_32, .msgt_size = 32, .msgt_number = 1, .msgt_inline = TRUE
  };
  struct spare_reply reply = {
    .head = { .msgh_bits = MACH_MSGH_BITS (process->spare_reply_type, 0),
              .msgh_size = sizeof reply,
              .msgh_remote_port = process->spare_reply,
              .msgh_id = REPLY_ID },
    .error_type = integer,
    .signals_type = integer,
  };

  if (process->spare_reply == MACH_PORT_NULL || !may_run_again (process))
    return;
  reply.signals = take_missed_signals (process);
  if (MACH_PORT_VALID (process->spare_reply))
    send_or_destroy (&reply.head, 0);
  process->spare_reply = MACH_PORT_NULL;
}

kern_return_t
S_proc_await_return (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                     int *signals)
{
  struct process *process = process_of_port (port);

  if (!process || process->life == LIFE_ZOMBIE || process->spare_reply != MACH_PORT_NULL)
    return HURD_EOPNOTSUPP;
  if (may_run_again (process))
    { /* it has returned already */
      *signals = take_missed_signals (process);
      return 0;
    }
  process->spare_reply = reply;
  process->spare_reply_type = reply_type;
  return MIG_NO_REPLY;
}

bool
spare_return (struct process *process)
{
  mach_port_t spare = process->spare;

  if (spare == MACH_PORT_NULL || process->is_abandoned)
    return false;
  process->spare = MACH_PORT_NULL;
  if (MACH_PORT_VALID (process->task))
    mach_port_deallocate (mach_task_self (), process->task);
  if (MACH_PORT_VALID (process->message_port))
    mach_port_deallocate (mach_task_self (), process->message_port);
  process->message_port = MACH_PORT_NULL;
  process->sent_signals = 0; /* they count as missed */
  machine_forget (process);
  process->machine_name[0] = '\0';
  process->life = LIFE_RUNNING;
  process->new_program = true;
  process_leave_children (process);
  if (!process_set_task (process, spare))
    return false; /* somebody has ended the spare task, too */
  for (struct process *p = proc_server.processes; p; p = p->next)
    if (belongs_to (p, process))
      machine_abandon (p);
  if (!CANARY (SPARE))
    answer (process);
  return true;
}

/* The descendants of PROCESS stay in the job around it.  */
static void
leave_job (struct process *process)
{
  struct process *job = process->job;

  for (struct process *p = proc_server.processes; p; p = p->next)
    if (p->job == process)
      p->job = job;
  process->job = NULL;
  process->is_abandoned = false;
  if (job)
    answer (job);
}

void
spare_end (struct process *process)
{
  leave_job (process);
  if (process->spare != MACH_PORT_NULL)
    {
      end_task (process->spare);
      mach_port_deallocate (mach_task_self (), process->spare);
    }
  process->spare = MACH_PORT_NULL;
  if (MACH_PORT_VALID (process->spare_reply))
    mach_port_deallocate (mach_task_self (), process->spare_reply);
  process->spare_reply = MACH_PORT_NULL;
}
