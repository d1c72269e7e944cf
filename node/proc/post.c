/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process.h"
#include <signal_message.h>

/* Sends SIGCHLD to the parent.  */
void
post_child_change (struct process *parent, const struct process *child)
{
  siginfo_t info;

  hurd_child_info (child->pid,
                   hurd_wait_status_to_musl (child->life == LIFE_RUNNING ? 0xffff : child->status),
                   &info);
  post_signal (parent, &info);
}

/* The request is not made by MIG, because it must never block: a process with a full queue may not
   stop this server.  False: the signal has to be sent again.  */
static bool
try_to_send (const struct process *process, const siginfo_t *info)
{
  struct signal_message message;

  if (process->message_port == MACH_PORT_NULL || process->task == MACH_PORT_NULL)
    return process->life == LIFE_ZOMBIE;
  message = signal_message_make (process->message_port, process->task, info);
  if (mach_msg (&message.head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof message, 0, MACH_PORT_NULL,
                0, MACH_PORT_NULL)
      != MACH_SEND_TIMED_OUT)
    return true;
  mach_msg_destroy (&message.head); /* frees the rights that the message would have carried */
  return false;
}

void
post_unsent (struct process *process)
{
  unsigned held = process && process->executes ? 1u << SIGCHLD : 0;

  while (process && process->unsent_signals & ~held)
    {
      siginfo_t info
          = { .si_signo = __builtin_ctz (process->unsent_signals & ~held), .si_code = SI_KERNEL };

      if (!try_to_send (process, info.si_signo == SIGCHLD ? &process->unsent_child : &info))
        {
          proc_server.signals_wait = true;
          return;
        }
      process->unsent_signals &= ~(1u << info.si_signo);
    }
}

void
post_all_unsent (void)
{
  proc_server.signals_wait = false;
  for (struct process *process = proc_server.processes; process; process = process->next)
    post_unsent (process);
}

void
post_signal (struct process *process, const siginfo_t *info)
{
  if (info->si_signo == SIGCHLD)
    process->unsent_child = *info;
  process->unsent_signals |= 1u << info->si_signo;
  post_unsent (process);
}
