/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Thousands of waiters do not stop the machine.  The checks of servers compare the
   processor time with that of a control, so a slow machine does not matter.  */
#include <hurd.h>
#include <mach/gnumach.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "tasks.h"

enum {
  SOCKETS = 800,
  POLLERS = 12,
  EXCHANGES = 1000,
  CHILDREN = 600,
  SLEEPERS = 1500,
  LOOKS_PER_S_MAX = 500, /* of all sleepers together */
  STACK_BYTES = 32768,
  QUIET_US = 300000,
  FACTOR_MAX = 4, /* of the control's time */
  SLACK_MS = 200,
};

static struct pollfd sockets[SOCKETS];

static long
processor_ms (task_t task)
{
  struct task_thread_times_info times = {};

  task_info (task, TASK_THREAD_TIMES_INFO, (task_info_t)&times,
             &(unsigned){ TASK_THREAD_TIMES_INFO_COUNT });
  return (times.user_time.seconds + times.system_time.seconds) * 1000L
         + (times.user_time.microseconds + times.system_time.microseconds) / 1000;
}

/* Waits until TASK rests, and returns its processor time.  */
static long
await_rest (task_t task)
{
  long before, now = processor_ms (task);

  do
    {
      before = now;
      usleep (QUIET_US);
    }
  while ((now = processor_ms (task)) > before + 10);
  return now;
}

static void
check_cost (const char *name, long ms, long control_ms)
{
  check (ms > 0 && control_ms > 0 && ms <= FACTOR_MAX * control_ms + SLACK_MS, name,
         "%ld ms, and %ld ms for the control", ms, control_ms);
}

/* Lets COUNT children poll all sockets, and then uses a pipe.  Returns pflocal's time for both, or
   -1 if a poll has ended early or the pipe has failed.  */
static long
measure_pollers (int count)
{
  const task_t server = task_of ("pflocal");
  const long begun_ms = await_rest (server);
  pid_t children[POLLERS];
  int ends[2], exchanged = 0, killed = 0, status;
  char byte;

  for (int i = 0; i < count; i++)
    if ((children[i] = fork ()) == 0)
      _exit (poll (sockets, SOCKETS, -1));
  await_rest (server);
  pipe (ends);
  for (int i = 0; i < EXCHANGES; i++)
    exchanged += write (ends[1], "", 1) == 1 && read (ends[0], &byte, 1) == 1;
  const long ms = processor_ms (server) - begun_ms;
  for (int i = 0; i < count; i++)
    killed += children[i] > 0 && kill (children[i], SIGKILL) == 0
              && waitpid (children[i], &status, 0) > 0 && WIFSIGNALED (status);
  return exchanged == EXCHANGES && killed == count ? ms : -1;
}

static void *
await_timer (void *unused)
{
  int timer = timerfd_create (CLOCK_MONOTONIC, 0);
  uint64_t rings;

  timerfd_settime (timer, 0, &(struct itimerspec){ .it_value.tv_sec = 3600 }, NULL);
  read (timer, &rings, sizeof rings);
  return NULL;
}

static void
test_pollers (void)
{
  pthread_t thread;
  int pair[2], made = 0;

  while (made < SOCKETS && socketpair (AF_UNIX, SOCK_STREAM, 0, pair) == 0)
    for (int i = 0; i < 2; i++)
      sockets[made++] = (struct pollfd){ pair[i], POLLIN };
  check (made == SOCKETS, "many sockets", "only %d", made);
  const long one_ms = measure_pollers (1);
  pthread_create (&thread, NULL, await_timer, NULL);
  check_cost ("many polls of the same sockets, and a timer, do not slow a pipe",
              measure_pollers (POLLERS), one_ms);
}

static mach_port_t full_port;
static unsigned tries; /* to send to it */

typeof (mach_msg) __real_mach_msg, __wrap_mach_msg;

mach_msg_return_t
__wrap_mach_msg (mach_msg_header_t *message, mach_msg_option_t options, mach_msg_size_t size,
                 mach_msg_size_t room, mach_port_t from, mach_msg_timeout_t ms, mach_port_t notify)
{
  tries += options & MACH_SEND_MSG && message->msgh_remote_port == full_port;
  return __real_mach_msg (message, options, size, room, from, ms, notify);
}

/* poll's pause doubles from 10 ms on, so each of its two rounds tries some ten times.  A fixed
   pause of 10 ms gives a hundred tries.  */
static void
test_full_ports (void)
{
  enum { PORTS = 50, POLL_MS = 2000, TRIES_MAX = 30 };
  struct pollfd fds[PORTS];
  mach_port_t ports[PORTS];

  for (int i = 0; i < PORTS; i++)
    {
      ports[i] = full_port = mach_reply_port ();
      mach_port_insert_right (mach_task_self (), full_port, full_port, MACH_MSG_TYPE_MAKE_SEND);
      mach_port_set_qlimit (mach_task_self (), full_port, 0);
      fds[i] = (struct pollfd){ openport (full_port, 0), POLLIN };
    }
  tries = 0;
  const int ready = poll (fds, PORTS, POLL_MS);
  check (ready == 0 && tries > 1 && tries <= TRIES_MAX, "poll tries full ports less and less often",
         "%d are ready, %u tries", ready, tries);
  for (int i = 0; i < PORTS; i++)
    {
      mach_port_mod_refs (mach_task_self (), ports[i], MACH_PORT_RIGHT_RECEIVE, -1);
      close (fds[i].fd);
    }
}

static void *
await_child (void *pid)
{
  static _Atomic unsigned calls; /* neighbours differ in their options */

  return (void *)(long)(waitpid ((long)pid, NULL, calls++ % 2 ? WUNTRACED : 0) > 0);
}

enum awaiting { BY_LOOP, BY_THREADS_FOR_EACH, BY_THREADS_FOR_GROUPS, BY_THREADS_FOR_ANY };

/* Lets many children end together.  Returns the process server's time for that, or -1 if a status
   is missing.  */
static long
measure_ends (enum awaiting awaiting)
{
  static pid_t children[CHILDREN];
  static pthread_t threads[CHILDREN];
  const task_t server = task_of ("/hurd/proc");
  pthread_attr_t small;
  int gate[2], ended = 0;
  void *found;

  pipe (gate);
  for (int i = 0; i < CHILDREN; i++)
    {
      if ((children[i] = fork ()) == 0)
        _exit (close (gate[1]) + read (gate[0], &found, 1));
      setpgid (children[i], 0);
    }
  pthread_attr_init (&small);
  pthread_attr_setstacksize (&small, STACK_BYTES);
  for (int i = 0; awaiting != BY_LOOP && i < CHILDREN; i++)
    {
      const long wanted = awaiting == BY_THREADS_FOR_EACH     ? children[i]
                          : awaiting == BY_THREADS_FOR_GROUPS ? -children[i]
                                                              : -1;
      pthread_create (&threads[i], &small, await_child, (void *)wanted);
    }
  const long begun_ms = await_rest (server);
  close (gate[1]);
  for (int i = 0; i < CHILDREN; i++)
    ended
        += awaiting == BY_LOOP ? wait (NULL) > 0 : pthread_join (threads[i], &found) == 0 && found;
  close (gate[0]);
  return ended == CHILDREN ? processor_ms (server) - begun_ms : -1;
}

static void
test_ends (void)
{
  const long loop_ms = measure_ends (BY_LOOP);
  const long each_ms = measure_ends (BY_THREADS_FOR_EACH),
             any_ms = measure_ends (BY_THREADS_FOR_ANY);

  check (loop_ms > 0 && each_ms > 0 && any_ms > 0, "each child's status comes once", "it does not");
  check_cost ("a thread for each child does not slow the process server", each_ms, loop_ms);
  check_cost ("... nor does a thread for each process group", measure_ends (BY_THREADS_FOR_GROUPS),
              loop_ms);
  check_cost ("... nor do many threads that wait for any child", any_ms, loop_ms);
}

static void *
sleep_long (void *unused)
{
  sleep (3600);
  return NULL;
}

/* Returns the number of threads that have started.  */
static int
start_sleepers (void *(*sleeper) (void *), void *argument)
{
  pthread_attr_t small;
  pthread_t thread;
  int sleepers = 0;

  pthread_attr_init (&small);
  pthread_attr_setstacksize (&small, STACK_BYTES);
  for (int i = 0; i < SLEEPERS; i++)
    sleepers += pthread_create (&thread, &small, sleeper, argument) == 0;
  usleep (QUIET_US);
  return sleepers;
}

/* The kernel's work for a wake-up grows with the number of sleepers.  */
static void
test_sleepers (void)
{
  const int sleepers = start_sleepers (sleep_long, NULL);
  const long begun_ms = processor_ms (mach_task_self ());
  sleep (3);
  const long ms = processor_ms (mach_task_self ()) - begun_ms;
  check (sleepers == SLEEPERS && begun_ms > 0 && ms < 50,
         "threads in a long sleep use no processor time", "%d threads, %ld ms", sleepers, ms);
}

static sem_t *watched;
static volatile natural_t shortest_ms; /* of the timed waits for it; 0: there was none */

typeof (gsync_wait) __real_gsync_wait, __wrap_gsync_wait;

kern_return_t
__wrap_gsync_wait (task_t task, vm_address_t word, unsigned low, unsigned high, natural_t ms,
                   int flags)
{
  if (word == (vm_address_t)watched && ms > 0 && (shortest_ms == 0 || ms < shortest_ms))
    shortest_ms = ms;
  return __real_gsync_wait (task, word, low, high, ms, flags);
}

static void *
await_hour (void *semaphore)
{
  sem_timedwait (semaphore, &(struct timespec){ .tv_sec = time (NULL) + 3600 });
  return NULL;
}

static void *
await_post (void *semaphore)
{
  sem_wait (semaphore);
  return NULL;
}

/* Returns how often the threads of AWAIT wake in a second, by the time limits that they give the
   kernel.  0: none has woken.  SHARING is for the semaphore's mmap.  */
static int
count_looks (void *(*await) (void *), int sharing)
{
  sem_t *semaphore
      = mmap (NULL, sizeof (sem_t), PROT_READ | PROT_WRITE, sharing | MAP_ANONYMOUS, -1, 0);

  sem_init (semaphore, sharing == MAP_SHARED, 0);
  if (start_sleepers (await, semaphore) != SLEEPERS)
    return 0;
  sleep (3); /* the first threads have begun with short intervals */
  watched = semaphore;
  sleep (4);
  return shortest_ms ? MIN (SLEEPERS * 1000 / shortest_ms, SLEEPERS) : 0;
}

static void
test_looks (void *(*await) (void *), int sharing, const char *name)
{
  enum { UNIT = 10 };
  int status = 0;

  if (fork () == 0)
    _exit (count_looks (await, sharing) / UNIT);
  wait (&status);
  const int per_second = WEXITSTATUS (status) * UNIT;
  check (per_second > 0 && per_second <= LOOKS_PER_S_MAX, name, "%d times a second", per_second);
}

int
main (void)
{
  test_looks (await_hour, MAP_PRIVATE, "many threads that wait for a time of day wake seldom");
  test_looks (await_post, MAP_SHARED, "... and so do those that wait in shared memory");
  test_ends ();
  test_full_ports ();
  test_pollers ();
  test_sleepers ();
  return check_result ("posix-many-waiters");
}
