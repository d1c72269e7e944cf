/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests memory, clocks, random numbers, and futexes between processes.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <signal.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "names.h"

enum { PAGE = 4096, BLOCKS = 2000, READINGS = 20000, NS_PER_SECOND = 1000000000 };

static void
test_malloc (void)
{
  static char *blocks[BLOCKS];
  unsigned state = 1, bad = 0;
  for (int round = 0; round < 20 * BLOCKS; round++)
    {
      state = state * 1103515245 + 12345;
      int i = (state >> 8) % BLOCKS;
      size_t size = 1 + (state >> 4) % (round % 100 ? 2000 : 300000);
      if (blocks[i] && *blocks[i] != (char)i)
        bad++;
      free (blocks[i]);
      blocks[i] = malloc (size);
      memset (blocks[i], i, size);
    }
  for (int i = 0; i < BLOCKS; i++)
    free (blocks[i]);
  check (bad == 0, "malloc", "%u blocks changed", bad);
  char *block = malloc (100);
  strcpy (block, "kept");
  block = realloc (block, 10 << 20);
  check (block && !strcmp (block, "kept"), "realloc", "contents lost");
  free (block);
}

/* The first block and the last one stay.  */
static void
test_free_gives_back (void)
{
  enum { COUNT = 66, EACH_BYTES = 256 << 10 };
  static char *volatile blocks[COUNT];
  struct sysinfo before, after;

  for (int i = 0; i < COUNT; i++)
    blocks[i] = memset (malloc (EACH_BYTES), 1, EACH_BYTES);
  sysinfo (&before);
  for (int i = 1; i < COUNT - 1; i++)
    free (blocks[i]);
  sysinfo (&after);
  check (after.freeram > before.freeram + COUNT * EACH_BYTES / 4 * 3,
         "free gives large blocks back to the machine", "%lu bytes free, then %lu", before.freeram,
         after.freeram);
  free (blocks[0]);
  free (blocks[COUNT - 1]);
}

static void
test_munmap_gives_back (int prot, int flags, const char *name)
{
  enum { COUNT = 34, EACH_BYTES = 256 << 10 };
  char *blocks[COUNT];
  struct sysinfo before, after;

  for (int i = 0; i < COUNT; i++)
    {
      blocks[i] = mmap (NULL, EACH_BYTES, prot, flags | MAP_ANONYMOUS, -1, 0);
      if (prot == PROT_NONE)
        mprotect (blocks[i], EACH_BYTES, PROT_READ | PROT_WRITE);
      memset (blocks[i], 1, EACH_BYTES);
    }
  sysinfo (&before);
  for (int i = 1; i < COUNT - 1; i++)
    munmap (blocks[i], EACH_BYTES);
  sysinfo (&after);
  check (after.freeram > before.freeram + COUNT * EACH_BYTES / 4 * 3, name,
         "%lu bytes free, then %lu", before.freeram, after.freeram);
  munmap (blocks[0], EACH_BYTES);
  munmap (blocks[COUNT - 1], EACH_BYTES);
}

static void
test_huge_ranges (void)
{
  char *at = mmap (NULL, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  int fd = open ("/bin/sh", O_RDONLY);
  unsigned char resident;

#define REFUSED(call, error) check ((long)(call) == -1 && errno == error, #call, "errno %d", errno)
  REFUSED (syscall (SYS_mprotect, at, SIZE_MAX, PROT_NONE), ENOMEM); /* musl would round it to 0 */
  REFUSED (mprotect (at, PAGE, PROT_READ | 0x100), EINVAL);
  REFUSED (msync (at, SIZE_MAX, MS_SYNC), ENOMEM);
  REFUSED (mincore (at, SIZE_MAX, &resident), ENOMEM);
  REFUSED (madvise (at, SIZE_MAX, MADV_NORMAL), EINVAL);
  REFUSED (mmap (NULL, 4 * PAGE, PROT_READ, MAP_PRIVATE, fd, LONG_MAX - PAGE + 1), EOVERFLOW);
  REFUSED (munmap (at, SIZE_MAX), EINVAL);
  REFUSED (munmap ((void *)(1ul << 50), PAGE), EINVAL);
  REFUSED (mremap (at, -(size_t)PAGE, PAGE, 0), EINVAL);
  REFUSED (mremap (at, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_DONTUNMAP), EINVAL);
  REFUSED (munmap (at, 1ul << 62), EINVAL);
  at[0] = 1;
  munmap (at, PAGE);
  close (fd);
}

static void
test_mmap (void)
{
  unsigned char *at
      = mmap (NULL, 4 * PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  check (at != MAP_FAILED && at[0] == 0 && at[4 * PAGE - 1] == 0, "mmap-zeroes", "errno %d", errno);
  at[0] = 1;
  at[3 * PAGE] = 4;
  check (munmap (at + PAGE, PAGE) == 0 && at[0] == 1 && at[3 * PAGE] == 4, "munmap-middle",
         "errno %d", errno);
  unsigned char *fixed = mmap (at + PAGE, PAGE, PROT_READ | PROT_WRITE,
                               MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  check (fixed == at + PAGE && fixed[0] == 0, "mmap-fixed", "%p", fixed);
  unsigned char *grown = mremap (at, 4 * PAGE, 600 * PAGE, MREMAP_MAYMOVE);
  check (grown != MAP_FAILED && grown[0] == 1 && grown[3 * PAGE] == 4 && grown[599 * PAGE] == 0,
         "mremap", "errno %d", errno);
  check (madvise (grown, PAGE, MADV_DONTNEED) == 0 && grown[0] == 0, "madvise-dontneed", "byte %d",
         grown[0]);
  check (mprotect (grown, PAGE, PROT_READ) == 0, "mprotect", "errno %d", errno);
  munmap (grown, 600 * PAGE);
  check (mmap (NULL, 0, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) == MAP_FAILED
             && errno == EINVAL,
         "mmap-empty", "errno %d", errno);
}

static void
test_hint (const char *name, int flags, int fd)
{
  enum { BYTES = 32 * PAGE };
  char *hint = (char *)(1ul << 45) + PAGE;
  char *first = mmap (hint, BYTES, PROT_READ, flags, fd, 0);
  char *second = mmap (hint, BYTES, PROT_READ, flags, fd, 0);
  char *beyond = mmap ((char *)(1ul << 50), BYTES, PROT_READ, flags, fd, 0);

  check (first == hint && second != MAP_FAILED && second != hint && beyond != MAP_FAILED
             && *first == *second && *first == *beyond,
         name, "%p, %p and %p", first, second, beyond);
  munmap (first, BYTES), munmap (second, BYTES), munmap (beyond, BYTES);
}

static void
test_hints_and_flags (void)
{
  int fd = open ("/bin/sh", O_RDONLY);

  test_hint ("mmap follows a hint if that place is free", MAP_PRIVATE | MAP_ANONYMOUS, -1);
  test_hint ("... also for a copy of a file", MAP_PRIVATE, fd);
  test_hint ("... and for a shared file", MAP_SHARED_VALIDATE, fd);
  char *low = mmap ((char *)(2 * PAGE), PAGE, PROT_READ, MAP_PRIVATE, fd, 0);
  check (low != MAP_FAILED && low >= (char *)(16 * PAGE), "mmap keeps the first 64 KiB free", "%p",
         low);
  munmap (low, PAGE);
  check (mmap (NULL, PAGE, PROT_READ, MAP_SHARED_VALIDATE | MAP_SYNC, fd, 0) == MAP_FAILED
             && errno == EOPNOTSUPP,
         "MAP_SHARED_VALIDATE refuses MAP_SYNC", "errno %d", errno);
  close (fd);
}

static void
test_file_mapping (void)
{
  static char contents[3 * PAGE + 100];
  for (size_t i = 0; i < sizeof contents; i++)
    contents[i] = (char)(i * 7 + i / PAGE);
  int fd = open ("/tmp/posix-memory.data", O_RDWR | O_CREAT | O_TRUNC, 0600);
  bool wrote = fd >= 0 && write (fd, contents, sizeof contents) == (ssize_t)sizeof contents;
  char *at = mmap (NULL, sizeof contents, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0);
  check (wrote && at != MAP_FAILED && !memcmp (at, contents, sizeof contents), "map-file-private",
         "errno %d", errno);
  if (at != MAP_FAILED)
    {
      char first;
      at[0] = 99;
      check (pread (fd, &first, 1, 0) == 1 && first == contents[0], "map-file-private-stays",
             "file changed");
      munmap (at, sizeof contents);
    }
  char *second = mmap (NULL, PAGE, PROT_READ, MAP_PRIVATE, fd, PAGE);
  check (second != MAP_FAILED && !memcmp (second, contents + PAGE, PAGE), "map-file-offset",
         "errno %d", errno);
  close (fd);
  unlink ("/tmp/posix-memory.data");
}

static int
crash_of (void (*function) (void))
{
  int status = 0;
  pid_t pid = fork ();
  if (pid == 0)
    {
      function ();
      _exit (0);
    }
  waitpid (pid, &status, 0);
  return WIFSIGNALED (status) ? WTERMSIG (status) : -WEXITSTATUS (status);
}

static void
write_read_only (void)
{
  char *at = mmap (NULL, PAGE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  *(volatile char *)at = 1;
}

static void
divide (void)
{
  volatile int zero = 0;
  zero = 100 / zero; /* not 1, whose quotient needs no division */
}

static void
test_crashes (void)
{
  int signal = crash_of (write_read_only);
  check (signal == SIGSEGV, "crash-write", "signal %d", signal);
  signal = crash_of (divide);
  check (signal == SIGFPE, "crash-divide", "signal %d", signal);
}

static void
test_fork (void)
{
  char *private = mmap (NULL, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  volatile char *shared
      = mmap (NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  int status = 0;
  private[0] = shared[0] = 1;
  pid_t pid = fork ();
  if (pid == 0)
    {
      bool good = private[0] == 1;
      private[0] = shared[0] = 2;
      _exit (good ? 7 : 8);
    }
  waitpid (pid, &status, 0);
  check (WIFEXITED (status) && WEXITSTATUS (status) == 7 && private[0] == 1, "fork-copies-private",
         "status %x, byte %d", status, private[0]);
  check (shared[0] == 2, "fork-shares-shared", "byte %d", shared[0]);
}

/* Tests semaphores in shared memory: a process wakes another one.  */
static void
test_shared_semaphore (void)
{
  sem_t *pair = mmap (NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  int status = 0, done = 0;
  struct timespec until;
  sem_init (&pair[0], 1, 0);
  sem_init (&pair[1], 1, 0);
  pid_t pid = fork ();
  if (pid == 0)
    {
      for (int i = 0; i < 200; i++)
        {
          sem_wait (&pair[0]);
          sem_post (&pair[1]);
        }
      _exit (0);
    }
  clock_gettime (CLOCK_REALTIME, &until);
  until.tv_sec += 20;
  for (; done < 200; done++)
    {
      sem_post (&pair[0]);
      if (sem_timedwait (&pair[1], &until))
        break;
    }
  if (done < 200)
    kill (pid, SIGKILL);
  waitpid (pid, &status, 0);
  check (done == 200, "semaphore-between-processes", "%d rounds", done);
}

static long
now_ns (void)
{
  struct timespec time;
  clock_gettime (CLOCK_MONOTONIC, &time);
  return time.tv_sec * NS_PER_SECOND + time.tv_nsec;
}

static void
test_clock (void)
{
  long first = now_ns (), last = first, back = 0, steps = 0, largest = 0;
  for (int i = 0; i < READINGS || last - first < 200 * 1000000; i++)
    {
      long now = now_ns ();
      back += now < last;
      steps += now > last;
      if (now - last > largest)
        largest = now - last;
      last = now;
    }
  printf ("# clock: %ld steps in %ld ms, largest %ld us\n", steps, (last - first) / 1000000,
          largest / 1000);
  check (back == 0, "clock-monotonic", "%ld steps back", back);
  check (steps > 10, "clock-runs", "%ld steps", steps);
  long before = now_ns ();
  usleep (50000);
  long slept = now_ns () - before;
  check (slept >= 50000000 && slept < 1000000000, "sleep", "%ld us", slept / 1000);
  check (time (NULL) > 1700000000, "clock-date", "%ld", (long)time (NULL));
}

static void
test_random (void)
{
  unsigned char a[64] = {}, b[64] = {};
  int pipes[2], status;
  ssize_t got = getrandom (a, sizeof a, 0);
  check (got == sizeof a, "getrandom", "%zd, errno %d: has the processor no RDRAND?", got, errno);
  getrandom (b, sizeof b, 0);
  check (memcmp (a, b, sizeof a) != 0, "random-differs", "twice the same");
  if (pipe (pipes))
    {
      check (false, "random-differs-in-child", "no pipe: errno %d", errno);
      return;
    }
  if (fork () == 0)
    {
      getrandom (a, sizeof a, 0);
      _exit (write (pipes[1], a, sizeof a) != sizeof a);
    }
  wait (&status);
  getrandom (a, sizeof a, 0);
  check (read (pipes[0], b, sizeof b) == sizeof b && memcmp (a, b, sizeof a),
         "random-differs-in-child", "the same");
}

/* The page behind the mapping is in use at first, so the mapping moves.  */
static void
test_growing_keeps_protection (void)
{
  enum { BYTES = 4096 };

  for (int moves = 1; moves >= 0; moves--)
    {
      char *at = mmap (NULL, 2 * BYTES, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

      (void)*(volatile char *)at; /* a page in use keeps the kernel from joining the two parts */
      if (!moves)
        munmap (at + BYTES, BYTES);
      at = mremap (at, BYTES, 2 * BYTES, moves ? MREMAP_MAYMOVE : 0);
      check (at != MAP_FAILED && getrandom (at + BYTES, 1, 0) < 0 && errno == EFAULT,
             "mremap-keeps-protection", "errno %d", errno);
      at = mremap (at, 2 * BYTES, 3 * BYTES, MREMAP_MAYMOVE);
      check (at != MAP_FAILED && getrandom (at + 2 * BYTES, 1, 0) < 0 && errno == EFAULT,
             "mremap-keeps-protection-twice", "errno %d", errno);
    }
}

int
main (void)
{
  alarm (120);
  test_malloc ();
  test_huge_ranges ();
  test_free_gives_back ();
  test_munmap_gives_back (PROT_READ | PROT_WRITE, MAP_SHARED, "munmap does that for shared blocks");
  test_munmap_gives_back (PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE, "... executable ones");
  test_munmap_gives_back (PROT_NONE, MAP_PRIVATE, "... and those that mprotect has opened");
  test_mmap ();
  test_hints_and_flags ();
  test_growing_keeps_protection ();
  test_file_mapping ();
  test_fork ();
  test_crashes ();
  test_shared_semaphore ();
  test_clock ();
  test_random ();
  return check_result ("posix-memory");
}
