/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests futexes whose words are in mapped files.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "kill_and_wait.h"

#define FILE_NAME "/dev/shm/posix-file-futexes"

enum { NS_PER_MS = 1000000 };

/* Two processes meet at a word in a file that never changes.  The child must sleep first: a wake-up
   can reach a thread that is still on its way to sleep, and does not count that one.  */
static void
test_file_futex (void)
{
  int fd = open (FILE_NAME, O_CREAT | O_RDWR, 0600), status, woken = 0;
  int *word;

  ftruncate (fd, 4096);
  word = mmap (NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (fork () == 0)
    {
      struct timespec limit = { 5, 0 };
      __atomic_store_n (&word[1], 1, __ATOMIC_SEQ_CST);
      _exit (syscall (SYS_futex, word, 0 /* WAIT */, 0, &limit) != 0);
    }
  for (int i = 0; i < 100 && !__atomic_load_n (&word[1], __ATOMIC_SEQ_CST); i++)
    usleep (20000);
  usleep (100000);
  for (int i = 0; i < 100 && woken == 0; i++, usleep (20000))
    woken = syscall (SYS_futex, word, 1 /* WAKE */, 5);
  wait (&status);
  check (woken == 1 && status == 0, "futex-in-a-file", "woken %d, status %#x", woken, status);
  word = mmap (NULL, 4096, PROT_READ, MAP_PRIVATE, fd, 0);
  check (syscall (SYS_futex, word, 0 /* WAIT */, 0, &(struct timespec){ 5, 0 }) == 0,
         "the-kernel-does-not-wait-in-a-read-only-copy", "%m");
  unlink (FILE_NAME);
  close (fd);
}

/* Many waiters sleep at the first word of a file, which never changes.  */
struct crowd
{
  int word, other_word;
  volatile int started, returns, ends;
};

static void *
count_returns (void *shared)
{
  struct crowd *crowd = shared;

  __atomic_add_fetch (&crowd->started, 1, __ATOMIC_SEQ_CST);
  while (syscall (SYS_futex, &crowd->word, 0 /* WAIT */, 0, NULL), !crowd->ends)
    __atomic_add_fetch (&crowd->returns, 1, __ATOMIC_SEQ_CST);
  return NULL;
}

static struct crowd *
map_crowd (void)
{
  int fd = open (FILE_NAME, O_CREAT | O_RDWR, 0600);
  struct crowd *crowd;

  unlink (FILE_NAME);
  ftruncate (fd, sizeof *crowd);
  crowd = mmap (NULL, sizeof *crowd, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  close (fd);
  return crowd;
}

static long
uptime_ms (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / NS_PER_MS;
}

/* Wakes COUNT waiters of WORD again and again.  EACH waiters of CROWD may return each time.  Others
   may return when they look at their word, which they do less than once a millisecond.  */
static void
check_wakes (const char *name, struct crowd *crowd, int *word, int count, int each)
{
  enum { WAKES = 40 };
  long start = uptime_ms (), ms;
  int before = crowd->returns, returns, woken = 0;

  for (int i = 0; i < WAKES; i++)
    {
      woken += syscall (SYS_futex, word, 1 /* WAKE */, count);
      usleep (1000);
    }
  returns = crowd->returns - before;
  ms = uptime_ms () - start;
  check (returns <= each * WAKES + ms && (each ? woken > 0 && returns > 0 : woken == 0), name,
         "%d woken, %d returns in %ld ms", woken, returns, ms);
}

/* A wake-up costs what it wakes, whether the waiters are threads or processes.  */
static void
test_crowd (bool forks)
{
  enum { WAITERS = 60 };
  struct crowd *crowd = map_crowd (), *other = map_crowd ();
  pthread_t threads[WAITERS];

  printf ("# %d %s\n", WAITERS, forks ? "processes" : "threads");
  for (int i = 0; i < WAITERS; i++)
    if (!forks)
      pthread_create (&threads[i], NULL, count_returns, crowd);
    else if (fork () == 0)
      _exit (count_returns (crowd) != NULL);
  while (crowd->started < WAITERS)
    usleep (1000);
  check_wakes ("a-wake-up-of-one-leaves-the-crowd", crowd, &crowd->word, 1, 1);
  check_wakes ("so-does-one-of-another-word", crowd, &crowd->other_word, INT_MAX, 0);
  check_wakes ("and-one-in-another-file", crowd, &other->word, INT_MAX, 0);
  crowd->ends = crowd->word = 1;
  syscall (SYS_futex, &crowd->word, 1 /* WAKE */, INT_MAX);
  for (int i = 0; i < WAITERS; i++)
    if (forks)
      wait (NULL);
    else
      pthread_join (threads[i], NULL);
  munmap (crowd, sizeof *crowd);
  munmap (other, sizeof *other);
}

/* Changes WORD without a wake-up, as another machine does.  */
static void *
change_soon (void *word)
{
  usleep (20000);
  __atomic_add_fetch ((int *)word, 1, __ATOMIC_SEQ_CST);
  return NULL;
}

/* Each living waiter adds 2 ms to the time between two looks at the word.  */
static void
test_killed_crowd (void)
{
  enum { WAITERS = 60, SOON_MS = 80, TRIES = 50 };
  struct crowd *crowd = map_crowd ();
  pid_t pids[WAITERS];
  long ms = LONG_MAX;

  for (int i = 0; i < WAITERS; i++)
    if ((pids[i] = fork ()) == 0)
      _exit (count_returns (crowd) != NULL);
  while (crowd->started < WAITERS)
    usleep (1000);
  for (int i = 0; i < WAITERS; i++)
    kill_and_wait (pids[i]);
  for (int i = 0; i < TRIES && ms > SOON_MS; i++)
    {
      long start = uptime_ms ();
      pthread_t thread;

      pthread_create (&thread, NULL, change_soon, &crowd->word);
      syscall (SYS_futex, &crowd->word, 0 /* WAIT */, i, NULL);
      pthread_join (thread, NULL);
      ms = uptime_ms () - start;
    }
  check (ms <= SOON_MS, "killed-waiters-delay-nobody", "%ld ms", ms);
  munmap (crowd, sizeof *crowd);
}

/* The kernel keeps waiters in this many lists.  Words that lie 4 GiB apart use them all.  */
enum { KERNEL_LISTS = 512 };
static long next_list, timeouts;

static void *
wait_in_lists (void *unused)
{
  struct timespec limit = { 0, 10 * NS_PER_MS };

  for (long list; (list = __atomic_fetch_add (&next_list, 1, __ATOMIC_SEQ_CST)) < KERNEL_LISTS;)
    {
      int *word = mmap ((void *)((KERNEL_LISTS + list) << 32), sizeof *word, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);

      if (syscall (SYS_futex, word, 0 /* WAIT */, 0, &limit) < 0 && errno == ETIMEDOUT)
        __atomic_add_fetch (&timeouts, 1, __ATOMIC_SEQ_CST);
      munmap (word, sizeof *word);
    }
  return unused;
}

/* mmap calls gsync_requeue, which can damage a list.  The next wait there stops the kernel.  */
static void
test_waits_after_private_mapping (void)
{
  enum { WAITERS = 32 };
  pthread_t threads[WAITERS];
  int fd = open ("/bin/sh", O_RDONLY);
  void *copy = mmap (NULL, 1, PROT_READ, MAP_PRIVATE, fd, 0);

  for (int i = 0; i < WAITERS; i++)
    pthread_create (&threads[i], NULL, wait_in_lists, NULL);
  for (int i = 0; i < WAITERS; i++)
    pthread_join (threads[i], NULL);
  check (copy != MAP_FAILED && timeouts == KERNEL_LISTS, "a-private-mapping-harms-no-wait",
         "%ld timeouts", timeouts);
  munmap (copy, 1);
  close (fd);
}

int
main (void)
{
  alarm (120);
  test_file_futex ();
  test_crowd (false);
  test_crowd (true);
  test_killed_crowd ();
  test_waits_after_private_mapping ();
  return check_result ("posix-file-futexes");
}
