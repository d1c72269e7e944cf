/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pidof: prints the pids of the processes that run a program.  */
#include <hurd.h>
#include <hurd/process.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char help[] = "usage: pidof PROGRAM...\n"
                           "Print the pids of this node's processes that run PROGRAM.\n"
                           "Exit status: 0 if there is one, else 1.\n";

/* Returns whether process PID runs one of the PROGRAMS.  The process server knows that even if the
   process runs on a silent node.  */
static bool
runs (process_t proc, pid_t pid, char **programs)
{
  string_t file = "";

  if (proc_get_exe (proc, pid, file))
    return false;
  const char *slash = strrchr (file, '/');
  while (*programs && strcmp (slash ? slash + 1 : file, *programs) != 0)
    programs++;
  return *programs != NULL;
}

int
main (int argc, char **argv)
{
  process_t proc = getproc ();
  pid_t *pids = NULL;
  mach_msg_type_number_t count = 0;
  bool found = false;

  if (argc < 2 || strcmp (argv[1], "--help") == 0)
    {
      fputs (help, argc < 2 ? stderr : stdout);
      return argc < 2 ? 2 : 0;
    }
  if (proc_getallpids (proc, &pids, &count))
    {
      fprintf (stderr, "pidof: the process server does not answer; restart this node\n");
      return 1;
    }
  for (unsigned i = count; i > 0; i--) /* the newest first, as elsewhere */
    if (pids[i - 1] != getpid () && runs (proc, pids[i - 1], argv + 1))
      {
        printf (found ? " %d" : "%d", (int)pids[i - 1]);
        found = true;
      }
  if (found)
    printf ("\n");
  return fflush (stdout) != 0 || !found;
}
