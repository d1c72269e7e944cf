/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls that send signals: to a process, to a group, or to another home node.  */
#define _GNU_SOURCE
#include "process.h"
#include "files.h"
#include "prototypes.h"
#include "signal_send.h"
#include "signals.h"
#include <limits.h>
#include <sys/param.h>
#include <hurd/msg.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd/spread.h>
#include <signal_message.h>

/* The longest waits for a process of another home node.  */
enum {
  ELSEWHERE_LIMIT_MS = 10000, /* for the spread server; each request before ours may take 2 s */
  HOME_LOST_MS
  = 12000, /* then a silent node's session has ended, and its processes count as dead */
};

enum { HOMES_WATCHED = 16 }; /* nodes whose silence is timed separately */

/* How often the members of a group are listed for one signal, if new ones keep coming.  */
enum { GROUP_ROUNDS_MAX = 8 };

/* A child of vfork cannot stop.  In the background, it pauses between two tries.  */
enum { VFORKED_PAUSE_MS = 100 };

void
process_signal_self (int signal)
{
  mach_port_t port = signal_state.message_port;

  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  msg_sig_post (port, hurd_signal (signal), SIGNAL_CODE_TAKEN, process_task ());
  drop_port (port);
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

/* One success is enough for a group.  */
static void
note_result (int *result, int error)
{
  if (*result)
    *result = error;
}

/* Sends INFO to those of MEMBERS that are not KNOWN, as send_to_group describes.  Returns whether
   there were any.  Their results go into *RESULT.  */
static bool
send_to_new_members (const struct members *members, const struct members *known, bool to_all,
                     const siginfo_t *info, int session, int *result)
{
  const vm_size_t bytes = members->count * sizeof (struct posting);
  struct posting *postings = NULL;
  unsigned count = 0;

  /* Without this memory, the members get the signal one by one.  */
  if (info->si_signo == 0
      || vm_allocate (mach_task_self (), (vm_address_t *)&postings, bytes, TRUE))
    postings = NULL;
  for (const int *pid = members->pids; pid < members->pids + members->count; pid++)
    {
      /* The servers are in init's session.  */
      if (*pid == sys_getpid () || is_member (known, *pid)
          || (to_all && (*pid <= HURD_PID_INIT || sys_getsid (*pid) == HURD_PID_INIT)))
        continue;
      if (postings)
        postings[count].pid = *pid;
      else
        note_result (result, signal_send (*pid, info, session));
      count++;
    }
  if (postings)
    {
      signal_send_together (postings, count, info, session);
      for (unsigned i = 0; i < count; i++)
        note_result (result, postings[i].error);
      vm_deallocate (mach_task_self (), (vm_address_t)postings, bytes);
    }
  return count > 0;
}

enum { NO_GROUP = -1 };

/* GROUP is the process group that gets the signal, 0 for the caller's, or NO_GROUP.  */
static void
give_stamp (siginfo_t *info, int group)
{
  uint64_t stamp;

  if (!info->si_signo || proc_new_stamp (posix_process.proc, &stamp) != 0)
    return;
  if (SIGNAL_BIT (info->si_signo) & SIGNALS_STOPPING && group != NO_GROUP)
    stamp += MAX (group ? group : sys_getpgid (0), 0) % SIGNAL_STAMP_STEP;
  signal_set_stamp (info, stamp);
}

/* Sends INFO, which has a stamp, to each process of GROUP; 0 is the caller's.  With TO_ALL, sends
   it to all processes but the caller and the servers instead.  Succeeds if one of them got the
   signal.  SESSION: see signal_is_allowed.  The caller gets the signal last.

   A member may fork before the signal reaches it, so the group is listed again.  A child that was
   forked afterwards has inherited the signal's stamp, and ignores the signal.  */
static long
send_to_group (int group, bool to_all, const siginfo_t *info, int session)
{
  struct members known = {};
  int result = HURD_ESRCH;
  bool has_grown = true, me = false;

  for (int round = 0; has_grown && round < (info->si_signo ? GROUP_ROUNDS_MAX : 1); round++)
    {
      struct members now = {};
      int error = to_all ? proc_getallpids (posix_process.proc, &now.pids, &now.count)
                         : proc_getpgrppids (posix_process.proc, group, &now.pids, &now.count);

      if (error && round == 0)
        return posix_error (error);
      if (error)
        break;
      me |= !to_all && is_member (&now, sys_getpid ())
            && signal_is_allowed (session, sys_getpid ());
      has_grown = send_to_new_members (&now, &known, to_all, info, session, &result);
      free_members (&known);
      known = now;
    }
  free_members (&known);
  if (me && info->si_signo)
    signal_post (info);
  return me ? 0 : posix_error (result);
}

bool
process_stop_background (int signal, mach_port_t terminal)
{
  siginfo_t info = { .si_signo = signal, .si_code = SI_KERNEL };

  /* The stamp comes before the look, so the SIGCONT of a later `fg' cancels this stop.  */
  give_stamp (&info, 0);
  if (!terminal_is_in_background (terminal))
    return false;
  send_to_group (0, false, &info, 0);
  if (posix_process.vforked != MACH_PORT_NULL)
    thread_switch (MACH_PORT_NULL, SWITCH_WAIT, VFORKED_PAUSE_MS);
  return true;
}

/* Sends INFO to process PID, which is not the caller.  */
static long
send_to_process (int pid, siginfo_t *info, int session)
{
  if (info->si_signo == SIGCONT)
    give_stamp (info, NO_GROUP);
  return posix_error (signal_send (pid, info, session));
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

/* Finds the spread server, for one request about a process or group of another home node.
   HURD_ETIMEDOUT: the server is silent, which says nothing about that node.  */
static int
elsewhere_begin (mach_port_t *server)
{
  posix_self ()->request_limit_ms = ELSEWHERE_LIMIT_MS;
  int error = machine_lookup ("/servers/spread", server);

  if (error == 0)
    return 0;
  posix_self ()->request_limit_ms = 0;
  if (error == MACH_SEND_TIMED_OUT || error == MACH_RCV_TIMED_OUT || error == HURD_ETIMEDOUT)
    return HURD_ETIMEDOUT;
  return error == HURD_EINTR ? error : HURD_ESRCH;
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
    return send_to_process (pid, &info, 0);
  if (signal == SIGKILL)
    return kill_group (-pid, &info);
  give_stamp (&info, pid == -1 ? NO_GROUP : -pid);
  return send_to_group (-pid, pid == -1, &info, 0);
}

long
posix_signal_from_terminal (int pid, int signal, int session)
{
  siginfo_t info = { .si_signo = signal, .si_code = SI_KERNEL };

  if (pid > 0)
    return send_to_process (pid, &info, session);
  give_stamp (&info, -pid);
  return send_to_group (-pid, false, &info, session);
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
  if (info.si_code >= 0)
    signal_set_stamp (&info, 0);
  if (pid == sys_getpid ())
    return signal ? signal_post (&info) : 0;
  if (info.si_code >= 0)
    return -EPERM;
  if (pid <= 0 || !posix_process.proc)
    return -ESRCH;
  return posix_error (is_elsewhere (pid) ? signal_elsewhere (pid, &info)
                                         : signal_send (pid, &info, 0));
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
