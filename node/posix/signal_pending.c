/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pending signals, in the order of their arrival.

   Each thread, and the process, has a set of pending numbers that can be read without a lock.  The
   list has the siginfo of each signal, and so counts real-time signals.  */
#define _GNU_SOURCE
#include "resources.h"
#include "signals.h"
#include <limits.h>
#include <stdckdint.h>
#include <string.h>

enum {
  FIRST_QUEUED = 32,
  FIRST_REAL_TIME = 35, /* SIGRTMIN; musl needs the three before it */
  RESERVE = 128,        /* entries for the signals that no sender can repeat, such as a fault's */
};

/* Signals that the processor causes.  They are taken first: the thread cannot go on before
   that.  */
#define SYNCHRONOUS                                                                        \
  (SIGNAL_BIT (SIGSEGV) | SIGNAL_BIT (SIGBUS) | SIGNAL_BIT (SIGILL) | SIGNAL_BIT (SIGTRAP) \
   | SIGNAL_BIT (SIGFPE) | SIGNAL_BIT (SIGSYS))

struct pending
{
  struct pending *next;
  struct posix_thread *target; /* NULL for a signal to the process */
  siginfo_t info;
};

static struct pending room[SIGNALS_PENDING_MAX + RESERVE + TIMERS_MAX];
static unsigned room_used;     /* entries of `room' that have ever been used */
static struct pending *unused; /* the free ones among them */
static struct pending *first;

static struct pending *
take_place (void)
{
  struct pending *place = unused;

  if (place)
    unused = place->next;
  else if (room_used < sizeof room / sizeof *room)
    place = &room[room_used++];
  return place;
}

static void
remove_entry (struct pending **link)
{
  struct pending *entry = *link;

  *link = entry->next;
  entry->next = unused;
  unused = entry;
}

static unsigned long *
set_of (struct posix_thread *target)
{
  return target ? &target->pending_signals : &signal_state.pending;
}

static struct pending **
find (struct posix_thread *target, int signal, struct pending **from)
{
  while (*from && ((*from)->target != target || (*from)->info.si_signo != signal))
    from = &(*from)->next;
  return from;
}

/* Returns how many signals may be pending before INFO's gets no entry.  */
static rlim_t
limit_for (const siginfo_t *info)
{
  if (info->si_code == SI_TIMER)
    return RLIM_INFINITY; /* the room has an entry for each timer */
  if (info->si_signo < FIRST_REAL_TIME)
    return SIGNALS_PENDING_MAX + RESERVE;
  return info->si_code == SI_QUEUE || info->si_code == SI_TKILL
             ? resource_limits[RLIMIT_SIGPENDING].rlim_cur
             : SIGNALS_PENDING_MAX;
}

enum signal_posted
signal_pending_add (struct posix_thread *target, const siginfo_t *info)
{
  unsigned long *set = set_of (target), bit = SIGNAL_BIT (info->si_signo);
  struct pending *entry, **end = &first;
  rlim_t count = 0;

  /* Each timer has an entry of its own, which counts its further expirations as overruns.  */
  if (info->si_signo < FIRST_QUEUED && *set & bit && info->si_code != SI_TIMER)
    return SIGNAL_MERGED;
  for (; *end; end = &(*end)->next)
    count++;
  entry = count < limit_for (info) ? take_place () : NULL;
  if (entry)
    {
      *entry = (struct pending){ NULL, target, *info };
      *end = entry;
    }
  else if (info->si_signo >= FIRST_REAL_TIME && info->si_code != SI_USER)
    return SIGNAL_NO_ROOM;
  __atomic_or_fetch (set, bit, __ATOMIC_SEQ_CST);
  return SIGNAL_POSTED;
}

int
signal_pending_next (const struct posix_thread *thread, unsigned long set)
{
  unsigned long found = (thread->pending_signals | signal_state.pending) & set;

  if (found & SYNCHRONOUS)
    found &= SYNCHRONOUS;
  return found ? __builtin_ctzl (found) + 1 : 0;
}

int
signal_pending_take (unsigned long set, siginfo_t *info)
{
  struct posix_thread *self = posix_self (), *target;
  int signal = signal_pending_next (self, set);
  struct pending **link;

  if (!signal)
    return 0;
  target = self->pending_signals & SIGNAL_BIT (signal) ? self : NULL;
  link = find (target, signal, &first);
  memset (info, 0, sizeof *info);
  info->si_signo = signal; /* without an entry, the siginfo says SI_USER */
  if (*link)
    {
      *info = (*link)->info;
      remove_entry (link);
    }
  if (!*find (target, signal, link))
    __atomic_and_fetch (set_of (target), ~SIGNAL_BIT (signal), __ATOMIC_SEQ_CST);
  if (info->si_code == SI_TIMER)
    signal_timer_taken (info);
  return signal;
}

unsigned
signal_pending_list (void *infos, unsigned most)
{
  unsigned count = 0;

  for (const struct pending *at = first; at; at = at->next)
    {
      if ((at->target && at->target != posix_self ()) || at->info.si_code == SI_TIMER)
        continue; /* exec ends other threads and all timers */
      if (count < most)
        memcpy ((char *)infos + count * sizeof at->info, &at->info, sizeof at->info);
      count++;
    }
  return count;
}

unsigned long
signal_pending_of_timers (void)
{
  unsigned long set = 0;

  for (const struct pending *at = first; at; at = at->next)
    if (at->info.si_code == SI_TIMER)
      set |= SIGNAL_BIT (at->info.si_signo);
  return set;
}

bool
signal_pending_overrun (int timer, int count)
{
  for (struct pending *at = first; at; at = at->next)
    if (at->info.si_code == SI_TIMER && at->info.si_timerid == timer)
      {
        if (ckd_add (&at->info.si_overrun, at->info.si_overrun, count))
          at->info.si_overrun = INT_MAX;
        return true;
      }
  return false;
}

void
signal_pending_forget_timer (int timer)
{
  for (struct pending **link = &first; *link;)
    {
      struct posix_thread *target = (*link)->target;
      int signal = (*link)->info.si_signo;

      if ((*link)->info.si_code != SI_TIMER || (*link)->info.si_timerid != timer)
        {
          link = &(*link)->next;
          continue;
        }
      remove_entry (link);
      if (!*find (target, signal, &first))
        __atomic_and_fetch (set_of (target), ~SIGNAL_BIT (signal), __ATOMIC_SEQ_CST);
    }
}

void
signal_pending_forget (unsigned long set)
{
  for (struct pending **link = &first; *link;)
    if (SIGNAL_BIT ((*link)->info.si_signo) & set)
      {
        __atomic_and_fetch (set_of ((*link)->target), ~SIGNAL_BIT ((*link)->info.si_signo),
                            __ATOMIC_SEQ_CST);
        remove_entry (link);
      }
    else
      {
        link = &(*link)->next;
      }
  __atomic_and_fetch (&signal_state.pending, ~set, __ATOMIC_SEQ_CST);
}

void
signal_pending_forget_thread (struct posix_thread *thread)
{
  for (struct pending **link = &first; *link;)
    if ((*link)->target == thread)
      remove_entry (link);
    else
      link = &(*link)->next;
}

static struct pending *kept;

/* A child has no pending signals.  If its parent has not taken a group's signal yet, the child may
   still get it.  */
static void
begin_child (void)
{
  if (signal_state.pending & signal_state.stamped)
    signal_state.stamp = 0;
  posix_self ()->pending_signals = signal_state.pending = 0;
  signal_state.stop_waits = false;
}

void
signal_pending_keep (void)
{
  kept = first;
  first = NULL;
  begin_child ();
}

void
signal_pending_return (void)
{
  signal_pending_forget (~0ul);
  first = kept;
}

void
signal_pending_after_fork (void)
{
  first = unused = NULL;
  room_used = 0;
  begin_child ();
}
