/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Timers that send signals: timer_create's, setitimer's and alarm's.  The signal thread waits for
   the next one and posts its signal.  */
#define _GNU_SOURCE
#include "signals.h"
#include "files.h"
#include "prototypes.h"
#include "resources.h"
#include "usage.h"
#include <limits.h>
#include <mach/thread_switch.h>
#include <string.h>
#include <sys/param.h>
#include <sys/time.h>
#include <time.h>

enum {
  FIRST_CREATED = ITIMER_PROF + 1, /* the numbers below are setitimer's timers */
  CLOCK_OF_USER_TIME = INT_MAX,    /* ITIMER_VIRTUAL's; programs have no number for it */
  WAIT_MS_MAX = 3600000,
  REALTIME_WAIT_MS_MAX = 1000, /* the time of day may be set meanwhile */
  AWAIT_TICKS_MAX = 10,        /* for a signal thread that is held up, as by a silent pager */
};

struct timer
{
  bool in_use;
  int clock;
  /* CLOCK, except for a relative time on CLOCK_REALTIME.  That runs on CLOCK_MONOTONIC, because a
     change of the date must not move it.  */
  int runs_on;
  /* The thread whose clock CLOCK is, with a reference; or null.  Finding it again would take the
     lock of the list of threads, which comes before signal_state.lock.  */
  mach_port_t thread;
  struct kernel_sigevent event;
  long next_ns, interval_ns; /* on the clock RUNS_ON; NEXT_NS is 0 if the timer is not armed */
  int overrun;               /* of the last signal that was taken */
};

/* signal_state.lock guards the timers.  `armed' counts those that are armed, and may be read
   without the lock.  */
static struct timer timers[TIMERS_MAX];
static volatile int armed;
static volatile int created;     /* by timer_create */
static volatile bool is_ringing; /* a timer has expired, and its signal is not posted yet */

/* The first reading of a clock opens a file, which must not happen with signal_state.lock held.  So
   timer_create and setitimer read the timer's clock before they take the lock.  */
static long
now_ns (int clock)
{
  struct timespec now = {};

  if (clock == CLOCK_OF_USER_TIME)
    return usage_of_self ().user_us * 1000;
  sys_clock_gettime (clock, &now);
  return now.tv_sec * NS_PER_SECOND + now.tv_nsec;
}

static long
timer_now_ns (const struct timer *timer)
{
  return timer->thread ? usage_of_thread_ns (timer->thread) : now_ns (timer->runs_on);
}

static bool
counts_processor_time (const struct timer *timer)
{
  return timer->clock == CLOCK_PROCESS_CPUTIME_ID || timer->clock == CLOCK_OF_USER_TIME
         || timer->thread;
}

static void
set_next (struct timer *timer, long next_ns)
{
  armed += (next_ns != 0) - (timer->next_ns != 0);
  timer->next_ns = next_ns;
}

bool
signal_timers_exist (void)
{
  return armed || created;
}

int
signal_timers_wait_ms (void)
{
  long least = WAIT_MS_MAX;

  if (!armed || signal_state.execs)
    return -1;
  posix_lock (&signal_state.lock);
  for (struct timer *timer = timers; timer < timers + TIMERS_MAX; timer++)
    if (timer->next_ns)
      {
        long left_ms = (timer->next_ns - timer_now_ns (timer) + NS_PER_MS - 1) / NS_PER_MS;

        if (timer->runs_on == CLOCK_REALTIME && left_ms > REALTIME_WAIT_MS_MAX)
          left_ms = REALTIME_WAIT_MS_MAX;
        if (counts_processor_time (timer) && left_ms < POSIX_TICK_NS / NS_PER_MS)
          left_ms = POSIX_TICK_NS / NS_PER_MS; /* the process may not get the whole processor */
        if (left_ms < 1 && timer->interval_ns && timer->interval_ns < NS_PER_MS)
          left_ms = 1; /* such a timer is always due */
        if (left_ms < least)
          least = left_ms;
      }
  posix_unlock (&signal_state.lock);
  return least < 0 ? 0 : least;
}

/* Arms the timer for its next time and fills in INFO.  False if no signal is to be posted.  */
static bool
expire (struct timer *timer, long now, siginfo_t *info)
{
  int id = timer - timers;
  long times = timer->interval_ns ? 1 + (now - timer->next_ns) / timer->interval_ns : 1;
  long last = timer->next_ns + (times - 1) * timer->interval_ns;

  set_next (timer, timer->interval_ns ? last + MIN (timer->interval_ns, HURD_NEVER_NS - last) : 0);
  if (times > INT_MAX)
    times = (long)INT_MAX + 1; /* the first one is no overrun */
  memset (info, 0, sizeof *info);
  info->si_signo = timer->event.signal;
  if (id < FIRST_CREATED)
    {
      info->si_code = SI_KERNEL;
      return true;
    }
  if (timer->event.notify == SIGEV_NONE
      || signal_pending_overrun (id, times > INT_MAX ? INT_MAX : times))
    return false;
  info->si_code = SI_TIMER;
  info->si_timerid = id;
  info->si_overrun = times - 1;
  info->si_value = timer->event.value;
  return true;
}

static bool
runs_on_common_clock (const struct timer *timer)
{
  return timer->runs_on == CLOCK_REALTIME || timer->runs_on == CLOCK_MONOTONIC;
}

/* Like timer_now_ns, but keeps the first reading of the two common clocks in READINGS.  So timers
   with the same time ring together, even if the clock ticks meanwhile.  */
static long
shared_now_ns (const struct timer *timer, long readings[2])
{
  long *reading = &readings[timer->runs_on == CLOCK_MONOTONIC];

  if (!runs_on_common_clock (timer))
    return timer_now_ns (timer);
  if (*reading == 0)
    *reading = timer_now_ns (timer);
  return *reading;
}

void
signal_timers_ring (void)
{
  long readings[2] = {};

  if (signal_state.execs)
    return;
  for (struct timer *timer = timers; armed && timer < timers + TIMERS_MAX; timer++)
    {
      siginfo_t info;
      bool due, is_for_time;
      int thread;
      long now;

      posix_lock (&signal_state.lock);
      now = timer->next_ns ? shared_now_ns (timer, readings) : 0;
      due = timer->next_ns && now >= timer->next_ns && expire (timer, now, &info);
      is_ringing |= due;
      thread = timer->event.notify == SIGEV_THREAD_ID ? timer->event.thread : 0;
      is_for_time = counts_processor_time (timer);
      const mach_port_t clocks_thread = timer->thread;
      posix_unlock (&signal_state.lock);
      if (due && info.si_signo == SIGCONT)
        signal_continue_process (0);
      if (due && armed > (timer->next_ns != 0)) /* another timer may be due, too */
        signal_batch_begin ();
      if (due && thread)
        signal_post_thread (thread, &info);
      else if (due && is_for_time)
        signal_post_computing (&info, clocks_thread);
      else if (due)
        signal_post (&info);
    }
  signal_batch_end ();
  is_ringing = false;
}

/* Returns whether a timer was due at the time of READINGS, and its signal is not posted yet.  */
static bool
is_overdue (long readings[2])
{
  posix_lock (&signal_state.lock);
  bool is_due = is_ringing;
  for (const struct timer *timer = timers; !is_due && timer < timers + TIMERS_MAX; timer++)
    is_due = timer->next_ns && runs_on_common_clock (timer)
             && shared_now_ns (timer, readings) >= timer->next_ns;
  posix_unlock (&signal_state.lock);
  return is_due;
}

void
signal_timers_await (void)
{
  long readings[2] = {};

  if (!(armed || is_ringing) || signal_state.execs)
    return;
  for (int ticks = 0; ticks < AWAIT_TICKS_MAX && is_overdue (readings); ticks++)
    {
      signal_thread_wake ();
      /* The signal thread usually needs only its turn, and no whole tick.  */
      thread_switch (MACH_PORT_NULL, ticks == 0 ? SWITCH_OPTION_DEPRESS : SWITCH_WAIT,
                     POSIX_TICK_NS / NS_PER_MS);
    }
}

/* Takes signal_state.lock for a change of a timer.  A signal of its old setting must be posted
   before: the program may remove its handler right after the change.  */
static void
lock_for_change (void)
{
  posix_lock (&signal_state.lock);
  if (!is_ringing)
    return;
  posix_unlock (&signal_state.lock);
  signal_thread_pause ();
  posix_lock (&signal_state.lock);
  signal_thread_go_on ();
}

void
signal_timer_taken (const siginfo_t *info)
{
  if (info->si_timerid >= FIRST_CREATED && info->si_timerid < TIMERS_MAX)
    timers[info->si_timerid].overrun = info->si_overrun;
}

void
signal_timers_after_fork (void)
{
  if (armed || created)
    memset (timers, 0, sizeof timers);
  armed = created = 0;
  is_ringing = false;
}

/* ---- timer_create and its like */

/* Returns the timer ID with signal_state.lock held; or NULL, without the lock.  */
static struct timer *
lock_timer (int id)
{
  lock_for_change ();
  if (id >= FIRST_CREATED && id < TIMERS_MAX && timers[id].in_use)
    return &timers[id];
  posix_unlock (&signal_state.lock);
  return NULL;
}

static bool
is_good_event (const struct kernel_sigevent *event)
{
  if (event->notify == SIGEV_NONE)
    return true;
  if (event->signal < 1 || event->signal > SIGNAL_MAX)
    return false;
  return event->notify == SIGEV_SIGNAL
         || (event->notify == SIGEV_THREAD_ID && signal_post_thread (event->thread, NULL) == 0);
}

long
sys_timer_create (int clock, const struct kernel_sigevent *event, int *id)
{
  mach_port_t thread = usage_thread_of_clock (clock);
  struct timespec now;

  if (sys_clock_gettime (clock, &now) < 0 || (event && !is_good_event (event)))
    {
      drop_port (thread);
      return -EINVAL;
    }
  posix_lock (&signal_state.lock);
  bool has_room = (rlim_t)created < resource_limits[RLIMIT_SIGPENDING].rlim_cur;
  for (int i = FIRST_CREATED; has_room && i < TIMERS_MAX; i++)
    if (!timers[i].in_use)
      {
        timers[i] = (struct timer){
          .in_use = true,
          .clock = posix_plain_clock (clock),
          .runs_on = posix_plain_clock (clock),
          .thread = thread,
          .event = event ? *event
                         : (struct kernel_sigevent){ { .sival_int = i }, SIGALRM, SIGEV_SIGNAL, 0 },
        };
        created++;
        posix_unlock (&signal_state.lock);
        *id = i;
        return 0;
      }
  posix_unlock (&signal_state.lock);
  drop_port (thread);
  return -EAGAIN;
}

long
sys_timer_delete (int id)
{
  struct timer *timer = lock_timer (id);

  if (!timer)
    return -EINVAL;
  set_next (timer, 0);
  drop_port (timer->thread);
  timer->in_use = false;
  created--;
  signal_pending_forget_timer (id);
  posix_unlock (&signal_state.lock);
  return 0;
}

long
sys_timer_getoverrun (int id)
{
  struct timer *timer = lock_timer (id);
  int overrun;

  if (!timer)
    return -EINVAL;
  overrun = timer->overrun;
  posix_unlock (&signal_state.lock);
  return overrun;
}

static struct timespec
timespec_of (long ns)
{
  return (struct timespec){ ns / NS_PER_SECOND, ns % NS_PER_SECOND };
}

/* Tells whether TIMER runs on the clock of another process, which has ended.  */
static bool
has_lost_clock (const struct timer *timer)
{
  struct timespec now;

  return timer->clock < 0 && !timer->thread && sys_clock_gettime (timer->clock, &now) == -EINVAL;
}

/* Returns the time until the timer is due.  A timer that is due has 1 ns left, because 0 means that
   it is not armed.  */
static long
left_ns (const struct timer *timer)
{
  if (!timer->next_ns || has_lost_clock (timer))
    return 0;
  long left = timer->next_ns - timer_now_ns (timer);
  return MAX (left, 1);
}

long
sys_timer_gettime (int id, struct itimerspec *value)
{
  struct timer *timer = lock_timer (id);

  if (!timer)
    return -EINVAL;
  value->it_value = timespec_of (left_ns (timer));
  value->it_interval = timespec_of (timer->interval_ns);
  posix_unlock (&signal_state.lock);
  return 0;
}

long
sys_timer_settime (int id, int flags, const struct itimerspec *new, struct itimerspec *old)
{
  struct timer *timer;
  long next = posix_timespec_ns (&new->it_value), interval = posix_timespec_ns (&new->it_interval);

  if (!posix_is_time (&new->it_value) || !posix_is_time (&new->it_interval))
    return -EINVAL;
  timer = lock_timer (id);
  if (!timer)
    return -EINVAL;
  if (has_lost_clock (timer))
    {
      posix_unlock (&signal_state.lock);
      return -ESRCH;
    }
  if (old)
    *old = (struct itimerspec){ timespec_of (timer->interval_ns), timespec_of (left_ns (timer)) };
  timer->interval_ns = next ? interval : 0; /* OLD and NEW may be the same */
  timer->overrun = 0;
  timer->runs_on
      = timer->clock == CLOCK_REALTIME && !(flags & TIMER_ABSTIME) ? CLOCK_MONOTONIC : timer->clock;
  set_next (timer, next && !(flags & TIMER_ABSTIME) ? next + timer_now_ns (timer) : next);
  posix_unlock (&signal_state.lock);
  signal_thread_wake ();
  return 0;
}

/* ---- setitimer and alarm */

static const struct
{
  int clock, signal;
} interval_timers[FIRST_CREATED] = {
  [ITIMER_REAL] = { CLOCK_MONOTONIC, SIGALRM },
  [ITIMER_VIRTUAL] = { CLOCK_OF_USER_TIME, SIGVTALRM },
  [ITIMER_PROF] = { CLOCK_PROCESS_CPUTIME_ID, SIGPROF },
};

static struct timeval
timeval_of (long ns)
{
  return (struct timeval){ ns / NS_PER_SECOND, ns % NS_PER_SECOND / 1000 };
}

long
sys_getitimer (int which, struct itimerval *value)
{
  long left;

  if (which < 0 || which >= FIRST_CREATED)
    return -EINVAL;
  posix_lock (&signal_state.lock);
  left = left_ns (&timers[which]);
  value->it_value = timeval_of (left > 0 && left < 1000 ? 1000 : left);
  value->it_interval = timeval_of (timers[which].interval_ns);
  posix_unlock (&signal_state.lock);
  return 0;
}

/* Too many microseconds give an invalid time, even if their product would wrap round.  */
static struct timespec
timespec_of_timeval (struct timeval time)
{
  return (struct timespec){ time.tv_sec,
                            (unsigned long)time.tv_usec < 1000000 ? time.tv_usec * 1000 : -1 };
}

long
sys_setitimer (int which, const struct itimerval *new, struct itimerval *old)
{
  struct timespec next = timespec_of_timeval (new->it_value);
  struct timespec interval = timespec_of_timeval (new->it_interval);
  struct timer *timer;
  long next_ns;

  if (which < 0 || which >= FIRST_CREATED || !posix_is_time (&next) || !posix_is_time (&interval))
    return -EINVAL;
  if (old)
    sys_getitimer (which, old);
  next_ns = posix_timespec_ns (&next)
                ? posix_timespec_ns (&next) + now_ns (interval_timers[which].clock)
                : 0;
  timer = &timers[which];
  lock_for_change ();
  timer->clock = timer->runs_on = interval_timers[which].clock;
  timer->event
      = (struct kernel_sigevent){ .signal = interval_timers[which].signal, .notify = SIGEV_SIGNAL };
  /* Linux keeps the interval of a disarmed timer only if that timer counts processor time.  */
  timer->interval_ns = next_ns || which != ITIMER_REAL ? posix_timespec_ns (&interval) : 0;
  set_next (timer, next_ns);
  posix_unlock (&signal_state.lock);
  signal_thread_wake ();
  return 0;
}

long
sys_alarm (unsigned seconds)
{
  struct itimerval new = { .it_value.tv_sec = seconds }, old;

  sys_setitimer (ITIMER_REAL, &new, &old);
  return old.it_value.tv_sec
         + (old.it_value.tv_usec >= 500000 || (!old.it_value.tv_sec && old.it_value.tv_usec));
}
