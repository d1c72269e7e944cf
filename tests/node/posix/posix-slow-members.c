/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Members of a process group that do not answer a signal delay neither the other members, nor the
   sender for long.  Programs that start from a slow machine behave like these.  */
#define _GNU_SOURCE
#include <hurd/process.h>
#include <signal.h>
#include <time.h>
#include "check.h"
#include "silent.h"

/* One after the other, the slow members would take 70 s.  */
enum { SLOW = 20, MEMBERS = SLOW + 2, AT_ONCE_S = 3, SOON_S = 15, MOMENT_US = 300000 };

static struct member
{
  pid_t pid;
  mach_port_t process, messages;
} members[MEMBERS];

static void
start_member (struct member *member)
{
  member->pid = fork ();
  while (member->pid == 0)
    pause ();
  setpgid (member->pid, members[0].pid);
  proc_pid2proc (getproc (), member->pid, &member->process);
  proc_getmsgport (getproc (), member->pid, &member->messages);
}

/* Returns the status of CHILD, or -1 if it has not ended at the time UNTIL.  */
static int
status_by (pid_t child, time_t until)
{
  int status = -1;

  while (waitpid (child, &status, WNOHANG) == 0 && time (NULL) <= until)
    usleep (SILENT_LOOK_MS * 1000);
  return status;
}

static void
test_termination (void)
{
  mach_port_t old;
  int ended = 0;

  for (int i = 0; i < MEMBERS; i++)
    start_member (&members[i]);
  /* Odd members have no message port yet, and even ones do not answer.  */
  for (int i = 1; i <= SLOW; i++)
    proc_setmsgport (members[i].process, i % 2 ? MACH_PORT_NULL : silent_port (), &old);
  time_t began = time (NULL);
  pid_t sender = fork ();
  if (sender == 0)
    _exit (kill (-members[0].pid, SIGTERM) != 0);
  check (status_by (members[0].pid, began + AT_ONCE_S) == SIGTERM
             && status_by (members[MEMBERS - 1].pid, began + AT_ONCE_S) == SIGTERM,
         "a group's ready members get a signal at once", "one still runs");
  check (status_by (sender, began + SOON_S) == 0, "kill waits for the slow ones together",
         "it still waits, or has failed");

  for (int i = 1; i <= SLOW; i += 2)
    proc_setmsgport (members[i].process, members[i].messages, &old);
  for (int i = 1; i <= SLOW; i += 2)
    ended += status_by (members[i].pid, began + 2 * SOON_S) == SIGTERM;
  check (ended == SLOW / 2, "a member gets the signal when it has a port", "%d have ended", ended);
  kill (-members[0].pid, SIGKILL);
}

/* The stop's sender still waits for a silent member when the starting one gets its port.  */
static void
test_stop_and_continue (void)
{
  struct member *silent = &members[0], *starting = &members[1];
  mach_port_t old;

  silent->pid = 0;
  start_member (silent);
  start_member (starting);
  proc_setmsgport (silent->process, silent_port (), &old);
  proc_setmsgport (starting->process, MACH_PORT_NULL, &old);
  pid_t sender = fork ();
  if (sender == 0)
    _exit (kill (-silent->pid, SIGSTOP) != 0);
  sleep (1);
  proc_setmsgport (starting->process, starting->messages, &old);
  kill (starting->pid, SIGCONT);
  status_by (sender, time (NULL) + SOON_S);
  kill (starting->pid, SIGTERM);
  check (status_by (starting->pid, time (NULL) + AT_ONCE_S) == SIGTERM,
         "a group's stop does not come after a later SIGCONT", "the member is stopped");
  kill (-silent->pid, SIGKILL);
}

/* The process server keeps the stop until the member has a port.  */
static void
test_real_time_behind_stop (void)
{
  struct member *starting = &members[0];
  mach_port_t old;

  starting->pid = 0;
  start_member (starting);
  proc_setmsgport (starting->process, MACH_PORT_NULL, &old);
  kill (-starting->pid, SIGSTOP);
  pid_t sender = fork ();
  if (sender == 0)
    _exit (kill (starting->pid, SIGRTMIN) != 0);
  usleep (MOMENT_US);
  proc_setmsgport (starting->process, starting->messages, &old);
  check (status_by (sender, time (NULL) + SOON_S) == 0, "a real-time signal waits behind a stop",
         "it was refused");
  kill (starting->pid, SIGKILL);
}

int
main (void)
{
  test_termination ();
  test_stop_and_continue ();
  test_real_time_behind_stop ();
  return check_result ("posix-slow-members");
}
