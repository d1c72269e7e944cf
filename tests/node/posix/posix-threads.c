/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests threads: mutexes, condition variables, thread-local storage, cancellation, and leaks.  */
#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "names.h"

enum {
  THREADS = 8,
  ROUNDS = 5000,
  TURNS = 500,
  JOINS = 2000,
  DETACHED = 500,
  SHARED_ROUNDS = 300,
  NS_PER_MS = 1000000
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
static long counter;
static volatile int atomic_counter;
static int turn;
static thread_local volatile long own = 5;
static thread_local volatile char own_array[5000];

static double
seconds (void)
{
  struct timespec time;
  clock_gettime (CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec * 1e-9;
}

static void *
add (void *argument)
{
  long id = (long)argument;
  own += id;
  own_array[4999] = (char)id;
  for (int i = 0; i < ROUNDS; i++)
    {
      pthread_mutex_lock (&mutex);
      counter++;
      pthread_mutex_unlock (&mutex);
      __atomic_add_fetch (&atomic_counter, 1, __ATOMIC_RELAXED);
    }
  return (void *)(own == 5 + id && own_array[4999] == (char)id && own_array[0] == 0 ? id
                                                                                    : -1000000);
}

static void
test_mutex (void)
{
  pthread_t threads[THREADS];
  long sum = 0;
  for (long i = 0; i < THREADS; i++)
    if (pthread_create (&threads[i], NULL, add, (void *)(i + 1)))
      check (false, "create", "thread %ld", i);
  for (int i = 0; i < THREADS; i++)
    {
      void *result;
      pthread_join (threads[i], &result);
      sum += (long)result;
    }
  check (counter == THREADS * ROUNDS && atomic_counter == THREADS * ROUNDS, "mutex", "counter %ld",
         counter);
  check (sum == THREADS * (THREADS + 1) / 2 && own == 5, "thread-local-storage", "sum %ld", sum);
}

static void *
take_turns (void *argument)
{
  int me = (int)(long)argument;
  for (int i = 0; i < TURNS; i++)
    {
      pthread_mutex_lock (&mutex);
      while (turn != me)
        pthread_cond_wait (&condition, &mutex);
      turn = !me;
      pthread_cond_broadcast (&condition);
      pthread_mutex_unlock (&mutex);
    }
  return NULL;
}

static void
test_condition (void)
{
  pthread_t threads[2];
  for (long i = 0; i < 2; i++)
    pthread_create (&threads[i], NULL, take_turns, (void *)i);
  for (int i = 0; i < 2; i++)
    pthread_join (threads[i], NULL);
  check (turn == 0, "condition", "turn %d", turn);

  struct timespec until;
  clock_gettime (CLOCK_REALTIME, &until);
  until.tv_nsec += 120 * NS_PER_MS;
  until.tv_sec += until.tv_nsec / 1000000000;
  until.tv_nsec %= 1000000000;
  double start = seconds ();
  pthread_mutex_lock (&mutex);
  int result = pthread_cond_timedwait (&condition, &mutex, &until);
  pthread_mutex_unlock (&mutex);
  double waited = seconds () - start;
  check (result == ETIMEDOUT && waited > 0.1 && waited < 2, "condition-timeout",
         "result %d after %.3f s", result, waited);
}

static void *
nothing (void *argument)
{
  return argument;
}

static void
test_joins (void)
{
  pthread_t thread;
  void *result;
  for (int i = 0; i < 20; i++)
    { /* the first thread allocates what all later ones use */
      pthread_create (&thread, NULL, nothing, NULL);
      pthread_join (thread, NULL);
    }
  usleep (50000);
  unsigned names = count_names (), threads = count_threads ();
  unsigned long size = virtual_size ();
  int bad = 0;
  double start = seconds ();
  for (long i = 0; i < JOINS; i++)
    bad += pthread_create (&thread, NULL, nothing, (void *)i) || pthread_join (thread, &result)
           || result != (void *)i;
  double each = (seconds () - start) / JOINS;
  usleep (100000);
  printf ("# %d joins, %.0f us each\n", JOINS, each * 1e6);
  check (bad == 0, "joins", "%d of %d failed", bad, JOINS);
  check (count_names () <= names, "joins-leave-no-name", "%u before, %u after", names,
         count_names ());
  check (count_threads () <= threads, "joins-leave-no-thread", "%u before, %u after", threads,
         count_threads ());
  check (virtual_size () <= size + 1048576, "joins-leave-no-memory", "%lu before, %lu after", size,
         virtual_size ());
}

static void *
count_one (void *argument)
{
  __atomic_add_fetch (&atomic_counter, 1, __ATOMIC_RELAXED);
  return NULL;
}

static void
test_detached (void)
{
  pthread_attr_t attributes;
  pthread_t thread;
  unsigned names = count_names (), threads = count_threads ();
  pthread_attr_init (&attributes);
  pthread_attr_setdetachstate (&attributes, PTHREAD_CREATE_DETACHED);
  atomic_counter = 0;
  for (int i = 0; i < DETACHED; i++)
    {
      while (pthread_create (&thread, &attributes, count_one, NULL))
        sched_yield ();
      while (i % 20 == 19 && atomic_counter < i)
        sched_yield ();
    }
  for (int i = 0; i < 200 && (atomic_counter < DETACHED || count_threads () > threads); i++)
    usleep (10000);
  check (atomic_counter == DETACHED, "detached", "%d ran", atomic_counter);
  check (count_threads () <= threads && count_names () <= names, "detached-leave-nothing",
         "threads %u -> %u, names %u -> %u", threads, count_threads (), names, count_names ());
}

static sem_t never;
static volatile int cleaned;

static void
clean (void *argument)
{
  cleaned = 1;
}

static void *
wait_for_ever (void *argument)
{
  pthread_cleanup_push (clean, NULL);
  if (argument)
    sleep (1000);
  else
    sem_wait (&never);
  pthread_cleanup_pop (0);
  return NULL;
}

static void
test_cancel (const char *name, void *how)
{
  pthread_t thread;
  void *result = NULL;
  sem_init (&never, 0, 0);
  cleaned = 0;
  pthread_create (&thread, NULL, wait_for_ever, how);
  usleep (50000);
  double start = seconds ();
  pthread_cancel (thread);
  pthread_join (thread, &result);
  check (result == PTHREAD_CANCELED && cleaned && seconds () - start < 2, name,
         "result %p cleaned %d after %.2f s", result, cleaned, seconds () - start);
}

/* A cancellation that comes just when the thread begins to wait must take effect.  */
static void
test_cancel_race (void)
{
  int good = 0;
  for (int i = 0; i < 100; i++)
    {
      pthread_t thread;
      void *result = NULL;
      pthread_create (&thread, NULL, wait_for_ever, NULL);
      for (int k = 0; k < i % 7; k++)
        sched_yield ();
      pthread_cancel (thread);
      pthread_join (thread, &result);
      good += result == PTHREAD_CANCELED;
    }
  check (good == 100, "cancel-at-any-moment", "%d of 100", good);
}

static pthread_key_t key;
static volatile int destroyed;

static void
destroy (void *value)
{
  destroyed++;
}

static void *
set_key (void *argument)
{
  pthread_setspecific (key, argument);
  return NULL;
}

static void
test_keys (void)
{
  pthread_t thread;
  pthread_key_create (&key, destroy);
  for (int i = 0; i < 4; i++)
    {
      pthread_create (&thread, NULL, set_key, &key);
      pthread_join (thread, NULL);
    }
  check (destroyed == 4, "key-destructors", "%d ran", destroyed);
}

/* Two processes add to a number that only a shared mutex protects.  */
static void
test_shared_mutex (const char *name, int type, bool robust)
{
  struct shared
  {
    pthread_mutex_t mutex;
    volatile int count, inside, errors;
  } *shared
      = mmap (NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pthread_mutexattr_t attributes;
  pid_t child;

  pthread_mutexattr_init (&attributes);
  pthread_mutexattr_settype (&attributes, type);
  pthread_mutexattr_setpshared (&attributes, PTHREAD_PROCESS_SHARED);
  if (robust && pthread_mutexattr_setrobust (&attributes, PTHREAD_MUTEX_ROBUST))
    shared->errors++;
  pthread_mutex_init (&shared->mutex, &attributes);
  child = fork ();
  for (int i = 0; i < SHARED_ROUNDS; i++)
    {
      shared->errors += pthread_mutex_lock (&shared->mutex) != 0 || shared->inside;
      shared->inside = 1;
      int count = shared->count;
      sched_yield ();
      shared->count = count + 1;
      shared->inside = 0;
      shared->errors += pthread_mutex_unlock (&shared->mutex) != 0;
    }
  if (child == 0)
    _exit (0);
  waitpid (child, NULL, 0);
  check (shared->count == 2 * SHARED_ROUNDS && shared->errors == 0, name, "counted %d, %d errors",
         shared->count, shared->errors);
  munmap (shared, sizeof *shared);
}

static int
lock_patiently (pthread_mutex_t *robust)
{
  return pthread_mutex_timedlock (robust, &(struct timespec){ time (NULL) + 60 });
}

static int
lock_briefly (pthread_mutex_t *robust)
{
  struct timespec until;
  int error = ETIMEDOUT;

  for (int tries = 0; tries < 1000 && error == ETIMEDOUT; tries++)
    {
      clock_gettime (CLOCK_REALTIME, &until);
      until.tv_nsec += 5000000;
      until.tv_sec += until.tv_nsec / 1000000000;
      until.tv_nsec %= 1000000000;
      error = pthread_mutex_timedlock (robust, &until);
    }
  return error;
}

/* Disturbances of a waiter stop after so many, so that a check fails instead of hanging.  */
enum { DISTURBANCES_MAX = 1000, DISTURBANCE_US = 5000 };
static volatile int disturbances;

static void
count_signal (int number)
{
  if (++disturbances == DISTURBANCES_MAX)
    ualarm (0, 0);
}

static int
lock_under_signals (pthread_mutex_t *robust)
{
  disturbances = 0;
  signal (SIGALRM, count_signal);
  ualarm (DISTURBANCE_US, DISTURBANCE_US);
  int error = pthread_mutex_lock (robust);
  ualarm (0, 0);
  return disturbances < DISTURBANCES_MAX ? error : ETIMEDOUT;
}

/* Words that are 256 bytes apart share a count of wake-ups.  */
static void *
wake_neighbour (void *robust)
{
  for (; disturbances < DISTURBANCES_MAX; __sync_fetch_and_add (&disturbances, 1))
    {
      for (size_t i = 0; i < sizeof (pthread_mutex_t); i += sizeof (int))
        syscall (SYS_futex, (char *)robust + 256 + i, 1 /* FUTEX_WAKE */, 1);
      usleep (DISTURBANCE_US);
    }
  return NULL;
}

static int
lock_beside_wakes (pthread_mutex_t *robust)
{
  pthread_t thread;

  disturbances = 0;
  pthread_create (&thread, NULL, wake_neighbour, robust);
  int error = pthread_mutex_lock (robust);
  int seen = __sync_fetch_and_add (&disturbances, DISTURBANCES_MAX);
  pthread_join (thread, NULL);
  return seen < DISTURBANCES_MAX ? error : ETIMEDOUT;
}

/* The owner of a robust mutex is killed or EXECUTES a program.  TAKE tells the next owner so.  */
static void
test_dead_owner (const char *name, bool executes, int (*take) (pthread_mutex_t *))
{
  int file = fileno (tmpfile ());
  pthread_mutex_t *robust = mmap (NULL, sizeof *robust, PROT_READ | PROT_WRITE,
                                  MAP_SHARED | (executes ? MAP_ANONYMOUS : 0), file, 0);
  pthread_mutexattr_t attributes;
  int fds[2], first = 0, second;
  char locked;
  pid_t child;

  ftruncate (file, sizeof *robust);
  pthread_mutexattr_init (&attributes);
  pthread_mutexattr_setpshared (&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust (&attributes, PTHREAD_MUTEX_ROBUST);
  pthread_mutex_init (robust, &attributes);
  if (pipe (fds))
    return;
  child = fork ();
  if (child == 0)
    {
      pthread_mutex_lock (robust);
      write (fds[1], "x", 1);
      if (executes)
        execl ("/bin/sleep", "sleep", "1000", NULL);
      pause ();
    }
  read (fds[0], &locked, 1);
  if (executes)
    first = take (robust);
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
  if (!executes)
    first = take (robust);
  pthread_mutex_consistent (robust);
  pthread_mutex_unlock (robust);
  second = pthread_mutex_lock (robust);
  check (first == EOWNERDEAD && second == 0, name, "told %d, then %d", first, second);
}

/* A process waits for its first mutex, which inherits priorities, and is killed with it.  */
static void
test_dead_heir (void)
{
  pthread_mutex_t *robust
      = mmap (NULL, sizeof *robust, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pthread_mutexattr_t attributes;
  int error;
  pid_t child;

  pthread_mutexattr_init (&attributes);
  pthread_mutexattr_setpshared (&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust (&attributes, PTHREAD_MUTEX_ROBUST);
  pthread_mutexattr_setprotocol (&attributes, PTHREAD_PRIO_INHERIT);
  pthread_mutex_init (robust, &attributes);
  pthread_mutex_lock (robust);
  child = fork ();
  if (child == 0)
    {
      pthread_mutex_lock (robust);
      raise (SIGKILL);
    }
  while (robust->__u.__vi[1] > 0) /* a waiter makes the lock's word negative */
    usleep (1000);
  pthread_mutex_unlock (robust);
  waitpid (child, NULL, 0);
  error = pthread_mutex_trylock (robust);
  check (error == EOWNERDEAD, "dead-owner-of-inheriting-mutex", "told %d", error);
}

static void *
lock_twice (void *given)
{
  int first = pthread_mutex_lock (given), again = pthread_mutex_trylock (given);

  pthread_mutex_unlock (given);
  return (void *)(long)(first != 0 || again != EBUSY);
}

static void
test_inheriting_mutex (void)
{
  pthread_mutexattr_t attributes;
  pthread_mutex_t inheriting;
  pthread_t thread;
  void *bad = NULL;
  int made;

  pthread_mutexattr_init (&attributes);
  made = pthread_mutexattr_setprotocol (&attributes, PTHREAD_PRIO_INHERIT);
  pthread_mutex_init (&inheriting, &attributes);
  pthread_mutex_lock (&inheriting);
  pthread_create (&thread, NULL, lock_twice, &inheriting);
  usleep (20000);
  pthread_mutex_unlock (&inheriting);
  pthread_join (thread, &bad);
  check (made == 0 && bad == NULL, "priority-inheriting-mutex", "%d, %ld", made, (long)bad);

  const struct timespec invalid = { .tv_nsec = 1000000000 };
  int when_free = pthread_mutex_timedlock (&inheriting, &invalid);
  int when_taken = pthread_mutex_timedlock (&inheriting, &invalid);
  check (when_free == 0 && when_taken == EINVAL, "... refuses an invalid time if it must wait",
         "%d, %d", when_free, when_taken);
  pthread_mutex_unlock (&inheriting);
}

static bool
has_name (pthread_t thread, const char *wanted)
{
  char name[16];
  return pthread_getname_np (thread, name, sizeof name) == 0 && strcmp (name, wanted) == 0;
}

static void *
rename_self (void *turn_to_run)
{
  sem_wait (turn_to_run);
  check (has_name (pthread_self (), "worker"), "name-from-another-thread", "it has another");
  pthread_setname_np (pthread_self (), "done");
  return NULL;
}

static void
test_thread_names (void)
{
  pthread_t thread;
  sem_t turn_to_run;
  sem_init (&turn_to_run, 0, 0);
  check (has_name (pthread_self (), "posix-threads"), "name-of-the-program", "it has another");
  pthread_setname_np (pthread_self (), "first");
  pthread_create (&thread, NULL, rename_self, &turn_to_run);
  check (has_name (thread, "first"), "name-is-inherited", "it has another");
  pthread_setname_np (thread, "worker");
  sem_post (&turn_to_run);
  pthread_join (thread, NULL);
  check (has_name (pthread_self (), "first"), "name-is-not-shared", "it has changed");
}

int
main (void)
{
  alarm (120);
  test_mutex ();
  test_condition ();
  test_joins ();
  test_detached ();
  test_cancel ("cancel-semaphore", NULL);
  test_cancel ("cancel-sleep", &never);
  test_cancel_race ();
  test_keys ();
  test_thread_names ();
  test_shared_mutex ("shared-normal-mutex", PTHREAD_MUTEX_NORMAL, false);
  test_shared_mutex ("shared-recursive-mutex", PTHREAD_MUTEX_RECURSIVE, false);
  test_shared_mutex ("shared-error-checking-mutex", PTHREAD_MUTEX_ERRORCHECK, false);
  test_shared_mutex ("shared-robust-mutex", PTHREAD_MUTEX_NORMAL, true);
  test_dead_owner ("dead-owner", false, lock_patiently);
  test_dead_owner ("dead-owner-short-wait", false, lock_briefly);
  test_dead_owner ("dead-owner-no-wait", false, pthread_mutex_trylock);
  test_dead_owner ("owner-executes", true, lock_patiently);
  test_dead_owner ("dead-owner-under-frequent-signals", true, lock_under_signals);
  test_dead_owner ("dead-owner-beside-wakes-of-another-word", false, lock_beside_wakes);
  test_dead_heir ();
  test_inheriting_mutex ();
  return check_result ("posix-threads");
}
