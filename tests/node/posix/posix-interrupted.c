/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests signals that come at a bad moment: during a long transfer, a fault, a wait that another
   process shares, or an exec.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/process.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "node/posix/posix_thread.h"
#include "silent.h"
#include "tests/node/clock.h"

enum { PAGE = 4096, MS = 1000, LONG_BYTES = 8 << 20, FAULTS = 3000 };

static void
nothing (int number)
{
}

static void
test_poll_is_not_early (void)
{
  int pair[2], early = 0;

  pipe (pair);
  for (int i = 0; i < 20; i++)
    {
      struct pollfd fd = { pair[0], POLLIN, 0 };
      struct timespec a, b;

      clock_gettime (CLOCK_MONOTONIC, &a);
      poll (&fd, 1, 15);
      clock_gettime (CLOCK_MONOTONIC, &b);
      early += (b.tv_sec - a.tv_sec) * 1000000000 + b.tv_nsec - a.tv_nsec < 15000000;
    }
  check (early == 0, "poll-waits-long-enough", "%d of 20 ended early", early);
  close (pair[0]), close (pair[1]);
}

enum { WAIT_MS = 1000, ABORT_MS = 800 };

static void *
abort_later (void *thread)
{
  usleep (ABORT_MS * MS);
  thread_abort (*(mach_port_t *)thread);
  return NULL;
}

/* rpctrace aborts all waits when it attaches or detaches.  */
static void
test_abort_keeps_time_limit (void)
{
  mach_port_t self = mach_thread_self ();
  long begin = now_ms (), took;
  pthread_t thread;
  sigset_t none;

  sigemptyset (&none);
  pthread_create (&thread, NULL, abort_later, &self);
  sigtimedwait (&none, NULL, &(struct timespec){ .tv_sec = WAIT_MS / MS });
  took = now_ms () - begin;
  pthread_join (thread, NULL);
  mach_port_deallocate (mach_task_self (), self);
  check (took >= WAIT_MS && took < WAIT_MS + ABORT_MS - 50, "an-abort-keeps-the-time-limit",
         "%ld ms", took);
}

/* A signal to a child that reads from the pipe must not end our own wait for it.  */
static void
test_shared_descriptor (void)
{
  int pair[2];
  struct pollfd fd;
  pid_t reader, writer;

  pipe (pair);
  if ((reader = fork ()) == 0)
    {
      char byte;

      sigaction (SIGUSR1, &(struct sigaction){ .sa_handler = nothing }, NULL);
      read (pair[0], &byte, 1);
      _exit (errno == EINTR ? 0 : 1);
    }
  if ((writer = fork ()) == 0)
    {
      usleep (300 * MS);
      kill (reader, SIGUSR1);
      usleep (300 * MS);
      write (pair[1], "x", 1);
      _exit (0);
    }
  fd = (struct pollfd){ pair[0], POLLIN, 0 };
  check (poll (&fd, 1, 3000) == 1 && fd.revents & POLLIN, "poll-hears-after-another's-signal",
         "events %#x", fd.revents);
  waitpid (reader, NULL, 0);
  waitpid (writer, NULL, 0);
  close (pair[0]), close (pair[1]);
}

static void
test_files_are_whole (void)
{
  struct itimerval often = { { 0, 10 * MS }, { 0, 10 * MS } }, never = {};
  int fd = open ("/tmp/interrupted", O_RDWR | O_CREAT | O_TRUNC, 0600), cut = 0;
  char *data = malloc (LONG_BYTES);

  memset (data, 'd', LONG_BYTES);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = nothing }, NULL);
  setitimer (ITIMER_REAL, &often, NULL);
  for (int i = 0; i < 5; i++)
    cut += pwrite (fd, data, LONG_BYTES, 0) != LONG_BYTES
           || pread (fd, data, LONG_BYTES, 0) != LONG_BYTES;
  setitimer (ITIMER_REAL, &never, NULL);
  check (cut == 0, "signals-do-not-cut-a-file's-transfer", "%d of 5 were cut", cut);
  free (data);
  close (fd);
  unlink ("/tmp/interrupted");
}

static char *guarded;
static volatile int faults;

static void
open_page (int number, siginfo_t *info, void *context)
{
  faults++;
  mprotect (guarded, PAGE, PROT_READ | PROT_WRITE);
}

static void *
write_guarded (void *unused)
{
  while (faults < FAULTS)
    {
      mprotect (guarded, PAGE, PROT_READ);
      *(volatile char *)guarded = 1;
    }
  return NULL;
}

/* Garbage collectors do this.  */
static void
test_signals_beside_faults (void)
{
  pthread_t thread;

  guarded = mmap (NULL, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  sigaction (SIGSEGV, &(struct sigaction){ .sa_sigaction = open_page, .sa_flags = SA_SIGINFO },
             NULL);
  sigaction (SIGUSR1, &(struct sigaction){ .sa_handler = nothing }, NULL);
  pthread_create (&thread, NULL, write_guarded, NULL);
  while (faults < FAULTS)
    {
      pthread_kill (thread, SIGUSR1);
      usleep (500);
    }
  pthread_join (thread, NULL);
  signal (SIGSEGV, SIG_DFL);
  check (true, "signals-beside-faults", "");
}

/* SIGCHLD is ignored by default, so it ends no sigsuspend.  */
static void
test_ignored_signal (void)
{
  sigset_t child, none;
  long begin;

  sigemptyset (&none);
  sigemptyset (&child);
  sigaddset (&child, SIGCHLD);
  sigprocmask (SIG_BLOCK, &child, NULL);
  if (fork () == 0)
    _exit (0);
  usleep (200 * MS);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = nothing }, NULL);
  begin = now_ms ();
  alarm (1);
  sigsuspend (&none);
  check (now_ms () - begin > 500, "an-ignored-signal-ends-no-wait", "after %ld ms",
         now_ms () - begin);
  sigprocmask (SIG_UNBLOCK, &child, NULL);
  wait (NULL);
}

static void
test_stopped_child (void)
{
  struct timespec limit = { 3, 0 };
  siginfo_t info = {};
  sigset_t child;
  pid_t pid;

  sigemptyset (&child);
  sigaddset (&child, SIGCHLD);
  sigprocmask (SIG_BLOCK, &child, NULL);
  if ((pid = fork ()) == 0)
    for (;;)
      pause ();
  kill (pid, SIGSTOP);
  check (sigtimedwait (&child, &info, &limit) == SIGCHLD && info.si_pid == pid,
         "sigwait-hears-of-a-stopped-child", "%s", strerror (errno));
  kill (pid, SIGKILL);
  waitpid (pid, NULL, 0);
  while (sigtimedwait (&child, NULL, &(struct timespec){}) > 0)
    ;
  sigprocmask (SIG_UNBLOCK, &child, NULL);
}

static void
test_deleted_timer (void)
{
  struct sigevent first = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1 },
                  second = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR2 };
  struct itimerspec soon = { .it_value.tv_nsec = 10000000 };
  struct timespec limit = { 1, 0 };
  sigset_t both, later;
  timer_t timer;

  sigemptyset (&later);
  sigaddset (&later, SIGUSR2);
  both = later;
  sigaddset (&both, SIGUSR1);
  sigprocmask (SIG_BLOCK, &both, NULL);
  timer_create (CLOCK_MONOTONIC, &first, &timer);
  timer_settime (timer, 0, &soon, NULL);
  usleep (50 * MS);
  timer_delete (timer);
  timer_create (CLOCK_MONOTONIC, &second, &timer);
  timer_settime (timer, 0, &soon, NULL);
  check (sigtimedwait (&later, NULL, &limit) == SIGUSR2, "the-next-timer-has-its-own-signal", "%s",
         strerror (errno));
  timer_delete (timer);
  sigprocmask (SIG_UNBLOCK, &both, NULL);
}

/* The new program after exec has the real-time signals that were blocked, ignored or pending.  */
static void
test_exec (const char *program)
{
  sigset_t blocked;
  int status;

  if (fork () == 0)
    {
      sigemptyset (&blocked);
      sigaddset (&blocked, SIGRTMIN);
      sigprocmask (SIG_BLOCK, &blocked, NULL);
      signal (SIGRTMIN + 1, SIG_IGN);
      raise (SIGRTMIN);
      execl (program, program, "executed", NULL);
    }
  wait (&status);
  check (status == 0, "exec-keeps-real-time-signals", "status %#x", status);
}

static int
executed (void)
{
  struct sigaction action;
  sigset_t pending;

  sigpending (&pending);
  sigaction (SIGRTMIN + 1, NULL, &action);
  return sigismember (&pending, SIGRTMIN) && action.sa_handler == SIG_IGN ? 0 : 1;
}

static int __attribute__ ((noinline))
recurse (volatile char *above)
{
  volatile char room[4096];

  room[0] = above ? above[0] : 0;
  return room[0] == 1 ? 0 : recurse (room) + room[0]; /* it is never 1 */
}

static void
test_overflow_after_vfork (void)
{
  int status = 0;

  if (vfork () == 0)
    _exit (recurse (NULL));
  wait (&status);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGSEGV,
         "a-child-of-vfork-overflows-its-stack-alone", "status %#x", status);
}

/* Starts a member of GROUP, or of a new group if GROUP is 0.  It runs WORK and then pauses.
   SIGUSR1 calls HANDLER.  */
static pid_t
start_member (pid_t group, void (*handler) (int), void (*work) (void))
{
  int ready[2];
  pid_t pid;

  pipe (ready);
  if ((pid = fork ()) == 0)
    {
      setpgid (0, group);
      signal (SIGUSR1, handler);
      close (ready[1]);
      if (work)
        work ();
      for (;;)
        pause ();
    }
  close (ready[1]);
  read (ready[0], &(char){ 0 }, 1);
  close (ready[0]);
  return pid;
}

static void
test_sender_gets_sigchld (void)
{
  enum { MEMBERS = 6 };
  pid_t group = start_member (0, SIG_DFL, NULL);
  int status, reached = 0;

  for (int i = 1; i < MEMBERS; i++)
    start_member (group, SIG_DFL, NULL);
  signal (SIGCHLD, nothing);
  kill (-group, SIGUSR1);
  signal (SIGCHLD, SIG_DFL);
  kill (-group, SIGKILL);
  while (waitpid (-group, &status, 0) > 0)
    reached += status == SIGUSR1;
  check (reached == MEMBERS, "sigchld-does-not-end-a-kill", "%d of %d", reached, MEMBERS);
}

/* Makes a signal pending as if it had come during a system call.  The call does not end.  */
static void
raise_in_call (int number)
{
  signal (number, nothing);
  posix_self ()->in_system++;
  raise (number);
}

static void
test_exec_with_alarm (void)
{
  pid_t pid = fork ();
  int status;

  if (pid == 0)
    {
      alarm (100);
      raise_in_call (SIGWINCH);
      _exit (execl ("/bin/true", "true", NULL));
    }
  status = status_in_time (pid);
  if (status == -1 && kill (pid, SIGKILL) == 0)
    waitpid (pid, NULL, 0);
  check (status == 0, "a-program-starts-with-an-alarm-and-a-signal", "status %#x", status);
}

static int roll_call[2], survivors[2]; /* a child that lives answers on the second pipe */

static void
start_child (int number)
{
  if (fork () == 0)
    {
      signal (SIGUSR1, SIG_DFL);
      sigprocmask (SIG_SETMASK, &(sigset_t){ 0 }, NULL);
      read (roll_call[0], &(char){ 0 }, 1);
      _exit (write (survivors[1], "", 1));
    }
  close (survivors[1]);
}

static void
start_child_soon (void)
{
  usleep (100 * MS);
  start_child (0);
}

/* Sends SIGUSR1 to a group with a member that runs HANDLER and WORK.  A suspended member delays the
   sender, before or after the other member.  Returns how many children live on.  */
static int
count_survivors (bool delays_first, void (*handler) (int), void (*work) (void))
{
  pid_t group, slow, other;
  mach_port_t task;
  int count;

  pipe (roll_call), pipe (survivors);
  group = delays_first ? start_member (0, SIG_IGN, NULL) : start_member (0, handler, work);
  other = delays_first ? start_member (group, handler, work) : start_member (group, SIG_IGN, NULL);
  slow = delays_first ? group : other;
  close (survivors[1]);
  proc_pid2task (getproc (), slow, &task);
  task_suspend (task);
  kill (-group, SIGUSR1);
  kill (slow, SIGKILL);
  write (roll_call[1], "", 1);
  count = read (survivors[0], &(char){ 0 }, 1);
  kill (-group, SIGKILL);
  waitpid (group, NULL, 0), waitpid (other, NULL, 0);
  close (roll_call[0]), close (roll_call[1]), close (survivors[0]);
  return count;
}

static void
test_fork_during_kill (void)
{
  check (count_survivors (true, SIG_DFL, start_child_soon) == 0,
         "a-group's-signal-reaches-a-child-forked-meanwhile", "it lives");
  check (count_survivors (false, start_child, NULL) == 1, "but-not-a-child-of-its-handler",
         "it has died");
}

/* Returns a bit for each call that fails.  */
static int
call_without_waiting (void)
{
  int fd = open ("/tmp/interrupted", O_RDWR | O_CREAT, 0600), failed = 0;
  pid_t child = start_member (0, SIG_DFL, NULL);

  unlink ("/tmp/interrupted");
  raise_in_call (SIGUSR1);
  failed |= !!fcntl (fd, F_SETLK, &(struct flock){ .l_type = F_WRLCK }) << 0;
  failed |= !!fcntl (fd, F_GETLK, &(struct flock){ .l_type = F_WRLCK }) << 1;
  failed |= !!fcntl (fd, F_SETLKW, &(struct flock){ .l_type = F_UNLCK }) << 2;
  failed |= !!flock (fd, LOCK_EX | LOCK_NB) << 3;
  failed |= !!flock (fd, LOCK_UN) << 4;
  failed |= !!waitpid (child, NULL, WNOHANG) << 5;
  kill (child, SIGKILL);
  return failed;
}

static void
test_calls_that_never_wait (void)
{
  int status = -1;

  if (fork () == 0)
    _exit (call_without_waiting ());
  wait (&status);
  check (status == 0, "calls-that-never-wait-give-no-EINTR", "status %#x", status);
}

static void *
await_signals (void *set)
{
  sigwaitinfo (set, NULL);
  return NULL;
}

/* The thread is cancelled in a page fault, while the library checks the call's pointers.  */
static void
test_cancel_before_call (void)
{
  mach_port_t pager = silent_port (), control;
  struct message request;
  struct timespec limit;
  void *result = NULL;
  pthread_t thread;

  pthread_create (&thread, NULL, await_signals, map_silent (pager, &control));
  receive (pager, &request, SILENT_LIMIT_MS);
  pthread_cancel (thread);
  supply_zeroes (control);
  clock_gettime (CLOCK_REALTIME, &limit);
  limit.tv_sec += 10;
  pthread_timedjoin_np (thread, &result, &limit);
  check (result == PTHREAD_CANCELED, "a-cancellation-at-the-start-of-a-call", "is lost");
}

static int wake_up[2];
static volatile int cut_calls;

static void
sleep_and_write (int number)
{
  cut_calls += usleep (MS) != 0;
  cut_calls += write (wake_up[1], "", 1) != 1;
}

static void
write_only (int number)
{
  cut_calls += write (wake_up[1], "", 1) != 1;
}

static void
raise_two (void (*handler) (int))
{
  sigset_t all, before;

  sigaction (SIGUSR1, &(struct sigaction){ .sa_handler = handler }, NULL);
  sigaction (SIGUSR2, &(struct sigaction){ .sa_handler = handler }, NULL);
  sigfillset (&all);
  sigprocmask (SIG_BLOCK, &all, &before);
  raise (SIGUSR1), raise (SIGUSR2);
  sigprocmask (SIG_SETMASK, &before, NULL);
}

static void
test_calls_that_need_not_wait (void)
{
  struct itimerval often = { { 0, MS }, { 0, MS } }, never = {};
  char bytes[4];
  int pair[2], cut = 0;

  pipe2 (wake_up, O_NONBLOCK);
  raise_two (write_only);
  raise_two (sleep_and_write);
  check (cut_calls == 0 && read (wake_up[0], bytes, sizeof bytes) == sizeof bytes,
         "a-second-signal-does-not-end-a-handler's-calls", "%d failed", cut_calls);
  socketpair (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = nothing }, NULL);
  setitimer (ITIMER_REAL, &often, NULL);
  for (long end = now_ms () + 1000; now_ms () < end;)
    cut += (write (wake_up[1], "", 1) != 1) + (read (wake_up[0], bytes, 1) != 1)
           + (send (pair[0], "", 1, 0) != 1) + (recv (pair[1], bytes, 1, 0) != 1);
  setitimer (ITIMER_REAL, &never, NULL);
  check (cut == 0, "non-blocking-calls-give-no-EINTR", "%d failed", cut);
  close (pair[0]), close (pair[1]), close (wake_up[0]), close (wake_up[1]);
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    return executed ();
  setvbuf (stdout, NULL, _IOLBF, 0);
  test_poll_is_not_early ();
  test_abort_keeps_time_limit ();
  test_shared_descriptor ();
  test_files_are_whole ();
  test_signals_beside_faults ();
  test_ignored_signal ();
  test_stopped_child ();
  test_deleted_timer ();
  test_exec (argv[0]);
  test_overflow_after_vfork ();
  test_sender_gets_sigchld ();
  test_exec_with_alarm ();
  test_fork_during_kill ();
  test_calls_that_never_wait ();
  test_cancel_before_call ();
  test_calls_that_need_not_wait ();
  return check_result ("posix-interrupted");
}
