/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Futexes, built on the kernel's gsync.

   GSYNC_SHARED is used only for memory that tasks share.  With it the kernel finds waiters by
   memory object and offset.  Private memory gets a new object by copy-on-write, so a wake-up would
   be lost.

   A word in a mapped file may be woken by a program on another kernel, which gsync does not reach.
   The word itself is coherent, so the waiter reads it again after a bounded time.  Threads of this
   node are woken at once (sleepers.h).  A thread that a wake-up has missed learns of it from the
   page that all processes write, even if the word is as before.

   The kernel never gets the address of a file's word.  gsync_wait would read the word while it
   holds the map and a table of its own.  The page may be on another machine, and its pager may need
   the same table or refuse the page; the kernel does not survive either.  */
#define _GNU_SOURCE
#include <limits.h>
#include <string.h>
#include <time.h>
#include <mach/gnumach.h>
#include "guard.h"
#include "lock.h"
#include "prototypes.h"
#include "robust.h"
#include "shared.h"
#include "signals.h"
#include "sleepers.h"
#include "slow_looks.h"
#include "thread_list.h"
#include "turns.h"

/* gsync_wait's and gsync_wake's flags.  */
enum { SHARED = 1, BROADCAST = 8 };

enum {
  WAIT = 0,
  WAKE = 1,
  REQUEUE = 3,
  CMP_REQUEUE = 4,
  LOCK_PI = 6,
  UNLOCK_PI = 7,
  TRYLOCK_PI = 8,
  WAIT_BITSET = 9,
  WAKE_BITSET = 10
};
enum { COMMAND_MASK = 127, PRIVATE_FLAG = 128, REALTIME_FLAG = 256, WAIT_MS_MAX = 1000000 };
enum { OWNER_MASK = 0x3fffffff }; /* the bits of a mutex's word that name its owner */

/* The time between two reads of a file's word: LOOK_MS for the first LOOKS_SOON reads,
   LOOK_LATER_MS after them.  The kernel counts in ticks of 10 ms.  */
enum { LOOK_MS = 5, LOOKS_SOON = 50, LOOK_LATER_MS = 40 };

/* The interval at which a waiter asks whether the owner of a shared mutex has died.  In a file:
   after OWNER_LOOKS reads.  */
enum { OWNER_LOOK_MS = 200, OWNER_LOOKS = 10 };

/* Many threads that look so often would use up the processor.  So each thread of the process that
   looks adds this much to the shortest interval.  So does each process that looks at the same
   word.  */
enum { LOOK_PER_THREAD_MS = 2 };
static unsigned looking_threads;

/* The kernel does not tell how many threads it wakes, so the waiting ones are counted here.  Words
   whose addresses differ by a multiple of 256 bytes share a count.  So a wake-up returns a guess,
   which musl does not use.  */
struct waiters
{
  volatile int count; /* not of words in files: sleepers.c counts those */
  volatile int wakes; /* of words in files: changes with each wake-up */
};
enum { WORD_GROUPS = 64 };

static struct waiters own[WORD_GROUPS];

/* The parent's threads do not wait in a fork's child.  */
void
futex_after_fork (void)
{
  memset (own, 0, sizeof own);
  looking_threads = 0;
  sleepers_after_fork ();
  slow_looks_after_fork ();
  thread_list_after_fork ();
}

static unsigned
group_of (const volatile int *address)
{
  return (unsigned long)address / sizeof *address % WORD_GROUPS;
}

/* Returns the counts for the word at ADDRESS.  Those of shared words are in a page that all
   processes of the node share.  NULL: there is no such page.  */
static struct waiters *
waiters_of (const volatile int *address, int op)
{
  enum { START = SLEEPERS_BYTES };
  char *page;
  struct waiters *groups = own;

  if (!(op & PRIVATE_FLAG) && shared_kind (address) != POSIX_PRIVATE)
    {
      page = posix_shared_page (START + sizeof own);
      if (!page)
        return NULL;
      groups = (struct waiters *)(page + START);
    }
  return &groups[group_of (address)];
}

/* Takes up to COUNT threads from QUEUE, and returns how many.  */
static int
take_waiters (struct waiters *waiters, int count)
{
  int seen = waiters ? waiters->count : 0, taken;

  do
    {
      taken = seen < count ? seen : count;
      if (taken <= 0)
        return 0;
    }
  while (!__atomic_compare_exchange_n (&waiters->count, &seen, seen - taken, false,
                                       __ATOMIC_SEQ_CST, __ATOMIC_RELAXED));
  return taken;
}

static int
sharing (const volatile int *address)
{
  return shared_kind (address) == POSIX_SHARED_HERE ? SHARED : 0;
}

static bool
in_file (const volatile int *address, int op)
{
  return !(op & PRIVATE_FLAG) && shared_kind (address) == POSIX_SHARED_FILE;
}

bool
futex_wait_is_limited (long op, long timeout)
{
  return (op & COMMAND_MASK) == WAIT && timeout;
}

/* Reads the clock that limits the wait OP.  */
static long
now_ns (int op)
{
  return op & REALTIME_FLAG && (op & COMMAND_MASK) != WAIT ? posix_realtime_ns ()
                                                           : posix_monotonic_ns ();
}

static bool
is_readable (const struct timespec *timeout)
{
  return !timeout || posix_guarded_read_all (timeout, sizeof *timeout);
}

/* Returns when the wait has to end, on that clock; LONG_MAX for never.  Only WAIT's timeout is
   relative.  */
static long
deadline (int op, const struct timespec *timeout)
{
  if (!timeout)
    return LONG_MAX;
  return posix_timespec_ns (timeout) + ((op & COMMAND_MASK) == WAIT ? now_ns (op) : 0);
}

/* Waits for MS milliseconds; 0 means without a limit.  */
static long
wait_gsync (const volatile int *address, int value, unsigned ms, int flags)
{
  switch (posix_wait_at_word (address, value, ms, flags))
    {
    case KERN_SUCCESS:
      return 0;
    case KERN_INVALID_ARGUMENT:
      return -EAGAIN; /* the word has another value */
    case KERN_TIMEDOUT:
      /* The kernel counts ticks and may return early, so the caller checks the time.  */
      return -ETIMEDOUT;
    case KERN_INTERRUPTED:
    case MACH_SEND_INTERRUPTED:
    case MACH_RCV_INTERRUPTED:
      return -EINTR;
    default:
      return -EFAULT;
    }
}

/* Returns the milliseconds until UNTIL, at most MOST; 0 if UNTIL has passed.  */
static unsigned
left_ms (int op, long until, unsigned most)
{
  if (until == LONG_MAX)
    return most;
  long left = until - now_ns (op);
  if (left <= 0)
    return 0;
  left = (left + NS_PER_MS - 1) / NS_PER_MS;
  return left < most ? left : most;
}

/* Returns the thread's turn if the thread is locking the word at ADDRESS, or null.  */
static struct lock_turn *
turn_at (const volatile int *address)
{
  struct lock_turn *turn = &posix_self ()->turn;

  return turn->reservation && turn->word == address ? turn : NULL;
}

/* Waits for a word in a file at COUNTER (sleepers.h), for MS milliseconds at most.  */
static long
wait_in_file (const volatile int *address, int value, unsigned ms, volatile int *counter)
{
  int wakes = *counter, seen;
  struct lock_turn *turn = turn_at (address);
  long result;

  if (turn)
    turn_reserve (turn);
  if (posix_guarded_copy (&seen, (const void *)address, sizeof seen))
    return -EFAULT; /* another thread has unmapped it */
  if (seen != value)
    return -EAGAIN;
  if (turn)
    turn->gives_way_until_ns = 0; /* the lock is taken, so the next turn gets its full time */
  result = wait_gsync (counter, wakes, ms, 0);
  if (result == -ETIMEDOUT)
    sleepers_renew (counter);
  return result == -EAGAIN ? 0 : result; /* a thread of this process has woken the word */
}

/* Returns the milliseconds until a thread looks at ADDRESS again, after LOOKS looks.  */
static unsigned
look_ms (const volatile int *address, bool file, unsigned looks)
{
  unsigned usual = !file ? OWNER_LOOK_MS : looks < LOOKS_SOON ? LOOK_MS : LOOK_LATER_MS;
  unsigned crowd = __atomic_load_n (&looking_threads, __ATOMIC_RELAXED)
                   + (file ? sleepers_processes (shared_key (address)) : 0);
  unsigned shortest = crowd * LOOK_PER_THREAD_MS;

  return usual > shortest ? usual : shortest;
}

/* Asks whether the owner in VALUE has died, after a signal or another word's wake-up has ended a
   wait.  That can happen to each wait, so the thread keeps the time of its next question.  */
static void
look_at_owner (volatile int *address, int value)
{
  struct posix_thread *self = posix_self ();

  if (posix_monotonic_ns () < self->owner_look_ns)
    return;
  robust_free_word (address, value);
  self->owner_look_ns = posix_monotonic_ns () + look_ms (address, false, 0) * NS_PER_MS;
}

/* The kernel can spend a wake-up on a thread whose wait has ended, until that thread runs.  It does
   not tell the thread so.  A word that no longer holds VALUE is the sign.  */
static void
pass_wake_on (const volatile int *address, int value, int flags)
{
  int seen;

  if (posix_guarded_copy (&seen, (const void *)address, sizeof seen) == 0 && seen != value)
    gsync_wake (mach_task_self (), (vm_offset_t)address, 0, flags);
}

static long wait_until (volatile int *address, int value, long until, int op);

/* Waits for a private word that cannot be written.  Its page may be a file's, so the kernel gets a
   copy of the word.  No wake-up reaches that, so the wait soon ends as if by one.  */
static long
wait_at_copy (const volatile int *address, int value, long until, int op)
{
  long soon = now_ns (op) + LOOK_LATER_MS * NS_PER_MS, result;
  int copy;

  if (posix_guarded_copy (&copy, (const void *)address, sizeof copy))
    return -EFAULT;
  result = wait_until (&copy, value, until < soon ? until : soon, op | PRIVATE_FLAG);
  return result == -ETIMEDOUT && soon < until ? 0 : result;
}

static long
wait_until (volatile int *address, int value, long until, int op)
{
  bool file = in_file (address, op);
  bool owned = !(op & PRIVATE_FLAG) && robust_names_owner (value);
  int shared = sharing (address);
  /* The time of day can be set, and a wake-up in shared anonymous memory can go astray.  A stopped
     process can take it.  A fork or a write can also give the memory a new object, as long as no
     other task has it.  */
  bool looks_slowly = !file && !owned && (shared || (op & REALTIME_FLAG && until != LONG_MAX));
  struct waiters *waiters = waiters_of (address, op);
  int wakes = waiters ? waiters->wakes : 0;
  volatile int *counter = file ? sleepers_begin (shared_key (address)) : NULL;
  unsigned looks = 0;
  bool is_disturbed;
  long result;

  /* A private mapping of a file may not have the word's page yet.  A write makes it our own.  */
  if (!file && !posix_guarded_write ((void *)address))
    {
      if (!shared)
        return wait_at_copy (address, value, until, op);
      if (!posix_guarded_read ((const void *)address))
        return -EFAULT;
    }
  if (waiters && !file)
    __atomic_add_fetch (&waiters->count, 1, __ATOMIC_SEQ_CST);
  __atomic_add_fetch (&looking_threads, file || owned, __ATOMIC_RELAXED);
  if (looks_slowly)
    slow_looks_begin ();
  posix_interruptible_begin ();
  do
    {
      unsigned most = file || owned  ? look_ms (address, file, looks)
                      : looks_slowly ? slow_looks_ms ()
                                     : WAIT_MS_MAX;
      unsigned ms = left_ms (op, until, most);

      if (posix_interrupted ())
        result = -EINTR;
      else if (ms == 0)
        result = -ETIMEDOUT;
      else if (file)
        result = wait_in_file (address, value, ms, counter);
      else
        result
            = wait_gsync (address, value, until == LONG_MAX && !owned && !shared ? 0 : ms, shared);
      is_disturbed = result == -EINTR;
      if (result == -EINTR && !posix_interrupted ())
        result = 0; /* the kernel ended the wait for another reason: a spurious wake-up */
      looks++;
      if (result == -ETIMEDOUT && owned
          && (!file || looks % OWNER_LOOKS == 0 || now_ns (op) >= until)
          && robust_free_word (address, value))
        result = 0;
      /* The wake-up may have been for another word, so it must not hide a signal.  */
      if (result == -ETIMEDOUT && file && waiters && waiters->wakes != wakes)
        {
          is_disturbed = true;
          result = posix_interrupted () ? -EINTR : 0;
        }
    }
  while (result == -ETIMEDOUT && now_ns (op) < until);
  posix_interruptible_end ();
  if (looks_slowly)
    slow_looks_end ();
  __atomic_sub_fetch (&looking_threads, file || owned, __ATOMIC_RELAXED);
  if (file)
    sleepers_end (counter);
  else if (result != 0) /* a wake-up takes the others from the waiters */
    take_waiters (waiters, 1);
  if (!file && (result == -ETIMEDOUT || result == -EINTR))
    pass_wake_on (address, value, shared);
  if (owned && is_disturbed)
    look_at_owner (address, value);
  return result;
}

/* Waits while the free lock at ADDRESS is reserved for another machine.  Returns 0 or -EINTR.
   A timeout ends the reservation, because its thread may be dead.  */
static long
give_way (volatile int *address, long until, int op)
{
  struct lock_turn *turn = turn_at (address);
  long result = 0;
  int seen;

  if (!turn)
    return 0;
  while (turn_must_give_way (turn, &seen))
    {
      if (result == -ETIMEDOUT || result == -EFAULT)
        {
          turn_end_reservation (turn, seen);
          break;
        }
      if (turn->gives_way_until_ns == 0)
        turn->gives_way_until_ns
            = posix_monotonic_ns () + left_ms (op, until, TURN_RESERVED_MS) * NS_PER_MS;
      result = posix_monotonic_ns () < turn->gives_way_until_ns
                   ? wait_until (turn->reservation, seen, turn->gives_way_until_ns, WAIT)
                   : -ETIMEDOUT;
      if (result == -EINTR)
        return result;
    }

  bool has_waited = turn->gives_way_until_ns != 0;
  turn->gives_way_until_ns = 0;
  /* A signal can come during a page fault.  The caller would miss it, and sleep again.  */
  return has_waited && posix_signal_came () ? -EINTR : 0;
}

/* Like wait_until, but a woken thread also gives way.  */
static long
wait_in_turn (volatile int *address, int value, long until, int op)
{
  long result = wait_until (address, value, until, op);

  if ((result == 0 || result == -EAGAIN) && give_way (address, until, op) == -EINTR)
    return -EINTR;
  return result;
}

/* Wakes at least COUNT threads, if so many wait.  Returns a guess of how many, at most COUNT.  */
static long
wake (volatile int *address, int op, int count)
{
  struct waiters *waiters = waiters_of (address, op);
  long woken;

  if (in_file (address, op))
    {
      /* A sleeper that sees the new number leaves at once, so the sleepers are counted first.  */
      woken = sleepers_wake (shared_key (address), count);
      if (waiters)
        __atomic_add_fetch (&waiters->wakes, 1, __ATOMIC_SEQ_CST);
    }
  else
    {
      woken = take_waiters (waiters, count);
      gsync_wake (mach_task_self (), (vm_offset_t)address, 0,
                  sharing (address) | (count != 1 ? BROADCAST : 0));
    }
  return woken < count ? woken : count;
}

/* Locks a mutex whose word is the owner's id, and negative if others wait.  There are no real-time
   priorities that its owner could inherit.  */
static long
lock_owned (volatile int *address, int op, const struct timespec *timeout)
{
  int self = sys_gettid (), waited = 0;

  if (!posix_guarded_write ((void *)address) || !is_readable (timeout))
    return -EFAULT;
  if (!(op & PRIVATE_FLAG))
    robust_thread_locks (); /* musl lists a thread only when it finds a mutex free */
  long until = deadline (op, timeout);
  for (;;)
    {
      int seen = *address, owner = seen & OWNER_MASK, marked = seen | INT_MIN;
      long result;

      if (owner == self)
        return -EDEADLK;
      if (owner == 0)
        {
          if (__atomic_compare_exchange_n (address, &seen, seen | self | waited, false,
                                           __ATOMIC_SEQ_CST, __ATOMIC_RELAXED))
            return 0;
          continue;
        }
      if ((op & COMMAND_MASK) == TRYLOCK_PI)
        return -EAGAIN;
      if (seen != marked
          && !__atomic_compare_exchange_n (address, &seen, marked, false, __ATOMIC_SEQ_CST,
                                           __ATOMIC_RELAXED))
        continue;
      result = wait_in_turn (address, marked, until, op);
      if (result != 0 && result != -EAGAIN)
        return result;
      waited = INT_MIN; /* others may wait, too */
    }
}

static long
unlock_owned (volatile int *address, int op)
{
  if (!posix_guarded_write ((void *)address))
    return -EFAULT;
  if ((*address & OWNER_MASK) != sys_gettid ())
    return -EPERM;
  __atomic_store_n (address, 0, __ATOMIC_SEQ_CST);
  wake (address, op, 1);
  return 0;
}

long
sys_futex (volatile int *address, int op, int value, const struct timespec *timeout,
           volatile int *second, int third)
{
  /* One process alone may use a word in a file.  The kernel must not get its address either.  */
  if (shared_kind (address) == POSIX_SHARED_FILE)
    op &= ~PRIVATE_FLAG;
  switch (op & COMMAND_MASK)
    {
    case WAIT:
    case WAIT_BITSET:
      if (!is_readable (timeout))
        return -EFAULT;
      if (timeout && !posix_is_time (timeout))
        return -EINVAL;
      if (!thread_list_is_lock (address) || posix_self ()->thread != signal_state.thread)
        return wait_in_turn (address, value, deadline (op, timeout), op);
      thread_list_wait (value);
      return 0;
    case FUTEX_GIVE_WAY:
      if (!is_readable (timeout))
        return -EFAULT;
      return give_way (address, deadline (op, timeout), op | REALTIME_FLAG);
    case WAKE:
    case WAKE_BITSET:
      if (thread_list_is_lock (address))
        thread_list_unlocked ();
      return wake (address, op, value);
    case CMP_REQUEUE:
      if (!posix_guarded_read ((const void *)address))
        return -EFAULT;
      if (*address != third)
        return -EAGAIN;
      [[fallthrough]];
    case REQUEUE:
      /* Instead of moving the waiters to the second word, wake them: they will wait for it
         themselves.  */
      return wake (address, op, INT_MAX);
    case LOCK_PI:
      return lock_owned (address, op | REALTIME_FLAG, timeout);
    case TRYLOCK_PI:
      return lock_owned (address, op, NULL);
    case UNLOCK_PI:
      return unlock_owned (address, op);
    }
  return -ENOSYS;
}
