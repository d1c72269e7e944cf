/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ps: lists the processes of all nodes.  */
#include "homes.h"

#include <ctype.h>
#include <hurd.h>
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

/* Returns the name of the machine that the process server runs on.  */
static void
read_home (char *name, size_t size)
{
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
struct choice
{
  pid_t pids[CHOSEN_MAX];
  unsigned count;
  bool found;
};

/* Adds the pids in the argument WORD.  False: it is neither pids nor options.  */
static bool
choose (struct choice *choice, char *word)
{
  word += strspn (word, "-aefjlpuxwAH");
  while (isdigit ((unsigned char)*word) && choice->count < CHOSEN_MAX)
    {
      choice->pids[choice->count++] = strtol (word, &word, 10);
      word += strspn (word, ", ");
    }
  return *word == '\0';
}

/* Returns whether CHOICE can include a process of another home node.  */
static bool
needs_others (const struct choice *choice)
{
  for (unsigned i = 0; i < choice->count; i++)
    if (choice->pids[i] / HURD_PIDS_OF_NODE != getpid () / HURD_PIDS_OF_NODE)
      return true;
  return choice->count == 0;
}

static void
show (const struct process_facts *facts, const char *home, struct choice *choice)
{
  bool wanted = choice->count == 0;

  for (unsigned i = 0; i < choice->count; i++)
    wanted |= choice->pids[i] == facts->pid;
  if (!wanted)
    return;
  choice->found = true;
  printf ("%7d %7d %7d %3u %7lu %4lu.%02lu ", facts->pid, facts->parent, facts->group,
          facts->threads, facts->resident_kb, facts->centiseconds / 100, facts->centiseconds % 100);
  show_text (facts->node[0] ? facts->node : home, 8);
  putchar (' ');
  show_text (facts->command, 0);
  putchar ('\n');
}

static void
show_home (const struct home *home, struct choice *choice)
{
  for (unsigned i = 0; i < home->count; i++)
    show (&home->processes[i], home->name, choice);
  if (home->state != HOME_ANSWERED)
    printf ("%7s %7s %7s %3s %7s %7s %-8s (%s %s)\n", "-", "-", "-", "-", "-", "-", home->name,
            home->name, home_problem (home));
}

/* The processes of other nodes are found meanwhile.  */
static void *
ask_others (void *argument)
{
  static struct home *homes;

  homes = homes_ask (argument);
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
  struct choice choice = { .count = 0 };
  pthread_t thread;
  void *answer;
  error_t error;

  for (int i = 1; i < argc; i++)
    if (!choose (&choice, argv[i]))
      {
        fputs (help, strcmp (argv[i], "--help") == 0 ? stdout : stderr);
        return strcmp (argv[i], "--help") == 0 ? 0 : 2;
      }
  if (!needs_others (&choice) || pthread_create (&thread, NULL, ask_others, &home_count))
    thread = NULL;
  error = processes_look (proc, PATIENCE_MS, &facts, &count);
  if (error)
    {
      fprintf (stderr, "ps: cannot list the processes: %s\n", strerror (hurd_to_errno (error)));
      _exit (1);
    }
  if (thread && pthread_join (thread, &answer) == 0)
    homes = *(struct home **)answer;
  read_home (home, sizeof home);
  printf ("%7s %7s %7s %3s %7s %7s %-8s COMMAND\n", "PID", "PPID", "PGRP", "TH", "RSS", "TIME",
          "NODE");
  for (unsigned i = 0; i < count; i++)
    show (&facts[i], home, &choice);
  for (unsigned i = 0; i < home_count; i++)
    show_home (&homes[i], &choice);
  fflush (stdout);
  _exit (!choice.found); /* threads may still wait for a node */
}
