/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Clocks and sleeping.  clock_page.c and usage.c read the clocks.  */
#define _GNU_SOURCE
#include <string.h>
#include <time.h>
#include <sys/time.h>
#include <hurd.h>
#include <sys/param.h>
#include <hurd_abi.h>
#include <mach/mach_host.h>
#include "files.h"
#include "signals.h"
#include "slow_looks.h"

enum { MONOTONIC_LOOK_MS_MIN = 1000, MONOTONIC_LOOK_MS_MAX = 60000 };

/* The clock cannot be set to the year 2200 or later, so it never reaches HURD_NEVER_NS.  */
#define DATE_END_S 7258118400

long
posix_timespec_ns (const struct timespec *time)
{
  return time->tv_sec >= HURD_NEVER_NS / NS_PER_SECOND
             ? HURD_NEVER_NS
             : time->tv_sec * NS_PER_SECOND + time->tv_nsec;
}

int
posix_plain_clock (int clock)
{
  switch (clock)
    {
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
    case CLOCK_REALTIME_ALARM:
    case CLOCK_TAI: /* as on a Linux that nobody has told of leap seconds */
      return CLOCK_REALTIME;
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_RAW:
    case CLOCK_MONOTONIC_COARSE:
    case CLOCK_BOOTTIME:
    case CLOCK_BOOTTIME_ALARM:
      return CLOCK_MONOTONIC;
    }
  return clock;
}

static long
clock_ns (int clock)
{
  /* The root file system has no finer time, and a file's time must not lie before these clocks.  */
  if (clock == CLOCK_REALTIME_COARSE)
    return posix_coarse_realtime_ns ();
  if (clock == CLOCK_MONOTONIC_COARSE)
    return posix_coarse_monotonic_ns ();
  if (posix_plain_clock (clock) == CLOCK_REALTIME)
    return posix_realtime_ns ();
  if (posix_plain_clock (clock) == CLOCK_MONOTONIC)
    return posix_monotonic_ns ();
  return posix_processor_clock_ns (clock);
}

long
sys_clock_gettime (int clock, struct timespec *out)
{
  long ns = clock_ns (clock);
  if (ns < 0)
    return ns;
  *out = (struct timespec){ .tv_sec = ns / NS_PER_SECOND, .tv_nsec = ns % NS_PER_SECOND };
  return 0;
}

long
sys_clock_getres (int clock, struct timespec *out)
{
  if (clock_ns (clock) < 0)
    return -EINVAL;
  if (out)
    *out = (struct timespec){ .tv_nsec = POSIX_TICK_NS };
  return 0;
}

/* Sets the clock of the machine where the program runs.  Its init takes the kernel's request from
   root (node/init/date.defs).  */
long
sys_clock_settime (int clock, const struct timespec *time)
{
  time_value64_t value = { time->tv_sec, time->tv_nsec };
  mach_port_t init;
  int error;

  if (clock != CLOCK_REALTIME || !posix_is_time (time) || time->tv_sec >= DATE_END_S)
    return -EINVAL;
  if (machine_lookup ("/servers/startup", &init))
    return -EPERM;
  error = PERSISTENT (host_set_time64 (init, value));
  drop_port (init);
  if (error)
    return -EPERM;
  posix_clock_was_set ();
  return 0;
}

long
sys_gettimeofday (struct timeval *out, void *zone)
{
  long ns = posix_realtime_ns ();
  if (out)
    *out = (struct timeval){ .tv_sec = ns / NS_PER_SECOND, .tv_usec = ns % NS_PER_SECOND / 1000 };
  return 0;
}

/* Returns when a sleeper with LEFT_MS to go reads CLOCK again.  Most clocks can be set, or count
   processor time only.  The monotonic one is read seldom, because the kernel searches all timeouts
   for each new one.  Half of the time leaves room for ticks that come late.  */
static long
next_look_ms (int clock, long left_ms)
{
  if (posix_plain_clock (clock) != CLOCK_MONOTONIC)
    return MIN (left_ms, slow_looks_ms ());
  if (left_ms > 2 * MONOTONIC_LOOK_MS_MIN)
    return MIN (left_ms / 2, MONOTONIC_LOOK_MS_MAX);
  return MIN (left_ms, MONOTONIC_LOOK_MS_MIN);
}

/* Sleeps until CLOCK shows UNTIL_NS.  Returns 0 or -EINTR.  */
static long
sleep_until (int clock, long until_ns)
{
  const bool looks_slowly = posix_plain_clock (clock) != CLOCK_MONOTONIC;
  long result = 0, left;

  if (looks_slowly)
    slow_looks_begin ();
  posix_interruptible_begin ();
  while (result == 0 && (left = until_ns - clock_ns (clock)) > 0)
    {
      long ms = (left + NS_PER_MS - 1) / NS_PER_MS;

      if (!posix_interrupted ())
        thread_switch (MACH_PORT_NULL, SWITCH_WAIT, next_look_ms (clock, ms));
      if (posix_interrupted ())
        result = -EINTR;
    }
  posix_interruptible_end ();
  if (looks_slowly)
    slow_looks_end ();
  return result;
}

/* The kernel wakes the signal thread in the same tick, or later.  But a program expects the signals
   of earlier timers before its sleep ends.  */
static long
sleep_behind_timers (int clock, long until_ns)
{
  long result = sleep_until (clock, until_ns);

  if (result == 0)
    signal_timers_await ();
  return result;
}

long
posix_sleep_until (long until_ns)
{
  return sleep_until (CLOCK_MONOTONIC, until_ns);
}

/* A relative sleep on the time of day uses the monotonic clock: setting the time does not change
   how long it lasts.  */
long
sys_clock_nanosleep (int clock, int flags, const struct timespec *time, struct timespec *remaining)
{
  if (clock == CLOCK_THREAD_CPUTIME_ID || clock_ns (clock) < 0 || !posix_is_time (time))
    return -EINVAL;
  long ns = posix_timespec_ns (time);
  if (flags & TIMER_ABSTIME)
    return sleep_behind_timers (clock, ns);
  if (posix_plain_clock (clock) == CLOCK_REALTIME)
    clock = CLOCK_MONOTONIC;
  long until = posix_call_end_ns (posix_self (), clock_ns (clock) + ns);
  long result = sleep_behind_timers (clock, until);
  if (result && remaining)
    {
      long left = until - clock_ns (clock);
      left = left > 0 ? left : 0;
      *remaining
          = (struct timespec){ .tv_sec = left / NS_PER_SECOND, .tv_nsec = left % NS_PER_SECOND };
    }
  return result;
}

long
sys_nanosleep (const struct timespec *time, struct timespec *remaining)
{
  return sys_clock_nanosleep (CLOCK_MONOTONIC, 0, time, remaining);
}
