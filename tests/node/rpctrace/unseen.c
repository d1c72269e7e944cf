/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unseen: makes an exec whose request a tracer of the process does not see.
     unseen TRACED PROGRAM [ARGUMENT...]
   A child of vfork prints its pid, and executes PROGRAM when the file TRACED exists.  Until then
   it runs in the parent's task.  */
#include <stdio.h>
#include <unistd.h>

enum { POLL_US = 20000 };

int
main (int argc, char **argv)
{
  if (argc < 3)
    return 2;
  if (vfork () != 0)
    return 0;
  dprintf (STDOUT_FILENO, "%d\n", getpid ());
  while (access (argv[1], F_OK) != 0)
    usleep (POLL_US);
  execvp (argv[2], argv + 2);
  _exit (1);
}
