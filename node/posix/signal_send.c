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

/* Sends INFO's signal to PORT, the message port of TASK, with a send-once right from REPLY.
   HURD_EAGAIN: the port has been full for LIMIT_MS.  */
static int
post (mach_port_t port, mach_port_t task, const siginfo_t *info, mach_port_t reply,
      unsigned limit_ms)
{
  struct signal_message request = signal_message_make (port, task, info);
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

/* Returns the next answer at REPLY, a port or a set, or MACH_RCV_TIMED_OUT after ANSWER_LOOK_MS.
   *AT is the port that has received it.  */
static int
receive_answer (mach_port_t reply, mach_port_t *at)
{
  union
  {
    struct signal_message room;
    mig_reply_header_t reply;
  } message;
  int result = mach_msg (&message.reply.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message,
                         reply, ANSWER_LOOK_MS, MACH_PORT_NULL);

  *at = result == MACH_MSG_SUCCESS ? message.reply.Head.msgh_local_port : MACH_PORT_NULL;
  if (result != MACH_MSG_SUCCESS)
    return result;
  result = message.reply.Head.msgh_id == SIGNAL_MESSAGE_ID + 100 ? message.reply.RetCode
                                                                 : MIG_SERVER_DIED;
  mach_msg_destroy (&message.reply.Head);
  return result;
}

/* Sends INFO's signal to TASK.  A message that waits in the port's queue of a suspended process
   counts as success: the process takes it later.  A process that only is slow may still execute a
   program, and then the signal has to be sent again.  */
static int
post_to_message_port (int pid, mach_port_t task, const siginfo_t *info)
{
  mach_port_t port, reply, at;
  int error, looks = 0;

  posix_self ()->request_limit_ms = PORT_LIMIT_MS;
  do /* a signal to another thread ends all requests of this process */
    error = proc_getmsgport (posix_process.proc, pid, &port);
  while (error == HURD_EINTR);
  posix_self ()->request_limit_ms = 0;
  if (error) /* EAGAIN: a stop or SIGCONT waits, mostly for the end of an exec */
    return error == HURD_EAGAIN && !signal_can_be_kept (info) ? HURD_EBUSY : error;
  reply = mig_get_reply_port ();
  error = post (port, task, info, reply, ANSWER_LOOK_MS);
  if (error == 0)
    do
      error = receive_answer (reply, &at);
    while (error == MACH_RCV_TIMED_OUT && ++looks < ANSWER_LOOKS_MAX
           && may_answer_soon (pid, task));
  if (error == MACH_RCV_TIMED_OUT)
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
                           info->si_code, info->si_pid, info->si_uid, 0, signal_stamp (info));
}

bool
signal_is_allowed (int session, int pid)
{
  int own;

  return session == 0 || (proc_getsid (posix_process.proc, pid, &own) == 0 && own == session);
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
signal_send (int pid, const siginfo_t *info, int session)
{
  mach_port_t task, before = MACH_PORT_NULL;
  int error = 0, waits = 0;
  struct tries tries = {};

  if (!signal_is_allowed (session, pid))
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
      error = info->si_signo ? post_to_message_port (pid, task, info) : 0;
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

/* Sends INFO to the process of POSTING if that needs no wait.  The answer comes to the set
   REPLIES.  */
static int
begin_posting (struct posting *posting, mach_port_t replies, const siginfo_t *info, int session)
{
  mach_port_t port;
  int error = signal_is_allowed (session, posting->pid)
                  ? proc_signal_ports (posix_process.proc, posting->pid, &posting->task, &port)
                  : HURD_EPERM;

  if (error)
    return error;
  posting->reply = mach_reply_port ();
  error = replies == MACH_PORT_NULL
                  || mach_port_move_member (mach_task_self (), posting->reply, replies)
              ? HURD_ENOMEM
              : post (port, posting->task, info, posting->reply, 0);
  drop_port (port);
  return error;
}

/* The later one of a stop and SIGCONT counts.  So neither may wait here, where another sender's
   signal could pass it.  The process server keeps their order.  */
static bool
needs_order (int signal)
{
  return signal == SIGCONT || SIGNAL_BIT (signal) & SIGNALS_STOPPING;
}

/* Sends INFO again if POSTING has failed.  THROUGH_SERVER: by the process server, if it can.  */
static void
repeat_posting (struct posting *posting, const siginfo_t *info, int session, bool through_server)
{
  bool has_died = is_answer_of_the_dead (posting->error);
  int error = has_died ? HURD_EAGAIN : posting->error;

  if (error == 0 || posting->is_repeated)
    return;
  posting->is_repeated = true;
  posting->error
      = through_server && signal_can_be_kept (info) && (error == HURD_EAGAIN || error == HURD_EBUSY)
            ? leave_to_server (posting->pid, info, error)
            : signal_send (posting->pid, info, session);
  if (has_died && posting->error == HURD_ESRCH)
    posting->error = 0; /* the signal may have ended the process */
}

/* Drops the rights of POSTING, which has ended with ERROR.  */
static void
end_posting (struct posting *posting, int error, const siginfo_t *info, int session)
{
  posting->error = error;
  if (posting->reply != MACH_PORT_NULL)
    mach_port_destroy (mach_task_self (), posting->reply);
  posting->reply = MACH_PORT_NULL;
  drop_port (posting->task);
  if (needs_order (info->si_signo))
    repeat_posting (posting, info, session, true);
}

/* Returns the error of a posting that has got ANSWER.  Any refusal counts as "not now".  The
   process server can then send the signal, and the sender need not wait for that process again.  */
static int
error_of_answer (int answer)
{
  return answer == 0 || answer == HURD_EBUSY || is_answer_of_the_dead (answer) ? answer
                                                                               : HURD_EAGAIN;
}

/* Takes one answer from the set REPLIES.  If none comes, it ends the postings that are not likely
   to get one before UNTIL_NS.  Returns whether any still waits.  */
static bool
await_postings (struct posting *postings, unsigned count, mach_port_t replies, long until_ns,
                const siginfo_t *info, int session)
{
  mach_port_t at;
  int answer = receive_answer (replies, &at);
  bool waits = false;

  for (struct posting *each = postings; each < postings + count; each++)
    if (each->reply == MACH_PORT_NULL)
      continue;
    else if (each->reply == at)
      end_posting (each, error_of_answer (answer), info, session);
    else if (at == MACH_PORT_NULL
             && (posix_monotonic_ns () > until_ns || !may_answer_soon (each->pid, each->task)))
      end_posting (each, report_silence (each->pid, each->task, info->si_signo), info, session);
    else
      waits = true;
  return waits;
}

void
signal_send_together (struct posting *postings, unsigned count, const siginfo_t *info, int session)
{
  mach_port_t replies = MACH_PORT_NULL;
  bool waits = false;

  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &replies);
  for (struct posting *each = postings; each < postings + count; each++)
    {
      int error = begin_posting (each, replies, info, session);

      waits |= error == 0;
      if (error)
        end_posting (each, error, info, session);
    }
  long sent_ns = posix_monotonic_ns ();
  long until_ns = sent_ns + ANSWER_LOOKS_MAX * ANSWER_LOOK_MS * NS_PER_MS;
  while (waits)
    waits = await_postings (postings, count, replies, until_ns, info, session);
  if (replies != MACH_PORT_NULL)
    mach_port_destroy (mach_task_self (), replies);
  for (struct posting *each = postings; each < postings + count; each++)
    if (each->error)
      repeat_posting (each, info, session,
                      posix_monotonic_ns () > sent_ns + PORT_LIMIT_MS * NS_PER_MS);
}
