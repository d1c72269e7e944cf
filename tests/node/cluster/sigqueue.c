/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sigqueue PID VALUE sends a real-time signal.  Without arguments, the program prints its pid, and
   then the value of the signal that it gets.  */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int
main (int argc, char **argv)
{
  siginfo_t info = {};
  sigset_t set;

  if (argc == 3)
    return sigqueue (atoi (argv[1]), SIGRTMIN, (union sigval){ atoi (argv[2]) }) != 0;
  sigemptyset (&set);
  sigaddset (&set, SIGRTMIN);
  sigprocmask (SIG_BLOCK, &set, NULL);
  dprintf (1, "%d\n", getpid ());
  sigtimedwait (&set, &info, &(struct timespec){ .tv_sec = 20 });
  dprintf (1, "value %d\n", info.si_value.sival_int);
  return 0;
}
