/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends signals to processes of the caller's home node, through their message ports.  */
#define _GNU_SOURCE
#include "signal_send.h"
#include "files.h"
#include "process.h"
#include "prototypes.h"
#include "signals.h"
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <signal_message.h>

/* The longest waits for a process that does not answer.  */
enum {
  PORT_LIMIT_MS = 2000, /* until a new process has a message port */
  TASK_LIMIT_MS = 2000, /* for the task itself */
  EXEC_WAIT_MS = 5,     /* before a process that executes a program is sent a signal again */
  EXEC_WAITS_MAX = 400,
  TASKS_MAX = 16,         /* a signal follows its process through so many tasks */
  TRIES_LIMIT_MS = 15000, /* then no further try to send a signal begins */
  ANSWER_LOOK_MS = 250,   /* interval between looks whether the process is suspended */
  ANSWER_LOOKS_MAX = 20,  /* until the process has posted the signal */
};

/* Tells whether TASK is suspended, or does not tell: it may be on another machine, or no task at
   all.  Then the caller does not wait for it any longer.  */
static bool
is_suspended (mach_port_t task)
{
  struct task_basic_info info;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;
  int error;

  posix_self ()->request_limit_ms = TASK_LIMIT_MS;
  error = task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &count);
  posix_self ()->request_limit_ms = 0;
  return error == 0 ? info.suspend_count > 0
                    : error == MACH_SEND_TIMED_OUT || error == MACH_RCV_TIMED_OUT;
}

/* Such a process answers only after its child, which may need the same signal to end.  */
static bool
waits_in_vfork (int pid)
{
  int waits;

  return proc_waits_in_vfork (posix_process.proc, pid, &waits) == 0 && waits;
}

/* The questions get a reply port of their own, or one of them could take the signal's answer.  */
static bool
may_answer_soon (int pid, mach_port_t task)
{
  struct posix_thread *self = posix_self ();
  mach_port_t awaited = self->reply_port;

  self->reply_port = MACH_PORT_NULL;
  bool may = !waits_in_vfork (pid) && !is_suspended (task);
  posix_restore_reply_port (self, awaited);
  return may;
}

/* Handles a signal that TASK of process PID has not answered.  TASK's node may be dead, and under
   `spread -r' the signal must outlast it.  */
static int
report_silence (int pid, mach_port_t task, int signal)
{
  if (signal < SIGNAL_STANDARD_END
      && proc_unanswered_signal (posix_process.proc, pid, task, signal) == HURD_EAGAIN)
    return MIG_SERVER_DIED;
  return 0;
}

/* Sends INFO's signal to the message port PORT, with a send-once right from REPLY.  PROOF is a right
   that shows that the process must take it (see is_permitted in signal_thread.c).  HURD_EAGAIN: too
   many signals have been waiting there for LIMIT_MS.  */
static int
post (mach_port_t port, mach_port_t proof, const siginfo_t *info, mach_port_t reply,
      unsigned limit_ms)
{
  struct signal_message request = signal_message_make (port, proof, info);
  mach_msg_return_t result;

  request.head.msgh_bits |= MACH_MSGH_BITS (0, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  request.head.msgh_local_port = reply;
  result = mach_msg (&request.head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof request, 0,
                     MACH_PORT_NULL, limit_ms, MACH_PORT_NULL);
  if (result != MACH_SEND_TIMED_OUT)
    return result;
  mach_msg_destroy_request (&request.head, reply);
  return HURD_EAGAIN;
}

/* Returns the answer that TASK of process PID sends to REPLY, or MACH_RCV_TIMED_OUT.  All calls
   with one *LOOKS_LEFT share one time limit.  */
static int
await_answer (int pid, mach_port_t task, mach_port_t reply, int *looks_left)
{
  union
  {
    struct signal_message room;
    mig_reply_header_t reply;
  } message;
  mach_msg_return_t result;

  do
    result = mach_msg (&message.reply.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message,
                       reply, *looks_left > 0 ? ANSWER_LOOK_MS : 0, MACH_PORT_NULL);
  while (result == MACH_RCV_TIMED_OUT && --*looks_left > 0 && may_answer_soon (pid, task));
  if (result != MACH_MSG_SUCCESS)
    return result;
  result = message.reply.Head.msgh_id == SIGNAL_MESSAGE_ID + 100 ? message.reply.RetCode
                                                                 : MIG_SERVER_DIED;
  mach_msg_destroy (&message.reply.Head);
  return result;
}

/* Sends INFO's signal to TASK, with PROOF as in post.  A message that waits in the port's queue of
   a suspended process counts as success: the process takes it later.  A process that only is slow
   may still execute a program, and then the signal has to be sent again.  */
static int
post_to_message_port (int pid, mach_port_t task, mach_port_t proof, const siginfo_t *info)
{
  mach_port_t port, reply;
  int error, looks_left = ANSWER_LOOKS_MAX;

  posix_self ()->request_limit_ms = PORT_LIMIT_MS;
  do /* a signal to another thread ends all requests of this process */
    error = proc_getmsgport (posix_process.proc, pid, &port);
  while (error == HURD_EINTR);
  posix_self ()->request_limit_ms = 0;
  if (error)
    return error;
  reply = mig_get_reply_port ();
  error = post (port, proof, info, reply, ANSWER_LOOK_MS);
  if (error == 0 && (error = await_answer (pid, task, reply, &looks_left)) == MACH_RCV_TIMED_OUT)
    {
      mig_dealloc_reply_port (reply);
      error = report_silence (pid, task, info->si_signo);
    }
  drop_port (port);
  return error;
}

static bool
is_answer_of_the_dead (int error)
{
  return error == MACH_SEND_INVALID_DEST || error == MIG_SERVER_DIED;
}

/* Sleeps even if the caller has a signal to take.  */
static void
wait_for_exec (void)
{
  thread_switch (MACH_PORT_NULL, SWITCH_WAIT, EXEC_WAIT_MS);
}

/* Handles ERROR of a signal that process PID has not taken.  If the process only is busy, the
   process server sends the signal later.  */
static int
leave_to_server (int pid, const siginfo_t *info, int error)
{
  if (error != HURD_EAGAIN && error != HURD_EBUSY && error != MACH_RCV_TIMED_OUT)
    return error;
  if (!signal_can_be_kept (info))
    return HURD_EAGAIN;
  return proc_keep_signal (posix_process.proc, pid, error == HURD_EBUSY, info->si_signo,
                           info->si_code, info->si_pid, info->si_uid, 0);
}

bool
signal_is_allowed (const struct sending_terminal *terminal, int pid)
{
  int session;

  return !terminal
         || (proc_getsid (posix_process.proc, pid, &session) == 0 && session == terminal->session);
}

struct tries
{
  int tasks;
  long limit_ns;
};

/* Counts a try to send a signal, which has ended with ERROR.  Returns true if ERROR calls for a
   further try, but TRIES has reached a limit.  A process could get a new task for each try, or
   refuse each try slowly.  */
static bool
must_give_up (int error, struct tries *tries)
{
  if (error != HURD_EBUSY && error != HURD_EPERM && !is_answer_of_the_dead (error))
    return false;
  if (tries->limit_ns == 0)
    tries->limit_ns = posix_monotonic_ns () + TRIES_LIMIT_MS * NS_PER_MS;
  tries->tasks += error != HURD_EBUSY;
  return tries->tasks > TASKS_MAX || posix_monotonic_ns () > tries->limit_ns;
}

/* The process may be executing a program: its new task does not get the messages of the old one.
   So if the old task refuses the signal or dies without an answer, the signal is sent again.  */
int
signal_send (int pid, const siginfo_t *info, const struct sending_terminal *terminal)
{
  mach_port_t task, before = MACH_PORT_NULL;
  int error = 0, waits = 0;
  struct tries tries = { 0 };

  if (!signal_is_allowed (terminal, pid))
    return HURD_EPERM;
  if (info->si_signo == SIGKILL)
    return proc_kill (posix_process.proc, pid);
  for (;;)
    {
      int none = proc_pid2task (posix_process.proc, pid, &task);

      /* The task is dead, but the process is not.  After an exec, and under `spread -r', another
         task follows.  */
      if (none == 0
          && (!MACH_PORT_VALID (task) || (task == before && is_answer_of_the_dead (error)))
          && waits++ < EXEC_WAITS_MAX)
        {
          drop_port (task);
          wait_for_exec ();
          continue;
        }
      if (none || !MACH_PORT_VALID (task))
        task = MACH_PORT_NULL;
      /* A zombie is still a process: it takes any signal and does not notice.  */
      if (before == MACH_PORT_NULL && task == MACH_PORT_NULL && waits == 0)
        return none == HURD_ECHILD ? 0 : none ? none : HURD_ESRCH;
      if (task == MACH_PORT_NULL || task == before)
        break;
      drop_port (before);
      before = task;
      error = info->si_signo
                  ? post_to_message_port (pid, task, terminal ? terminal->ctty : task, info)
                  : 0;
      if (must_give_up (error, &tries))
        error = HURD_EAGAIN;
      if (error == HURD_EBUSY && !signal_can_be_kept (info) && waits++ < EXEC_WAITS_MAX)
        {
          wait_for_exec ();
          drop_port (before);
          before = MACH_PORT_NULL;
          error = 0;
          continue;
        }
      if (error != HURD_EPERM && !is_answer_of_the_dead (error))
        {
          drop_port (before);
          return leave_to_server (pid, info, error);
        }
    }
  drop_port (task);
  drop_port (before);
  /* The process server still waits to learn whether the task's node is lost.  */
  if (waits > EXEC_WAITS_MAX && info->si_signo && signal_can_be_kept (info))
    return leave_to_server (pid, info, HURD_EAGAIN);
  /* The process has died meanwhile, which counts as success.  */
  return is_answer_of_the_dead (error) ? 0 : error;
}

/* ---- several processes */

/* Sends INFO to the process of POSTING if that needs no wait.  */
static void
begin_posting (struct posting *posting, const siginfo_t *info,
               const struct sending_terminal *terminal)
{
  mach_port_t port;

  posting->error = signal_is_allowed (terminal, posting->pid)
                       ? proc_signal_ports (posix_process.proc, posting->pid, &posting->task, &port)
                       : HURD_EPERM;
  if (posting->error)
    return;
  posting->reply = mach_reply_port ();
  posting->error
      = posting->reply == MACH_PORT_NULL
            ? HURD_ENOMEM
            : post (port, terminal ? terminal->ctty : posting->task, info, posting->reply, 0);
  drop_port (port);
}

/* Takes the answer to POSTING, and drops its rights.  Returns whether the signal must be sent
   again.  */
static bool
end_posting (struct posting *posting, int signal, int *looks_left)
{
  if (posting->error == 0)
    posting->error = await_answer (posting->pid, posting->task, posting->reply, looks_left);
  if (posting->error == MACH_RCV_TIMED_OUT)
    posting->error = report_silence (posting->pid, posting->task, signal);
  if (posting->reply != MACH_PORT_NULL)
    mach_port_destroy (mach_task_self (), posting->reply);
  drop_port (posting->task);
  return posting->error != 0;
}

void
signal_send_together (struct posting *postings, unsigned count, const siginfo_t *info,
                      const struct sending_terminal *terminal)
{
  int looks_left = ANSWER_LOOKS_MAX;

  for (unsigned i = 0; i < count; i++)
    begin_posting (&postings[i], info, terminal);
  long late_ns = posix_monotonic_ns () + PORT_LIMIT_MS * NS_PER_MS;
  for (struct posting *posting = postings; posting < postings + count; posting++)
    {
      if (!end_posting (posting, info->si_signo, &looks_left))
        continue;
      bool has_died = is_answer_of_the_dead (posting->error);
      if (posting->error == HURD_EAGAIN && signal_can_be_kept (info)
          && posix_monotonic_ns () > late_ns)
        posting->error = leave_to_server (posting->pid, info, HURD_EAGAIN);
      else
        posting->error = signal_send (posting->pid, info, terminal);
      if (has_died && posting->error == HURD_ESRCH)
        posting->error = 0; /* the signal may have ended the process */
    }
}
