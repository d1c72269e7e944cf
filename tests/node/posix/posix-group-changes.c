/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Processes join and leave a group while it gets SIGSTOP.  A member stops, and the group's SIGCONT
   reaches each process that has stopped.  With the argument `leave' this program calls setsid and
   ends; with `stay' it then waits.  */
#define _GNU_SOURCE
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "kill_and_wait.h"

enum { ROUNDS = 12, LOOK_US = 10000, LOOKS_MAX = 1500 };

static const char self[] = "/tests/posix-group-changes";

static bool
stops (pid_t child)
{
  int status;

  for (int looks = 0; looks < LOOKS_MAX; looks++, usleep (LOOK_US))
    if (waitpid (child, &status, WUNTRACED | WNOHANG) == child)
      return WIFSTOPPED (status);
  return false;
}

/* Starts children that leave the group, and counts them.  */
[[noreturn]] static void
start_daemons (volatile unsigned *count, bool executes)
{
  for (setpgid (0, 0);; ++*count)
    {
      pid_t child = fork ();

      if (child == 0 && executes)
        execl (self, self, "leave", NULL);
      if (child == 0)
        _exit ((*count % 2 ? setsid () : setpgid (0, 0)) < 0);
      waitpid (child, NULL, 0);
    }
}

static void
test_leaving (bool executes, const char *name)
{
  volatile unsigned *count
      = mmap (NULL, sizeof *count, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pid_t job = fork ();
  int round = 0;

  if (job == 0)
    start_daemons (count, executes);
  setpgid (job, job);
  for (bool goes_on = true; goes_on && round < ROUNDS; round += goes_on)
    {
      usleep (round % 4 * LOOK_US);
      kill (-job, SIGSTOP);
      if (executes)
        kill (-job, SIGSTOP); /* the process server merges the two */
      usleep (15 * LOOK_US);  /* the exec ends */
      unsigned wanted = *count + 2;
      kill (-job, SIGCONT);
      for (int looks = 0; *count < wanted && looks < LOOKS_MAX; looks++)
        usleep (LOOK_US);
      goes_on = *count >= wanted;
    }
  check (round == ROUNDS, name, "in round %d", round);
  kill (-job, SIGKILL);
  waitpid (job, NULL, 0);
}

static void
test_joining (void)
{
  bool is_good = true;

  for (int round = 0; is_good && round < ROUNDS; round++)
    {
      pid_t child = fork ();

      if (child == 0)
        for (setpgid (0, 0);;)
          pause ();
      while (kill (-child, SIGSTOP) != 0)
        continue;
      is_good = stops (child);
      kill_and_wait (child);
    }
  check (is_good, "a process that has just joined the group stops", "it runs on");
}

/* The kernel can run the parent only after the child's exec, in all usual rounds.  The parent then
   rests, which raises its priority, and tries again.  */
static void
test_stop_during_exec (void)
{
  enum { USUAL_ROUNDS = 4 * ROUNDS, FURTHER_ROUNDS = 30 };
  pid_t leader = fork ();
  int joined[2], members = 0;
  bool is_good = pipe (joined) == 0;

  while (leader == 0)
    pause ();
  setpgid (leader, leader);
  for (int round = 0; is_good && round < USUAL_ROUNDS + (members ? 0 : FURTHER_ROUNDS); round++)
    {
      if (round >= USUAL_ROUNDS)
        sleep (1);
      pid_t child = fork ();

      if (child == 0)
        _exit (setpgid (0, leader) || write (joined[1], "", 1) != 1
               || execl (self, self, "stay", NULL));
      read (joined[0], &(char){}, 1);
      if (round % 2)
        usleep (LOOK_US / 2);
      kill (-leader, SIGSTOP);
      if (getpgid (child) == leader)
        {
          members++;
          is_good = stops (child) && getpgid (child) == leader;
        }
      kill_and_wait (child);
      kill (-leader, SIGCONT);
    }
  check (is_good && members > 0, "a stop during an exec comes before the new program's setsid",
         "%d stops have come in time", members);
  kill_and_wait (leader);
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    return setsid () < 0 || (strcmp (argv[1], "stay") == 0 && pause ());
  alarm (110);
  test_stop_during_exec ();
  test_leaving (false, "a group's stop does not keep a process that has left the group");
  test_leaving (true, "... nor do two stops during an exec");
  test_joining ();
  return check_result ("posix-group-changes");
}
