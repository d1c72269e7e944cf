/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waits with a time limit.  The limit counts on the monotonic clock, because the time of day may be
   set during the wait.  */
#ifndef MACH_TIMED_WAIT_H
#define MACH_TIMED_WAIT_H

#include <pthread.h>
#include <stdint.h>
#include <time.h>

/* Initialises a condition for pthread_cond_timedwait with monotonic times.  */
static inline void
timed_condition_init (pthread_cond_t *condition)
{
  pthread_condattr_t attributes;

  pthread_condattr_init (&attributes);
  pthread_condattr_setclock (&attributes, CLOCK_MONOTONIC);
  pthread_cond_init (condition, &attributes);
  pthread_condattr_destroy (&attributes);
}

static inline uint64_t
monotonic_us (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

/* Returns the monotonic time in MS milliseconds from now.  */
static inline struct timespec
time_in_ms (unsigned ms)
{
  struct timespec time;

  clock_gettime (CLOCK_MONOTONIC, &time);
  time.tv_sec += ms / 1000;
  time.tv_nsec += ms % 1000 * 1000000L;
  if (time.tv_nsec >= 1000000000)
    {
      time.tv_sec++;
      time.tv_nsec -= 1000000000;
    }
  return time;
}

/* Returns the nanoseconds until the time of day UNTIL: at least 0, at most INT64_MAX / 2.  */
static inline int64_t
ns_until (struct timespec until)
{
  struct timespec now;
  __int128 left;

  clock_gettime (CLOCK_REALTIME, &now);
  left = ((__int128)until.tv_sec - now.tv_sec) * 1000000000 + until.tv_nsec - now.tv_nsec;
  return left < 0 ? 0 : left > INT64_MAX / 2 ? INT64_MAX / 2 : (int64_t)left;
}

#endif
