/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "counter.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

static int64_t
clock_ns (clockid_t clock)
{
  struct timespec now;
  clock_gettime (clock, &now);
  return now.tv_sec * 1000000000ll + now.tv_nsec;
}

struct counter *
counter_make (int kind)
{
  struct counter *counter
      = kind < 0 || kind > HURD_COUNTER_MONOTONIC ? NULL : calloc (1, sizeof (*counter));
  if (!counter)
    return NULL;
  counter->takes_one = kind == HURD_COUNTER_SEMAPHORE;
  counter->is_timer = kind == HURD_COUNTER_REALTIME || kind == HURD_COUNTER_MONOTONIC;
  counter->takes_dates = kind == HURD_COUNTER_REALTIME;
  return counter;
}

/* Returns the time LATER_NS after NS, at most HURD_NEVER_NS.  */
static int64_t
time_after (int64_t ns, int64_t later_ns)
{
  return ns + MIN (later_ns, HURD_NEVER_NS - ns);
}

/* Returns the time on the timer's clock, as the process that has set the timer sees it.  */
static int64_t
timer_now_ns (const struct counter *counter)
{
  int64_t ns = clock_ns (counter->clock);
  if (counter->clock != CLOCK_REALTIME || counter->lead.ns == 0)
    return ns;
  int64_t boot_date_ns = ns - clock_ns (CLOCK_MONOTONIC);
  bool leads = counter->lead.boot_date_ns > boot_date_ns - HURD_LEAD_END_NS
               && counter->lead.boot_date_ns < boot_date_ns + HURD_LEAD_END_NS;
  return leads ? time_after (ns, counter->lead.ns) : ns;
}

/* Adds 1 for each time that the timer has rung.  */
static void
ring (struct counter *counter)
{
  int64_t late = counter->next_ns ? timer_now_ns (counter) - counter->next_ns : -1;
  if (late < 0)
    return;
  int64_t times = counter->interval_ns ? 1 + late / counter->interval_ns : 1;
  counter->value += (uint64_t)times;
  counter->touched = true;
  int64_t last = counter->next_ns + (times - 1) * counter->interval_ns;
  counter->next_ns = counter->interval_ns ? time_after (last, counter->interval_ns) : 0;
}

bool
counter_is_readable (struct counter *counter)
{
  ring (counter);
  return counter->value > 0;
}

bool
counter_is_writable (const struct counter *counter)
{
  return !counter->is_timer && counter->value < COUNTER_MAX;
}

uint64_t
counter_take (struct counter *counter)
{
  uint64_t taken = counter->takes_one ? 1 : counter->value;
  counter->value -= taken;
  return taken;
}

int
counter_add (struct counter *counter, uint64_t number)
{
  if (counter->is_timer || number > COUNTER_MAX)
    return EINVAL;
  if (number > COUNTER_MAX - counter->value)
    return EAGAIN;
  counter->value += number;
  return 0;
}

int64_t
counter_left_ns (const struct counter *counter)
{
  if (!counter->next_ns)
    return -1;
  int64_t left = counter->next_ns - timer_now_ns (counter);
  return left < 0 ? 0 : left;
}

/* Returns when TIMER first rings, on this machine's CLOCK.  A time before that clock's start counts
   as its first moment.  */
static int64_t
first_ring_ns (const struct hurd_timer *timer, clockid_t clock)
{
  int64_t callers_now = clock == CLOCK_REALTIME ? timer->date_ns : timer->uptime_ns;
  if (!timer->is_absolute)
    return time_after (clock_ns (clock), timer->first_ns);
  if (!callers_now)
    return MIN (timer->first_ns, HURD_NEVER_NS);
  int64_t ns = time_after (clock_ns (clock), timer->first_ns - callers_now);
  return MAX (ns, 1);
}

int
counter_set_timer (struct counter *counter, const struct hurd_timer *timer)
{
  if (!counter->is_timer || timer->first_ns < 0 || timer->interval_ns < 0 || timer->uptime_ns < 0
      || timer->date_ns < 0 || timer->lead.ns < 0)
    return EINVAL;
  counter->clock = counter->takes_dates && timer->is_absolute ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  counter->lead = timer->lead;
  counter->value = 0;
  counter->interval_ns = MIN (timer->interval_ns, HURD_NEVER_NS);
  counter->next_ns = timer->first_ns ? first_ring_ns (timer, counter->clock) : 0;
  return 0;
}

struct hurd_timer
counter_timer (struct counter *counter)
{
  ring (counter);
  int64_t left = counter_left_ns (counter);
  return (struct hurd_timer){ .first_ns = left < 0 ? 0
                                          : left   ? left
                                                   : 1,
                              .interval_ns = counter->interval_ns };
}
