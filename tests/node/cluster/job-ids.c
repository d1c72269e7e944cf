/* SPDX-License-Identifier: GPL-2.0-or-later */
/* job-ids PID: prints the process group and the session of PID, or the error.  */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int
main (int argc, char **argv)
{
  pid_t group, session;

  if (argc != 2)
    return 2;
  if ((group = getpgid (atoi (argv[1]))) < 0 || (session = getsid (atoi (argv[1]))) < 0)
    puts (strerror (errno));
  else
    printf ("group %d, session %d\n", group, session);
  return 0;
}
