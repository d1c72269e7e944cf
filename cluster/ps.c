/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ps: lists the processes of all nodes.  */
#include "homes.h"

#include <ctype.h>
#include <hurd.h>
#include <hurd/process_identity.h>
#include <hurd_abi.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PATIENCE_MS = 2000, CHOSEN_MAX = 1024 };

static const char help[]
    = "usage: ps [[-p] PID[,PID]...]     -ef, aux and the like are accepted, and change nothing\n"
      "List the processes of all nodes of the cluster: pid, parent, process group, threads, "
      "memory\n"
      "in use (kB), processor time, the node where it runs, and arguments. A pid is the number of\n"
      "the node where the process was started, times 100000, plus a local number.\n"
      "Exit status: 1 if none of the PIDs exists.\n";

/* Stores the name of the machine that the process server PROC runs on.  A program on another node
   has only its root directory to tell that.  */
static void
read_home (process_t proc, char *name, size_t size)
{
  string_t node = "";

  if (proc_get_machine (proc, 0, node) == 0 && node[0] == '\0' && gethostname (name, size) == 0)
    return;
  FILE *file = fopen ("/etc/hostname", "r");

  if (!file || !fgets (name, size, file))
    strcpy (name, "-");
  name[strcspn (name, "\n")] = '\0';
  if (file)
    fclose (file);
}

/* Shows text of another node without the control characters, which could change the terminal.  */
static void
show_text (const char *text, int width)
{
  int shown = 0;

  for (; *text; text++, shown++)
    putchar ((unsigned char)*text < ' ' || *text == 127 ? '?' : *text);
  for (; shown < width; shown++)
    putchar (' ');
}

/* The processes that the user has named.  If there are none, all are shown.  */
static pid_t chosen[CHOSEN_MAX];
static unsigned chosen_count;
static bool found;

/* Adds the pids in the argument WORD.  False: it is neither pids nor options.  */
static bool
choose (char *word)
{
  if (*word == '\0')
    return false;
  word += strspn (word, "-aefjlpuxwAH");
  while (isdigit ((unsigned char)*word) && chosen_count < CHOSEN_MAX)
    {
      long pid = strtol (word, &word, 10);

      if (pid > INT_MAX)
        return false;
      chosen[chosen_count++] = pid;
      word += strspn (word, ", ");
    }
  return *word == '\0';
}

static bool
is_chosen (pid_t pid)
{
  for (unsigned i = 0; i < chosen_count; i++)
    if (chosen[i] == pid)
      return true;
  return chosen_count == 0;
}

/* Returns whether NAME is the home of a chosen process, and not the home of this one.  */
static bool
is_chosen_home (const char *name)
{
  for (unsigned i = 0; i < chosen_count; i++)
    {
      int number = chosen[i] / HURD_PIDS_OF_NODE;
      char home[PROCESS_NODE_BYTES];

      snprintf (home, sizeof home, "node%d", number);
      if (number != getpid () / HURD_PIDS_OF_NODE && strcmp (home, name) == 0)
        return true;
    }
  return chosen_count == 0;
}

static void
show (const struct process_facts *facts, const char *home)
{
  if (!is_chosen (facts->pid))
    return;
  found = true;
  printf ("%7d %7d %7d %3u %7lu %4lu.%02lu ", facts->pid, facts->parent, facts->group,
          facts->threads, facts->resident_kb, facts->centiseconds / 100, facts->centiseconds % 100);
  show_text (facts->node[0] ? facts->node : home, 8);
  putchar (' ');
  show_text (facts->command, 0);
  putchar ('\n');
}

static void
show_home (const struct home *home)
{
  for (unsigned i = 0; i < home->count; i++)
    show (&home->processes[i], home->name);
  if (home->state != HOME_ANSWERED)
    printf ("%7s %7s %7s %3s %7s %7s %-8s (%s %s)\n", "-", "-", "-", "-", "-", "-", home->name,
            home->name, home_problem (home));
}

/* The processes of other nodes are found meanwhile.  */
static void *
ask_others (void *argument)
{
  static struct home *homes;

  homes = homes_ask (is_chosen_home, argument);
  return &homes;
}

int
main (int argc, char **argv)
{
  process_t proc = getproc ();
  struct process_facts *facts;
  struct home *homes = NULL;
  unsigned count = 0, home_count = 0;
  char home[NAME_MAX + 1];
  pthread_t thread;
  void *answer;
  error_t error;

  for (int i = 1; i < argc; i++)
    if (!choose (argv[i]))
      {
        fputs (help, strcmp (argv[i], "--help") == 0 ? stdout : stderr);
        return strcmp (argv[i], "--help") == 0 ? 0 : 2;
      }
  if (chosen_count == 0 && argc > 1 && strchr (argv[argc - 1], 'p'))
    {
      fputs ("ps: -p needs a PID\n", stderr);
      return 2;
    }
  if (pthread_create (&thread, NULL, ask_others, &home_count))
    thread = NULL;
  error = processes_look (proc, is_chosen, PATIENCE_MS, &facts, &count);
  if (error)
    {
      fprintf (stderr, "ps: cannot list the processes: %s\n", strerror (hurd_to_errno (error)));
      _exit (1);
    }
  if (thread && pthread_join (thread, &answer) == 0)
    homes = *(struct home **)answer;
  read_home (proc, home, sizeof home);
  printf ("%7s %7s %7s %3s %7s %7s %-8s COMMAND\n", "PID", "PPID", "PGRP", "TH", "RSS", "TIME",
          "NODE");
  for (unsigned i = 0; i < count; i++)
    show (&facts[i], home);
  for (unsigned i = 0; i < home_count; i++)
    show_home (&homes[i]);
  if (fflush (stdout) != 0 || ferror (stdout))
    {
      perror ("ps: cannot write the list");
      _exit (1);
    }
  _exit (!found); /* threads may still wait for a node */
}
