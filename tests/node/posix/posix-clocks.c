/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests clocks.  No process tells an earlier time than any process has told before, and a wait does
   not end too soon.  With arguments this program is a helper:

   posix-clocks child: the child of the second test.
   posix-clocks together: two threads make their first reading at the same time.
   posix-clocks fine page|calls: reads the clock of a kernel that tells the time between ticks.
   posix-clocks give PROGRAM...: runs PROGRAM with two timers, while the clock is an hour behind.
   posix-clocks take: sets those timers for an hour later, and prints their minutes.
   posix-clocks lead NODE PROGRAM...: runs PROGRAM there, while both clocks here are an hour ahead.
   posix-clocks follow: tests that PROGRAM's clocks go on from there.  */
#define _GNU_SOURCE
#include <errno.h>
#include <hurd.h>
#include <hurd/io.h>
#include <hurd/process_identity.h>
#include <mach/mach_host.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "node/posix/posix.h"

enum {
  WATCH_SECONDS = 4,
  CHILDREN = 8,
  EXCHANGES = 200,
  WAITS = 8,
  WAIT_NS = 23000000,
  MINUTE = 60,
  HOUR = 3600,
  FINE_ANSWERS_MAX = 100,
  GIVEN_TIMER = 10 /* plus the number of its clock */
};

static struct timespec
now (clockid_t clock)
{
  struct timespec time;

  clock_gettime (clock, &time);
  return time;
}

static bool
is_before (struct timespec a, struct timespec b)
{
  return a.tv_sec < b.tv_sec || (a.tv_sec == b.tv_sec && a.tv_nsec < b.tv_nsec);
}

static void
watch (const char *name, clockid_t clock)
{
  struct timespec last = now (clock), end = last, time;
  int back = 0;

  for (end.tv_sec += WATCH_SECONDS; is_before (last, end); last = time)
    {
      time = now (clock);
      back += is_before (time, last);
    }
  check (back == 0, name, "%d steps back", back);
}

/* A program compares a file's time with the coarse clock, to learn whether the file is new.  */
static void
test_file_times (void)
{
  FILE *file = tmpfile ();
  struct stat status = {};
  int early = 0, ahead = 0;

  for (int i = 0; i < EXCHANGES; i++)
    {
      struct timespec before = now (CLOCK_REALTIME_COARSE), coarse = now (CLOCK_MONOTONIC_COARSE);

      ahead
          += is_before (now (CLOCK_MONOTONIC), coarse) || is_before (now (CLOCK_REALTIME), before);
      early += !file || write (fileno (file), "x", 1) != 1 || fstat (fileno (file), &status) != 0
               || is_before (status.st_mtim, before);
    }
  check (early == 0, "file-time-after-coarse-clock", "%d were early", early);
  check (ahead == 0, "... which is never ahead", "%d times", ahead);
  if (file)
    fclose (file);
}

static void
test_bad_futex_times (void)
{
  static const struct timespec times[] = { { 0, -1 }, { 0, 1000000000 }, { -1, 0 } };
  int word = 0;
  sem_t empty;

  sem_init (&empty, 0, 0);
  for (size_t i = 0; i < sizeof times / sizeof *times; i++)
    check (syscall (SYS_futex, &word, 0 /* WAIT */, 0, &times[i]) < 0 && errno == EINVAL,
           "futex-refuses-bad-time", "number %zu: %s", i, strerror (errno));
  check (sem_timedwait (&empty, &times[2]) < 0 && errno == ETIMEDOUT, "deadline-before-1970", "%s",
         strerror (errno));
}

/* Answers each time that it reads with its own time.  */
static int
answer_times (void)
{
  struct timespec theirs, ours;
  int back = 0;

  while (read (0, &theirs, sizeof theirs) == sizeof theirs)
    {
      ours = now (CLOCK_REALTIME);
      back += is_before (ours, theirs);
      if (write (1, &ours, sizeof ours) != sizeof ours)
        return 100;
    }
  return back < 100 ? back : 99;
}

static void
test_two_processes (char *program)
{
  int back = 0, errors = 0;

  for (int i = 0; i < CHILDREN; i++)
    {
      struct timespec theirs, ours;
      int there[2], here[2], status = -1;

      if (pipe (there) || pipe (here))
        break;
      if (fork () == 0)
        {
          dup2 (there[0], 0);
          dup2 (here[1], 1);
          close (there[1]);
          close (here[0]);
          execl (program, program, "child", NULL);
          _exit (101);
        }
      close (there[0]);
      close (here[1]);
      for (int k = 0; k < EXCHANGES && errors == 0; k++)
        {
          ours = now (CLOCK_REALTIME);
          errors += write (there[1], &ours, sizeof ours) != sizeof ours
                    || read (here[0], &theirs, sizeof theirs) != sizeof theirs;
          back += is_before (now (CLOCK_REALTIME), theirs);
        }
      close (there[1]);
      close (here[0]);
      wait (&status);
      errors += !WIFEXITED (status) || WEXITSTATUS (status) >= 100;
      back += WEXITSTATUS (status);
    }
  check (back == 0 && errors == 0, "two-processes", "%d steps back, %d errors", back, errors);
}

static void *
read_first (void *barrier)
{
  pthread_barrier_wait (barrier);
  now (CLOCK_REALTIME);
  return posix_shared_page (1);
}

/* A thread without the shared page can tell an earlier time than another process has told.  */
static int
read_together (void)
{
  pthread_barrier_t barrier;
  pthread_t thread;
  void *ours, *theirs;

  pthread_barrier_init (&barrier, NULL, 2);
  pthread_create (&thread, NULL, read_first, &barrier);
  ours = read_first (&barrier);
  pthread_join (thread, &theirs);
  return ours == NULL || theirs == NULL;
}

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER, taken = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
static sem_t semaphore;

static int
wait_condition (const struct timespec *until)
{
  int result;

  pthread_mutex_lock (&mutex);
  result = pthread_cond_timedwait (&condition, &mutex, until);
  pthread_mutex_unlock (&mutex);
  return result == ETIMEDOUT ? 0 : -1;
}

static int
wait_semaphore (const struct timespec *until)
{
  return sem_timedwait (&semaphore, until) && errno == ETIMEDOUT ? 0 : -1;
}

static int
wait_mutex (const struct timespec *until)
{
  return pthread_mutex_timedlock (&taken, until) == ETIMEDOUT ? 0 : -1;
}

static int
wait_timer (const struct timespec *until)
{
  int fd = timerfd_create (CLOCK_REALTIME, 0);
  uint64_t rings = 0;

  if (timerfd_settime (fd, TFD_TIMER_ABSTIME, &(struct itimerspec){ .it_value = *until }, NULL)
      == 0)
    read (fd, &rings, sizeof rings);
  close (fd);
  return rings == 1 ? 0 : -1;
}

static int
sleep_time_of_day (const struct timespec *until)
{
  return clock_nanosleep (CLOCK_REALTIME, TIMER_ABSTIME, until, NULL);
}

static int
sleep_uptime (const struct timespec *until)
{
  return clock_nanosleep (CLOCK_MONOTONIC, TIMER_ABSTIME, until, NULL);
}

static void
test_wait (const char *name, clockid_t clock, int (*wait_until) (const struct timespec *))
{
  int early = 0, errors = 0;

  for (int i = 0; i < WAITS; i++)
    {
      struct timespec until = now (clock);

      until.tv_nsec += WAIT_NS + i * 1234567;
      until.tv_sec += until.tv_nsec / 1000000000;
      until.tv_nsec %= 1000000000;
      errors += wait_until (&until) != 0;
      early += is_before (now (clock), until);
    }
  check (early == 0 && errors == 0, name, "of %d waits, %d ended early and %d failed", WAITS, early,
         errors);
}

static void
move_clock (long seconds)
{
  struct timespec time = now (CLOCK_REALTIME);

  time.tv_sec += seconds;
  clock_settime (CLOCK_REALTIME, &time);
}

static void *
move_soon (void *seconds)
{
  usleep (100000);
  move_clock ((long)seconds);
  return NULL;
}

/* A server counts the time of a wait while somebody sets the clock back.  */
static void
test_clock_set_back (void)
{
  const struct timeval limit = { .tv_usec = 500000 };
  pthread_t thread;
  int pair[2];
  char byte;

  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  setsockopt (pair[0], SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  pthread_create (&thread, NULL, move_soon, (void *)-HOUR);
  check (recv (pair[0], &byte, 1, 0) < 0 && errno == EAGAIN, "a-wait-while-the-clock-is-set-back",
         "errno %d", errno);
  pthread_join (thread, NULL);
  move_clock (HOUR);
}

/* Waits until the time of day is AHEAD_S later, while another thread moves it by MOVE_S.  */
static void
test_moved_wait (const char *name, int (*wait_until) (const struct timespec *), int ahead_s,
                 long move_s)
{
  struct timespec until = now (CLOCK_REALTIME);
  pthread_t thread;

  until.tv_sec += ahead_s;
  pthread_create (&thread, NULL, move_soon, (void *)move_s);
  check (wait_until (&until) == 0 && !is_before (now (CLOCK_REALTIME), until), name,
         "it ended early");
  pthread_join (thread, NULL);
  move_clock (-move_s);
}

static int
wait_signal_timer (const struct timespec *until)
{
  struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1 };
  sigset_t set;
  timer_t timer;

  sigemptyset (&set);
  sigaddset (&set, SIGUSR1);
  sigprocmask (SIG_BLOCK, &set, NULL);
  if (timer_create (CLOCK_TAI, &event, &timer)
      || timer_settime (timer, TIMER_ABSTIME, &(struct itimerspec){ *until, *until }, NULL))
    return -1;
  sigwaitinfo (&set, NULL);
  return timer_delete (timer);
}

static void
test_far_future (void)
{
  const struct timespec year_2199 = { 7226582400 }, year_2300 = { 10413792000 };
  long ahead_s = year_2199.tv_sec - now (CLOCK_REALTIME).tv_sec;

  move_clock (ahead_s);
  test_wait ("sleep-in-2199", CLOCK_REALTIME, sleep_time_of_day);
  test_wait ("semaphore-in-2199", CLOCK_REALTIME, wait_semaphore);
  test_wait ("timerfd-in-2199", CLOCK_REALTIME, wait_timer);
  test_wait ("timer-in-2199", CLOCK_REALTIME, wait_signal_timer);
  check (clock_settime (CLOCK_REALTIME, &year_2300) < 0 && errno == EINVAL, "no-clock-for-2300",
         "it was set");
  move_clock (-ahead_s);
}

static int
give_timers (char **program)
{
  for (int clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++)
    dup2 (timerfd_create (clock, 0), GIVEN_TIMER + clock);
  move_clock (-HOUR);
  if (fork () == 0)
    _exit (execvp (program[0], program));
  wait (NULL);
  move_clock (HOUR);
  return 0;
}

static int
take_timers (void)
{
  for (int clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++)
    {
      struct itimerspec time = { .it_value = now (clock) };

      time.it_value.tv_sec += HOUR;
      if (timerfd_settime (GIVEN_TIMER + clock, TFD_TIMER_ABSTIME, &time, NULL) == 0
          && timerfd_gettime (GIVEN_TIMER + clock, &time) == 0)
        printf ("%ld\n", (time.it_value.tv_sec + MINUTE / 2) / MINUTE);
    }
  return 0;
}

/* Tells whether a mapping of OBJECT can be made writable.  */
static bool
can_write (mach_port_t object)
{
  const vm_prot_t both = VM_PROT_READ | VM_PROT_WRITE;
  vm_address_t page = 0;

  if (vm_map (mach_task_self (), &page, getpagesize (), 0, TRUE, object, 0, FALSE, VM_PROT_READ,
              both, VM_INHERIT_NONE))
    return false;
  bool can = vm_protect (mach_task_self (), page, getpagesize (), FALSE, both) == 0;
  vm_deallocate (mach_task_self (), page, getpagesize ());
  return can;
}

static void
test_page_of_kernel (void)
{
  mach_port_t time = MACH_PORT_NULL, shared = MACH_PORT_NULL;

  io_map (file_name_lookup ("/dev/time", 0, 0), &time, &shared);
  check (MACH_PORT_VALID (time) && can_write (shared) && !can_write (time),
         "page-of-the-kernel-is-read-only", "it is not");
}

static int fine_answers = -1; /* how many there were; negative: the kernel's own answers count */
static int extra_uptime_s;

kern_return_t __real_host_get_uptime64 (mach_port_t host, time_value64_t *uptime);
kern_return_t __wrap_host_get_uptime64 (mach_port_t host, time_value64_t *uptime);

/* A kernel with an HPET tells the time between two ticks, although its page does not.  */
kern_return_t
__wrap_host_get_uptime64 (mach_port_t host, time_value64_t *uptime)
{
  kern_return_t error = __real_host_get_uptime64 (host, uptime);

  uptime->seconds += extra_uptime_s;
  if (fine_answers >= 0)
    uptime->nanoseconds += ++fine_answers;
  if (fine_answers > FINE_ANSWERS_MAX)
    _exit (1);
  return error;
}

/* Returns 0 if a new process can use such a kernel's clock, with its page or without.  */
static int
read_fine_clock (bool has_page)
{
  fine_answers = 0;
  if (!has_page)
    posix_clock_without_pages ();
  now (CLOCK_REALTIME);
  return has_page && !posix_shared_page (0);
}

static long
now_ns (clockid_t clock)
{
  struct timespec time = now (clock);

  return time.tv_sec * 1000000000l + time.tv_nsec;
}

static const char *const told[] = { [CLOCK_REALTIME] = "DATE_NS", [CLOCK_MONOTONIC] = "UPTIME_NS" };

/* Runs PROGRAM on the node with the root directory NODE.  No other program of this node may come
   between, because it would see the true uptime.  */
static int
lead (const char *node, char **program)
{
  char text[32];

  move_clock (HOUR);
  if (fork () == 0)
    {
      posix_clock_without_pages ();
      extra_uptime_s = HOUR;
      for (int clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++)
        {
          snprintf (text, sizeof text, "%ld", now_ns (clock));
          setenv (told[clock], text, 1);
        }
      mach_port_t root = file_name_lookup (node, 0, 0);
      proc_set_machine (getproc (), strrchr (node, '/') + 1, root, MACH_MSG_TYPE_COPY_SEND);
      setmachine (root);
      _exit (execvp (program[0], program));
    }
  wait (NULL);
  move_clock (-HOUR);
  return 0;
}

/* Gives the node this process's time of day, which ends the lead.  */
static void
test_end_of_lead (void)
{
  int timer = timerfd_create (CLOCK_REALTIME, 0);
  struct itimerspec time = { .it_value.tv_sec = now (CLOCK_REALTIME).tv_sec + MINUTE };
  time_value64_t of_node;

  host_get_time64 (mach_host_self (), &of_node);
  timerfd_settime (timer, TFD_TIMER_ABSTIME, &time, NULL);
  move_clock (0);
  timerfd_gettime (timer, &time);
  clock_settime (CLOCK_REALTIME, &(struct timespec){ of_node.seconds, of_node.nanoseconds });
  check (time.it_value.tv_sec > 0 && time.it_value.tv_sec <= MINUTE, "timerfd-after-the-lead",
         "%ld s are left", time.it_value.tv_sec);
}

static int
follow (void)
{
  for (int clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++)
    {
      long passed_s = (now_ns (clock) - atol (getenv (told[clock]))) / 1000000000;

      check (now_ns (clock) >= atol (getenv (told[clock])) && passed_s < HOUR / 2, told[clock],
             "%ld s have passed", passed_s);
    }
  alarm (30);
  test_wait ("sleep-until-uptime", CLOCK_MONOTONIC, sleep_uptime);
  test_wait ("timerfd-until", CLOCK_REALTIME, wait_timer);
  test_end_of_lead ();
  return check_result ("follow");
}

/* The timer is due a moment before the sleep ends, usually in the same tick.  */
static void
test_timer_before_sleep (void)
{
  enum { ROUNDS = 20, TIME_US = 30000 };
  sigset_t alarms = {}, pending;
  int in_time = 0, signal;

  sigaddset (&alarms, SIGALRM);
  sigprocmask (SIG_BLOCK, &alarms, NULL);
  for (int i = 0; i < ROUNDS; i++)
    {
      ualarm (TIME_US, 0);
      usleep (TIME_US);
      sigpending (&pending);
      in_time += sigismember (&pending, SIGALRM);
      sigwait (&alarms, &signal);
    }
  sigprocmask (SIG_UNBLOCK, &alarms, NULL);
  check (in_time == ROUNDS, "a timer rings before a later sleep ends", "%d of %d times", in_time,
         ROUNDS);
}

int
main (int argc, char **argv)
{
  if (argc > 3 && strcmp (argv[1], "lead") == 0)
    return lead (argv[2], argv + 3);
  if (argc > 1 && strcmp (argv[1], "follow") == 0)
    return follow ();
  if (argc > 1 && strcmp (argv[1], "together") == 0)
    return read_together ();
  if (argc > 2)
    return strcmp (argv[1], "give") == 0 ? give_timers (argv + 2)
                                         : read_fine_clock (strcmp (argv[2], "page") == 0);
  if (argc > 1)
    return strcmp (argv[1], "take") == 0 ? take_timers () : answer_times ();
  test_timer_before_sleep ();
  alarm (120);
  sem_init (&semaphore, 0, 0);
  pthread_mutex_lock (&taken);
  test_page_of_kernel ();
  check (system ("/tests/posix-clocks fine page") == 0, "page-of-a-finer-clock", "it is not used");
  check (system ("/tests/posix-clocks fine calls") == 0, "calls-of-a-finer-clock", "no end");
  test_wait ("sleep-until-time-of-day", CLOCK_REALTIME, sleep_time_of_day);
  test_wait ("sleep-until-uptime", CLOCK_MONOTONIC, sleep_uptime);
  test_wait ("condition-until", CLOCK_REALTIME, wait_condition);
  test_wait ("semaphore-until", CLOCK_REALTIME, wait_semaphore);
  test_wait ("mutex-until", CLOCK_REALTIME, wait_mutex);
  watch ("time-of-day-never-back", CLOCK_REALTIME);
  watch ("uptime-never-back", CLOCK_MONOTONIC);
  test_file_times ();
  test_bad_futex_times ();
  test_two_processes (argv[0]);
  check (system ("/tests/posix-clocks together") == 0, "first-reading-of-two-threads", "no page");
  test_clock_set_back ();
  test_moved_wait ("semaphore-follows-the-clock-back", wait_semaphore, 1, -1);
  test_moved_wait ("condition-follows-the-clock-forward", wait_condition, HOUR, HOUR);
  test_moved_wait ("timerfd-follows-the-clock-forward", wait_timer, HOUR, HOUR);
  test_far_future ();
  return check_result ("posix-clocks");
}
