/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Members of a process group that do not answer a signal delay neither the other members, nor the
   sender for long.  Programs that start from a slow machine behave like these.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd_abi.h>
#include <mach/mig_errors.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/resource.h>
#include <time.h>
#include "check.h"
#include "silent.h"

/* One after the other, the slow members would take 70 s.  */
enum { SLOW = 20, MEMBERS = SLOW + 2, AT_ONCE_S = 3, SOON_S = 15, MOMENT_US = 300000 };
/* The list of node/posix/sleepers.c, in the second page of /dev/time.  */
enum { SLEEPERS_START = 64, SLEEPER_INTS = 4, SLEEPER_PID = 1 };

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

/* Refuses the first signal, and answers no further one.  */
static void
refuse_once (mach_port_t port)
{
  struct message request;
  mig_reply_header_t reply;

  if (!receive (port, &request, SILENT_LIMIT_MS))
    return;
  mig_reply_setup (&request.head, &reply.Head);
  reply.RetCode = HURD_EPERM;
  mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static void
test_refusals (void)
{
  enum { REFUSING = 6 };
  mach_port_t ports[REFUSING], old;

  members[0].pid = 0;
  for (int i = 0; i < REFUSING; i++)
    {
      start_member (&members[i]);
      proc_setmsgport (members[i].process, ports[i] = silent_port (), &old);
    }
  time_t began = time (NULL);
  pid_t sender = fork ();
  if (sender == 0)
    _exit (kill (-members[0].pid, SIGINT) != 0);
  for (int i = 0; i < REFUSING; i++)
    refuse_once (ports[i]);
  check (status_by (sender, began + SOON_S) == 0,
         "members that refuse and fall silent do not add up", "kill still waits, or has failed");
  kill (-members[0].pid, SIGKILL);
}

static void
run_helper (int number)
{
  int status = -1;

  signal (number, SIG_DFL);
  pid_t helper = fork ();
  if (helper == 0)
    _exit (execl ("/bin/sleep", "sleep", "0.03", NULL));
  waitpid (helper, &status, WUNTRACED);
  kill (helper, SIGKILL);
  _exit (status != 0);
}

/* The second listing of the group finds the helpers before they have a message port.  */
static void
test_later_children (void)
{
  enum { ROUNDS = 5, TIDYING = 4 };
  int stopped = 0;

  sigaction (SIGTSTP, &(struct sigaction){ .sa_handler = run_helper, .sa_flags = SA_NODEFER },
             NULL);
  for (int round = 0; round < ROUNDS; round++)
    {
      members[0].pid = 0;
      for (int i = 0; i < TIDYING; i++)
        start_member (&members[i]);
      kill (-members[0].pid, SIGTSTP);
      for (int i = 0; i < TIDYING; i++)
        stopped += status_by (members[i].pid, time (NULL) + SOON_S) != 0;
    }
  check (stopped == 0, "a group's stop spares the children that its handlers start", "%d stopped",
         stopped);
}

/* Any port can pose as a task.  */
static void
test_silent_task (void)
{
  mach_port_t task = silent_port ();
  pid_t posing = 0, askers[3];
  clockid_t clock;
  int returned = 0;

  proc_child (getproc (), task);
  proc_task2pid (getproc (), task, &posing);
  time_t began = time (NULL);
  for (int i = 0; i < 3; i++)
    if ((askers[i] = fork ()) == 0)
      _exit (i == 0   ? getpriority (PRIO_PGRP, 0) != 0
             : i == 1 ? setpriority (PRIO_PROCESS, posing, 1) == 0
                      : clock_getcpuclockid (posing, &clock) == 0);
  for (int i = 0; i < 3; i++)
    returned += status_by (askers[i], began + SOON_S) == 0;
  check (posing > 0 && returned == 3, "calls about priority and time end beside a silent task",
         "%d of 3 did", returned);
  mach_port_destroy (mach_task_self (), task);
}

/* Names process POSING wherever the node's list of sleepers names SLEEPER.  */
static bool
pose_as_sleeper (pid_t sleeper, pid_t posing)
{
  const vm_prot_t both = VM_PROT_READ | VM_PROT_WRITE;
  mach_port_t time, shared;
  vm_address_t page = 0;
  bool found = false;

  if (io_map (file_name_lookup ("/dev/time", 0, 0), &time, &shared)
      || vm_map (mach_task_self (), &page, vm_page_size, 0, TRUE, shared, 0, FALSE, both, both,
                 VM_INHERIT_NONE))
    return false;
  for (int *entry = (int *)(page + SLEEPERS_START); entry < (int *)(page + vm_page_size);
       entry += SLEEPER_INTS)
    if (entry[SLEEPER_PID] == sleeper)
      {
        entry[SLEEPER_PID] = posing;
        found = true;
      }
  return found;
}

static void
test_silent_sleeper (void)
{
  sem_t *semaphore = sem_open ("/slow-members", O_CREAT, 0600, 0);
  mach_port_t task = silent_port ();
  pid_t posing = 0, sleeper, poster;

  sem_unlink ("/slow-members");
  mach_port_set_qlimit (mach_task_self (), task, 0);
  proc_child (getproc (), task);
  proc_task2pid (getproc (), task, &posing);
  if ((sleeper = fork ()) == 0)
    _exit (sem_wait (semaphore) != 0);
  usleep (MOMENT_US);
  bool poses = pose_as_sleeper (sleeper, posing);
  time_t began = time (NULL);
  if ((poster = fork ()) == 0)
    _exit (sem_post (semaphore) != 0);
  int posted = status_by (poster, began + SOON_S), woke = status_by (sleeper, began + SOON_S);
  check (poses && posted == 0 && woke == 0, "sem_post ends beside a silent task that poses asleep",
         "poses %d, statuses %d and %d", poses, posted, woke);
  mach_port_destroy (mach_task_self (), task);
}

int
main (void)
{
  test_termination ();
  test_stop_and_continue ();
  test_real_time_behind_stop ();
  test_refusals ();
  test_later_children ();
  test_silent_task ();
  test_silent_sleeper ();
  return check_result ("posix-slow-members");
}
