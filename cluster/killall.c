/* SPDX-License-Identifier: GPL-2.0-or-later */
/* killall: sends a signal to all processes of the cluster that run a program.  */
#include "homes.h"

#include <ctype.h>
#include <errno.h>
#include <hurd.h>
#include <hurd/process.h>
#include <pthread.h>
#include <request_limit.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { HOME_LIMIT_MS = 20000 }; /* for all signals to one other node */

static const char help[]
    = "usage: killall [-q] [-SIGNAL | -s SIGNAL] PROGRAM...\n"
      "Send a signal (default TERM) to all processes that run PROGRAM, on all nodes.\n"
      "-q: say nothing if no process runs PROGRAM, or if a node does not answer.\n"
      "Exit status: 0 if each PROGRAM had a process, else 1.\n";

static const struct
{
  const char *name;
  int number;
} signals[] = {
  { "HUP", SIGHUP },   { "INT", SIGINT },   { "QUIT", SIGQUIT },   { "KILL", SIGKILL },
  { "USR1", SIGUSR1 }, { "USR2", SIGUSR2 }, { "ALRM", SIGALRM },   { "TERM", SIGTERM },
  { "CONT", SIGCONT }, { "STOP", SIGSTOP }, { "TSTP", SIGTSTP },   { "ABRT", SIGABRT },
  { "SEGV", SIGSEGV }, { "PIPE", SIGPIPE }, { "WINCH", SIGWINCH },
};

/* Returns the signal's number, or -1.  */
static int
signal_of (const char *text)
{
  char *end;
  long number = strtol (text, &end, 10);

  if (isdigit ((unsigned char)text[0]) && *end == '\0' && number < NSIG)
    return (int)number;
  if (strncasecmp (text, "SIG", 3) == 0)
    text += 3;
  for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
    if (strcasecmp (text, signals[i].name) == 0)
      return signals[i].number;
  return -1;
}

/* Returns whether PID runs the program NAME.  One file can be several programs, as busybox is: the
   file that was executed has the name by which it was called.  */
static bool
runs (process_t proc, pid_t pid, const char *name)
{
  string_t file = "";
  const char *slash;

  if (proc_get_exe (proc, pid, file))
    return false;
  slash = strrchr (file, '/');
  return strcmp (slash ? slash + 1 : file, name) == 0;
}

/* The signals for the processes of one other home node.  */
struct errand
{
  const struct home *home;
  const char *name;
  int signal;
  pthread_t thread;
  bool has_thread, found;
};

static void *
signal_home (void *argument)
{
  struct errand *errand = argument;
  const struct home *home = errand->home;
  int error = 0;

  posix_limit_all_requests (HOME_LIMIT_MS);
  for (unsigned i = 0; i < home->count && error != ETIMEDOUT; i++)
    if (strcmp (home->processes[i].program, errand->name) == 0)
      {
        error = home_signal (home, home->processes[i].pid, errand->signal);
        if (error == 0)
          errand->found = true;
        else if (error == ETIMEDOUT)
          fprintf (stderr, "killall: %s is too slow; %s may still run there\n", home->name,
                   errand->name);
        else if (error != ESRCH)
          fprintf (stderr, "killall: %s, process %d of %s: %s\n", errand->name,
                   home->processes[i].pid, home->name, strerror (error));
      }
  posix_limit_all_requests (0);
  return NULL;
}

/* Each node has its own thread, so a slow one delays no signal to the others.  */
static bool
signal_elsewhere (const struct home *homes, unsigned count, const char *name, int signal)
{
  struct errand errands[HOMES_MAX];
  bool found = false;

  for (unsigned i = 0; i < count; i++)
    {
      errands[i] = (struct errand){ &homes[i], name, signal };
      errands[i].has_thread
          = pthread_create (&errands[i].thread, NULL, signal_home, &errands[i]) == 0;
      if (!errands[i].has_thread)
        signal_home (&errands[i]);
    }
  for (unsigned i = 0; i < count; i++)
    {
      if (errands[i].has_thread)
        pthread_join (errands[i].thread, NULL);
      found |= errands[i].found;
    }
  return found;
}

static bool
signal_program (process_t proc, const pid_t *pids, unsigned count, const char *name, int signal,
                bool quiet)
{
  static const struct home *homes;
  static unsigned home_count;
  bool found = false;

  for (unsigned i = 0; i < count; i++)
    if (pids[i] != getpid () && runs (proc, pids[i], name))
      {
        if (kill (pids[i], signal) == 0)
          found = true;
        else if (errno != ESRCH)
          fprintf (stderr, "killall: %s, process %d: %s\n", name, (int)pids[i], strerror (errno));
      }
  if (!homes)
    {
      homes = homes_ask (NULL, &home_count);
      for (unsigned i = 0; i < home_count && !quiet; i++)
        if (homes[i].state != HOME_ANSWERED)
          fprintf (stderr, "killall: %s %s; its processes get no signal\n", homes[i].name,
                   home_problem (&homes[i]));
    }
  found |= signal_elsewhere (homes, home_count, name, signal);
  if (!found && !quiet)
    fprintf (stderr, "killall: %s: no process runs this program; ps lists all\n", name);
  return found;
}

int
main (int argc, char **argv)
{
  process_t proc = getproc ();
  pidarray_t pids = NULL;
  mach_msg_type_number_t count = 0;
  int signal = SIGTERM, first = 1, result = 0;
  bool quiet = false;

  if (argc > 1 && strcmp (argv[1], "--help") == 0)
    {
      fputs (help, stdout);
      return 0;
    }
  for (; signal >= 0 && first < argc && argv[first][0] == '-'; first++)
    if (strcmp (argv[first], "-q") == 0)
      quiet = true;
    else if (strcmp (argv[first], "-s") == 0 && first + 1 < argc)
      signal = signal_of (argv[++first]);
    else
      signal = signal_of (argv[first] + 1);
  if (first >= argc || signal < 0)
    {
      fputs (help, stderr);
      return 2;
    }
  if (proc_getallpids (proc, &pids, &count))
    {
      fprintf (stderr, "killall: the process server does not answer; restart this node\n");
      return 1;
    }
  for (int i = first; i < argc; i++)
    if (!signal_program (proc, pids, count, argv[i], signal, quiet))
      result = 1;
  _exit (result); /* threads may still wait for a node */
}
