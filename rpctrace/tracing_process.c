/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rpctrace/tracing_process.h"

#include "interpose/interpose.h"
#include "mach/drop_port.h"
#include "mach/refer_port.h"
#include "rpctrace/fail.h"
#include "rpctrace/limits.h"
#include "rpctrace/lines.h"
#include "rpctrace/resident_program.h"

#include <errno.h>
#include <hurd.h>
#include <hurd/process.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define FILES_MAX 65536 /* descriptors, inherited ones included */

struct tracing
{
  struct interposer *interposer;
  struct lines *lines;
  struct known_port *root; /* NULL: not known */
  uint64_t root_key;
  struct known_port *known_process; /* of the program, or of -p; NULL: not known */
  uint64_t process_key;
  mach_port_t process; /* of -p; unlike its pid, this port never means another process */
  int control;
  atomic_int program_status; /* as wait tells it; -1: not known */
  atomic_bool program_ended, stop;
  atomic_bool reader_gone; /* the output is a pipe that nobody reads */
};

/* --- beginning --- */

static void *
listen_to_control (void *argument)
{
  struct tracing *tracing = argument;
  ssize_t got;
  int status;

  do
    {
      got = read (tracing->control, &status, sizeof status);
      if (got < 0 && errno == EBADF)
        break; /* the tracing is over: see close_files */
      if (got == sizeof status)
        {
          tracing->program_status = status;
          tracing->program_ended = true;
        }
      if (got == 0 || (got < 0 && errno != EINTR)) /* the pipe server may have ended */
        tracing->stop = true;
      interpose_wake (tracing->interposer);
    }
  while (!tracing->stop);
  return NULL;
}

static void
name_root (void *ctx)
{
  struct tracing *tracing = ctx;

  lines_name_file (tracing->lines, tracing->root_key, "/");
}

/* The traced program most likely has our root directory.  */
static void
know_root (struct tracing *tracing)
{
  mach_port_t root = getcrdir ();

  if (!MACH_PORT_VALID (root))
    return;
  tracing->root = interpose_keep_port (tracing->interposer, root, &tracing->root_key);
  interpose_exclude (tracing->interposer, name_root, tracing);
}

static void
watch_exit (void *ctx)
{
  struct tracing *tracing = ctx;

  lines_watch_exit (tracing->lines, tracing->process_key);
}

/* Has the lines note the status that is reported to PROCESS, a process port.  The user's process
   cannot tell it for -p, nor after a signal that has ended both the tracing and the program.  */
static void
know_process (struct tracing *tracing, mach_port_t process)
{
  if (!MACH_PORT_VALID (process))
    return;
  refer_port (process);
  tracing->known_process
      = interpose_keep_port (tracing->interposer, process, &tracing->process_key);
  interpose_exclude (tracing->interposer, watch_exit, tracing);
}

/* Returns a right to the task of PROCESS, or null.  MACH_PORT_DEAD: that task has just ended.  */
static mach_port_t
task_of (mach_port_t process)
{
  mach_port_t task;

  return proc_proc2task (process, &task) == 0 ? task : MACH_PORT_NULL;
}

/* Tries to interpose the task of PID.  False: there is no such process, and *RESULT has no meaning.
   An exec or exit can end the task meanwhile.  So a failure counts only if PID still has it.  */
static bool
attach_task (struct tracing *tracing, int pid, enum interpose_result *result)
{
  mach_port_t task = task_of (tracing->process), refused;

  if (task == MACH_PORT_NULL)
    return false;
  do
    {
      if (MACH_PORT_VALID (task)
          && (*result = interpose_attach (tracing->interposer, task, pid)) == INTERPOSE_OK)
        return true;
      refused = task;
      nanosleep (&(struct timespec){ 0, TASK_END_MS * 1000000 }, NULL);
      task = task_of (tracing->process);
      drop_port (refused);
    }
  while (task != refused && !tracing->stop);
  drop_port (task);
  return MACH_PORT_VALID (task) && task == refused;
}

/* Returns whether RESULT is a success, and tells the user if not.  */
static bool
check_attached (int pid, enum interpose_result result)
{
  switch (result)
    {
    case INTERPOSE_OK:
      return true;
    case INTERPOSE_WE_ARE_INTERPOSED:
      return fail ("this rpctrace is traced itself: start it where nothing is traced");
    case INTERPOSE_IS_KERNEL:
      return fail ("process %d is the kernel, which cannot be traced", pid);
    case INTERPOSE_ELSEWHERE:
      return fail ("process %d runs on another node; use `on NODE rpctrace'", pid);
    case INTERPOSE_CLAIMED:
      return fail ("another tracer attaches to process %d, or was killed while it did", pid);
    case INTERPOSE_ALREADY:
      return fail ("process %d is being traced already; end its other rpctrace first", pid);
    default:
      return fail ("process %d cannot be stopped: a thread of it is in the kernel for good", pid);
    }
}

/* Returns whether PID belongs to another node's process server, which gives us no task ports.  The
   bare node's getpgid asks other nodes, too.  */
static bool
has_other_home (int pid)
{
  pid_t group;

  return proc_getpgrp (getproc (), pid, &group) != 0 && getpgid (pid) > 0;
}

static bool
attach (struct tracing *tracing, int pid)
{
  enum interpose_result result;

  if (pid == getpid () || pid == getppid ())
    return fail ("process %d is rpctrace itself; name another one", pid);
  if (has_other_home (pid))
    return fail ("process %d has another home node; log in there to trace it", pid);
  make_program_resident ();
  if (proc_pid2proc (getproc (), pid, &tracing->process) == 0)
    know_process (tracing, tracing->process);
  if (tracing->known_process == NULL || !attach_task (tracing, pid, &result))
    return tracing->stop || fail ("there is no process %d, or it is not yours; ps lists all", pid);
  return check_attached (pid, result);
}

/* Returns whether the user's process soon tells that the program has ended, as by an early ^C.  */
static bool
program_ends_soon (const struct tracing *tracing)
{
  for (int ms = 0; ms < EARLY_END_MS && !tracing->program_ended && !tracing->stop;
       ms += TASK_END_MS)
    nanosleep (&(struct timespec){ 0, TASK_END_MS * 1000000 }, NULL);
  return tracing->program_ended || tracing->stop;
}

/* Traces the program that PID will execute, and lets PID do so.  */
static bool
start_program (struct tracing *tracing, int pid, int go)
{
  mach_port_t proc = getproc (), task, process;

  if (proc_pid2task (proc, pid, &task) != 0 || proc_task2proc (proc, task, &process) != 0)
    return program_ends_soon (tracing) || fail ("the process server does not know process %d", pid);
  know_process (tracing, process);
  if (interpose_next_program (tracing->interposer, task, process, pid) != INTERPOSE_OK)
    return program_ends_soon (tracing)
           || fail ("cannot get between process %d and the process server", pid);
  return write (go, "g", 1) == 1 || program_ends_soon (tracing);
}

/* Nobody reads the trace any more, as after `rpctrace -p PID 2>&1 | head'.  */
static void
stop (void *ctx, int error)
{
  struct tracing *tracing = ctx;

  tracing->reader_gone = error == EPIPE;
  tracing->stop = true;
  interpose_wake (tracing->interposer);
}

static bool
begin (struct tracing *tracing, const struct options *options, int pid, int go)
{
  struct interpose_watcher watcher;
  pthread_t thread;

  if ((tracing->lines = lines_open (options, &watcher)) == NULL)
    return false;
  tracing->interposer = interpose_new (&watcher, options->follow);
  if (tracing->interposer == NULL
      || pthread_create (&thread, NULL, listen_to_control, tracing) != 0)
    return fail ("there are no ports or threads left; end some programs and try again");
  lines_tell_loss (tracing->lines, stop, tracing);
  know_root (tracing);
  return options->pid != 0 ? attach (tracing, options->pid) : start_program (tracing, pid, go);
}

/* --- ending --- */

static bool
is_over (void *ctx, unsigned tasks)
{
  const struct tracing *tracing = ctx;

  return tracing->stop || (tasks == 0 && tracing->program_ended);
}

/* Attaches to PID again if it has outlived its traced task.  That happens after an exec whose
   request we have not seen: it was under way at the attach, or a child of vfork made it.  */
static bool
attach_again (struct tracing *tracing, int pid)
{
  enum interpose_result result;

  if (tracing->stop || !attach_task (tracing, pid, &result))
    return false;
  if (result != INTERPOSE_OK)
    lines_flush (tracing->lines); /* the reason follows the trace */
  return check_attached (pid, result);
}

static void
end_lines (void *ctx)
{
  struct tracing *tracing = ctx;

  lines_end (tracing->lines, tracing->program_status);
}

/* Answers to earlier requests may still come, and each would have a line.  So the lines end
   first.  */
static void
end_output (struct tracing *tracing)
{
  lines_flush (tracing->lines); /* makes room for the lines that end the trace */
  interpose_exclude (tracing->interposer, end_lines, tracing);
  lines_flush (tracing->lines);
}

/* This process may stay for long.  It must keep no pipe open and no mount busy.  */
static void
close_files (void)
{
  for (int fd = 0; fd < FILES_MAX; fd++)
    close (fd);
  int unused = chdir ("/");
  (void)unused;
}

static void
pass_on_the_rest (struct tracing *tracing)
{
  while (interpose_is_needed (tracing->interposer))
    {
      nanosleep (&(struct timespec){ 0, REST_LOOK_MS * 1000000 }, NULL);
      interpose_detach_all (tracing->interposer); /* a program may have been executed meanwhile */
    }
}

/* A signal that ended or stopped this process would do the same to everything that is traced.
   A kill of all processes sends one, and so does a trace that is as long as a file may be.  The
   process that the user started heeds signals.  SIGTTOU is ignored, so that this process can write
   from the background.  */
static void
ignore_signals (void)
{
  static const int own_faults[] = { SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV, SIGCHLD };
  bool ignored;

  for (int number = 1; number < NSIG; number++)
    {
      ignored = true;
      for (size_t i = 0; i < sizeof own_faults / sizeof *own_faults; i++)
        ignored &= number != own_faults[i];
      if (ignored)
        signal (number, SIG_IGN); /* fails for those that cannot be ignored */
    }
  signal (SIGCHLD, SIG_DFL);
}

/* The user's limits are meant for the program.  They must not end or starve this process.  */
static void
lift_limits (void)
{
  static const int kinds[] = { RLIMIT_CPU, RLIMIT_AS, RLIMIT_DATA };
  struct rlimit limit;

  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
    if (setrlimit (kinds[i], &(struct rlimit){ RLIM_INFINITY, RLIM_INFINITY }) != 0
        && getrlimit (kinds[i], &limit) == 0)
      setrlimit (kinds[i], &(struct rlimit){ limit.rlim_max, limit.rlim_max });
}

/* `killall -9 rpctrace' must not find this process.  */
static void
take_own_name (void)
{
  string_t name = "rpctrace-child";

  proc_set_exe (getproc (), name);
}

int
trace_process (const struct options *options, int pid, int go, int control, int report)
{
  static struct tracing tracing; /* threads use it until the process ends */

  ignore_signals ();
  lift_limits ();
  take_own_name ();
  /* A traced server ends with this process, so init must end other programs first.  */
  if (options->pid != 0)
    proc_mark_important (getproc ());
  setpgid (0, 0); /* SIGKILL and SIGSTOP for the user's job must not reach this process */
  tracing.control = control;
  tracing.program_status = -1;
  tracing.program_ended = options->pid != 0;
  if (!begin (&tracing, options, pid, go))
    return 1;
  close (STDOUT_FILENO); /* it is the program's, and its reader may wait for the end */
  if (options->pid != 0)
    do
      interpose_wait (tracing.interposer, pid, is_over, &tracing);
    while (attach_again (&tracing, pid));
  interpose_wait (tracing.interposer, 0, is_over, &tracing);
  interpose_detach_all (tracing.interposer);
  end_output (&tracing);
  if (tracing.root != NULL)
    interpose_forget_port (tracing.interposer, tracing.root);
  if (tracing.known_process != NULL)
    interpose_forget_port (tracing.interposer, tracing.known_process);
  /* The process that the user started may have ended.  */
  char word = tracing.reader_gone && options->output == NULL ? REPORT_UNREAD : REPORT_DONE;
  ssize_t unused = write (report, &word, 1);
  (void)unused;
  close_files ();
  pass_on_the_rest (&tracing);
  return 0;
}
