/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the record locks of processes: their owners, their end, and waiting for them.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/identity.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "kill_and_wait.h"
#include "locks.h"
#include "silent.h"

static const char name[] = "/tmp/posix-locks";

static void
test_owner (void)
{
  int one = open (name, O_RDWR), two = open (name, O_RDWR), holder;
  check (lock (one, F_SETLK, F_WRLCK, 0, 0) == 0 && lock (two, F_SETLK, F_WRLCK, 5, 5) == 0,
         "a-process-does-not-bar-itself", "errno %d", errno);
  holder = holder_for_others (two);
  check (holder == getpid (), "others-see-the-owner", "%d, not %d", holder, getpid ());
  close (dup (two));
  holder = holder_for_others (one);
  check (holder == 0, "any-close-ends-all-locks", "held by %d", holder);
  lock (one, F_SETLK, F_RDLCK, 0, 0);
  dup2 (one, two); /* closes the file's other descriptor */
  holder = holder_for_others (one);
  check (holder == 0, "dup2-closes-too", "held by %d", holder);
  check (lock (one, F_SETLK, F_UNLCK, 0, 0) == 0, "unlock-nothing", "errno %d", errno);
  close (one);
  close (two);
}

/* Only a question about a lock writes to its description.  */
static void
test_constant_description (void)
{
  static const struct flock all = { .l_type = F_WRLCK }, none = { .l_type = F_UNLCK };
  static const int commands[] = { F_SETLK, F_SETLKW, F_OFD_SETLK, F_OFD_SETLKW };
  int fd = open (name, O_RDWR);

  for (unsigned i = 0; i < sizeof commands / sizeof *commands; i++)
    {
      check (fcntl (fd, commands[i], &all) == 0 && holder_for_others (fd) != 0
                 && fcntl (fd, commands[i], &none) == 0,
             "a-lock-from-read-only-memory", "command %d, errno %d", commands[i], errno);
      check (fcntl (fd, commands[i], NULL) < 0 && errno == EFAULT, "no-lock-from-missing-memory",
             "command %d, errno %d", commands[i], errno);
    }
  check (fcntl (fd, F_GETLK, &all) < 0 && errno == EFAULT && fcntl (fd, F_OFD_GETLK, &all) < 0
             && errno == EFAULT,
         "no-answer-into-read-only-memory", "errno %d", errno);
  close (fd);
}

/* Starts a process that locks a byte, and then waits for the lock of the next one.  With PROGRAM it
   executes that program in between.  */
static pid_t
start_holder (int byte, int next, char *program)
{
  int ready[2];
  char done;
  pid_t pid = pipe (ready) < 0 ? -1 : fork ();
  if (pid == 0)
    {
      int fd = open (name, O_RDWR);
      close (ready[0]);
      lock (fd, F_SETLK, F_WRLCK, byte, 1);
      if (program)
        {
          dup2 (ready[1], 9);
          execl (program, program, "hold", NULL);
        }
      write (ready[1], "", 1);
      _exit (next < 0 ? pause () : lock (fd, F_SETLKW, F_WRLCK, next, 1) == 0 ? 0 : errno);
    }
  close (ready[1]);
  read (ready[0], &done, 1);
  close (ready[0]);
  return pid;
}

static void
test_ends (char *program)
{
  int fd = open (name, O_RDWR), status;
  pid_t holder = start_holder (0, -1, NULL);
  check (refused (lock (fd, F_SETLK, F_RDLCK, 0, 0)), "another-process-bars", "errno %d", errno);
  kill_and_wait (holder);
  check (lock (fd, F_SETLK, F_WRLCK, 0, 0) == 0, "a-killed-process-has-no-locks", "errno %d",
         errno);
  lock (fd, F_SETLK, F_UNLCK, 0, 0);

  holder = start_holder (0, -1, program);
  struct flock range = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
  fcntl (fd, F_GETLK, &range);
  check (range.l_type == F_WRLCK && range.l_pid == holder && range.l_len == 1, "exec-keeps-locks",
         "type %d, pid %d, not %d", range.l_type, range.l_pid, holder);
  kill_and_wait (holder);
  check (lock (fd, F_SETLK, F_WRLCK, 0, 0) == 0, "they-end-with-the-process", "errno %d", errno);
  lock (fd, F_SETLK, F_UNLCK, 0, 0);

  lock (fd, F_SETLK, F_WRLCK, 0, 1);
  holder = start_holder (1, 0, NULL); /* waits for our lock */
  usleep (200000);
  check (lock (fd, F_SETLKW, F_WRLCK, 1, 1) < 0 && errno == EDEADLK, "EDEADLK", "errno %d", errno);
  lock (fd, F_SETLK, F_UNLCK, 0, 1);
  waitpid (holder, &status, 0);
  check (status == 0, "a-waiter-gets-its-lock", "status %#x", status);
  close (fd);
}

/* Exec closes some files and so ends their locks, but only if it succeeds.  */
static void
test_failed_exec (char *program)
{
  int fd = open (name, O_RDWR | O_CLOEXEC), ready[2], holder;
  char done;
  pid_t pid;

  lock (fd, F_SETLK, F_WRLCK, 0, 0);
  execl ("/tmp", "tmp", NULL);
  execl (name, name, NULL);
  holder = holder_for_others (fd);
  check (holder == getpid (), "a-failed-exec-keeps-locks", "held by %d", holder);
  lock (fd, F_SETLK, F_UNLCK, 0, 0);

  pid = pipe (ready) < 0 ? -1 : fork ();
  if (pid == 0)
    {
      lock (fd, F_SETLK, F_WRLCK, 0, 0);
      dup2 (ready[1], 9);
      execl (program, program, "hold", NULL);
    }
  read (ready[0], &done, 1);
  check (lock (fd, F_SETLK, F_WRLCK, 0, 0) == 0, "exec-ends-locks-of-closed-files", "errno %d",
         errno);
  kill_and_wait (pid);
  close (ready[0]), close (ready[1]), close (fd);
}

static void *
await_first_byte (void *fd)
{
  return (void *)(long)(lock (*(int *)fd, F_SETLKW, F_WRLCK, 0, 1) == 0 ? 0 : errno);
}

static void
test_exec_beside_waiter (char *program)
{
  int fd = open (name, O_RDWR), ready[2];

  lock (fd, F_SETLK, F_WRLCK, 0, 1);
  pid_t pid = pipe (ready) < 0 ? -1 : fork ();
  if (pid == 0)
    {
      lock (fd, F_SETLK, F_WRLCK, 1, 1);
      start_thread (await_first_byte, &fd);
      usleep (100000);
      dup2 (ready[1], 9);
      execl (program, program, "hold", NULL);
    }
  read (ready[0], &(char){ 0 }, 1);
  usleep (200000); /* the old task ends a moment after the exec */
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = take_signal }, NULL);
  ualarm (100000, 100000);
  int error = lock (fd, F_SETLKW, F_WRLCK, 1, 1) < 0 ? errno : 0;
  ualarm (0, 0);
  check (error == EINTR, "a-wait-from-before-an-exec-makes-no-deadlock", "errno %d", error);
  kill_and_wait (pid);
  signal (SIGALRM, SIG_DFL);
  close (ready[0]), close (ready[1]), close (fd);
}

/* Locks a byte through CLOSED and closes it, while a thread waits for another byte through AWAITED.
   The open file BARRIER makes the thread wait.  Returns that thread's error, or 0.  */
static int
close_beside_waiter (int barrier, int awaited, int closed)
{
  pthread_t thread;
  void *error;

  lock (barrier, F_OFD_SETLK, F_WRLCK, 0, 1);
  pthread_create (&thread, NULL, await_first_byte, &awaited);
  usleep (100000);
  lock (closed, F_SETLK, F_WRLCK, 1, 1);
  close (closed);
  usleep (100000);
  lock (barrier, F_OFD_SETLK, F_UNLCK, 0, 1);
  pthread_join (thread, &error);
  return (long)error;
}

static void
test_close_during_wait (void)
{
  int fd = open (name, O_RDWR), copy = dup (fd);
  int error = close_beside_waiter (fd, copy, copy), holder = holder_for_others (fd);

  check (error == EBADF && holder == 0, "a-closed-descriptor-gets-no-lock", "errno %d, held by %d",
         error, holder);
  lock (fd, F_SETLK, F_UNLCK, 0, 0);
  error = close_beside_waiter (fd, fd, open (name, O_RDWR));
  holder = holder_for_others (fd);
  check (error == 0 && holder == getpid (), "a-wait-outlasts-another-open-file",
         "errno %d, held by %d", error, holder);
  close (fd);
}

static void
test_many_bytes (void)
{
  int fd = open (name, O_RDWR), failed = 0;

  for (int i = 0; i < 5000; i++)
    failed += lock (fd, F_SETLK, F_WRLCK, i, 1) != 0;
  check (failed == 0, "locking-byte-by-byte", "%d failed", failed);
  close (fd);
}

static __thread int closed_in_call = -1;
static int kept_open;

typeof (identity_of_server) __real_identity_of_server, __wrap_identity_of_server;

/* The first lock of a descriptor calls this before its request.  Here it acts as another thread
   could.  */
kern_return_t
__wrap_identity_of_server (mach_port_t file, mach_port_t *server)
{
  int fd = closed_in_call;

  closed_in_call = -1;
  if (fd >= 0)
    {
      close (fd);
      lock (kept_open, F_SETLK, F_WRLCK, 1, 1);
      ualarm (50000, 50000);
    }
  return __real_identity_of_server (file, server);
}

/* A wait begins just after its descriptor was closed, and a signal ends it.  */
static void
test_close_before_wait (void)
{
  pthread_t thread;
  void *error;

  kept_open = open (name, O_RDWR);
  lock (kept_open, F_OFD_SETLK, F_WRLCK, 0, 1);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = take_signal }, NULL);
  sighold (SIGALRM);
  pthread_create (&thread, NULL, await_first_byte, &kept_open);
  sigrelse (SIGALRM);
  usleep (100000);
  closed_in_call = open (name, O_RDWR);
  lock (closed_in_call, F_SETLKW, F_WRLCK, 0, 1);
  ualarm (0, 0);
  usleep (50000);
  signal (SIGALRM, SIG_DFL);
  check (refused (lock (kept_open, F_OFD_SETLK, F_WRLCK, 1, 1)), "a-failed-wait-ends-no-lock",
         "errno %d", errno);
  lock (kept_open, F_OFD_SETLK, F_UNLCK, 0, 0);
  pthread_join (thread, &error);
  check (!error, "... and-no-other-wait", "errno %ld", (long)error);
  close (kept_open);
}

/* Returns 0 if close asks no server before the first lock, and gives a silent server up later.  */
static int
close_silent (void)
{
  mach_port_t port = silent_port ();
  int fd = open (name, O_RDWR);
  struct message request;

  alarm (10);
  lock (fd, F_GETLK, F_WRLCK, 0, 0);
  close (openport (port, 0));
  lock (fd, F_SETLK, F_WRLCK, 0, 0);
  close (fd);
  close (openport (port, 0));
  if (receive (port, &request, 0))
    return 1;
  lock (open (name, O_RDWR), F_SETLK, F_WRLCK, 0, 0);
  return close (openport (port, 0));
}

static void
test_other_descriptors (char *program)
{
  int fd = open (name, O_RDWR), status = -1, holder;

  lock (fd, F_SETLK, F_WRLCK, 0, 0);
  close (open (name, O_RDONLY));
  holder = holder_for_others (fd);
  check (holder == 0, "a-descriptor-that-never-locked-ends-locks", "held by %d", holder);
  if (fork () == 0)
    {
      lock (dup2 (fd, 9), F_SETLK, F_WRLCK, 0, 0);
      execl (program, program, "close", NULL);
    }
  wait (&status);
  check (status == 0, "also-after-exec", "status %#x", status);
  close (fd);
  if (fork () == 0)
    _exit (close_silent ());
  wait (&status);
  check (status == 0, "close-does-not-wait-for-another-file's-server", "status %#x", status);
}

/* A false file.  Its server passes each request on to its own open of the true file.  */
static mach_port_t false_file;

static void *
pass_requests_on (void *unused)
{
  mach_port_t true_file = file_name_lookup (name, O_RDONLY, 0);
  struct message request;

  while (receive (false_file, &request, SILENT_LIMIT_MS))
    forward (&request.head, true_file);
  return NULL;
}

static void
test_false_file (void)
{
  int fd = open (name, O_RDWR), other;

  false_file = silent_port ();
  start_thread (pass_requests_on, NULL);
  other = openport (false_file, 0);
  lock (fd, F_SETLK, F_WRLCK, 0, 1);
  close (dup (other));
  check (holder_for_others (fd) == getpid (), "a-close-gives-another-server-no-power-over-locks",
         "the lock is gone");
  lock (fd, F_SETLK, F_WRLCK, 0, 1);
  check (lock (other, F_SETLK, F_RDLCK, 1, 1) == 0 && lock (other, F_SETLK, F_UNLCK, 0, 0) == 0
             && holder_for_others (fd) == getpid (),
         "nor-does-a-lock-there", "errno %d", errno);
  close (other), close (fd);
}

static void *
lock_shared (void *fd)
{
  return flock ((long)fd, LOCK_SH) == 0 ? NULL : "failed";
}

static void
test_many_waiters (void)
{
  enum { WAITERS = 520 }; /* more than tmpfs keeps */
  pthread_t threads[WAITERS];
  int holder = open (name, O_RDWR), fd = open (name, O_RDWR), started = 0, locked = 0;
  void *failed;

  flock (holder, LOCK_EX);
  while (started < WAITERS
         && pthread_create (&threads[started], NULL, lock_shared, (void *)(long)fd) == 0)
    started++;
  usleep (500'000); /* for their requests to arrive */
  close (holder);
  while (started > 0)
    locked += pthread_join (threads[--started], &failed) == 0 && !failed;
  check (locked == WAITERS, "any number of threads can wait for a lock", "%d got it", locked);
  close (fd);
}

int
main (int argc, char **argv)
{
  if (argc > 1 && strcmp (argv[1], "close") == 0)
    return holder_for_others (9) != getpid () || close (open (name, O_RDONLY))
           || holder_for_others (9) != 0;
  if (argc > 1)
    { /* started by start_holder */
      write (9, "", 1);
      pause ();
      return 1;
    }
  setvbuf (stdout, NULL, _IOLBF, 0);
  close (open (name, O_RDWR | O_CREAT | O_TRUNC, 0600));
  test_owner ();
  test_constant_description ();
  test_ends (argv[0]);
  test_failed_exec (argv[0]);
  test_exec_beside_waiter (argv[0]);
  test_close_during_wait ();
  test_close_before_wait ();
  test_many_bytes ();
  test_other_descriptors (argv[0]);
  test_false_file ();
  test_many_waiters ();
  unlink (name);
  return check_result ("posix-locks");
}
