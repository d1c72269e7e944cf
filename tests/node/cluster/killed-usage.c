/* SPDX-License-Identifier: GPL-2.0-or-later */
/* killed-usage: a child uses processor time and memory, and ends by SIGKILL.  Prints "counted" if
   wait4 reports both.  */
#define _GNU_SOURCE
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { USED_US = 100000, USED_KIB = 2048, US_PER_SECOND = 1000000 };

static void
use_and_wait (int done)
{
  static volatile char memory[USED_KIB * 1024];

  memset ((char *)memory, 1, sizeof memory);
  while (clock () < USED_US) /* POSIX: a clock_t is a microsecond */
    ;
  close (done);
  for (;;)
    pause ();
}

int
main (void)
{
  struct rusage used;
  int done[2];
  pid_t child;
  long us;

  if (pipe (done) != 0 || (child = fork ()) < 0)
    return 1;
  if (child == 0)
    use_and_wait (done[1]);
  close (done[1]);
  if (read (done[0], &(char){ 0 }, 1) != 0 || kill (child, SIGKILL) != 0
      || wait4 (child, NULL, 0, &used) != child)
    return 1;
  us = (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * US_PER_SECOND + used.ru_utime.tv_usec
       + used.ru_stime.tv_usec;
  if (us >= USED_US && used.ru_maxrss >= USED_KIB)
    puts ("counted");
  else
    printf ("%ld us, %ld KiB\n", us, used.ru_maxrss);
  return 0;
}
