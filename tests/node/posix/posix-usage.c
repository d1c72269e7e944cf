/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the processor time of processes, threads and children, and priorities.  With an argument
   this program computes for a while and ends.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fenv.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/times.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <mach/mach_traps.h>
#include "check.h"

enum { BUSY_MS = 400, LEAST_MS = 200, MEMORY_KIB = 20000 };

static long
clock_ms (clockid_t clock)
{
  struct timespec time = {};

  clock_gettime (clock, &time);
  return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* Computes until the process has used BUSY_MS of processor time, however busy the machine is.  */
static void
compute (void)
{
  long end = clock_ms (CLOCK_PROCESS_CPUTIME_ID) + BUSY_MS;

  while (clock_ms (CLOCK_PROCESS_CPUTIME_ID) < end)
    ;
}

static long
used_ms (const struct rusage *usage)
{
  return (usage->ru_utime.tv_sec + usage->ru_stime.tv_sec) * 1000
         + (usage->ru_utime.tv_usec + usage->ru_stime.tv_usec) / 1000;
}

static void
test_child (const char *name, void (*child) (void), bool kill_it)
{
  struct rusage usage = {}, before = {}, after = {};
  struct tms times_before, times_after;
  int status = 0, fds[2];
  char done;
  pid_t pid;

  getrusage (RUSAGE_CHILDREN, &before);
  times (&times_before);
  if (pipe (fds))
    return;
  pid = fork ();
  if (pid == 0)
    {
      child ();
      if (write (fds[1], "x", 1) == 1 && kill_it)
        pause ();
      _exit (0);
    }
  if (kill_it && read (fds[0], &done, 1) == 1)
    kill (pid, SIGKILL);
  wait4 (pid, &status, 0, &usage);
  close (fds[0]);
  close (fds[1]);
  getrusage (RUSAGE_CHILDREN, &after);
  times (&times_after);
  long more = used_ms (&after) - used_ms (&before);
  long ticks = times_after.tms_cutime + times_after.tms_cstime - times_before.tms_cutime
               - times_before.tms_cstime;
  check (used_ms (&usage) >= LEAST_MS && more >= LEAST_MS && ticks * 10 >= LEAST_MS, name,
         "wait4 tells %ld ms, getrusage %ld ms, times %ld ticks", used_ms (&usage), more, ticks);
}

static void
compute_in_grandchild (void)
{
  if (fork () == 0)
    {
      compute ();
      _exit (0);
    }
  wait (NULL);
}

/* If SIGCHLD is ignored, a child's time counts neither for its parent nor for its grandparent.  */
static void
test_forgotten_child (const char *name, int options)
{
  struct rusage usage = {};
  int status = -1;

  if (fork () == 0)
    {
      signal (SIGCHLD, SIG_IGN);
      if (fork () == 0)
        {
          compute ();
          _exit (0);
        }
      if (waitid (P_ALL, 0, &(siginfo_t){ 0 }, options) == 0)
        _exit (2);
      getrusage (RUSAGE_CHILDREN, &usage);
      _exit (used_ms (&usage) != 0);
    }
  wait4 (-1, &status, 0, &usage);
  check (status == 0 && used_ms (&usage) < BUSY_MS, name, "status %#x, %ld ms", status,
         used_ms (&usage));
}

static void
compute_after_exec (void)
{
  execl ("/tests/posix-usage", "posix-usage", "compute", NULL);
}

static void *
compute_in_thread (void *clock)
{
  compute ();
  *(long *)clock = clock_ms (CLOCK_THREAD_CPUTIME_ID);
  return NULL;
}

static void
test_thread (void)
{
  long own = clock_ms (CLOCK_THREAD_CPUTIME_ID), other = 0;
  pthread_t thread;

  pthread_create (&thread, NULL, compute_in_thread, &other);
  pthread_join (thread, NULL);
  own = clock_ms (CLOCK_THREAD_CPUTIME_ID) - own;
  check (other >= LEAST_MS && own < LEAST_MS, "thread-time",
         "the thread that computes has used %ld ms, the one that waits %ld ms", other, own);
}

/* A timer on a thread's clock stands still while only another thread computes.  */
static void
test_thread_timer (void)
{
  const struct itimerspec soon = { .it_value.tv_nsec = LEAST_MS * 1000000l };
  struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1 };
  const struct timespec no_time = {};
  sigset_t signals;
  pthread_t thread;
  timer_t timer;
  long other;
  bool armed, early, rang = false;

  sigemptyset (&signals);
  sigaddset (&signals, SIGUSR1);
  sigprocmask (SIG_BLOCK, &signals, NULL);
  armed = timer_create (CLOCK_THREAD_CPUTIME_ID, &event, &timer) == 0
          && timer_settime (timer, 0, &soon, NULL) == 0;
  pthread_create (&thread, NULL, compute_in_thread, &other);
  pthread_join (thread, NULL);
  early = sigtimedwait (&signals, NULL, &no_time) == SIGUSR1;
  for (long end = clock_ms (CLOCK_THREAD_CPUTIME_ID) + 4 * BUSY_MS;
       !early && !rang && clock_ms (CLOCK_THREAD_CPUTIME_ID) < end;)
    rang = sigtimedwait (&signals, NULL, &no_time) == SIGUSR1;
  check (armed && rang && timer_delete (timer) == 0, "timer-of-a-thread",
         "armed %d, rang for another thread %d, for its own %d", armed, early, rang);
}

static void
test_timer_of_ended_child (void)
{
  struct itimerspec late = { .it_value.tv_sec = 100 }, left = late;
  clockid_t clock;
  timer_t timer;
  pid_t child = fork ();

  while (child == 0)
    pause ();
  bool armed = clock_getcpuclockid (child, &clock) == 0 && timer_create (clock, NULL, &timer) == 0
               && timer_settime (timer, 0, &late, NULL) == 0;
  if (child > 0 && kill (child, SIGKILL) == 0)
    waitpid (child, NULL, 0);
  check (armed && timer_gettime (timer, &left) == 0 && left.it_value.tv_sec == 0
             && timer_settime (timer, 0, &late, NULL) < 0 && errno == ESRCH
             && timer_delete (timer) == 0,
         "a timer ends with the process whose clock it has", "armed %d, %ld s left, errno %d",
         armed, left.it_value.tv_sec, errno);
}

static void *
keep_signalling (void *thread)
{
  for (;;)
    pthread_kill (*(pthread_t *)thread, SIGURG);
  return NULL;
}

/* Reads a timer on the thread's clock for a second, while another thread sends signals.  */
static bool
read_timer_under_signals (void)
{
  struct itimerspec value = { .it_value.tv_sec = 100 };
  pthread_t self = pthread_self (), sender;
  long end = clock_ms (CLOCK_MONOTONIC) + 1000;
  clockid_t clock;
  timer_t timer;
  bool good = pthread_getcpuclockid (self, &clock) == 0 && timer_create (clock, NULL, &timer) == 0
              && timer_settime (timer, 0, &value, NULL) == 0
              && pthread_create (&sender, NULL, keep_signalling, &self) == 0;

  while (good && clock_ms (CLOCK_MONOTONIC) < end)
    good = timer_gettime (timer, &value) == 0;
  return good;
}

static void
test_thread_timer_under_signals (void)
{
  long end = clock_ms (CLOCK_MONOTONIC) + 15000;
  int status = -1;
  pid_t child = fork ();

  if (child == 0)
    _exit (!read_timer_under_signals ());
  while (waitpid (child, &status, WNOHANG) == 0 && clock_ms (CLOCK_MONOTONIC) < end)
    usleep (50000);
  if (status == -1 && child > 0 && kill (child, SIGKILL) == 0)
    waitpid (child, NULL, 0);
  check (status == 0, "... while-signals-come", "status %d; -1 means that it hangs", status);
}

static void *
lower_thread (void *nice)
{
  if (setpriority (PRIO_PROCESS, gettid (), 5) == 0)
    *(int *)nice = getpriority (PRIO_PROCESS, gettid ());
  return NULL;
}

/* The C library gives way like this while another thread has one of its locks.  */
static void *
give_way (void *id)
{
  for (*(volatile int *)id = gettid (); *(volatile int *)id;)
    swtch_pri (0);
  return NULL;
}

static void
test_priority_while_giving_way (void)
{
  volatile int id = 0;
  pthread_t thread;

  pthread_create (&thread, NULL, give_way, (void *)&id);
  while (!id)
    sched_yield ();
  int nice = getpriority (PRIO_PROCESS, id);
  id = 0;
  pthread_join (thread, NULL);
  check (nice == 0, "... while it gives way", "%d", nice);
}

static void
test_priority (void)
{
  int status = 0, before = getpriority (PRIO_PROCESS, 0);

  if (fork () == 0)
    {
      bool good = nice (7) == 7 && getpriority (PRIO_PROCESS, 0) == 7;
      pid_t pid = fork ();
      if (pid == 0)
        _exit (getpriority (PRIO_PROCESS, getppid ()) == 7 ? getpriority (PRIO_PROCESS, 0) : 99);
      waitpid (pid, &status, 0);
      _exit (good ? WEXITSTATUS (status) : 98);
    }
  wait (&status);
  check (before == 0 && WIFEXITED (status) && WEXITSTATUS (status) == 7
             && getpriority (PRIO_PROCESS, 0) == 0,
         "nice", "%d before, status %#x", before, status);
  pthread_t thread;
  int own = -1;
  pthread_create (&thread, NULL, lower_thread, &own);
  pthread_join (thread, NULL);
  check (own == 5 && getpriority (PRIO_PROCESS, gettid ()) == 0, "a thread's own nice value", "%d",
         own);
}

/* The most memory of a child is known after its end.  */
static void
test_memory (void)
{
  struct rusage child, children, self;
  int status;
  pid_t pid = fork ();
  if (pid == 0)
    {
      char *memory = malloc (MEMORY_KIB * 1024);
      memset (memory, 1, MEMORY_KIB * 1024);
      __asm__ volatile ("" : : "r"(memory) : "memory"); /* the compiler must not omit it */
      _exit (0);
    }
  wait4 (pid, &status, 0, &child);
  getrusage (RUSAGE_CHILDREN, &children);
  getrusage (RUSAGE_SELF, &self);
  check (child.ru_maxrss >= MEMORY_KIB && child.ru_maxrss < 2 * MEMORY_KIB, "memory-of-child",
         "%ld KiB", child.ru_maxrss);
  check (children.ru_maxrss >= child.ru_maxrss && self.ru_maxrss > 0 && self.ru_maxrss < MEMORY_KIB,
         "... and-of-parent", "%ld and %ld KiB", children.ru_maxrss, self.ru_maxrss);
}

static __thread volatile bool is_profiled;

static void
note_profile (int signal)
{
  is_profiled = true;
}

static void *
spin_until_profiled (void *rounding)
{
  *(int *)rounding = fegetround ();
  setitimer (ITIMER_PROF, &(struct itimerval){ { 0, 50000 }, { 0, 50000 } }, NULL);
  for (long i = 0; i < 2000000000 && !is_profiled; i++)
    continue;
  setitimer (ITIMER_PROF, &(struct itimerval){}, NULL);
  return is_profiled ? rounding : NULL;
}

static long
ms_of_ticks (clock_t ticks)
{
  return ticks * 1000 / sysconf (_SC_CLK_TCK);
}

/* The loop spends most of its time in the kernel.  */
static void
test_virtual_timer (void)
{
  enum { BYTES = 1 << 20, TIMER_S = 100, SLACK_MS = 100 };
  struct itimerval left;
  struct tms before, after;

  times (&before);
  setitimer (ITIMER_VIRTUAL, &(struct itimerval){ .it_value.tv_sec = TIMER_S }, NULL);
  do
    {
      char *memory = mmap (NULL, BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
      munmap (memset (memory, 1, BYTES), BYTES);
      times (&after);
    }
  while (ms_of_ticks (after.tms_stime - before.tms_stime) < BUSY_MS);
  setitimer (ITIMER_VIRTUAL, &(struct itimerval){}, &left);
  long passed_ms = (TIMER_S - left.it_value.tv_sec) * 1000 - left.it_value.tv_usec / 1000;
  long user_ms = ms_of_ticks (after.tms_utime - before.tms_utime);
  check (labs (passed_ms - user_ms) < SLACK_MS, "ITIMER_VIRTUAL counts user time",
         "%ld ms instead of %ld", passed_ms, user_ms);
}

static void
test_computing_thread (void)
{
  pthread_t thread;
  void *profiled;
  int rounding;

  signal (SIGPROF, note_profile);
  fesetround (FE_UPWARD);
  pthread_create (&thread, NULL, spin_until_profiled, &rounding);
  pthread_join (thread, &profiled);
  fesetround (FE_TONEAREST);
  check (profiled != NULL, "sigprof-goes-to-the-thread-that-computes", "it does not");
  check (rounding == FE_UPWARD, "a-thread-inherits-the-rounding", "%#x", rounding);
}

enum { SAMPLES = 10 };

static __thread volatile int samples;
static volatile bool is_sampling_over;

static void
count_sample (int signal)
{
  samples++;
}

/* Works until it has enough samples, or for 5 s.  With a PATH, it works in system calls.  Returns
   the number of its samples.  */
static void *
work_until_sampled (void *path)
{
  const long until_ms = clock_ms (CLOCK_MONOTONIC) + 5000;
  struct stat status;

  while (samples < SAMPLES && !is_sampling_over && clock_ms (CLOCK_MONOTONIC) < until_ms)
    if (path)
      stat (path, &status);
    else
      for (volatile int i = 0; i < 1000000; i++)
        continue;
  return (void *)(long)samples;
}

/* Lets a timer of processor time ring while COUNT threads work.  Returns the main thread's number
   of samples, or -1 if a worker got too few.  */
static int
sample_workers (int count, char *path)
{
  const struct timespec period = { 0, 10000000 };
  pthread_t workers[2];
  bool all = true;
  timer_t timer;
  void *sampled;

  signal (SIGALRM, count_sample);
  timer_create (CLOCK_PROCESS_CPUTIME_ID, NULL, &timer);
  samples = 0;
  for (int i = 0; i < count; i++)
    pthread_create (&workers[i], NULL, work_until_sampled, path);
  timer_settime (timer, 0, &(struct itimerspec){ period, period }, NULL);
  for (int i = 0; i < count; i++)
    all &= pthread_join (workers[i], &sampled) == 0 && (long)sampled >= SAMPLES;
  timer_delete (timer);
  return all ? samples : -1;
}

/* The main thread can get a sample when it starts or joins a worker.  */
static void
test_sampled_threads (void)
{
  int idle = sample_workers (2, NULL);

  check (idle >= 0 && idle < 5, "a timer of processor time samples each thread that computes",
         "%d samples of the main thread", idle);
  idle = sample_workers (1, "/bin/sh");
  check (idle >= 0 && idle < 5, "... and one that works in system calls",
         "%d samples of the main thread", idle);
}

/* Both workers compute, but only the first one's clock rings.  */
static void
test_sampled_clock (void)
{
  const struct timespec period = { 0, 10000000 };
  pthread_t workers[2];
  void *sampled[2];
  clockid_t clock;
  timer_t timer;

  for (int i = 0; i < 2; i++)
    pthread_create (&workers[i], NULL, work_until_sampled, NULL);
  pthread_getcpuclockid (workers[0], &clock);
  timer_create (clock, NULL, &timer);
  timer_settime (timer, 0, &(struct itimerspec){ period, period }, NULL);
  pthread_join (workers[0], &sampled[0]);
  timer_delete (timer);
  is_sampling_over = true;
  pthread_join (workers[1], &sampled[1]);
  check ((long)sampled[0] >= SAMPLES && (long)sampled[1] < 2,
         "the timer of a thread's clock samples that thread", "%ld and %ld samples",
         (long)sampled[0], (long)sampled[1]);
}

static void
test_freed_memory (void)
{
  struct rusage used = {};

  if (fork () == 0)
    {
      size_t bytes = MEMORY_KIB << 10;
      void *at = mmap (NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

      _exit (munmap (memset (at, 1, bytes), bytes));
    }
  wait4 (-1, NULL, 0, &used);
  check (used.ru_maxrss >= MEMORY_KIB, "freed-memory-counts", "%ld KiB", used.ru_maxrss);
}

/* Such a timer is always due.  The process must sleep nevertheless.  */
static void
test_fast_timer (void)
{
  struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGURG };
  long passed = clock_ms (CLOCK_MONOTONIC), used = clock_ms (CLOCK_PROCESS_CPUTIME_ID);
  timer_t timer;
  bool good = timer_create (CLOCK_MONOTONIC, &event, &timer) == 0
              && timer_settime (timer, 0, &(struct itimerspec){ { 0, 1 }, { 0, 1 } }, NULL) == 0
              && usleep (BUSY_MS * 1000) == 0 && timer_delete (timer) == 0;

  used = clock_ms (CLOCK_PROCESS_CPUTIME_ID) - used;
  passed = clock_ms (CLOCK_MONOTONIC) - passed;
  check (good && used < passed / 2, "a-fast-timer-leaves-the-processor-free", "%ld of %ld ms", used,
         passed);
}

static void
test_times_in_sigchld (void)
{
  struct signalfd_siginfo ended = {};
  siginfo_t stopped = {};
  sigset_t signals;

  sigemptyset (&signals);
  sigaddset (&signals, SIGCHLD);
  sigprocmask (SIG_BLOCK, &signals, NULL);
  int fd = signalfd (-1, &signals, 0);
  pid_t child = fork ();
  if (child == 0)
    {
      compute ();
      _exit (raise (SIGSTOP));
    }
  while (stopped.si_pid != child)
    sigwaitinfo (&signals, &stopped);
  kill (child, SIGKILL);
  read (fd, &ended, sizeof ended);
  struct rusage usage = {};
  wait4 (child, NULL, 0, &usage);
  long stop_ms = (stopped.si_utime + stopped.si_stime) * 10;
  long end_ms = (ended.ssi_utime + ended.ssi_stime) * 10;
  check (LEAST_MS <= stop_ms && stop_ms <= end_ms && end_ms <= used_ms (&usage), "times-in-SIGCHLD",
         "%ld ms at the stop, %ld ms at the end", stop_ms, end_ms);
  close (fd);
  sigprocmask (SIG_UNBLOCK, &signals, NULL);
}

int
main (int argc, char **argv)
{
  alarm (120);
  if (argc > 1)
    {
      compute ();
      return 0;
    }
  test_child ("time-of-child", compute, false);
  test_child ("time-of-killed-child", compute, true);
  test_child ("time-of-grandchild", compute_in_grandchild, false);
  test_child ("time-after-exec", compute_after_exec, false);
  test_forgotten_child ("no-time-of-forgotten-child", WEXITED);
  test_forgotten_child ("... and no status with WNOWAIT", WEXITED | WNOWAIT);
  test_thread ();
  test_thread_timer ();
  test_timer_of_ended_child ();
  test_fast_timer ();
  test_thread_timer_under_signals ();
  test_computing_thread ();
  test_sampled_threads ();
  test_sampled_clock ();
  test_virtual_timer ();
  test_memory ();
  test_freed_memory ();
  test_times_in_sigchld ();
  test_priority ();
  test_priority_while_giving_way ();
  return check_result ("posix-usage");
}
