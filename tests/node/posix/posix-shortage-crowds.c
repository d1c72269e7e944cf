/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Many small programs take all memory of the machine together.  Some of them are ended.  */
#define _GNU_SOURCE
#include <hurd/process.h>
#include "shortage.h"

enum {
  LAST_PERCENT = 12, /* with less free memory, any program can be ended */
  SMALL_PROGRAMS_MAX = 400,
  STAMPEDE_PROGRAMS = 40,
  STAMPEDE_PIECES = 16,
};

/* Forks a process group of its own.  In a large group, the parent would pause after init has ended
   a child.  */
static pid_t
fork_group (void)
{
  pid_t pid = fork ();

  if (pid > 0)
    setpgid (pid, pid);
  return pid;
}

/* Starts small programs until one is ended.  */
static void
test_many_small (const char *name)
{
  int status = 0, ready[2];
  pid_t pids[SMALL_PROGRAMS_MAX], ended = 0;
  unsigned count = 0;

  while (ended == 0 && count < SMALL_PROGRAMS_MAX && pipe (ready) == 0)
    {
      if ((pids[count++] = fork_group ()) == 0)
        {
          for (int pieces = count == 1 ? 3 : 2; pieces > 0; pieces--)
            take_piece ();
          close (ready[1]);
          pause ();
        }
      close (ready[1]);
      read (ready[0], &status, 1);
      close (ready[0]);
      ended = waitpid (-1, &status, WNOHANG);
    }
  check (ended > 0 && status == SIGKILL, name, "%u live", count);
  check (ended != pids[0] && waitpid (pids[0], NULL, WNOHANG) == 0,
         "... but not the oldest, which is a little larger", "%u live", count);
  while (count-- > 0)
    if (pids[count] > 0 && pids[count] != ended && kill (pids[count], SIGKILL) == 0)
      waitpid (pids[count], NULL, 0);
}

/* The programs take the last page before init has ended enough of them.  The kernel cannot stop
   those that then wait for a page.  */
static void
test_stampede (void)
{
  int start[2], status;
  unsigned killed = 0, finished = 0;

  pipe (start);
  for (int i = 0; i < STAMPEDE_PROGRAMS; i++)
    if (fork_group () == 0)
      {
        close (start[1]);
        read (start[0], &status, 1);
        for (int pieces = 0; pieces < STAMPEDE_PIECES; pieces++)
          take_piece ();
        _exit (0);
      }
  close (start[0]);
  close (start[1]);
  for (; wait (&status) > 0; finished += status == 0)
    killed += status == SIGKILL;
  check (killed > 0 && killed + finished == STAMPEDE_PROGRAMS,
         "programs that all wait for a free page are ended", "%u killed, %u finished", killed,
         finished);
}

/* The important program is the largest, but the others have more together.  */
static void
test_important (void)
{
  struct sysinfo now;
  pid_t important = fork ();

  if (important == 0)
    {
      proc_mark_important (getproc ());
      sysinfo (&now);
      for (long bytes = (now.freeram - now.totalram / 100 * LAST_PERCENT) / 3; bytes > 0;
           bytes -= PIECE_BYTES)
        take_piece ();
      _exit (raise (SIGSTOP));
    }
  waitpid (important, NULL, WUNTRACED);
  test_many_small ("smaller programs are ended before an important one");
  check (kill (important, SIGCONT) == 0 && status_in_time (important) == 0, "... and that goes on",
         "it has ended");
}

int
main (void)
{
  test_important ();
  int disk = fill_root_disk ();
  test_many_small ("one of many small programs is ended beside a full disk");
  test_stampede ();
  close (disk);
  return check_result ("posix-shortage-crowds");
}
