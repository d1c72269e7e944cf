/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests nice processes on a busy machine, and nice values that other processes set.  With an
   argument this program writes one byte and sleeps.  */
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/resource.h>
#include "busy_loops.h"
#include "check.h"
#include "kill_and_wait.h"
#include "silent.h"
#include "tasks.h"

#define SELF "/tests/posix-nice"

enum { NICE = 5, NICEST = PRIO_MAX - 1, SLEEPING_THREADS = 20, STARTS = 4 };
enum { REST_US = 200000 };

static void *
sleep_long (void *unused)
{
  sleep (1000);
  return NULL;
}

[[noreturn]] static void
be_sleeper (int ready)
{
  for (int i = 0; i < SLEEPING_THREADS; i++)
    start_thread (sleep_long, NULL);
  write (ready, "", 1);
  sleep_long (NULL);
  _exit (1);
}

enum origin { FORKED, SPAWNED, MADE_NICE_BY_ITSELF, MADE_NICE_BY_PARENT, ORIGINS };

/* Returns a child when it is about to sleep.  */
static pid_t
start_sleeper (enum origin origin)
{
  char ready_text[16], byte;
  int ready[2];
  pid_t pid;

  pipe (ready);
  sprintf (ready_text, "%d", ready[1]);
  if (origin == SPAWNED || origin == MADE_NICE_BY_PARENT)
    posix_spawn (&pid, SELF, NULL, NULL, (char *[]){ SELF, ready_text, NULL }, NULL);
  else if ((pid = fork ()) == 0)
    {
      if (origin == MADE_NICE_BY_ITSELF)
        nice (NICEST);
      be_sleeper (ready[1]);
    }
  if (origin == MADE_NICE_BY_PARENT)
    setpriority (PRIO_PROCESS, pid, NICEST);
  close (ready[1]);
  read (ready[0], &byte, 1);
  close (ready[0]);
  return pid;
}

static void
check_end (pid_t pid, int signal, const char *name)
{
  pid_t loops[BUSY_LOOPS];

  start_busy_loops (loops);
  usleep (REST_US);
  kill (pid, signal);
  int status = status_in_time (pid);
  end_busy_loops (loops);
  check (status == signal, name, "status %d; -1 means that it lives", status);
}

static void
test_starts (void)
{
  int kept = 0;

  nice (NICE);
  for (int i = 0; i < STARTS; i++)
    {
      usleep (REST_US); /* a rested parent runs before its child */
      pid_t pid = start_sleeper (MADE_NICE_BY_PARENT);

      kept += getpriority (PRIO_PROCESS, pid) == NICEST;
      kill_and_wait (pid);
    }
  nice (-NICE);
  check (kept == STARTS, "a program keeps the nice value that it gets while it starts", "%d did",
         kept);
}

static void
test_sleepers (void)
{
  pid_t sleepers[ORIGINS];

  for (enum origin origin = 0; origin < ORIGINS; origin++)
    {
      setpriority (PRIO_PROCESS, 0, origin <= SPAWNED ? NICEST : 0);
      sleepers[origin] = start_sleeper (origin);
    }
  usleep (REST_US);
  check_end (sleepers[MADE_NICE_BY_PARENT], SIGKILL,
             "SIGKILL ends a nice process on a busy machine");
  check_end (sleepers[MADE_NICE_BY_ITSELF], SIGTERM, "so does SIGTERM");
  check_end (sleepers[FORKED], SIGTERM, "... after a fork");
  check_end (sleepers[SPAWNED], SIGTERM, "... and after an exec");
}

static void
end_by_new_program (int signal)
{
  execl ("/bin/sh", "sh", "-c", "/bin/true; kill -USR1 $$", NULL);
}

static void
test_progress (void)
{
  sigaction (SIGUSR1,
             &(struct sigaction){ .sa_handler = end_by_new_program, .sa_flags = SA_NODEFER }, NULL);
  check_end (start_sleeper (MADE_NICE_BY_ITSELF), SIGUSR1,
             "a nice process handles a signal and runs programs on a busy machine");
}

/* Returns the priority of the first thread of TASK, or -1.  */
static int
first_priority (task_t task)
{
  struct thread_sched_info info = { .base_priority = -1 };
  unsigned size = THREAD_SCHED_INFO_COUNT, count = 0;
  thread_t *threads = NULL;

  if (task_threads (task, &threads, &count) == KERN_SUCCESS)
    thread_info (threads[0], THREAD_SCHED_INFO, (thread_info_t)&info, &size);
  return info.base_priority;
}

static void
test_servers (void)
{
  task_t server = task_of ("pflocal");
  int before = first_priority (server);

  setpriority (PRIO_USER, 0, 0);
  int after = first_priority (server);
  check (before >= 0 && after == before, "servers stay first when all of root's processes change",
         "priority %d, was %d", after, before);
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    be_sleeper (atoi (argv[1]));
  test_starts ();
  test_sleepers ();
  test_progress ();
  test_servers ();
  return check_result ("posix-nice");
}
