/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends signals to processes, through their message ports.  */
#define _GNU_SOURCE
#include "process.h"
#include "files.h"
#include "prototypes.h"
#include "signals.h"
#include <limits.h>
#include <hurd/msg.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd/spread.h>
#include <signal_message.h>
#include <x86intrin.h>

/* The longest waits for a process that does not answer.  */
enum {
  PORT_LIMIT_MS = 2000, /* until a new process has a message port */
  TASK_LIMIT_MS = 2000, /* for the task itself */
  EXEC_WAIT_MS = 5,     /* before a process that executes a program is sent a signal again */
  EXEC_WAITS_MAX = 400,
  TASKS_MAX = 16,             /* a signal follows its process through so many tasks */
  TRIES_LIMIT_MS = 15000,     /* then no further try to send a signal begins */
  ANSWER_LOOK_MS = 250,       /* interval between looks whether the process is suspended */
  ANSWER_LOOKS_MAX = 20,      /* until the process has posted the signal */
  ELSEWHERE_LIMIT_MS = 10000, /* for the spread server; each request before ours may take 2 s */
  HOME_LOST_MS
  = 12000, /* then a silent node's session has ended, and its processes count as dead */
};

enum { HOMES_WATCHED = 16 }; /* nodes whose silence is timed separately */

/* How often the members of a group are listed for one signal, if new ones keep coming.  */
enum { GROUP_ROUNDS_MAX = 8 };

void
process_signal_self (int signal)
{
  mach_port_t port = signal_state.message_port;

  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  msg_sig_post (port, hurd_signal (signal), SIGNAL_CODE_TAKEN, process_task ());
  drop_port (port);
}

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

/* Sends INFO's signal to TASK.  PROOF is a right that shows that the process must take it (see
   is_permitted in signal_thread.c).  A message that waits in the port's queue of a suspended
   process counts as success: the process takes it later.  A process that only is slow may still
   execute a program, and then the signal has to be sent again.  */
static int
post_to_message_port (int pid, mach_port_t task, mach_port_t proof, const siginfo_t *info)
{
  union
  {
    struct signal_message request;
    mig_reply_header_t reply;
  } message;
  mach_port_t port, reply;
  mach_msg_return_t result;
  int error;

  posix_self ()->request_limit_ms = PORT_LIMIT_MS;
  do /* a signal to another thread ends all requests of this process */
    error = proc_getmsgport (posix_process.proc, pid, &port);
  while (error == HURD_EINTR);
  posix_self ()->request_limit_ms = 0;
  if (error)
    return error;
  reply = mig_get_reply_port ();
  message.request = signal_message_make (port, proof, info);
  message.request.head.msgh_bits |= MACH_MSGH_BITS (0, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  message.request.head.msgh_local_port = reply;
  result = mach_msg (&message.request.head,
                     MACH_SEND_MSG | MACH_RCV_MSG | MACH_SEND_TIMEOUT | MACH_RCV_TIMEOUT,
                     sizeof message.request, sizeof message, reply, ANSWER_LOOK_MS, MACH_PORT_NULL);
  for (int looks = 1;
       result == MACH_RCV_TIMED_OUT && looks < ANSWER_LOOKS_MAX && may_answer_soon (pid, task);
       looks++)
    result = mach_msg (&message.reply.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message,
                       reply, ANSWER_LOOK_MS, MACH_PORT_NULL);
  if (result == MACH_SEND_TIMED_OUT)
    {
      mach_msg_destroy_request (&message.request.head, reply);
      result = HURD_EAGAIN; /* too many signals are waiting */
    }
  else if (result == MACH_RCV_TIMED_OUT)
    {
      mig_dealloc_reply_port (reply);
      result = report_silence (pid, task, info->si_signo);
    }
  else if (result == MACH_MSG_SUCCESS)
    {
      result = message.reply.Head.msgh_id == SIGNAL_MESSAGE_ID + 100 ? message.reply.RetCode
                                                                     : MIG_SERVER_DIED;
      mach_msg_destroy (&message.reply.Head);
    }
  drop_port (port);
  return result;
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

/* A terminal that sends a signal.  */
struct sending_terminal
{
  int session;
  mach_port_t ctty; /* proves to a process that the signal comes from its terminal */
};

/* The process server sends a kept signal with a proof that every process believes.  So the check
   of the receiver is not enough.  */
static bool
may_signal (const struct sending_terminal *terminal, int pid)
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

/* Sends a signal to process PID.  TERMINAL is null if the caller sends it for itself.  The process
   may be executing a program: its new task does not get the messages of the old one.  So if the
   old task refuses the signal or dies without an answer, the signal is sent again.  */
static int
send_signal (int pid, const siginfo_t *info, const struct sending_terminal *terminal)
{
  mach_port_t task, before = MACH_PORT_NULL;
  int error = 0, waits = 0;
  struct tries tries = { 0 };

  if (!may_signal (terminal, pid))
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

/* Pids that the process server has listed.  */
struct members
{
  int *pids;
  unsigned count;
};

static bool
is_member (const struct members *members, int pid)
{
  for (unsigned i = 0; i < members->count; i++)
    if (members->pids[i] == pid)
      return true;
  return false;
}

static void
free_members (const struct members *members)
{
  if (members->count)
    vm_deallocate (mach_task_self (), (vm_address_t)members->pids,
                   members->count * sizeof *members->pids);
}

/* Sends INFO to each process of GROUP; 0 is the caller's.  With TO_ALL, sends it to all processes
   but the caller and the servers instead.  Succeeds if one of them got the signal.  TERMINAL:
   see send_signal.

   A member may fork before the signal reaches it, so the group is listed again.  A child that was
   forked afterwards has inherited the signal's stamp, and ignores the signal.  */
static long
send_to_group (int group, bool to_all, siginfo_t *info, const struct sending_terminal *terminal)
{
  struct members known = { 0 };
  int result = HURD_ESRCH;
  bool me = false, has_grown = true;

  signal_set_stamp (info, __rdtsc ());
  for (int round = 0; has_grown && round < (info->si_signo ? GROUP_ROUNDS_MAX : 1); round++)
    {
      struct members now = { 0 };
      int error = to_all ? proc_getallpids (posix_process.proc, &now.pids, &now.count)
                         : proc_getpgrppids (posix_process.proc, group, &now.pids, &now.count);

      if (error && round == 0)
        return posix_error (error);
      if (error)
        break;
      has_grown = false;
      for (unsigned i = 0; i < now.count; i++)
        {
          int pid = now.pids[i];

          me |= pid == sys_getpid () && !to_all && may_signal (terminal, pid);
          /* The servers are in init's session.  */
          if (pid == sys_getpid () || is_member (&known, pid)
              || (to_all && (pid <= HURD_PID_INIT || sys_getsid (pid) == HURD_PID_INIT)))
            continue;
          has_grown = true;
          error = send_signal (pid, info, terminal);
          if (result)
            result = error;
        }
      free_members (&known);
      known = now;
    }
  free_members (&known);
  if (me && info->si_signo)
    signal_post (info);
  return me ? 0 : posix_error (result);
}

/* Sends SIGKILL to GROUP, as proc_kill_group defines it.  The caller may be a member, and then it
   must not run on until the process server has ended it.  */
static long
kill_group (int group, const siginfo_t *info)
{
  bool me = group == 0 || (group != HURD_PID_INIT && group == sys_getpgid (0));
  int error = proc_kill_group (posix_process.proc, group);

  return me ? signal_post (info) : posix_error (error);
}

/* Finds the spread server, for one request about a process or group of another home node.  */
static int
elsewhere_begin (mach_port_t *server)
{
  int error = machine_lookup ("/servers/spread", server);

  if (error)
    return error == HURD_EINTR ? error : HURD_ESRCH;
  posix_self ()->request_limit_ms = ELSEWHERE_LIMIT_MS;
  return 0;
}

/* Drops SERVER, whose request has ended with ERROR.  Returns the error for the program.  */
static int
elsewhere_end (mach_port_t server, int error)
{
  posix_self ()->request_limit_ms = 0;
  drop_port (server);
  return error == 0 || HURD_IS_ERRNO (error) ? error : HURD_EHOSTDOWN;
}

static int
signal_elsewhere (int pid, const siginfo_t *info)
{
  mach_port_t server;
  int error = elsewhere_begin (&server);

  if (error)
    return error;
  error = spread_signal (server, pid, hurd_signal (info->si_signo), info->si_code, info->si_pid,
                         (vm_offset_t)info->si_value.sival_ptr);
  return elsewhere_end (server, error);
}

/* Process 1, which every node has, signals only processes of its own node.  */
static bool
is_elsewhere (int pid)
{
  unsigned id = pid < 0 ? -(unsigned)pid : (unsigned)pid, own = sys_getpid ();

  return own != HURD_PID_INIT && id >= HURD_PIDS_OF_NODE
         && id / HURD_PIDS_OF_NODE != own / HURD_PIDS_OF_NODE;
}

int
process_job_ids_elsewhere (int pid, int *group, int *session)
{
  mach_port_t server;
  int error = pid > 0 && is_elsewhere (pid) ? elsewhere_begin (&server) : HURD_ESRCH;

  return error ? error : elsewhere_end (server, spread_job_ids (server, pid, group, session));
}

/* Records whether the home node of PID has just been SILENT.  Returns whether it has been so for
   HOME_LOST_MS, at each question of this process.  */
static bool
home_is_lost (int pid, bool silent)
{
  static struct silence
  {
    long since_ns, until_ns;
  } silences[HOMES_WATCHED];
  struct silence *silence = &silences[(unsigned)pid / HURD_PIDS_OF_NODE % HOMES_WATCHED];
  long now_ns = posix_monotonic_ns (), lost_ns = HOME_LOST_MS * NS_PER_MS;

  if (!silent || silence->until_ns == 0 || now_ns - silence->until_ns > lost_ns)
    silence->since_ns = now_ns;
  silence->until_ns = silent ? now_ns : 0;
  return now_ns - silence->since_ns > lost_ns;
}

bool
process_lives (int pid)
{
  long result;
  bool is_lost;

  if (!is_elsewhere (pid))
    return proc_may_run (posix_process.proc, pid) == 0;
  result = posix_error (signal_elsewhere (pid, &(siginfo_t){ .si_code = SI_KERNEL }));
  is_lost = home_is_lost (pid, result == -EHOSTDOWN || result == -EINPROGRESS);
  /* A question that is still under way has not failed: the line may only be slow.  */
  return !(is_lost && result == -EHOSTDOWN) && result != -ESRCH;
}

bool
process_owner_died_elsewhere (int home, int thread)
{
  int pid = home > 0 && home <= INT_MAX / HURD_PIDS_OF_NODE ? home * HURD_PIDS_OF_NODE : 0;
  siginfo_t question = { .si_code = SI_KERNEL, .si_value.sival_ptr = (void *)(long)thread };

  return thread && is_elsewhere (pid) && signal_elsewhere (pid, &question) == HURD_EDIED;
}

long
sys_kill (int pid, int signal)
{
  siginfo_t info;

  if (signal < 0 || signal > SIGNAL_MAX)
    return -EINVAL;
  info = signal_info_from_self (signal);
  if (pid > 0 && pid == sys_getpid ())
    return signal ? signal_post (&info) : 0;
  if (!posix_process.proc)
    return -ESRCH;
  if (is_elsewhere (pid))
    return posix_error (signal_elsewhere (pid, &info));
  if (pid > 0)
    return posix_error (send_signal (pid, &info, NULL));
  if (signal == SIGKILL)
    return kill_group (-pid, &info);
  return send_to_group (-pid, pid == -1, &info, NULL);
}

long
posix_signal_from_terminal (int pid, int signal, int session, mach_port_t ctty)
{
  const struct sending_terminal terminal = { session, ctty };
  siginfo_t info = { .si_signo = signal, .si_code = SI_KERNEL };

  if (pid > 0)
    return posix_error (send_signal (pid, &info, &terminal));
  return send_to_group (-pid, false, &info, &terminal);
}

/* SI_CODE must be negative in a signal to another process: only kill and the kernel use the
   others.  */
long
sys_rt_sigqueueinfo (int pid, int signal, const siginfo_t *given)
{
  siginfo_t info = *given;

  if (signal < 0 || signal > SIGNAL_MAX)
    return -EINVAL;
  info.si_signo = signal;
  if (pid == sys_getpid ())
    return signal ? signal_post (&info) : 0;
  if (info.si_code >= 0)
    return -EPERM;
  if (pid <= 0 || !posix_process.proc)
    return -ESRCH;
  return posix_error (is_elsewhere (pid) ? signal_elsewhere (pid, &info)
                                         : send_signal (pid, &info, NULL));
}

long
sys_tkill (int tid, int signal)
{
  siginfo_t info = signal_info_from_self (signal);

  if (tid <= 0 || signal < 0 || signal > SIGNAL_MAX)
    return -EINVAL;
  info.si_code = SI_TKILL;
  return signal_post_thread (tid, signal ? &info : NULL);
}

long
sys_tgkill (int pid, int tid, int signal)
{
  if (pid <= 0 || tid <= 0)
    return -EINVAL;
  return pid == sys_getpid () ? sys_tkill (tid, signal) : -ESRCH;
}
