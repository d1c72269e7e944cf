/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A number that programs add to, and take by reading: eventfd.  If it has a timer, the time adds to
   it: timerfd.  */
#ifndef PFLOCAL_COUNTER_H
#define PFLOCAL_COUNTER_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>
#include <hurd_abi.h>

struct counter
{
  uint64_t value; /* at most COUNTER_MAX */
  bool takes_one; /* a read takes 1, not all */
  bool is_timer;
  bool touched;     /* has rung since the waiting requests were last tried; the user clears it */
  bool takes_dates; /* an absolute time is a time of day */
  clockid_t clock;  /* of a timer */
  struct hurd_date_lead lead;   /* is added to CLOCK_REALTIME */
  int64_t next_ns, interval_ns; /* on that clock; NEXT_NS is 0 if the timer is stopped */
};
#define COUNTER_MAX (UINT64_MAX - 1)

/* Returns a counter of HURD_COUNTER_*'s KIND, from malloc.  NULL if there is no such kind, or no
   memory.  */
struct counter *counter_make (int kind);
bool counter_is_readable (struct counter *counter);
bool counter_is_writable (const struct counter *counter);
/* Takes the number, which is not 0, or 1.  */
uint64_t counter_take (struct counter *counter);
/* Adds NUMBER.  Returns 0; EAGAIN if the sum is too large; or EINVAL.  */
int counter_add (struct counter *counter, uint64_t number);
/* Returns the nanoseconds until the timer rings, or -1 if it is stopped.  */
int64_t counter_left_ns (const struct counter *counter);
/* Starts or stops the timer.  Returns 0 or EINVAL.  */
int counter_set_timer (struct counter *counter, const struct hurd_timer *timer);
/* Returns how the timer is set, with the time until it rings.  */
struct hurd_timer counter_timer (struct counter *counter);

#endif
