/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host: gets the host port by the trap before a tracer attaches, and again afterwards.
     host TRACED FREE
   The file TRACED says that the tracer is there, and FREE that it has gone.  The last line tells
   whether the port has one name, and how many of the two rights work.  */
#include <mach.h>
#include <stdio.h>
#include <unistd.h>

enum { POLL_US = 20000 };

static mach_port_t
get_host (const char *word, const char *awaited)
{
  mach_port_t host = mach_host_self ();

  puts (word);
  fflush (stdout);
  while (access (awaited, F_OK) != 0)
    usleep (POLL_US);
  return host;
}

static int
works (mach_port_t host)
{
  kernel_version_t version;

  return host_get_kernel_version (host, version) == KERN_SUCCESS;
}

int
main (int argc, char **argv)
{
  mach_port_t first, second;

  if (argc != 3)
    return 2;
  first = get_host ("host: ready", argv[1]);
  second = get_host ("host: waits", argv[2]);
  printf ("host: %s, %d work\n", first == second ? "one name" : "two names",
          works (first) + works (second));
  return 0;
}
