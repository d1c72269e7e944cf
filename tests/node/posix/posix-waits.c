/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A wait ends for the right reason, and leaves the right signals pending.  */
#define _GNU_SOURCE
#include <errno.h>
#include <hurd.h>
#include <hurd/process_identity.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"

enum { SETTLE_US = 100000 };

static volatile int handled;
static int ends[2];

static void
count (int number)
{
  handled++;
}

static void
test_temporary_mask (void)
{
  sigset_t none;

  sigemptyset (&none);
  sigset (SIGRTMIN, count);
  sighold (SIGRTMIN);
  for (int i = 0; i < 3; i++)
    sigqueue (getpid (), SIGRTMIN, (union sigval){ i });
  sigsuspend (&none);
  check (handled == 1, "sigsuspend takes one of three queued signals", "%d", handled);
  ppoll (NULL, 0, &(struct timespec){ .tv_sec = 1 }, &none);
  check (handled == 2, "so does ppoll", "%d", handled);
  sigset (SIGUSR1, count);
  sighold (SIGUSR1);
  raise (SIGUSR1);
  sigsuspend (&none);
  check (handled == 4, "two signals that do not block each other both come", "%d", handled);
}

static void *
read_uncancelled (void *unused)
{
  char byte;

  pthread_setcancelstate (PTHREAD_CANCEL_DISABLE, NULL);
  return (void *)read (ends[0], &byte, 1);
}

static void
test_disabled_cancellation (void)
{
  pthread_t thread;
  void *result;

  pipe (ends);
  pthread_create (&thread, NULL, read_uncancelled, NULL);
  usleep (SETTLE_US);
  pthread_cancel (thread);
  usleep (SETTLE_US);
  write (ends[1], "", 1);
  pthread_join (thread, &result);
  check ((long)result == 1, "a disabled cancellation ends no read", "%ld", (long)result);
}

/* Returns a shared, robust mutex in a page of its own.  */
static pthread_mutex_t *
new_mutex (void)
{
  pthread_mutex_t *mutex
      = mmap (NULL, sizeof *mutex, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pthread_mutexattr_t attributes;

  pthread_mutexattr_init (&attributes);
  pthread_mutexattr_setpshared (&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust (&attributes, PTHREAD_MUTEX_ROBUST);
  pthread_mutex_init (mutex, &attributes);
  return mutex;
}

static void
test_dead_owner (void)
{
  pthread_mutex_t *mutex = new_mutex ();

  if (fork () == 0)
    _exit (pthread_mutex_lock (mutex));
  wait (NULL);
  int error = pthread_mutex_timedlock (mutex, &(struct timespec){});
  check (error == EOWNERDEAD, "a lock without time to wait finds a dead owner", "%d", error);
}

/* Starts a child that lists COUNT owners of mutexes, with ids from FIRST on that no thread has.
   Adds the refusals to *REFUSED.  */
static pid_t
fork_owners (int first, int count, int *refused)
{
  pid_t child = fork ();
  int errors = 0;

  if (child == 0)
    {
      for (int i = 0; i < count; i++)
        errors += proc_add_owner (getproc (), first + i) != 0;
      write (ends[1], &errors, sizeof errors);
      pause ();
    }
  read (ends[0], &errors, sizeof errors);
  *refused += errors;
  return child;
}

static void
end_child (pid_t child)
{
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
}

/* The process server has 1,024 places for owners.  */
static void
test_many_owners (void)
{
  enum { OLD = 200, CROWD = 700, CROWDS = 3 };
  int refused = 0, known = 0, next = 1 + OLD, died;

  pipe (ends);
  const pid_t old = fork_owners (1, OLD, &refused);
  for (int i = 0; i < CROWDS; i++, next += CROWD)
    end_child (fork_owners (next, CROWD, &refused));
  check (refused == 0, "dead owners of mutexes make room beside many living ones", "%d refusals",
         refused);
  end_child (old);
  end_child (fork_owners (next, CROWD, &refused));
  for (int i = 1; i <= OLD; i++)
    known += proc_owner_died (getproc (), i, &died) == 0 && died;
  check (known == OLD, "the oldest deaths are forgotten first", "%d new ones are known", known);
}

enum { SHARED_BYTES = 65536, WAKE_LIMIT_S = 10 };

static sem_t *
new_semaphore (void)
{
  sem_t *semaphore
      = mmap (NULL, SHARED_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

  sem_init (semaphore, 1, 0);
  return semaphore;
}

static pid_t
fork_waiter (sem_t *semaphore)
{
  pid_t child = fork ();

  if (child == 0)
    {
      alarm (WAKE_LIMIT_S);
      _exit (sem_wait (semaphore));
    }
  usleep (SETTLE_US);
  return child;
}

static void
test_stopped_waiter (void)
{
  sem_t *semaphore = new_semaphore ();
  pid_t first = fork_waiter (semaphore), second = fork_waiter (semaphore);
  int status;

  kill (first, SIGSTOP);
  waitpid (first, NULL, WUNTRACED);
  sem_post (semaphore);
  waitpid (second, &status, 0);
  check (status == 0, "a stopped waiter keeps no other one asleep", "status %#x", status);
  kill (first, SIGKILL);
  waitpid (first, NULL, 0);
}

static void *
take (void *semaphore)
{
  sem_wait (semaphore);
  return NULL;
}

static void
test_copied_word (void)
{
  sem_t *semaphore = new_semaphore ();
  FILE *file = tmpfile ();
  pthread_t thread;

  pthread_create (&thread, NULL, take, semaphore);
  usleep (SETTLE_US);
  write (fileno (file), semaphore, SHARED_BYTES);
  sem_post (semaphore);
  int error = pthread_timedjoin_np (thread, NULL, &(struct timespec){ time (NULL) + WAKE_LIMIT_S });
  check (error == 0, "a waiter wakes after its memory was written to a file", "%d", error);
  fclose (file);
}

static void
test_far_timer (void)
{
  const time_t year_2100 = 4102444800;
  struct itimerspec setting = { .it_value.tv_sec = year_2100 };
  timer_t timer;

  timer_create (CLOCK_REALTIME, NULL, &timer);
  timer_settime (timer, TIMER_ABSTIME, &setting, NULL);
  timer_gettime (timer, &setting);
  time_t due = time (NULL) + setting.it_value.tv_sec;
  check (due >= year_2100 - 2, "a timer waits for a far date", "%ld", due);
  timer_delete (timer);
}

static void
test_queue_limit (void)
{
  struct rlimit limit;
  unsigned queued = 0;

  getrlimit (RLIMIT_SIGPENDING, &limit);
  while (sigqueue (getpid (), SIGRTMIN, (union sigval){}) == 0)
    queued++;
  check (queued == limit.rlim_cur, "as many signals wait as the limit tells", "%u", queued);
}

/* The waiter must not sleep for ever when the mutex's memory is gone.  */
static void
test_lost_mutex (void)
{
  int fd = memfd_create ("mutex", 0), status = 0;
  pthread_mutexattr_t attributes;
  pthread_mutex_t *mutex;
  pid_t owner, waiter;

  ftruncate (fd, sizeof *mutex);
  mutex = mmap (NULL, sizeof *mutex, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  pthread_mutexattr_init (&attributes);
  pthread_mutexattr_setpshared (&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setprotocol (&attributes, PTHREAD_PRIO_INHERIT);
  pthread_mutex_init (mutex, &attributes);
  if ((owner = fork ()) == 0)
    _exit (pthread_mutex_lock (mutex) || raise (SIGSTOP));
  waitpid (owner, NULL, WUNTRACED);
  if ((waiter = fork ()) == 0)
    {
      alarm (20);
      _exit (pthread_mutex_lock (mutex));
    }
  /* The futex call makes the lock's word negative.  Before that call, any touch would fault.  */
  while (mutex->__u.__vi[1] >= 0 && waitpid (waiter, NULL, WNOHANG) == 0)
    sched_yield ();
  ftruncate (fd, 0);
  waitpid (waiter, &status, 0);
  kill (owner, SIGKILL);
  waitpid (owner, NULL, 0);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGBUS, "a waiter for a lost mutex faults",
         "status %#x", status);
  munmap (mutex, sizeof *mutex);
  close (fd);
}

static void
test_fork_with_mutex (void)
{
  pthread_mutex_t *mutex = new_mutex ();

  pthread_mutex_lock (mutex);
  pthread_mutex_t before = *mutex;
  pid_t child = fork ();
  int status;

  if (child == 0)
    _exit (pthread_mutex_lock (new_mutex ()));
  waitpid (child, &status, 0);
  check (status == 0 && !memcmp (mutex, &before, sizeof before) && !pthread_mutex_unlock (mutex),
         "a child's lock does not change the mutex that its parent holds", "status %#x", status);
}

static void *
try_to_lock (void *mutex)
{
  return (void *)(long)pthread_mutex_trylock (mutex);
}

static void
test_ids_go_round (void)
{
  extern unsigned posix_last_tid;
  pthread_mutexattr_t attributes;
  pthread_mutex_t mutex;
  pthread_t thread;
  void *result;

  pthread_mutexattr_init (&attributes);
  pthread_mutexattr_settype (&attributes, PTHREAD_MUTEX_RECURSIVE);
  pthread_mutex_init (&mutex, &attributes);
  pthread_mutex_lock (&mutex);
  posix_last_tid = gettid () - 1;
  pthread_create (&thread, NULL, try_to_lock, &mutex);
  pthread_join (thread, &result);
  check ((long)result == EBUSY, "a new thread does not get the id of a mutex's owner", "result %ld",
         (long)result);
  pthread_mutex_unlock (&mutex);
}

static void
test_group_is_left (void)
{
  pid_t child = fork ();

  if (child == 0)
    {
      while (getpgrp () != getpid ())
        usleep (10000);
      usleep (200000);
      setpgid (0, getpgid (getppid ()));
      sleep (10);
      _exit (0);
    }
  setpgid (child, 0);
  int result = waitpid (-child, NULL, 0), error = errno, status = -1;
  kill (child, SIGKILL);
  waitpid (child, &status, 0);
  check (result < 0 && error == ECHILD && WIFSIGNALED (status),
         "a wait for a group ends when its last child leaves it", "errno %d, status %#x", error,
         status);
}

static void
test_odd_ids (void)
{
  pid_t child = fork ();
  siginfo_t info;

  if (child == 0)
    _exit (setpgid (0, 0));
  waitid (P_PID, child, &info, WEXITED | WNOWAIT);
  check (waitid (P_PGID, 1, &info, WEXITED | WNOHANG) < 0 && errno == ECHILD,
         "waitid for group 1 takes no other child", "errno %d", errno);
  check (waitid (P_PID, -1, &info, WEXITED) < 0 && errno == EINVAL
             && waitid (P_PID, 0, &info, WEXITED) < 0 && errno == EINVAL
             && waitid (P_PGID, -child, &info, WEXITED) < 0 && errno == EINVAL
             && waitpid (child, NULL, 0) == child,
         "waitid refuses ids that name nothing", "errno %d", errno);
}

int
main (void)
{
  test_odd_ids ();
  test_temporary_mask ();
  test_disabled_cancellation ();
  test_dead_owner ();
  test_many_owners ();
  test_fork_with_mutex ();
  test_lost_mutex ();
  test_stopped_waiter ();
  test_copied_word ();
  test_far_timer ();
  test_queue_limit ();
  test_ids_go_round ();
  test_group_is_left ();
  return check_result ("posix-waits");
}
