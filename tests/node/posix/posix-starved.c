/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Signals reach a thread that has just computed and now sleeps, while new threads keep the machine
   busy.  Such a thread has a low priority, but must run in order to leave the kernel.
   Nor does a signal wait for the process's own busy threads.  */
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include "busy_loops.h"
#include "check.h"
#include "silent.h"

enum { COMPUTE_S = 2, CROWD_THREADS = 12, REST_US = 200000, HANDLED = 7 };

enum way { BY_SIGKILL, BY_SIGTERM, BY_HANDLER, BY_OTHER_THREAD, WAYS };

static const struct
{
  int signal, status;
  const char *name;
} ways[WAYS] = {
  [BY_SIGKILL]
  = { SIGKILL, SIGKILL, "SIGKILL ends a process that has computed, on a busy machine" },
  [BY_SIGTERM] = { SIGTERM, SIGTERM, "so does SIGTERM" },
  [BY_HANDLER] = { SIGINT, HANDLED << 8, "its handler runs" },
  [BY_OTHER_THREAD] = { SIGUSR1, HANDLED << 8, "another of its threads can exit" },
};

static void
end (int signal)
{
  _exit (HANDLED);
}

static void *
exit_on_order (void *orders)
{
  int signal;

  sigwait (orders, &signal);
  _exit (HANDLED);
}

static volatile sig_atomic_t has_computed;

static void
end_computing (int signal)
{
  has_computed = true;
}

[[noreturn]] static void
compute_and_sleep (int ready)
{
  sigset_t orders;

  sigemptyset (&orders);
  sigaddset (&orders, SIGUSR1);
  sigprocmask (SIG_BLOCK, &orders, NULL);
  start_thread (exit_on_order, &orders);
  signal (SIGINT, end);
  signal (SIGALRM, end_computing);
  alarm (COMPUTE_S);
  while (!has_computed)
    continue;
  close (ready);
  for (;;)
    sleep (1000);
}

static void *
compute (void *unused)
{
  for (;;)
    continue;
  return NULL;
}

/* Computing costs more priority if many threads wait for the processor.  */
static pid_t
start_crowd (void)
{
  pid_t pid = fork ();

  if (pid != 0)
    return pid;
  for (int i = 0; i < CROWD_THREADS; i++)
    start_thread (compute, NULL);
  nice (NZERO);
  _exit (pause ());
}

/* musl's lock of the thread list.  Each start and end of a thread takes it.  */
void __tl_lock (void), __tl_unlock (void);

/* Frees the lock only for moments, as threads do that keep starting threads.  */
[[noreturn]] static void
crowd_list (int *turns)
{
  ualarm (REST_US, 0);
  __tl_lock ();
  for (usleep (2 * REST_US);; sched_yield ())
    {
      __tl_unlock ();
      __tl_lock ();
      ++*turns;
    }
}

static void
test_crowded_list (void)
{
  enum { TURNS_MAX = 5 };
  int *turns = mmap (NULL, sizeof (int), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pid_t child = fork ();

  if (child == 0)
    crowd_list (turns);
  int status = status_in_time (child);
  check (status == SIGALRM && *turns < TURNS_MAX,
         "a signal goes first at the lock of the thread list", "status %d, %d turns", status,
         *turns);
  if (status == -1)
    kill_and_wait (child);
}

int
main (void)
{
  pid_t crowd = start_crowd (), pids[WAYS], loops[BUSY_LOOPS];
  int ready[2];
  char byte;

  pipe (ready);
  for (enum way way = 0; way < WAYS; way++)
    if ((pids[way] = fork ()) == 0)
      compute_and_sleep (ready[1]);
  close (ready[1]);
  read (ready[0], &byte, 1);
  kill_and_wait (crowd);
  usleep (REST_US); /* until all sleep */
  start_busy_loops (loops);
  usleep (REST_US);
  /* kill may wait for its receiver, and the others would rest meanwhile.  */
  for (enum way way = 0; way < WAYS; way++)
    if (fork () == 0)
      _exit (kill (pids[way], ways[way].signal));
  for (enum way way = 0; way < WAYS; way++)
    {
      int status = status_in_time (pids[way]);

      check (status == ways[way].status, ways[way].name, "status %d; -1 means that it lives",
             status);
    }
  end_busy_loops (loops);
  test_crowded_list ();
  return check_result ("posix-starved");
}
