/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "turns.h"
#include "guard.h"
#include "pthread_impl.h"
#include "signals.h"
#include <semaphore.h>

/* A reservation's word.  A mutex has no word to spare, so the reservation lies above its type.  */
union reservation
{
  int word;
  struct
  {
    unsigned mutex_type : 8;
    unsigned rank : 4; /* 0: no reservation.  It grows by 1 each time that the wait doubles.  */
    unsigned machine : POSIX_MACHINE_MARK_WIDTH;
    unsigned : 3; /* stay 0, or futex.c would take the word for a mutex's owner */
  };
};
static_assert (sizeof (union reservation) == sizeof (int), "a reservation changes atomically");

enum { RANK_MAX = 15 };

/* The layout of musl's locks.  */
enum { OWNER_BITS = 0x3fffffff };                  /* 0 in a free mutex or read-write lock */
enum { SEMAPHORE_IS_PRIVATE = 2, SPARE_WORD = 3 }; /* indexes of words */

/* node/musl/prepare gives this name to musl's sem_timedwait.  */
int __sem_timedwait (sem_t *semaphore, const struct timespec *until);

/* ---- reservations */

/* Lost memory reads as 0.  */
static int
read_word (const volatile int *address)
{
  int word;

  return posix_guarded_copy (&word, (const void *)address, sizeof word) ? 0 : word;
}

static bool
replace_reservation (const struct lock_turn *turn, int seen, unsigned rank, unsigned machine)
{
  union reservation new = { seen };

  new.rank = rank;
  new.machine = machine;
  return posix_guarded_write ((void *)turn->reservation)
         && a_cas (turn->reservation, seen, new.word) == seen;
}

static unsigned
rank_after (long waited_ns)
{
  unsigned rank = 0;

  while (rank < RANK_MAX && waited_ns >> rank >= TURN_PATIENCE_MS * NS_PER_MS)
    rank++;
  return rank;
}

void
turn_reserve (struct lock_turn *turn)
{
  union reservation seen = { read_word (turn->reservation) };
  long now_ns = posix_monotonic_ns ();

  /* A wait counts as new when its reservation has ended.  Otherwise a thread that always loses to
     its neighbours could keep the lock on its machine for ever.  */
  if (turn->begun_ns == 0 || seen.rank < turn->rank
      || now_ns - turn->slept_ns > TURN_MEMORY_MS * NS_PER_MS)
    turn->begun_ns = now_ns;
  turn->slept_ns = now_ns;
  if (seen.rank != turn->rank)
    turn->rank = 0;

  unsigned rank = rank_after (now_ns - turn->begun_ns);
  if (rank > seen.rank && replace_reservation (turn, seen.word, rank, posix_machine_mark ()))
    turn->rank = rank;
}

bool
turn_must_give_way (const struct lock_turn *turn, int *seen)
{
  union reservation reservation = { *seen = read_word (turn->reservation) };

  if (reservation.rank == 0 || reservation.machine == posix_machine_mark ())
    return false;

  int word = read_word (turn->word);
  return turn->is_semaphore ? (word & SEM_VALUE_MAX) != 0 : (word & OWNER_BITS) == 0;
}

void
turn_end_reservation (const struct lock_turn *turn, int seen)
{
  replace_reservation (turn, seen, 0, 0);
}

/* Ends the reservation that the call has used or made.  A call that fails while it gives way ends
   the other machine's, because a dead thread's reservation could make each call fail.  */
static int
leave_turn (const struct lock_turn *turn, bool has_lock)
{
  union reservation seen = { read_word (turn->reservation) };

  if (seen.machine == posix_machine_mark () ? has_lock || turn->rank != 0
                                            : !has_lock && turn->gives_way_until_ns != 0)
    turn_end_reservation (turn, seen.word);
  return 0;
}

/* ---- one call of the program */

/* Another thread may unmap a semaphore as soon as musl has lowered it.  */
static bool
is_reserved (const struct lock_turn *turn)
{
  return (union reservation){ read_word (turn->reservation) }.rank != 0;
}

/* Begins a call for the lock with WORD, and gives way.  False: a signal's handler has ended the
   wait for a semaphore.  The caller goes on with end_call in any case.  */
static bool
begin_call (volatile int *word, volatile int *reservation, bool is_semaphore,
            const struct timespec *until)
{
  struct lock_turn *turn = &posix_self ()->turn;

  /* A failed call for the same lock counts too, so a loop with short timeouts gets its turn.  */
  *turn = (struct lock_turn){ .word = word,
                              .reservation = reservation,
                              .is_semaphore = is_semaphore,
                              .begun_ns = turn->word == word ? turn->begun_ns : 0,
                              .slept_ns = turn->slept_ns };
  while (is_reserved (turn) && __syscall (SYS_futex, word, FUTEX_GIVE_WAY, 0, until) == -EINTR)
    if (is_semaphore)
      return false;
  return true;
}

/* Ends the call, and returns its RESULT.  */
static int
end_call (int result)
{
  struct lock_turn *turn = &posix_self ()->turn;
  bool has_lock = result == 0 || result == EOWNERDEAD;

  if (is_reserved (turn))
    AS_CALL (leave_turn (turn, has_lock));
  if (has_lock)
    turn->begun_ns = 0;
  turn->reservation = NULL;
  return result;
}

int
turn_lock_mutex (pthread_mutex_t *mutex, const struct timespec *until)
{
  if (!(mutex->_m_type & MUTEX_IS_SHARED))
    return __pthread_mutex_timedlock (mutex, until);
  begin_call (&mutex->_m_lock, &mutex->_m_type, false, until);
  return end_call (__pthread_mutex_timedlock (mutex, until));
}

static int
lock_rwlock (pthread_rwlock_t *rwlock, int (*lock) (pthread_rwlock_t *, const struct timespec *),
             const struct timespec *until)
{
  if (!rwlock->_rw_shared)
    return lock (rwlock, until);
  begin_call (&rwlock->_rw_lock, &rwlock->__u.__vi[SPARE_WORD], false, until);
  return end_call (lock (rwlock, until));
}

/* These four replace musl's weak symbols.  */
int
pthread_rwlock_timedrdlock (pthread_rwlock_t *rwlock, const struct timespec *until)
{
  return lock_rwlock (rwlock, __pthread_rwlock_timedrdlock, until);
}

int
pthread_rwlock_timedwrlock (pthread_rwlock_t *rwlock, const struct timespec *until)
{
  return lock_rwlock (rwlock, __pthread_rwlock_timedwrlock, until);
}

int
pthread_rwlock_rdlock (pthread_rwlock_t *rwlock)
{
  return lock_rwlock (rwlock, __pthread_rwlock_timedrdlock, NULL);
}

int
pthread_rwlock_wrlock (pthread_rwlock_t *rwlock)
{
  return lock_rwlock (rwlock, __pthread_rwlock_timedwrlock, NULL);
}

/* run_handler hides the reservation, so it is null if the thread exits in a handler.  */
static void
end_cancelled_call (void *unused)
{
  if (posix_self ()->turn.reservation)
    end_call (ECANCELED);
}

/* musl's sem_wait calls this function, too.  */
int
sem_timedwait (sem_t *semaphore, const struct timespec *until)
{
  int result = -1;

  if (semaphore->__val[SEMAPHORE_IS_PRIVATE])
    return __sem_timedwait (semaphore, until);
  pthread_cleanup_push (end_cancelled_call, NULL);
  if (begin_call (semaphore->__val, &semaphore->__val[SPARE_WORD], true, until))
    result = __sem_timedwait (semaphore, until);
  else
    errno = EINTR;
  pthread_cleanup_pop (false);
  return end_call (result);
}
