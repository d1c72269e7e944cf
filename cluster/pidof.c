/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pidof: prints the pids of the processes that run a program.  */
#include "processes.h"

#include <hurd.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { PATIENCE_MS = 1000 };

static const char help[] = "usage: pidof PROGRAM...\n"
                           "Print the pids of this node's processes that run PROGRAM.\n"
                           "Exit status: 0 if there is one, else 1.\n";

int
main (int argc, char **argv)
{
  struct process_facts *facts = NULL;
  unsigned count = 0;
  bool found = false;

  if (argc < 2 || strcmp (argv[1], "--help") == 0)
    {
      fputs (help, argc < 2 ? stderr : stdout);
      return argc < 2 ? 2 : 0;
    }
  if (processes_look (getproc (), NULL, PATIENCE_MS, &facts, &count))
    {
      fprintf (stderr, "pidof: the process server does not answer; restart this node\n");
      return 1;
    }
  for (unsigned i = count; i > 0; i--) /* the newest first, as elsewhere */
    for (int name = 1; name < argc; name++)
      if (facts[i - 1].pid != getpid () && strcmp (facts[i - 1].program, argv[name]) == 0)
        {
          printf (found ? " %d" : "%d", (int)facts[i - 1].pid);
          found = true;
          break;
        }
  if (found)
    printf ("\n");
  _exit (fflush (stdout) != 0 || !found); /* threads may still wait for a process */
}
