/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A harmless signal comes during an exec, while the old program's code is not in memory yet.  Its
   signal thread then waits for a page when the old task loses its memory.  */
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"

enum { ROUNDS = 10, START_US = 100000 };

/* Returns 0 if the new program has lived until SIGTERM.  */
static int
signal_an_exec (void)
{
  int ends[2], status = 0;
  char byte = 0;
  pid_t pid;

  pipe (ends);
  if ((pid = fork ()) == 0)
    {
      write (ends[1], &byte, 1);
      _exit (execl ("/bin/sleep", "sleep", "60", NULL));
    }
  read (ends[0], &byte, 1);
  usleep (0);
  kill (pid, SIGWINCH);
  usleep (START_US);
  kill (pid, SIGTERM);
  waitpid (pid, &status, 0);
  return status != SIGTERM;
}

int
main (int argc, char **argv)
{
  int survived = 0;

  if (argc > 1)
    return signal_an_exec ();
  for (int round = 0; round < ROUNDS; round++)
    survived
        += system ("rm -f /tmp/cold; cp /tests/posix-cold-exec /tmp/cold; /tmp/cold copy") == 0;
  unlink ("/tmp/cold");
  check (survived == ROUNDS, "the old task's fault does not end the new program", "%d of %d live",
         survived, ROUNDS);
  return check_result ("posix-cold-exec");
}
