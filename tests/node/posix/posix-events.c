/* SPDX-License-Identifier: GPL-2.0-or-later */
/* eventfd, timerfd and epoll.  */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "tests/node/clock.h"

enum { WAIT_MS = 10000, MS = 1000000 };

/* Returns the number that FD gives, or -1.  */
static int64_t
take (int fd)
{
  uint64_t number;
  return read (fd, &number, sizeof number) == sizeof number ? (int64_t)number : -1;
}

static bool
add (int fd, uint64_t number)
{
  return write (fd, &number, sizeof number) == sizeof number;
}

static bool
is_ready (int fd, short events)
{
  struct pollfd wait = { .fd = fd, .events = events };
  return poll (&wait, 1, 0) == 1 && wait.revents & events;
}

static void
test_eventfd (void)
{
  int fd = eventfd (3, EFD_NONBLOCK), status = -1;
  char byte;
  check (add (fd, 4) && is_ready (fd, POLLIN) && take (fd) == 7, "eventfd", "errno %d", errno);
  check (take (fd) < 0 && errno == EAGAIN && !is_ready (fd, POLLIN), "... is empty", "errno %d",
         errno);
  check (add (fd, UINT64_MAX - 1) && !add (fd, 1) && errno == EAGAIN && !is_ready (fd, POLLOUT),
         "... is full", "errno %d", errno);
  check (!add (fd, UINT64_MAX) && errno == EINVAL && read (fd, &byte, 1) < 0 && errno == EINVAL,
         "... refuses other sizes", "errno %d", errno);
  take (fd);
  check (write (fd, (uint64_t[]){ 1, 2 }, 2 * sizeof (uint64_t)) < 0 && errno == EINVAL
             && !is_ready (fd, POLLIN),
         "... and a write of several numbers", "errno %d", errno);
  close (fd);
  fd = eventfd (2, EFD_SEMAPHORE);
  check (take (fd) == 1 && take (fd) == 1 && !is_ready (fd, POLLIN), "semaphore", "errno %d",
         errno);
  pid_t pid = fork ();
  if (pid == 0)
    _exit (take (fd) == 1 ? 5 : 6);
  usleep (20000);
  add (fd, 1);
  waitpid (pid, &status, 0);
  check (status == 5 << 8, "another process is woken", "status 0x%x", status);
  close (fd);
}

static void
test_timerfd (void)
{
  int fd = timerfd_create (CLOCK_MONOTONIC, 0);
  struct itimerspec time = { .it_value.tv_nsec = 50 * MS }, left;
  struct timespec now;
  long begin = now_ms ();
  check (timerfd_settime (fd, 0, &time, NULL) == 0 && !is_ready (fd, POLLIN) && take (fd) == 1
             && now_ms () - begin >= 49,
         "timerfd", "%ld ms, errno %d", now_ms () - begin, errno);
  time = (struct itimerspec){ { 0, 20 * MS }, { 0, 10 * MS } };
  timerfd_settime (fd, 0, &time, NULL);
  usleep (100000);
  int64_t times = take (fd);
  check (times >= 5 && take (fd) >= 1, "interval", "%ld times", (long)times);
  time = (struct itimerspec){ { 0, 0 }, { 1000, 0 } };
  timerfd_settime (fd, 0, &time, &left);
  check (left.it_interval.tv_nsec == 20 * MS && timerfd_gettime (fd, &left) == 0
             && left.it_value.tv_sec >= 900 && left.it_value.tv_sec <= 1000,
         "time-left", "%ld s", (long)left.it_value.tv_sec);
  clock_gettime (CLOCK_MONOTONIC, &now);
  time = (struct itimerspec){ .it_value = { now.tv_sec, now.tv_nsec + 1 } };
  timerfd_settime (fd, TFD_TIMER_ABSTIME, &time, NULL);
  check (poll (&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, WAIT_MS) == 1 && take (fd) == 1,
         "absolute-time", "errno %d", errno);
  check (timerfd_settime (0, 0, &time, NULL) < 0 && errno == EINVAL, "no-timer", "errno %d", errno);
  close (fd);
}

static int epoll;

static bool
watch (int operation, int fd, uint32_t events)
{
  return epoll_ctl (epoll, operation, fd, &(struct epoll_event){ events, { .fd = fd } }) == 0;
}

/* Returns the events of FD, the only one that is reported; 0 if there is none, and -1 if another
   one is reported.  */
static int
next (int fd, int timeout_ms)
{
  struct epoll_event events[4];
  int count = epoll_wait (epoll, events, 4, timeout_ms);
  return count == 0 ? 0 : count == 1 && events[0].data.fd == fd ? (int)events[0].events : -1;
}

static void *
watch_later (void *fd)
{
  usleep (50000);
  watch (EPOLL_CTL_ADD, *(int *)fd, EPOLLIN);
  return NULL;
}

static void
test_epoll (void)
{
  struct epoll_event events[4];
  int ends[2], others[2], file = open ("/tmp/events", O_CREAT | O_RDWR, 0600);
  char bytes[8];
  pthread_t thread;
  epoll = epoll_create1 (EPOLL_CLOEXEC);
  pipe (ends);
  pipe (others);
  check (watch (EPOLL_CTL_ADD, ends[0], EPOLLIN) && next (ends[0], 0) == 0, "nothing", "errno %d",
         errno);
  check (!watch (EPOLL_CTL_ADD, ends[0], EPOLLIN) && errno == EEXIST
             && !watch (EPOLL_CTL_MOD, others[0], EPOLLIN) && errno == ENOENT
             && !watch (EPOLL_CTL_ADD, file, EPOLLIN) && errno == EPERM,
         "errors", "errno %d", errno);
  write (ends[1], "ab", 2);
  check (next (ends[0], WAIT_MS) == EPOLLIN && next (ends[0], WAIT_MS) == EPOLLIN, "level", "once");
  watch (EPOLL_CTL_MOD, ends[0], EPOLLIN | EPOLLET);
  check (next (ends[0], WAIT_MS) == EPOLLIN && next (ends[0], 20) == 0, "edge", "twice");
  read (ends[0], bytes, 1);
  write (ends[1], "c", 1);
  check (next (ends[0], WAIT_MS) == EPOLLIN && next (ends[0], 0) == 0, "next-edge", "none");
  watch (EPOLL_CTL_MOD, ends[0], EPOLLIN | EPOLLONESHOT);
  check (next (ends[0], WAIT_MS) == EPOLLIN && next (ends[0], 0) == 0, "one-shot", "twice");
  watch (EPOLL_CTL_MOD, ends[0], EPOLLIN);
  watch (EPOLL_CTL_ADD, others[1], EPOLLOUT);
  check (epoll_wait (epoll, events, 4, WAIT_MS) == 2, "two-descriptors", "errno %d", errno);
  int first = epoll_wait (epoll, events, 1, 0) == 1 ? events[0].data.fd : -1;
  check (epoll_wait (epoll, events, 1, 0) == 1 && events[0].data.fd != first, "taking-turns",
         "always %d", first);
  close (others[1]);
  check (watch (EPOLL_CTL_DEL, ends[0], 0) && next (0, 0) == 0, "closed-and-removed", "errno %d",
         errno);
  pthread_create (&thread, NULL, watch_later, &ends[0]);
  check (next (ends[0], WAIT_MS) == EPOLLIN, "another-thread-adds", "errno %d", errno);
  pthread_join (thread, NULL);
  read (ends[0], bytes, sizeof bytes);
  close (ends[1]);
  check (next (ends[0], WAIT_MS) & EPOLLHUP, "hangup", "errno %d", errno);
  check (epoll_wait (file, events, 4, 0) < 0 && errno == EINVAL, "no-epoll", "errno %d", errno);
  close (file);
  close (epoll);
}

static void *
empty_and_fill (void *fd)
{
  usleep (50000);
  take (*(int *)fd);
  add (*(int *)fd, 1);
  return NULL;
}

static void
test_edge_of_another_thread (void)
{
  int fd = eventfd (1, EFD_NONBLOCK);
  pthread_t thread;
  epoll = epoll_create1 (0);
  watch (EPOLL_CTL_ADD, fd, EPOLLIN | EPOLLET);
  next (fd, WAIT_MS);
  pthread_create (&thread, NULL, empty_and_fill, &fd);
  check (next (fd, WAIT_MS) == EPOLLIN, "edge-after-another-thread's-read", "none");
  pthread_join (thread, NULL);
  close (fd);
  close (epoll);
}

static void *
wait_for_event (void *fd)
{
  return (void *)(long)next (*(int *)fd, WAIT_MS);
}

static void
test_close_during_wait (void)
{
  int closed[2], replaced[2], last = eventfd (0, 0);
  pthread_t thread;
  void *got;
  epoll = epoll_create1 (0);
  pipe (closed);
  pipe (replaced);
  watch (EPOLL_CTL_ADD, closed[0], EPOLLIN);
  watch (EPOLL_CTL_ADD, replaced[0], EPOLLIN);
  watch (EPOLL_CTL_ADD, last, EPOLLIN);
  pthread_create (&thread, NULL, wait_for_event, &last);
  usleep (50000);
  close (closed[0]);
  check (poll (&(struct pollfd){ .fd = closed[1] }, 1, WAIT_MS / 4) == 1, "close-during-a-wait",
         "the pipe still has a reader");
  dup2 (last, replaced[0]);
  check (poll (&(struct pollfd){ .fd = replaced[1] }, 1, WAIT_MS / 4) == 1, "dup2-during-a-wait",
         "the pipe still has a reader");
  /* The number of the epoll descriptor gets another file, whose contents must stay.  */
  int other = eventfd (1, EFD_NONBLOCK);
  dup2 (other, epoll);
  close (replaced[0]);
  usleep (50000);
  add (last, 1);
  pthread_join (thread, &got);
  check ((long)got == EPOLLIN && take (other) == 1, "a-wait-outlasts-its-descriptor", "events %ld",
         (long)got);
  close (closed[1]), close (replaced[1]), close (last), close (other), close (epoll);
}

static __thread bool is_slow;

#if __has_include(<mach.h>)
#include <mach.h>

typeof (mach_port_allocate) __real_mach_port_allocate, __wrap_mach_port_allocate;

/* Delays a slow thread once, after epoll_wait has read the list and before it asks any server.  */
kern_return_t
__wrap_mach_port_allocate (mach_port_t task, mach_port_right_t right, mach_port_t *name)
{
  if (is_slow && right == MACH_PORT_RIGHT_PORT_SET)
    {
      is_slow = false;
      usleep (200000);
    }
  return __real_mach_port_allocate (task, right, name);
}
#endif

static void *
wait_slowly (void *fd)
{
  is_slow = true;
  void *events = wait_for_event (fd);
#if __has_include(<mach.h>)
  if (is_slow) /* the thread was never delayed, so nothing is shown */
    return NULL;
#endif
  return events;
}

static void
test_two_waiters (void)
{
  int fd = eventfd (1, 0);
  pthread_t thread;
  void *got;
  epoll = epoll_create1 (0);
  pthread_create (&thread, NULL, wait_slowly, &fd);
  usleep (50000);
  watch (EPOLL_CTL_ADD, fd, EPOLLIN);
  int own = next (fd, 0);
  pthread_join (thread, &got);
  check (own == EPOLLIN && (long)got == EPOLLIN, "two-waiters-see-a-change", "events %d and %ld",
         own, (long)got);
  close (fd);
  close (epoll);
}

/* The list changes while a thread runs WAIT and a child waits, too.  FLAGS are for F_SETFL.  */
static void
check_change_beside_child (const char *name, void *(*wait) (void *fd), int flags)
{
  int fd = eventfd (1, 0), status = -1;
  pthread_t thread;
  void *got;

  epoll = epoll_create1 (0);
  fcntl (epoll, F_SETFL, flags);
  pid_t child = fork ();
  alarm (2 * WAIT_MS / 1000);
  if (child == 0)
    _exit (next (fd, 300) < 0);
  pthread_create (&thread, NULL, wait, &fd);
  usleep (100000);
  watch (EPOLL_CTL_ADD, fd, EPOLLIN);
  pthread_join (thread, &got);
  waitpid (child, &status, 0);
  alarm (0);
  check ((long)got == EPOLLIN && status == 0, name, "events %ld, status %#x", (long)got, status);
  close (fd);
  close (epoll);
}

static void
test_epoll_has_no_data (void)
{
  epoll = epoll_create1 (0);
  check (eventfd_write (epoll, 1) < 0 && errno == EINVAL && take (epoll) < 0 && errno == EINVAL,
         "an epoll descriptor cannot be written or read", "errno %d", errno);
  close (epoll);
}

/* The timer was due long ago, so its first signal has overruns.  */
static void
test_signalfd_of_timer (void)
{
  struct signalfd_siginfo got = {};
  sigset_t set = {};
  timer_t timer;
  sigaddset (&set, SIGRTMIN);
  sigprocmask (SIG_BLOCK, &set, NULL);
  int fd = signalfd (-1, &set, SFD_NONBLOCK);
  timer_create (CLOCK_REALTIME, &(struct sigevent){ .sigev_signo = SIGRTMIN }, &timer);
  timer_settime (timer, TIMER_ABSTIME, &(struct itimerspec){ { 100 }, { time (NULL) - 250 } },
                 NULL);
  poll (&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, WAIT_MS);
  check (read (fd, &got, sizeof got) == sizeof got && got.ssi_overrun == 2 && got.ssi_uid == 0,
         "signalfd tells a timer's overruns", "%u, user %u", got.ssi_overrun, got.ssi_uid);
  timer_delete (timer);
  close (fd);
}

static void
test_no_wanted_events (void)
{
  int ends[2];

  epoll = epoll_create1 (0);
  pipe (ends);
  write (ends[1], "x", 1);
  check (watch (EPOLL_CTL_ADD, ends[0], 0) && next (ends[0], 0) == 0 && close (ends[1]) == 0
             && next (ends[0], WAIT_MS) == EPOLLHUP,
         "epoll reports a hangup even if no event is wanted", "errno %d", errno);
  close (ends[0]);
  close (epoll);
}

static void
test_closed_without_wait (void)
{
  int left = 2 * FD_SETSIZE, fd;

  epoll = epoll_create1 (0);
  while (left > 0 && watch (EPOLL_CTL_ADD, fd = eventfd (0, 0), EPOLLIN) && close (fd) == 0)
    left--;
  check (left == 0, "closed descriptors do not fill the list", "errno %d", errno);
  close (epoll);
}

/* A blocking read would hang after a false event.  */
static void
test_signalfd_after_sigwait (void)
{
  struct epoll_event event = { EPOLLIN };
  int list = epoll_create1 (0);
  sigset_t set;

  sigemptyset (&set);
  sigaddset (&set, SIGALRM);
  sigprocmask (SIG_BLOCK, &set, NULL);
  struct pollfd wait = { signalfd (-1, &set, 0), POLLIN };
  epoll_ctl (list, EPOLL_CTL_ADD, wait.fd, &event);
  raise (SIGALRM);
  sigwaitinfo (&set, NULL);
  check (poll (&wait, 1, 0) == 0 && poll (&wait, 1, 20) == 0
             && epoll_wait (list, &event, 1, 20) == 0,
         "signalfd does not report a signal that sigwait has taken", "it is ready");
  ualarm (50000, 0);
  check (epoll_wait (list, &event, 1, WAIT_MS) == 1 && epoll_wait (list, &event, 1, 0) == 1
             && poll (&wait, 1, WAIT_MS) == 1 && sigpending (&set) == 0
             && sigismember (&set, SIGALRM),
         "... but the next one, as long as it is pending", "errno %d", errno);
  read (wait.fd, &(struct signalfd_siginfo){}, sizeof (struct signalfd_siginfo));
  sigrelse (SIGALRM);
  close (wait.fd);
  close (list);
}

static void
test_signalfd (void)
{
  struct signalfd_siginfo got = {};
  sigset_t set;
  sigemptyset (&set);
  sigaddset (&set, SIGUSR1);
  sigaddset (&set, SIGCHLD);
  sigprocmask (SIG_BLOCK, &set, NULL);
  int fd = signalfd (-1, &set, SFD_NONBLOCK);
  check (fd >= 0 && !is_ready (fd, POLLIN) && read (fd, &got, sizeof got) < 0 && errno == EAGAIN,
         "signalfd", "errno %d", errno);
  raise (SIGUSR1);
  check (is_ready (fd, POLLIN) && read (fd, &got, sizeof got) == sizeof got
             && got.ssi_signo == SIGUSR1 && got.ssi_pid == (unsigned)getpid (),
         "... has a signal", "signal %u, errno %d", got.ssi_signo, errno);
  pid_t pid = fork ();
  if (pid == 0)
    { /* the parent's signals are not the child's */
      kill (getppid (), SIGUSR1);
      _exit (is_ready (fd, POLLIN));
    }
  struct pollfd wait = { .fd = fd, .events = POLLIN };
  int status = -1, seen = 0;
  while (seen != 3 && poll (&wait, 1, WAIT_MS) == 1 && read (fd, &got, sizeof got) > 0)
    seen |= got.ssi_signo == SIGUSR1 ? 1 : got.ssi_pid == (unsigned)pid ? 2 : 0;
  waitpid (pid, &status, 0);
  check (seen == 3 && status == 0, "... from another process", "%d, status 0x%x", seen, status);
  check (read (fd, &got, sizeof got) < 0 && errno == EAGAIN && !is_ready (fd, POLLIN),
         "... is empty again", "signal %u, errno %d", got.ssi_signo, errno);
  struct rlimit files;
  getrlimit (RLIMIT_NOFILE, &files);
  for (int is_full = 0; is_full < 2; is_full++)
    {
      if (is_full)
        setrlimit (RLIMIT_NOFILE, &(struct rlimit){ 0, files.rlim_max });
      if (fork () == 0)
        _exit (!(fcntl (fd, F_GETFL) & O_NONBLOCK) || fcntl (fd, F_SETFL, 0));
      waitpid (-1, &status, 0);
      check (status == 0 && fcntl (fd, F_GETFL) & O_NONBLOCK,
             "... is the child's own, and does not block", "status 0x%x, full table %d", status,
             is_full);
    }
  setrlimit (RLIMIT_NOFILE, &files);
  close (fd);
  sigprocmask (SIG_UNBLOCK, &set, NULL);
}

static void
test_poll_of_epoll (void)
{
  int counter = eventfd (0, 0), full = eventfd (1, 0);
  pthread_t thread;
  epoll = epoll_create1 (0);
  struct pollfd wait = { .fd = epoll, .events = POLLIN | POLLOUT };
  watch (EPOLL_CTL_ADD, counter, EPOLLIN | EPOLLET);
  check (poll (&wait, 1, 0) == 0 && poll (&wait, 1, 20) == 0, "an idle epoll is not ready",
         "events 0x%x, errno %d", wait.revents, errno);
  add (counter, 1);
  check (poll (&wait, 1, WAIT_MS) == 1 && wait.revents == POLLIN && is_ready (epoll, POLLIN),
         "... an event makes it readable", "events 0x%x, errno %d", wait.revents, errno);
  check (next (counter, 0) == EPOLLIN && poll (&wait, 1, 0) == 0, "... until epoll_wait takes it",
         "events 0x%x, errno %d", wait.revents, errno);
  pthread_create (&thread, NULL, watch_later, &full);
  check (poll (&wait, 1, WAIT_MS) == 1 && next (full, 0) == EPOLLIN,
         "... poll sees a descriptor that is added meanwhile", "errno %d", errno);
  pthread_join (thread, NULL);
  close (counter), close (full), close (epoll);
}

static void
test_epoll_of_epoll (void)
{
  enum { CHAIN = 6 };
  int chain[CHAIN], counter = eventfd (0, 0), made = 0;
  for (int i = 0; i < CHAIN; i++)
    {
      epoll = chain[i] = epoll_create1 (0);
      made += watch (EPOLL_CTL_ADD, i ? chain[i - 1] : counter, EPOLLIN);
    }
  check (made == CHAIN - 1 && errno == ELOOP, "a chain of epolls has a limit", "%d, errno %d", made,
         errno);
  epoll = chain[0];
  check (!watch (EPOLL_CTL_ADD, chain[1], EPOLLIN) && errno == ELOOP
             && !watch (EPOLL_CTL_ADD, epoll, EPOLLIN) && errno == EINVAL,
         "... is no circle", "errno %d", errno);
  epoll = chain[CHAIN - 2];
  check (next (chain[CHAIN - 3], 0) == 0 && add (counter, 1)
             && next (chain[CHAIN - 3], WAIT_MS) == EPOLLIN && take (counter) == 1
             && next (chain[CHAIN - 3], 0) == 0,
         "... passes on events", "errno %d", errno);
  for (int i = 0; i < CHAIN; i++)
    close (chain[i]);
  close (counter);
}

int
main (void)
{
  test_eventfd ();
  test_timerfd ();
  test_epoll ();
  test_edge_of_another_thread ();
  test_close_during_wait ();
  test_two_waiters ();
  test_epoll_has_no_data ();
  check_change_beside_child ("a child's wait hides no change of the list", wait_slowly, O_NONBLOCK);
  check_change_beside_child ("epoll needs no O_NONBLOCK", wait_for_event, 0);
  test_no_wanted_events ();
  test_closed_without_wait ();
  test_signalfd ();
  test_signalfd_after_sigwait ();
  test_signalfd_of_timer ();
  test_poll_of_epoll ();
  test_epoll_of_epoll ();
  return check_result ("posix-events");
}
