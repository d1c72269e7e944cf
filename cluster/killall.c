/* SPDX-License-Identifier: GPL-2.0-or-later */
/* killall: sends a signal to all processes of the cluster that run a program.  */
#include "homes.h"

#include "mach/timed_wait.h"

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

enum {
  HOME_LIMIT_MS = 20000, /* for all signals to one other node */
  IN_ORDER_MS = 500,     /* so long, each signal waits for the one before it */
  SENDERS_MAX = 16,      /* threads that then share the other signals to that node */
};

static bool has_given_up; /* on a node that was too slow */

static const char help[]
    = "usage: killall [-q] [-SIGNAL | -s SIGNAL] PROGRAM...\n"
      "Send a signal (default TERM) to all processes that run PROGRAM, on all nodes.\n"
      "-q: say nothing if no process runs PROGRAM, or if a node does not answer.\n"
      "Exit status: 0 if each PROGRAM had a process and no signal timed out, else 1.\n";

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
  bool has_thread;
  uint64_t end_us;
  _Atomic unsigned next; /* the first of the home's processes that no thread has taken */
  _Atomic bool found, timed_out;
};

/* Sends the next signal.  False: there is none, or the time is over.  */
static bool
signal_next (struct errand *errand)
{
  const struct home *home = errand->home;
  int64_t left_ms = (int64_t)(errand->end_us - monotonic_us ()) / 1000;
  int error = ETIMEDOUT;
  unsigned i;

  while ((i = errand->next++) < home->count
         && strcmp (home->processes[i].program, errand->name) != 0)
    continue;
  if (i >= home->count)
    return false;
  if (left_ms > 0)
    {
      posix_limit_all_requests (left_ms);
      error = home_signal (home, home->processes[i].pid, errand->signal);
      posix_limit_all_requests (0);
    }
  if (error == 0)
    errand->found = true;
  else if (error == ETIMEDOUT)
    errand->timed_out = true;
  else if (error != ESRCH)
    fprintf (stderr, "killall: %s, process %d of %s: %s\n", errand->name, home->processes[i].pid,
             home->name, strerror (error));
  return !errand->timed_out;
}

static void *
signal_rest (void *errand)
{
  while (signal_next (errand))
    continue;
  return NULL;
}

/* A fast line keeps the order, so a parent gets its signal before it sees its children end.  */
static void *
signal_home (void *argument)
{
  struct errand *errand = argument;
  uint64_t begin_us = monotonic_us ();
  pthread_t others[SENDERS_MAX - 1];
  unsigned count = 0;

  errand->end_us = begin_us + HOME_LIMIT_MS * 1000;
  while (signal_next (errand))
    while (monotonic_us () - begin_us > IN_ORDER_MS * 1000 && count < SENDERS_MAX - 1
           && pthread_create (&others[count], NULL, signal_rest, errand) == 0)
      count++;
  while (count > 0)
    pthread_join (others[--count], NULL);
  if (errand->timed_out)
    fprintf (stderr, "killall: %s is too slow; %s may still run there\n", errand->home->name,
             errand->name);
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
      found |= errands[i].found || errands[i].timed_out;
      has_given_up |= errands[i].timed_out;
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
    if (!signal_program (proc, pids, count, argv[i], signal, quiet) || has_given_up)
      result = 1;
  _exit (result); /* threads may still wait for a node */
}
