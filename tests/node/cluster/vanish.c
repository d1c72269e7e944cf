/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts children whose tasks all end at the same moment, without a word to the process server.
   Prints how many of them count as killed.  Run it on another node: their home must not take that
   node for lost.  */
#include <mach.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CHILDREN = 40 };

int
main (void)
{
  int start[2], status, killed = 0;
  char byte;

  if (pipe (start) != 0)
    return 1;
  for (int i = 0; i < CHILDREN; i++)
    if (fork () == 0)
      {
        close (start[1]);
        if (read (start[0], &byte, 1) == 0)
          task_terminate (mach_task_self ());
        _exit (1);
      }
  close (start[1]);
  while (wait (&status) > 0)
    killed += WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL;
  printf ("killed %d of %d\n", killed, CHILDREN);
  return 0;
}
