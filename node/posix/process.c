/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The start and end of a process, its ids, and waiting for its children.  */
#define _GNU_SOURCE
#include "process.h"
#include "carried.h"
#include "files.h"
#include "mach/empty_task.h"
#include "mapped_output.h"
#include "prototypes.h"
#include "robust.h"
#include "resources.h"
#include "signals.h"
#include "sysv.h"
#include "spread.h"
#include <limits.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd/process_request.h>
#include <mach/mach_host.h>
#include <signal_message.h>
#include <mach/task_special_ports.h>

struct posix_process posix_process;

/* Converts a signal mask of the Hurd's, which has 32 signals.  */
static unsigned long
mask_to_musl (unsigned hurd_mask)
{
  unsigned long mask = 0;

  for (int i = 1; i <= 32; i++)
    if (hurd_mask & 1u << (i - 1) && hurd_signal_to_musl (i))
      mask |= SIGNAL_BIT (hurd_signal_to_musl (i));
  return mask;
}

static mach_port_t
take_port (const struct posix_startup *startup, int which)
{
  return which < (int)startup->port_count ? startup->ports[which] : MACH_PORT_NULL;
}

/* Drops the rights that this system does not use.  The arrays may be the caller's own, so they
   stay.  */
static void
drop_unused (const struct posix_startup *startup)
{
  for (unsigned i = 0; i < startup->port_count; i++)
    if (i == INIT_PORT_AUTH || (i > INIT_PORT_SPREAD && i != HURD_INIT_PORT_FILE))
      drop_port (startup->ports[i]);
}

static void
tell_arguments (void)
{
  if (posix_process.proc && posix_argv)
    proc_tell_arguments (posix_process.proc, (vm_address_t)posix_argv, (vm_address_t)environ);
}

void
posix_process_start (const struct posix_startup *startup)
{
  mach_port_t bootstrap = take_port (startup, INIT_PORT_BOOTSTRAP);

  posix_process.proc = take_port (startup, INIT_PORT_PROC);
  posix_process.pid = 0;
  posix_process.ctty = take_port (startup, INIT_PORT_CTTYID);
  if (startup->port_count > 0)
    {
      /* A translator sends its fsys_startup to this port.  */
      task_set_special_port (mach_task_self (), TASK_BOOTSTRAP_PORT, bootstrap);
      drop_port (bootstrap);
    }
  if (startup->int_count > INIT_SIGIGN)
    {
      posix_self ()->blocked_signals
          = mask_to_musl (startup->ints[INIT_SIGMASK]) & ~SIGNALS_UNBLOCKABLE;
      signals_ignore (mask_to_musl (startup->ints[INIT_SIGIGN]));
      if (startup->int_count > INIT_SIGPENDING)
        signal_state.pending |= mask_to_musl (startup->ints[INIT_SIGPENDING]);
    }
  machine_start (take_port (startup, HURD_INIT_PORT_MACHINE)); /* timers need its clock */
  carried_take (startup->ints, startup->int_count);
  record_locks_start (take_port (startup, INIT_PORT_LOCK_OWNER));
  fd_end_closed_locks (startup->fds, startup->fd_count);
  spread_start (take_port (startup, INIT_PORT_SPREAD));
  drop_unused (startup);
  signal_thread_start ();
  tell_arguments ();
  if (!limits_allow_program ())
    signal_die (SIGSEGV); /* as on Linux */
  /* A signal that came during the exec may be pending and not blocked.  The end of any system call
     takes it, but the program may never finish one.  */
  if (posix_signals_deliverable ())
    signals_take (NULL);
}

/* Nobody can reach a task that ends itself, while the kernel waits for its other threads.  Those
   may starve, or wait for a silent pager.  During vfork, the process server would end the wrong
   task.  */
static bool
needs_help_to_end (void)
{
  return posix_process.vforked == MACH_PORT_NULL
         && (!signal_is_only_thread () || posix_self ()->thread == signal_state.thread);
}

void
process_tell_end (int status, bool tidy)
{
  int code = tidy ? HURD_EXIT_TIDY : needs_help_to_end () ? HURD_EXIT_BY_SERVER : 0;

  if (MACH_PORT_VALID (machine_root ()) || usage_carried.self.resident_kib >= USAGE_NOTABLE_KIB)
    {
      struct processor_time used = usage_at_end ();

      proc_tell_usage (posix_process.proc, used.user_us, used.system_us, used.resident_kib);
    }
  /* This waits for the answer: news of the task's death could overtake the status.  */
  if (proc_mark_exit (posix_process.proc, status, code) == 0 && code == HURD_EXIT_BY_SERVER)
    suspend_for_end (mach_task_self ());
}

void
process_end_as_lost (void)
{
  proc_mark_exit (posix_process.proc, HURD_SIGLOST, 0);
  if (posix_process.vforked != MACH_PORT_NULL)
    task_terminate (posix_process.vforked);
}

/* A thread of a suspended task runs on until it next waits, if task_suspend still awaits another
   thread.  Its next wait must not be inside task_terminate.  Nobody could resume or end it
   there.  */
static void
heed_suspension (void)
{
  struct task_basic_info info;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;

  while (task_info (mach_task_self (), TASK_BASIC_INFO, (task_info_t)&info, &count) == KERN_SUCCESS
         && info.suspend_count > 0)
    thread_switch (MACH_PORT_NULL, SWITCH_WAIT, POSIX_TICK_NS / NS_PER_MS);
}

/* Each thread must run in order to end.  The kernel no longer lists the last one, so init could not
   give it a turn.  */
void
process_end_task (void)
{
  task_priority (mach_task_self (), USUAL_PRIORITY, TRUE);
  heed_suspension ();
  for (;;)
    task_terminate (mach_task_self ());
}

/* The wait has a limit, because the news of the exec may have been lost with another node.  */
void
process_end_executed_task (void)
{
  enum { WAIT_MS = 2000 };

  if (posix_process.proc && needs_help_to_end ())
    thread_switch (MACH_PORT_NULL, SWITCH_WAIT, WAIT_MS);
  process_end_task ();
}

/* Drops the registered ports, by which a node counts the programs of other nodes.  So the home node
   learns of a free slot together with the exit status.  netmsg cannot find this task afterwards, so
   it must be about to end by itself.  The kernel refuses an empty array.  */
static void
leave_slot (void)
{
  mach_port_t none = MACH_PORT_NULL;

  mach_ports_register (mach_task_self (), &none, 1);
}

long
sys_exit_group (int status)
{
  if (posix_process.vforked != MACH_PORT_NULL)
    vfork_exit ((status & 0xff) << 8, 0);
  sysv_leave ();
  robust_program_ends ();
  if (signal_is_only_thread ())
    {
      sysv_exit ();
      mapped_output_end ();
      record_locks_exit ();
    }
  /* The parent may learn of an end on another machine while the task still exists.  It expects the
     locks of the open files to be gone.  Other threads would notice the closed files.  */
  bool ends_early = MACH_PORT_VALID (machine_root ()) && signal_is_only_thread ();
  if (ends_early)
    fd_drop_all ();
  /* Another thread may be forking.  It holds this lock until the child runs.  */
  posix_lock (&signal_state.lock);
  signal_hold_kicks ();
  if (ends_early)
    leave_slot ();
  if (posix_boot_host_priv) /* the first task ends: the node cannot go on */
    host_reboot (posix_boot_host_priv, 0);
  if (posix_process.proc)
    process_tell_end ((status & 0xff) << 8, ends_early);
  process_end_task ();
}

/* ---- ids */

static int
ids (int *parent)
{
  int pid = 0, orphaned;

  *parent = 0;
  if (!posix_process.proc || proc_getpids (posix_process.proc, &pid, parent, &orphaned) != 0)
    return 0;
  return pid;
}

long
sys_getpid (void)
{
  int parent;

  if (posix_process.pid == 0)
    posix_process.pid = ids (&parent);
  return posix_process.pid;
}

long
sys_getppid (void)
{
  int parent;

  ids (&parent);
  return parent;
}

#define WITH_PROC(rpc) (posix_process.proc ? posix_error (rpc) : -ESRCH)

long
sys_getpgid (int pid)
{
  int group = 0, session;
  long result = WITH_PROC (proc_getpgrp (posix_process.proc, pid, &group));

  if (result == -ESRCH)
    result = posix_error (process_job_ids_elsewhere (pid, &group, &session));
  return result ? result : group;
}

long
sys_getpgrp (void)
{
  return sys_getpgid (0);
}

/* Lets the process obey its group's stop before it leaves the group.  The process server keeps a
   stop during an exec or a fork, and has sent it before it answers a later request.  */
static void
await_kept_stop (void)
{
  if (posix_process.vforked == MACH_PORT_NULL && signal_state.thread != MACH_PORT_NULL
      && sys_getpgid (0) > 0)
    process_signal_self (0);
}

long
sys_setpgid (int pid, int group)
{
  if (group < 0)
    return -EINVAL;
  if (pid == 0 || pid == sys_getpid ())
    await_kept_stop ();
  return WITH_PROC (proc_setpgrp (posix_process.proc, pid, group));
}

long
sys_getsid (int pid)
{
  int group, session = 0;
  long result = WITH_PROC (proc_getsid (posix_process.proc, pid, &session));

  if (result == -ESRCH)
    result = posix_error (process_job_ids_elsewhere (pid, &group, &session));
  return result ? result : session;
}

long
sys_setsid (void)
{
  await_kept_stop ();
  long result = WITH_PROC (proc_setsid (posix_process.proc));
  if (result)
    return result;
  controlling_set (MACH_PORT_NULL);
  return sys_getpid ();
}

/* ---- children */

/* Flags of Linux about threads.  All children of all threads count here.  */
#define WAIT_OPTIONS_IGNORED (__WNOTHREAD | __WALL | __WCLONE)

/* Converts waitid's options.  musl and the Hurd use the same numbers for the first two.  */
static int
wait_options (int options)
{
  return (options & (HURD_WNOHANG | HURD_WUNTRACED)) | (options & WEXITED ? HURD_WEXITED : 0)
         | (options & WCONTINUED ? HURD_WCONTINUED : 0) | (options & WNOWAIT ? HURD_WNOWAIT : 0);
}

/* The wire's rusage_t counts microseconds in the member tv_nsec.  */
static struct processor_time
time_of_child (const rusage_t *usage)
{
  return (struct processor_time){ usage->ru_utime.tv_sec * 1000000 + usage->ru_utime.tv_nsec,
                                  usage->ru_stime.tv_sec * 1000000 + usage->ru_stime.tv_nsec,
                                  usage->ru_counts[0] };
}

/* Waits for a child.  Stores its processor time in *USAGE, if USAGE is not null.  */
static int
wait_for_one (int pid, int options, int *status, int *child, struct rusage *usage)
{
  rusage_t told = {};
  int code, error;

  if (!posix_process.proc)
    return HURD_ECHILD;
  /* A child that has ended counts even if a signal has come, which is often its own.  */
  error = posix_signal_came () ? proc_waitid (posix_process.proc, pid, options | HURD_WNOHANG,
                                              status, &code, &told, child)
                               : HURD_EWOULDBLOCK;
  if (error == HURD_EWOULDBLOCK)
    error = INTERRUPTIBLE_UNLESS (
        options & HURD_WNOHANG,
        proc_waitid (posix_process.proc, pid, options, status, &code, &told, child));
  if (error && error != HURD_EWOULDBLOCK)
    return error;
  if (usage)
    usage_fill (usage, time_of_child (&told));
  if (error)
    return error;
  if (!(options & (HURD_WNOWAIT | HURD_WFORGET)) && (WIFEXITED (*status) || WIFSIGNALED (*status)))
    usage_child_ended (time_of_child (&told));
  /* The child's SIGCHLD was sent before the status.  It must be pending or discarded by now.  */
  if (posix_process.vforked == MACH_PORT_NULL && signal_state.thread != MACH_PORT_NULL)
    process_signal_self (0);
  return 0;
}

/* Like wait_for_one.  But if SIGCHLD is ignored, an ended child leaves no status, and the caller
   waits until it has no children.  */
static int
wait_child (int pid, int options, int *status, int *child, struct rusage *usage)
{
  int error;

  do
    error = wait_for_one (pid, options | (signal_children_are_forgotten () ? HURD_WFORGET : 0),
                          status, child, usage);
  while (error == 0 && signal_children_are_forgotten ()
         && (WIFEXITED (*status) || WIFSIGNALED (*status)));
  return error;
}

long
sys_wait4 (int pid, int *status, int options, struct rusage *usage)
{
  if (options & ~(WNOHANG | WUNTRACED | WCONTINUED | WAIT_OPTIONS_IGNORED))
    return -EINVAL;
  if (pid == INT_MIN)
    return -ESRCH; /* it has no negation, so no group can have that number */

  int hurd_status = 0, child = 0;
  int error = wait_child (pid, wait_options (options) | HURD_WEXITED, &hurd_status, &child, usage);

  if (error == HURD_EWOULDBLOCK)
    return 0;
  if (error)
    return posix_error (error);
  if (status)
    *status = hurd_wait_status_to_musl (hurd_status);
  return child;
}

long
sys_waitid (int type, int id, siginfo_t *info, int options, struct rusage *usage)
{
  int status = 0, child = 0, error;

  if (!(type == P_ALL || (type == P_PGID && id >= 0) || (type == P_PID && id > 0))
      || options & ~(WNOHANG | WNOWAIT | WEXITED | WSTOPPED | WCONTINUED | WAIT_OPTIONS_IGNORED))
    return -EINVAL;
  /* -1 means any child, so the request can name group 1 only as the caller's own.  */
  if (type == P_PGID && id == 1 && sys_getpgid (0) != 1)
    return -ECHILD;
  const int pid = type == P_ALL ? -1 : type == P_PID ? id : id == 1 ? 0 : -id;
  error = wait_child (pid, wait_options (options), &status, &child, usage);
  if (error && error != HURD_EWOULDBLOCK)
    return posix_error (error);
  if (info && error)
    memset (info, 0, sizeof *info); /* no child has changed its state yet */
  else if (info)
    hurd_child_info (child, hurd_wait_status_to_musl (status), info);
  return 0;
}
