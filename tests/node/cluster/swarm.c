/* SPDX-License-Identifier: GPL-2.0-or-later */
/* swarm MODE: makes processes without end.  Each of them does the same.

     fork   the child goes on in this program
     exec   the child executes this program again
     fat    the child first takes memory

   A process prints one line when its fork is refused.  */
#include <errno.h>
#include <string.h>
#include <unistd.h>

enum { FAT_BYTES = 1 << 20, PAGE_BYTES = 4096 };

static void
take_memory (void)
{
  static volatile char memory[FAT_BYTES];

  for (int at = 0; at < FAT_BYTES; at += PAGE_BYTES)
    memory[at]++;
}

int
main (int argc, char **argv)
{
  while (argc == 2)
    {
      pid_t child = fork ();

      if (child == 0 && strcmp (argv[1], "exec") == 0)
        execv (argv[0], argv);
      if (child == 0 && strcmp (argv[1], "fat") == 0)
        take_memory ();
      if (child < 0 && errno == EAGAIN && write (STDOUT_FILENO, "EAGAIN\n", 7) > 0)
        close (STDOUT_FILENO);
    }
  return 2;
}
