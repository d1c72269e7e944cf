/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A wake-up or a signal reaches the thread that waits for it, whatever others do meanwhile.  */
#define _GNU_SOURCE
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include "check.h"
#include "status_of.h"
#include "tasks.h"

enum { PAUSE_US = 50000, LIMIT_S = 3, ROUNDS = 80, TICK_US = 10000 };

static struct timespec
date_in (long us)
{
  struct timespec now;

  clock_gettime (CLOCK_REALTIME, &now);
  long ns = now.tv_nsec + us * 1000;
  return (struct timespec){ now.tv_sec + ns / 1000000000, ns % 1000000000 };
}

static void *
wait_briefly (void *semaphore)
{
  struct timespec end = date_in (3 * TICK_US);

  if (sem_timedwait (semaphore, &end) == 0)
    sem_post (semaphore);
  return NULL;
}

static void *
wait_for_ever (void *semaphore)
{
  usleep (TICK_US);
  sem_wait (semaphore);
  return NULL;
}

/* The post comes when the first waiter's time is over, but before that thread has run.  */
static bool
second_waiter_is_woken (long post_us)
{
  static sem_t semaphore;
  struct timespec post = date_in (post_us), limit = date_in (LIMIT_S * 1000000);
  pthread_t first, second;

  sem_init (&semaphore, 0, 0);
  pthread_create (&first, NULL, wait_briefly, &semaphore);
  pthread_create (&second, NULL, wait_for_ever, &semaphore);
  clock_nanosleep (CLOCK_REALTIME, TIMER_ABSTIME, &post, NULL);
  sem_post (&semaphore);
  pthread_join (first, NULL);
  return pthread_timedjoin_np (second, NULL, &limit) == 0;
}

static void
test_timed_out_waiter (void)
{
  int round = 0;

  while (round < ROUNDS && second_waiter_is_woken (3 * TICK_US + round % 4 * TICK_US / 4))
    round++;
  check (round == ROUNDS, "a waiter that times out swallows no wake-up", "round %d", round);
}

static sigset_t
block (int signal)
{
  sigset_t set;

  sigemptyset (&set);
  sigaddset (&set, signal);
  pthread_sigmask (SIG_BLOCK, &set, NULL);
  return set;
}

/* The child needs the socket server to make the inherited descriptor its own.  */
static void
test_inherited_signalfd (void)
{
  sigset_t set = block (SIGUSR1);
  struct pollfd watched = { signalfd (-1, &set, 0), POLLIN };
  task_t server = task_of ("/hurd/pflocal");

  task_suspend (server);
  pid_t child = fork ();
  if (child == 0)
    _exit (poll (&watched, 1, LIMIT_S * 1000) != 1);
  usleep (PAUSE_US);
  kill (child, SIGUSR1);
  task_resume (server);
  check (status_of (child) == 0, "a signalfd shows a signal that came during fork", "it does not");
  close (watched.fd);
}

static void *
poll_unblocked (void *unused)
{
  sigset_t none;

  sigemptyset (&none);
  ppoll (NULL, 0, &(struct timespec){}, &none);
  return NULL;
}

static void
test_other_threads_mask (void)
{
  sigset_t set = block (SIGURG);
  pthread_t thread;

  raise (SIGURG);
  pthread_create (&thread, NULL, poll_unblocked, NULL);
  pthread_join (thread, NULL);
  check (sigtimedwait (&set, NULL, &(struct timespec){}) == SIGURG,
         "one thread's mask discards no signal of another thread", "it is gone");
}

int
main (void)
{
  alarm (60);
  test_inherited_signalfd ();
  test_other_threads_mask ();
  test_timed_out_waiter ();
  return check_result ("posix-wake-ups");
}
