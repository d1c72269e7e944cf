/* SPDX-License-Identifier: GPL-2.0-or-later */
/* spread: places the programs that a program starts on all nodes of the cluster.

   The C library does the work (node/posix/spread.c): it asks the spread server for a slot whenever
   a child executes a program.  */
#include <errno.h>
#include <hurd.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd/spread.h>
#include <request_limit.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SERVER "/servers/spread"

enum { STATUS_USAGE = 2, STATUS_NOT_RUNNABLE = 126, STATUS_NOT_FOUND = 127 };
enum { PATIENCE_MS = 2000, PAUSE_MS = 20, ANSWER_MS = 10000 };

static const char help[]
    = "usage: spread [-r] PROGRAM [ARGUMENT...]\n"
      "  or:  spread -n\n"
      "Run PROGRAM here, and place the programs that it starts on all nodes of the cluster.\n"
      "  -n   print how many programs can run at once:   spread make -j$(spread -n)\n"
      "  -r   if a node fails, run its programs again elsewhere. They must be such that it does no "
      "harm\n"
      "       to run them twice, as compilers are.\n"
      "Exit status: that of the program; 126 if it cannot be run, 127 if it is not found.\n";

static kern_return_t
count_in_time (mach_port_t server, int *slots, int *unknown)
{
  posix_limit_requests (ANSWER_MS);
  kern_return_t result = spread_count (server, slots, unknown);

  posix_limit_requests (0);
  return result;
}

/* Returns the number of slots, or 0 if the server does not answer.  */
static int
count_slots (mach_port_t server)
{
  int slots = 0, unknown = 1;

  for (int waited = 0; unknown > 0 && waited < PATIENCE_MS; waited += PAUSE_MS)
    {
      if (waited > 0)
        usleep (PAUSE_MS * 1000);
      if (count_in_time (server, &slots, &unknown))
        return 0;
    }
  if (unknown > 0)
    fprintf (stderr,
             "spread: the count leaves out %d slow or silent node%s; try again, or run nodes\n",
             unknown, unknown == 1 ? "" : "s");
  return slots;
}

/* A program that runs on another node starts its children there.  */
static bool
is_at_home (void)
{
  process_t process = getproc ();
  string_t node = "";

  return proc_get_machine (process, 0, node) == 0 && node[0] == '\0';
}

/* Returns the server, or MACH_PORT_NULL.  */
static mach_port_t
find_server (void)
{
  posix_limit_requests (ANSWER_MS);
  mach_port_t server = file_name_lookup (SERVER, 0, 0);

  posix_limit_requests (0);
  if (server == MACH_PORT_NULL && errno != ENOENT)
    fprintf (stderr, "spread: " SERVER " does not answer, so all programs stay on this node; "
                     "look for /hurd/spread in ps\n");
  return server;
}

int
main (int argc, char **argv)
{
  mach_port_t server;
  int slots, unknown;
  bool repeats = argc > 2 && strcmp (argv[1], "-r") == 0;

  if (argc == 2 && strcmp (argv[1], "--help") == 0)
    {
      fputs (help, stdout);
      return 0;
    }
  if (argc == 2 && strcmp (argv[1], "-n") == 0)
    {
      server = find_server ();
      slots = server != MACH_PORT_NULL ? count_slots (server) : 0;
      printf ("%d\n", slots > 0 ? slots : 1);
      if (fflush (stdout) == 0 && !ferror (stdout))
        return 0;
      perror ("spread: cannot write the output");
      return 1;
    }
  argv += repeats;
  if (argc >= 2 && strcmp (argv[1], "--") == 0)
    argv++;
  if (argc < 2 || argv[1] == NULL || argv[1][0] == '-')
    {
      fprintf (stderr, "spread: which PROGRAM? See spread --help\n");
      return STATUS_USAGE;
    }
  if (!is_at_home ())
    fprintf (stderr, "spread: all programs stay on this node; to place them, run spread at home, "
                     "not under on\n");
  else if ((server = find_server ()) != MACH_PORT_NULL
           && count_in_time (server, &slots, &unknown) == 0) /* connects to the other nodes */
    setspread (server, repeats);
  execvp (argv[1], argv + 1);
  fprintf (stderr, "spread: %s: %s\n", argv[1], strerror (errno));
  return errno == ENOENT ? STATUS_NOT_FOUND : STATUS_NOT_RUNNABLE;
}
