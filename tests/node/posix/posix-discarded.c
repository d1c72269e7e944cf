/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A signal can be discarded after it has woken its thread.  No handler runs then, so the thread's
   wait goes on, and keeps its time limit.  */
#define _GNU_SOURCE
#include <poll.h>
#include <signal.h>
#include <sys/msg.h>
#include <sys/select.h>
#include <time.h>
#include "check.h"
#include "silent.h"

enum { LIMIT_MS = 300, PAUSE_US = 20000, DISCARDS_MIN = 5, NS_PER_MS = 1000000 };

static pthread_t waiter;
static thread_t waiter_port;
static struct pollfd empty = { .events = POLLIN };
static int queue;
static volatile int discards, handled;
static volatile bool is_endless; /* only a handler ends the wait */

static void
handle (int number)
{
  handled++;
}

static bool
waiter_rests (void)
{
  struct thread_basic_info info = {};

  thread_info (waiter_port, THREAD_BASIC_INFO, (thread_info_t)&info,
               &(unsigned){ THREAD_BASIC_INFO_COUNT });
  return info.run_state == TH_STATE_WAITING;
}

/* Goes on for ever, so a wait whose limit begins anew never ends.  */
static void *
disturb (void *unused)
{
  for (;;)
    {
      usleep (PAUSE_US);
      if (!waiter_rests ())
        continue;
      signal (SIGUSR1, handle);
      thread_suspend (waiter_port);
      pthread_kill (waiter, SIGUSR1);
      if (!is_endless || discards < DISCARDS_MIN)
        signal (SIGUSR1, SIG_IGN);
      discards++;
      thread_resume (waiter_port);
    }
  return NULL;
}

static int
by_sleep (void)
{
  struct timespec time = { .tv_nsec = LIMIT_MS * NS_PER_MS };

  return nanosleep (&time, &time);
}

static int
by_poll (void)
{
  return poll (&empty, 1, LIMIT_MS);
}

static int
by_ppoll (void)
{
  return ppoll (&empty, 1, &(struct timespec){ .tv_nsec = LIMIT_MS * NS_PER_MS }, &(sigset_t){});
}

static int
by_select (void)
{
  return select (0, NULL, NULL, NULL, &(struct timeval){ .tv_usec = LIMIT_MS * 1000 });
}

static int
by_sigsuspend (void)
{
  return sigsuspend (&(sigset_t){});
}

static int
by_msgrcv (void)
{
  return msgrcv (queue, &(long){}, 0, 0, 0);
}

static long
now_ms (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / NS_PER_MS;
}

static bool
waits_rightly (int (*wait) (void))
{
  waiter = pthread_self ();
  waiter_port = mach_thread_self ();
  start_thread (disturb, NULL);
  if (is_endless)
    return wait () == -1 && handled > 0;
  /* A busy machine can end a wait before the other thread has run.  */
  while (discards < DISCARDS_MIN)
    {
      const long begun_ms = now_ms ();

      if (wait () != 0 || now_ms () < begun_ms + LIMIT_MS)
        return false;
    }
  return true;
}

static void
test_wait (int (*wait) (void), const char *name)
{
  pid_t child = fork ();

  if (child == 0)
    _exit (!waits_rightly (wait));
  int status = status_in_time (child);
  check (status == 0, name, "status %#x", status);
  if (status == -1)
    kill (child, SIGKILL);
}

int
main (void)
{
  int ends[2];

  if (pipe (ends) != 0 || (queue = msgget (IPC_PRIVATE, 0600)) < 0)
    return 1;
  empty.fd = ends[0];
  test_wait (by_sleep, "a discarded signal neither ends nor prolongs a sleep");
  test_wait (by_poll, "... nor poll");
  test_wait (by_ppoll, "... nor ppoll");
  test_wait (by_select, "... nor select");
  is_endless = true;
  test_wait (pause, "only a handler ends pause");
  test_wait (by_sigsuspend, "... and sigsuspend");
  test_wait (by_msgrcv, "... and msgrcv");
  msgctl (queue, IPC_RMID, NULL);
  return check_result ("posix-discarded");
}
