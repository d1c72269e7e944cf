/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A process reports that it exits, stops or continues.  */
#include "process.h"
#include "process_server.h"
#include "process_identity_server.h"
#include "interrupt_server.h"

/* Ends PROCESS without its help.  Its parent learns SIGNAL, unless it has reported a status.  */
static void
end_by (struct process *process, int signal)
{
  if (!process->exit_marked)
    {
      if (MACH_PORT_VALID (process->machine) && !process->asks_machine)
        usage_ask (process);
      usage_note (process);
      process->status = signal;
      process->exit_marked = process->killed = true; /* no other task can take it over now */
    }
  if (MACH_PORT_VALID (process->machine) || !task_is_local (process->task))
    machine_end_task (process, false);
  else if (!process->is_ending)
    {
      end_task (process->task);
      process->is_ending = true;
    }
}

kern_return_t
S_proc_mark_exit (mach_port_t port, int status, int sigcode)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  /* The first report counts.  One that comes just after an exec is the old task's: a signal was to
     end it, and its sender will send that signal to the new task.  */
  if (process->life == LIFE_ZOMBIE || process->exit_marked || process->new_program)
    return HURD_EBUSY;
  process->exit_marked = true;
  usage_note (process);
  process->status = status;
  process->sigcode = 0;
  if (MACH_PORT_VALID (process->machine))
    machine_end_task (process, sigcode == HURD_EXIT_TIDY);
  else if (sigcode == HURD_EXIT_BY_SERVER)
    end_by (process, HURD_SIGKILL);
  return 0;
}

/* Process 1 takes no SIGKILL, as on Linux.  */
static void
doom (struct process *process)
{
  process->is_doomed = process != proc_server.init;
}

static void
kill_doomed (void)
{
  struct process *process = proc_server.processes;

  suspend_doomed ();
  while (process)
    if (process->is_doomed && process->life != LIFE_ZOMBIE)
      {
        process->is_doomed = false;
        end_by (process, HURD_SIGKILL);
        process = proc_server.processes; /* end_by may have freed others */
      }
    else
      process = process->next;
}

kern_return_t
S_proc_kill (mach_port_t port, pid_t pid)
{
  struct process *self = process_of_port (port),
                 *process = self ? process_of_pid (self, pid) : NULL;

  if (!process)
    return self && process_is_zombie (pid) ? 0 : HURD_ESRCH;
  doom (process);
  kill_doomed ();
  return 0;
}

static bool
is_meant (const struct process *process, const struct process *sender, pid_t group)
{
  if (group == HURD_PID_INIT)
    return process != sender && process->session != HURD_PID_INIT;
  return process->pgrp == (group ? group : sender->pgrp);
}

kern_return_t
S_proc_kill_group (mach_port_t port, pid_t group)
{
  const struct process *self = process_of_port (port);
  int error = HURD_ESRCH;

  if (!self)
    return HURD_EOPNOTSUPP;
  for (struct process *each = proc_server.processes; each; each = each->next)
    if (is_meant (each, self, group))
      {
        doom (each);
        error = 0;
      }
  kill_doomed ();
  return error;
}

void
process_faulted (mach_port_t port, mach_port_t task, int signal)
{
  struct process *process = process_of_port (port);

  if (!process || process->life == LIFE_ZOMBIE || !MACH_PORT_VALID (task))
    return;
  if (task == process->task)
    end_by (process, signal);
  else
    end_task (task);
}

kern_return_t
S_proc_mark_stop (mach_port_t port, int signal, int sigcode)
{
  struct process *process = process_of_port (port);

  if (!process || process->life == LIFE_ZOMBIE)
    return HURD_EOPNOTSUPP;
  if (process->exit_marked)
    return HURD_EBUSY; /* it was killed while this request waited; keep that status */
  usage_note (process);
  process->life = LIFE_STOPPED;
  process->status = (signal & 0xff) << 8 | 0x7f;
  process->sigcode = sigcode;
  process->change_reported = false;
  process_changed (process);
  if (signal != HURD_SIGSTOP) /* the group's last carer may have ended since the process looked */
    orphans_hang_up (process->pgrp);
  return 0;
}

kern_return_t
S_proc_mark_cont (mach_port_t port)
{
  struct process *process = process_of_port (port);

  if (!process || process->life == LIFE_ZOMBIE)
    return HURD_EOPNOTSUPP;
  if (process->exit_marked)
    return HURD_EBUSY;
  process->life = LIFE_RUNNING;
  process->continued = true;
  process->change_reported = false;
  process_changed (process);
  return 0;
}

kern_return_t
S_proc_waits_in_vfork (mach_port_t port, pid_t pid, int *waits)
{
  const struct process *child = proc_server.processes;

  while (child && !(child->vforked && child->life != LIFE_ZOMBIE && child->parent->pid == pid))
    child = child->next;
  *waits = child != NULL;
  return 0;
}

kern_return_t
S_proc_mark_exec (mach_port_t port)
{
  return process_of_port (port) ? 0 : HURD_EOPNOTSUPP;
}

kern_return_t
S_proc_mod_stopchild (mach_port_t port, int doit)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  process->wants_stopped_children = doit != 0;
  return 0;
}

kern_return_t
S_interrupt_operation (mach_port_t port, mach_port_seqno_t seqno)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  wait_cancel (process, HURD_EINTR);
  return 0;
}
