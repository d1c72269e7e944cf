/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The processor time of threads, of this process and of its children.

   The kernel counts for each task.  Exec makes a new task and hands the old one's time on to it
   (exec.c).  A child's time comes with the answer to wait.  */
#define _GNU_SOURCE
#include "usage.h"
#include "files.h"
#include "lock.h"
#include "other_task.h"
#include "process.h"
#include "request_limit.h"
#include "signals.h"
#include <string.h>
#include <sys/times.h>
#include <time.h>

enum {
  US_PER_SECOND = 1000000,
  US_PER_CLOCK_TICK = 10000, /* of the call times */
  CLOCK_KIND_MASK = 7,       /* of a clock that musl made from a thread's or a process's id */
  CLOCK_OF_PROCESS = 2,
  CLOCK_OF_THREAD = 6,
  TID_MASK = (1 << 29) - 1,
  TID_BIT = 1 << 29,
};

struct usage_carried usage_carried;

static struct
{
  posix_lock_t lock;
  long tick_ns;               /* the tick at which the kernel was asked */
  struct processor_time time; /* of this task */
  long parents_us;            /* in a child of vfork: that time when a limit was first checked */
} known;

static long
us_of (time_value_t time)
{
  return (long)time.seconds * US_PER_SECOND + time.microseconds;
}

static struct processor_time
sum (struct processor_time a, struct processor_time b)
{
  return (struct processor_time){ a.user_us + b.user_us, a.system_us + b.system_us,
                                  a.resident_kib > b.resident_kib ? a.resident_kib
                                                                  : b.resident_kib };
}

/* Stores the processor time of all threads of TASK in the struct processor_time at ARGUMENT.  The
   kernel counts running threads and ended ones separately.  A thread that ends meanwhile moves from
   one count to the other, so the count of ended ones is read twice.  */
static kern_return_t
ask_time (mach_port_t task, void *argument)
{
  struct task_thread_times_info live;
  struct task_basic_info ended;
  struct processor_time *time = argument, now, before = { -1, -1 };
  kern_return_t result;

  do
    {
      mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;
      if ((result = task_info (task, TASK_BASIC_INFO, (task_info_t)&ended, &count)))
        return result;
      now = (struct processor_time){ us_of (ended.user_time), us_of (ended.system_time),
                                     (long)(ended.resident_size / 1024) };
      if (now.user_us == before.user_us && now.system_us == before.system_us)
        {
          *time = sum (now,
                       (struct processor_time){ us_of (live.user_time), us_of (live.system_time) });
          return KERN_SUCCESS;
        }
      if (task != mach_task_self () && posix_request_time_is_over ())
        return MACH_RCV_TIMED_OUT;
      before = now;
      count = TASK_THREAD_TIMES_INFO_COUNT;
      result = task_info (task, TASK_THREAD_TIMES_INFO, (task_info_t)&live, &count);
    }
  while (result == KERN_SUCCESS);
  return result;
}

static struct processor_time
own_task_time (void)
{
  struct processor_time time = {};

  ask_time (mach_task_self (), &time);
  return time;
}

static struct processor_time
thread_time (mach_port_t thread)
{
  struct thread_basic_info info;
  mach_msg_type_number_t count = THREAD_BASIC_INFO_COUNT;

  if (thread_info (thread, THREAD_BASIC_INFO, (thread_info_t)&info, &count))
    return (struct processor_time){};
  return (struct processor_time){ us_of (info.user_time), us_of (info.system_time) };
}

static struct processor_time
usage_of_task (void)
{
  return sum (usage_carried.self, own_task_time ());
}

struct processor_time
usage_at_end (void)
{
  /* This task's time is the parent's if it runs a child of vfork.  */
  return posix_process.vforked != MACH_PORT_NULL ? usage_carried.self : usage_of_task ();
}

/* Programs read this clock often, so the kernel is asked once a tick at most.  */
struct processor_time
usage_of_self (void)
{
  struct processor_time result;
  long tick;

  if (posix_process.vforked != MACH_PORT_NULL)
    return usage_at_end ();
  /* The signal thread must not wait for a lock whose owner it may have suspended.  */
  if (posix_self ()->thread == signal_state.thread)
    return usage_of_task ();
  tick = posix_tick_ns ();

  posix_lock (&known.lock);
  if (known.tick_ns != tick)
    {
      struct processor_time before = { .resident_kib = known.time.resident_kib };
      known.time = sum (own_task_time (), before);
    }
  known.tick_ns = tick;
  result = known.time;
  posix_unlock (&known.lock);
  return sum (usage_carried.self, result);
}

long
usage_against_limit_us (void)
{
  struct processor_time used = usage_of_task ();
  long us = used.user_us + used.system_us;

  if (posix_process.vforked == MACH_PORT_NULL)
    return us;
  if (known.parents_us == 0)
    known.parents_us = us;
  return us - known.parents_us;
}

void
usage_before_unmapping (unsigned long bytes)
{
  long kib = bytes / 1024 >= USAGE_NOTABLE_KIB ? own_task_time ().resident_kib : 0;

  if (usage_carried.self.resident_kib < kib)
    usage_carried.self.resident_kib = kib;
}

void
usage_after_fork (void)
{
  memset (&usage_carried, 0, sizeof usage_carried);
  memset (&known, 0, sizeof known);
}

void
usage_child_ended (struct processor_time used)
{
  __atomic_add_fetch (&usage_carried.children.user_us, used.user_us, __ATOMIC_RELAXED);
  __atomic_add_fetch (&usage_carried.children.system_us, used.system_us, __ATOMIC_RELAXED);
  if (usage_carried.children.resident_kib < used.resident_kib)
    usage_carried.children.resident_kib = used.resident_kib;
}

/* ---- clocks */

static long
clock_value (struct processor_time time)
{
  return (time.user_us + time.system_us) * 1000;
}

static long
process_clock_ns (int pid)
{
  struct processor_time time;

  if (pid == 0 || pid == sys_getpid ())
    return clock_value (usage_of_self ());
  long error = other_task_ask (pid, ask_time, &time, other_task_deadline_ns ());
  return error == -ESRCH ? -EINVAL : error ? error : clock_value (time);
}

mach_port_t
usage_thread_of_clock (int clock)
{
  if (clock < 0 && (clock & CLOCK_KIND_MASK) == CLOCK_OF_THREAD)
    return posix_port_of_tid ((~(clock >> 3) & TID_MASK) | TID_BIT);
  if (clock != CLOCK_THREAD_CPUTIME_ID)
    return MACH_PORT_NULL;
  refer_port (posix_self ()->thread);
  return posix_self ()->thread;
}

long
usage_of_thread_ns (mach_port_t thread)
{
  return clock_value (thread_time (thread));
}

long
posix_processor_clock_ns (int clock)
{
  mach_port_t thread;
  long ns;

  if (clock == CLOCK_THREAD_CPUTIME_ID)
    return usage_of_thread_ns (posix_self ()->thread);
  if (clock == CLOCK_PROCESS_CPUTIME_ID)
    return clock_value (usage_of_self ());
  if (clock < 0 && (clock & CLOCK_KIND_MASK) == CLOCK_OF_PROCESS)
    return process_clock_ns (~(clock >> 3));
  thread = usage_thread_of_clock (clock);
  ns = thread != MACH_PORT_NULL ? usage_of_thread_ns (thread) : -EINVAL;
  drop_port (thread);
  return ns;
}

/* ---- calls */

void
usage_fill (struct rusage *out, struct processor_time time)
{
  memset (out, 0, sizeof *out);
  out->ru_utime = (struct timeval){ time.user_us / US_PER_SECOND, time.user_us % US_PER_SECOND };
  out->ru_stime
      = (struct timeval){ time.system_us / US_PER_SECOND, time.system_us % US_PER_SECOND };
  out->ru_maxrss = time.resident_kib;
}

long
sys_getrusage (int who, struct rusage *out)
{
  switch (who)
    {
    case RUSAGE_SELF:
      usage_fill (out, usage_of_self ());
      return 0;
    case RUSAGE_THREAD:
      usage_fill (out, thread_time (posix_self ()->thread));
      return 0;
    case RUSAGE_CHILDREN:
      usage_fill (out, usage_carried.children);
      return 0;
    }
  return -EINVAL;
}

long
sys_times (struct tms *out)
{
  if (out)
    {
      struct processor_time self = usage_of_self (), children = usage_carried.children;

      *out = (struct tms){ .tms_utime = self.user_us / US_PER_CLOCK_TICK,
                           .tms_stime = self.system_us / US_PER_CLOCK_TICK,
                           .tms_cutime = children.user_us / US_PER_CLOCK_TICK,
                           .tms_cstime = children.system_us / US_PER_CLOCK_TICK };
    }
  return posix_monotonic_ns () / (US_PER_CLOCK_TICK * 1000);
}
