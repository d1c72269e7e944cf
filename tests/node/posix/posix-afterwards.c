/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nothing arrives late: no event after `close', and no SIGCHLD after `wait'.  */
#include <pthread.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>
#include "check.h"
#include "status_of.h"

enum { ROUNDS = 20, PAUSE_US = 10000 };
enum { OF_CLOSED, OF_OPEN }; /* data of events */

/* Returns how many events of closed descriptors come before one of an open descriptor.  */
static void *
count_stale_events (void *epoll)
{
  struct epoll_event event;
  long stale = 0;

  while (epoll_wait (*(int *)epoll, &event, 1, -1) != 1 || event.data.u32 == OF_CLOSED)
    stale++;
  return (void *)stale;
}

static void
test_closed_descriptors (void)
{
  int epoll = epoll_create1 (0), ends[2];
  pthread_t thread;
  void *stale;

  pthread_create (&thread, NULL, count_stale_events, &epoll);
  for (int round = 0; round <= ROUNDS; round++)
    {
      struct epoll_event event = { EPOLLIN, { .u32 = round < ROUNDS ? OF_CLOSED : OF_OPEN } };

      socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
      epoll_ctl (epoll, EPOLL_CTL_ADD, ends[0], &event);
      usleep (PAUSE_US);
      if (event.data.u32 == OF_CLOSED)
        close (ends[0]);
      send (ends[1], "", 1, MSG_NOSIGNAL);
      close (ends[1]);
    }
  pthread_join (thread, &stale);
  check (!stale, "a descriptor gives no event after its close", "%ld", (long)stale);
}

static pid_t
short_child (void)
{
  pid_t child = fork ();

  if (child == 0)
    _exit (0);
  return child;
}

static bool
child_signal_is_pending (void)
{
  sigset_t pending;

  return sigpending (&pending) == 0 && sigismember (&pending, SIGCHLD);
}

static void
test_child_signals (void)
{
  int stale = 0, missing = 0;
  sigset_t set;

  sigemptyset (&set);
  sigaddset (&set, SIGCHLD);
  for (int round = 0; round < ROUNDS; round++)
    {
      status_of (short_child ());
      sigprocmask (SIG_BLOCK, &set, NULL);
      usleep (PAUSE_US);
      stale += sigtimedwait (&set, NULL, &(struct timespec){}) == SIGCHLD;
      waitid (P_PID, short_child (), &(siginfo_t){ 0 }, WEXITED | WNOWAIT);
      missing += !child_signal_is_pending ();
      wait (NULL);
      sigprocmask (SIG_UNBLOCK, &set, NULL);
    }
  check (!stale, "an ignored SIGCHLD is gone when wait returns", "%d were not", stale);
  check (!missing, "a blocked one is pending then, also with WNOWAIT", "%d were not", missing);
}

int
main (void)
{
  alarm (60);
  test_closed_descriptors ();
  test_child_signals ();
  return check_result ("posix-afterwards");
}
