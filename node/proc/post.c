/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process.h"
#include <limits.h>
#include <signal_message.h>
#include <sys/param.h>
#include "process_identity_server.h"

#define STOP_SIGNALS (1u << SIGSTOP | 1u << SIGTSTP | 1u << SIGTTIN | 1u << SIGTTOU)

/* Sends SIGCHLD to the parent.  */
void
post_child_change (struct process *parent, const struct process *child)
{
  siginfo_t info;

  hurd_child_info (child->pid,
                   hurd_wait_status_to_musl (child->life == LIFE_RUNNING ? 0xffff : child->status),
                   &info);
  info.si_utime = usage_own_ticks (child).user;
  info.si_stime = usage_own_ticks (child).system;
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
post_end_of_vforked (const struct process *child)
{
  try_to_send (child, &(siginfo_t){ .si_signo = SIGKILL });
}

/* Returns the signals that PROCESS would refuse now.  A child of vfork cannot stop before its
   exec.  */
static unsigned
held_signals (const struct process *process)
{
  if (process->executes)
    return 1u << SIGCHLD | process->refused_signals;
  return process->vforked ? STOP_SIGNALS & process->refused_signals : 0;
}

void
post_unsent (struct process *process)
{
  unsigned held = process ? held_signals (process) : 0;

  while (process && process->unsent_signals & ~held)
    {
      int signal = __builtin_ctz (process->unsent_signals & ~held);
      struct unsent_signal *unsent = &process->tables->unsent[signal];
      siginfo_t info = { .si_signo = signal, .si_code = unsent->code };

      info.si_errno = process->last_serial + (process->last_serial < INT_MAX);
      info.si_pid = unsent->sender;
      info.si_uid = unsent->user;
      info.si_status = unsent->status;
      info.si_utime = unsent->user_ticks;
      info.si_stime = unsent->system_ticks;
      signal_set_stamp (&info, unsent->stamp);
      if (!try_to_send (process, &info))
        {
          proc_server.signals_wait = true;
          return;
        }
      spare_note_signal (process, signal);
      unsent->serial = process->last_serial = info.si_errno;
      process->sent_signals |= 1u << signal;
      process->unsent_signals &= ~(1u << signal);
      process->refused_signals &= ~(1u << signal);
    }
}

void
post_take_back (struct process *process)
{
  if (!CANARY (UNDER_WAY))
    process->unsent_signals |= process->sent_signals;
  process->sent_signals = 0;
}

void
post_all_unsent (void)
{
  proc_server.signals_wait = false;
  for (struct process *process = proc_server.processes; process; process = process->next)
    post_unsent (process);
}

/* Returns the stamp of INFO's signal when it is merged with the equal one that has WAITING.  A
   stamp can make the process ignore both.  That is right only for two stops of one group.  */
static uint64_t
merged_stamp (const siginfo_t *info, uint64_t waiting)
{
  int group = signal_stamp_group (waiting);

  return group && group == signal_stamp_group (signal_stamp (info))
             ? MAX (waiting, signal_stamp (info))
             : 0;
}

void
post_signal (struct process *process, const siginfo_t *info)
{
  unsigned bit = 1u << info->si_signo, replaced = bit;
  uint64_t stamp = process->unsent_signals & bit
                       ? merged_stamp (info, process->tables->unsent[info->si_signo].stamp)
                       : signal_stamp (info);

  if (bit & STOP_SIGNALS && signal_is_overtaken (info, process->continue_stamp))
    return;
  if (info->si_signo == SIGCONT)
    stamp = process->continue_stamp = MAX (process->continue_stamp, signal_stamp (info));
  /* The order of unsent signals is not kept, so the later one of a stop and SIGCONT counts.  */
  if (info->si_signo == SIGCONT)
    replaced |= STOP_SIGNALS;
  else if (bit & STOP_SIGNALS)
    replaced |= 1u << SIGCONT;
  process->unsent_signals &= ~replaced;
  process->sent_signals &= ~replaced;
  process->tables->unsent[info->si_signo]
      = (struct unsent_signal){ info->si_code,  info->si_pid,   info->si_uid, info->si_status,
                                info->si_utime, info->si_stime, stamp };
  process->unsent_signals |= bit;
  post_unsent (process);
}

bool
post_is_behind (struct process *process)
{
  post_unsent (process);
  return process->unsent_signals & (STOP_SIGNALS | 1u << SIGCONT);
}

kern_return_t
S_proc_keep_signal (mach_port_t port, pid_t pid, int refused, int signal, int code, pid_t sender,
                    int user, int status, uint64_t stamp)
{
  struct process *self = process_of_port (port),
                 *process = self ? process_of_pid (self, pid) : NULL;
  siginfo_t info = { .si_signo = signal, .si_code = code };

  if (!process)
    return HURD_ESRCH;
  if (signal <= 0 || signal >= SIGNAL_STANDARD_END)
    return HURD_EINVAL;
  info.si_pid = sender;
  info.si_uid = user;
  info.si_status = status;
  signal_set_stamp (&info, stamp);
  if (refused)
    process->refused_signals |= 1u << signal;
  post_signal (process, &info);
  return 0;
}

kern_return_t
S_proc_new_stamp (mach_port_t port, uint64_t *stamp)
{
  *stamp = proc_server.last_stamp += SIGNAL_STAMP_STEP;
  return 0;
}

/* Ends the wait for the sent signals with the serial numbers FIRST to LAST, and returns them.  */
static unsigned
confirm (struct process *process, int first, int last)
{
  unsigned signals = 0;

  for (int signal = 1; signal < SIGNAL_STANDARD_END; signal++)
    if (process->tables->unsent[signal].serial >= first
        && process->tables->unsent[signal].serial <= last)
      signals |= process->sent_signals & 1u << signal;
  process->sent_signals &= ~signals;
  return signals;
}

kern_return_t
S_proc_took_signals (mach_port_t port, int serial)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  confirm (process, 1, serial);
  return 0;
}

/* A refusal that comes after the exec finds no signal, because post_take_back has taken it.  */
kern_return_t
S_proc_refuse_signal (mach_port_t port, int serial)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  unsigned refused = confirm (process, serial, serial);
  process->unsent_signals |= refused;
  process->refused_signals |= refused;
  post_unsent (process);
  return 0;
}
