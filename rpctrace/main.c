/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rpctrace: shows the messages that a program sends and receives. */
#include "rpctrace/fail.h"
#include "rpctrace/options.h"
#include "rpctrace/tracing_process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define EXIT_USAGE 2
#define EXIT_NOT_TRACED 125
#define EXIT_NOT_RUN 126
#define EXIT_NOT_FOUND 127
#define RPCTRACE_VERSION "1"

#define CAUGHT 5 /* signals */

/* The process that the user started, which waits for two others.  Each event arrives as one byte
   from REPORT.  */
struct front
{
  int program; /* our child, or 0 */
  int tracer;
  int control[2], report[2];
  int program_status; /* -1: it has not ended */
  int interrupted_by; /* the last signal of the terminal's that the program got too, or 0 */
  int stopped_by;     /* the signal that ended the tracing, or 0 */
  bool done;          /* the tracing has ended */
  bool hurried;       /* a second signal came while the tasks were getting their rights back */
  /* The signals' actions and the blocked signals at the start.  The program gets them back.  */
  struct sigaction before[CAUGHT], pipe_before;
  sigset_t blocked_before;
};

#define REPORT_CHILD 'C' /* a child of ours has ended; other bytes are numbers of signals */

static volatile int reports = -1; /* used by signal handlers */

/* Runs in the child.  Waits until it is traced, then becomes the program.  */
[[noreturn]] static void
become_program (char **program, int go)
{
  ssize_t got;
  char word;

  while ((got = read (go, &word, 1)) < 0 && errno == EINTR)
    ;
  if (got == 1)
    {
      execvp (program[0], program);
      fprintf (stderr, "rpctrace: %s: %s\n", program[0], strerror (errno));
    }
  _exit (errno == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUN);
}

/* A closed pipe is no error: its reader has ended, and that is noticed elsewhere.  */
static void
tell (int pipe, const void *news, size_t bytes)
{
  ssize_t unused = write (pipe, news, bytes);

  (void)unused;
}

static void
report (int signal_number)
{
  int saved = errno;
  char word = signal_number == SIGCHLD ? REPORT_CHILD : signal_number;

  tell (reports, &word, 1);
  errno = saved;
}

static const int caught[CAUGHT] = { SIGCHLD, SIGTERM, SIGHUP, SIGINT, SIGQUIT };

static void
catch_signals (const struct options *options, struct front *front)
{
  /* SA_RESTART is not set: wait_for_tracing repeats its read itself.  On the Hurd, a read that the
     C library repeats may fail with another error.  */
  struct sigaction action = { .sa_handler = report };

  sigset_t child;

  reports = front->report[1];
  sigaction (SIGPIPE, &(struct sigaction){ .sa_handler = SIG_IGN }, &front->pipe_before);
  sigemptyset (&action.sa_mask);
  for (int i = 0; i < CAUGHT; i++)
    {
      sigaction (caught[i], &action, &front->before[i]);
      if (caught[i] == SIGHUP && front->before[i].sa_handler == SIG_IGN)
        sigaction (SIGHUP, &front->before[i], NULL); /* nohup */
    }
  sigemptyset (&child);
  sigaddset (&child, SIGCHLD);
  sigprocmask (SIG_UNBLOCK, &child, &front->blocked_before);
}

/* Runs in the child that becomes the program.  */
static void
leave_signals (const struct front *front)
{
  for (int i = 0; i < CAUGHT; i++)
    sigaction (caught[i], &front->before[i], NULL);
  sigaction (SIGPIPE, &front->pipe_before, NULL);
  sigprocmask (SIG_SETMASK, &front->blocked_before, NULL);
}

/* Makes the tracing process give all rights back.  */
static void
stop_tracing (struct front *front, int signal_number)
{
  if (front->stopped_by != 0)
    return;
  front->stopped_by = signal_number;
  close (front->control[1]);
  front->control[1] = -1;
}

/* While the program runs, it decides what ^C means.  If ^C ends it, tracing ends too, for other
   programs that it has started may run for ever.  */
static void
program_ended (struct front *front, int status)
{
  front->program_status = status;
  if (front->control[1] >= 0)
    tell (front->control[1], &status, sizeof status);
  if (WIFSIGNALED (status) && WTERMSIG (status) == front->interrupted_by)
    stop_tracing (front, front->interrupted_by);
}

static bool
program_runs (const struct front *front)
{
  return front->program != 0 && front->program_status == -1;
}

/* A daemon may leave our process group without a fork.  The terminal's signals miss it then.  */
static bool
has_left_job (int program)
{
  int group = getpgid (program);

  return group > 0 && group != getpgrp ();
}

static bool
is_for_program (const struct front *front, int signal_number)
{
  return program_runs (front) && (signal_number == SIGINT || signal_number == SIGQUIT)
         && !has_left_job (front->program);
}

/* Returns false if the tracing process has failed.  After a good end, its last word may still be
   unread.  */
static bool
children_ended (struct front *front)
{
  int pid, status;

  while ((pid = waitpid (-1, &status, WNOHANG)) > 0)
    if (pid == front->program)
      program_ended (front, status);
    else if (pid == front->tracer && status != 0 && !front->done)
      {
        if (WIFSIGNALED (status))
          fail ("the process that traces was killed: what was traced has lost its rights");
        return false;
      }
  return true;
}

/* Waits until the tracing process is done.  If it was done early because it could not write, waits
   for the program too.  Returns false if the tracing process failed.  */
static bool
wait_for_tracing (struct front *front)
{
  ssize_t got;
  char word;

  while (!front->done || (program_runs (front) && front->stopped_by == 0))
    {
      got = read (front->report[0], &word, 1);
      if (got < 0 && errno == EINTR)
        continue;
      if (got != 1)
        return fail ("the pipe to the process that traces has failed, so the tracing ends");
      /* As under strace, the program gets the signal that would have ended the tracer.  */
      if (word == REPORT_UNREAD && program_runs (front) && front->stopped_by == 0)
        kill (front->program, SIGPIPE);
      if (word == REPORT_DONE || word == REPORT_UNREAD)
        front->done = true;
      else if (word == REPORT_CHILD)
        {
          if (!children_ended (front))
            return false;
        }
      else if (front->stopped_by != 0)
        {
          front->hurried = true; /* the tracing process goes on alone */
          return true;
        }
      else if (is_for_program (front, word))
        front->interrupted_by = word;
      else
        stop_tracing (front, word);
    }
  return true;
}

static int
end_by (int signal_number)
{
  signal (signal_number, SIG_DFL);
  kill (getpid (), signal_number);
  return 128 + signal_number;
}

/* Ends as the program did, or by the signal that stopped us if the program goes on.  A ^C that has
   ended the tracing always ends us, because a shell leaves a loop only then.  */
static int
end_like (const struct front *front)
{
  if (front->hurried || front->stopped_by == SIGINT)
    return end_by (front->stopped_by);
  if (front->program == 0)
    return 0;
  if (front->program_status == -1)
    return end_by (front->stopped_by);
  return WIFSIGNALED (front->program_status) ? end_by (WTERMSIG (front->program_status))
                                             : WEXITSTATUS (front->program_status);
}

/* Only the tracing process keeps the output.  */
static void
close_output (const struct options *options)
{
  if (options->output != NULL)
    close (options->output_fd);
}

static bool
start_processes (const struct options *options, struct front *front)
{
  int go[2] = { -1, -1 };

  if (pipe2 (front->control, O_CLOEXEC) != 0 || pipe2 (front->report, O_CLOEXEC) != 0
      || (options->program != NULL && pipe2 (go, O_CLOEXEC) != 0))
    return false;
  catch_signals (options, front);
  if (options->program != NULL && (front->program = fork ()) == 0)
    {
      leave_signals (front);
      for (int i = 0; i < 2; i++)
        {
          close (front->control[i]);
          close (front->report[i]);
        }
      close (go[1]);
      close_output (options);
      become_program (options->program, go[0]);
    }
  front->tracer = front->program < 0 ? -1 : fork ();
  if (front->tracer == 0)
    {
      close (STDIN_FILENO);
      close (front->control[1]);
      close (front->report[0]);
      if (go[0] >= 0)
        close (go[0]);
      _exit (trace_process (options, front->program != 0 ? front->program : options->pid, go[1],
                            front->control[0], front->report[1]));
    }
  if (go[0] >= 0)
    {
      close (go[0]);
      close (go[1]);
    }
  close_output (options);
  close (front->control[0]);
  close (STDIN_FILENO); /* these are the program's, and somebody may wait for their end */
  close (STDOUT_FILENO);
  return front->tracer > 0;
}

/* Opens what is missing of standard input, output and error.  Otherwise a pipe of ours would take
   such a place, and be closed or written to by mistake.  The program still finds them closed.  */
static void
open_standard_files (void)
{
  int fd;

  while ((fd = open ("/dev/null", O_RDWR | O_CLOEXEC)) >= 0 && fd <= STDERR_FILENO)
    ;
  if (fd >= 0)
    close (fd);
}

static int
trace (struct options *options)
{
  struct front front = { .program_status = -1 };

  open_standard_files ();
  /* A named pipe makes this wait, so signals must still end the process.  */
  options->output_fd = options->output == NULL
                           ? STDERR_FILENO
                           : open (options->output, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
  if (options->output_fd < 0)
    {
      fail ("%s: %s", options->output, strerror (errno));
      return EXIT_NOT_TRACED;
    }
  if (!start_processes (options, &front))
    {
      fail ("cannot start a process: %s", strerror (errno));
      return EXIT_NOT_TRACED;
    }
  return wait_for_tracing (&front) ? end_like (&front) : EXIT_NOT_TRACED;
}

int
main (int argc, char **argv)
{
  struct options options;

  if (!options_parse (argc, argv, &options))
    return EXIT_USAGE;
  switch (options.verb)
    {
    case VERB_HELP:
      fputs (options_help, stdout);
      return 0;
    case VERB_VERSION:
      puts ("rpctrace (Drove) " RPCTRACE_VERSION);
      return 0;
    default:
      return trace (&options);
    }
}
