/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A process can be stopped, continued or ended at any moment.  Each test tries many moments.  */
#define _GNU_SOURCE
#include <hurd/process_identity.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"

enum { ROUNDS = 60, YIELDS_MAX = 20, LOOK_US = 1000, LOOKS_MAX = 1000, ASKING_S = 4 };

static volatile struct
{
  unsigned steps, failures;
  bool is_continued;
} *seen;

static void
ignore (int number)
{
}

static void
await_child (pid_t child)
{
  int status = -1;

  seen->failures += child < 0 || waitpid (child, &status, 0) != child || status != 0;
}

static void
step_fork (void)
{
  pid_t child = fork ();

  if (child == 0)
    _exit (0);
  await_child (child);
}

static void
step_vfork (void)
{
  pid_t child = vfork ();

  if (child == 0)
    _exit (execl ("/bin/true", "true", NULL));
  await_child (child);
}

static void
let_others_run (void)
{
  for (int left = rand () % YIELDS_MAX; left > 0; left--)
    sched_yield ();
}

static bool
makes_progress (unsigned steps_before)
{
  unsigned wanted = steps_before + 2;

  for (int looks = 0; seen->steps < wanted && looks < LOOKS_MAX; looks++)
    usleep (LOOK_US);
  let_others_run ();
  return seen->steps >= wanted;
}

/* Starts a process group that repeats STEP.  */
static pid_t
start (void (*step) (void))
{
  unsigned steps = seen->steps;
  pid_t child = fork ();

  if (child == 0)
    {
      setpgid (0, 0);
      for (signal (SIGCHLD, ignore);; seen->steps++)
        step ();
    }
  makes_progress (steps);
  return child;
}

static void
test_stop_in_vfork (void)
{
  pid_t group = start (step_vfork);
  int round = 0;

  while (round < ROUNDS && kill (-group, SIGSTOP) == 0 && kill (-group, SIGCONT) == 0
         && makes_progress (seen->steps))
    round++;
  check (round == ROUNDS, "a group continues after a stop in vfork", "no progress in round %d",
         round);
  kill (-group, SIGKILL);
  status_in_time (group);
}

static void
step_empty_vfork (void)
{
  pid_t child = vfork ();

  if (child == 0)
    _exit (0);
  await_child (child);
}

/* The process server sends a stop for a member that was busy, and does not wait for an answer.  */
static void
test_kept_stop_in_vfork (void)
{
  pid_t parent = start (step_empty_vfork);
  int round = 0;

  do
    {
      proc_keep_signal (getproc (), parent, false, SIGSTOP, SI_USER, 0, 0, 0, 0);
      kill (parent, SIGCONT);
    }
  while (makes_progress (seen->steps + 2) && ++round < 4 * ROUNDS);
  check (round == 4 * ROUNDS, "vfork keeps the order of a stop and SIGCONT", "round %d", round);
  kill (parent, SIGKILL);
  status_in_time (parent);
}

static void
step_exec (void)
{
  execl ("/tests/posix-moments", "posix-moments", "again", NULL);
}

static void
test_priority_in_exec (void)
{
  pid_t child = fork ();
  int failures = 0;
  clockid_t clock;

  if (child == 0)
    step_exec ();
  for (time_t until = time (NULL) + ASKING_S; time (NULL) < until;)
    failures += (getpriority (PRIO_PROCESS, child) != 0)
                + (setpriority (PRIO_PROCESS, child, 0) != 0)
                + (clock_getcpuclockid (child, &clock) != 0);
  check (failures == 0, "a process has a priority and a clock during its exec", "%d failures",
         failures);
  kill (child, SIGKILL);
  status_in_time (child);
}

static bool stops;

typeof (mach_port_insert_right) __real_mach_port_insert_right, __wrap_mach_port_insert_right;

/* The C library calls this when a thread has taken a stop.  The parent sends SIGCONT just then.  */
kern_return_t
__wrap_mach_port_insert_right (task_t task, mach_port_t name, mach_port_t right,
                               mach_msg_type_name_t type)
{
  for (; stops && !seen->is_continued; seen->steps++)
    sched_yield ();
  return __real_mach_port_insert_right (task, name, right, type);
}

static void
stop_and_exit (void)
{
  stops = true;
  _exit (raise (SIGTSTP));
}

static void
test_overtaken_stop (void)
{
  pid_t child = start (stop_and_exit);
  int status = -1;

  kill (child, SIGCONT);
  seen->is_continued = true;
  waitpid (child, &status, WUNTRACED);
  check (status == 0, "SIGCONT cancels a stop that is under way", "status %#x", status);
}

/* Returns whether SIGKILL has ended the group in each round.  */
static bool
can_be_killed (void (*step) (void))
{
  for (int round = 0; round < ROUNDS; round++)
    {
      pid_t group = start (step);

      if (kill (-group, SIGKILL) != 0 || status_in_time (group) != SIGKILL)
        return false;
    }
  return true;
}

static void *
interrupt_main (void *unused)
{
  for (;; seen->steps++)
    {
      kill (getpid (), SIGCHLD);
      sched_yield ();
    }
  return NULL;
}

static void
be_interrupted (void)
{
  sem_t never;

  sem_init (&never, 0, 0);
  pthread_create (&(pthread_t){ 0 }, NULL, interrupt_main, NULL);
  for (;;)
    sem_wait (&never);
}

static void *
exit_soon (void *unused)
{
  makes_progress (seen->steps);
  _exit (getpid () % 2 ? execl ("/bin/true", "true", NULL) : 0);
}

static void
exit_beside_interrupts (void)
{
  pthread_create (&(pthread_t){ 0 }, NULL, exit_soon, NULL);
  be_interrupted ();
}

static void
test_exit (void)
{
  int round = 0;

  while (round < ROUNDS && status_in_time (start (exit_beside_interrupts)) == 0)
    round++;
  check (round == ROUNDS, "a thread can exit or exec while another one is interrupted", "round %d",
         round);
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    step_exec ();
  setlinebuf (stdout);
  seen = mmap (NULL, sizeof *seen, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  test_overtaken_stop ();
  test_stop_in_vfork ();
  test_kept_stop_in_vfork ();
  check (can_be_killed (step_fork), "SIGKILL ends a process that gets SIGCHLD", "it stays");
  check (seen->failures == 0, "a stopped or killed group sees no failures", "%u", seen->failures);
  check (can_be_killed (be_interrupted), "SIGKILL ends a thread that interrupts another",
         "it stays");
  test_exit ();
  test_priority_in_exec ();
  return check_result ("posix-moments");
}
