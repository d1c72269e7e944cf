/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds shared mutexes whose owner has died.

   Before a thread first locks a mutex that processes share, musl registers the thread here, and so
   with the process server.  The lock's word contains the owner's id.  A thread that waits for the
   mutex asks the process server from time to time whether that owner has died.  If so, the waiter
   marks the word as Linux does, and musl returns EOWNERDEAD for a robust mutex.

   A process server knows its own processes only, wherever they run.  So the owner of a robust mutex
   notes its home node beside the word, and a waiter with another home asks that node.  The owner
   can die before it has written the note.  The waiter then asks all homes whose threads have ever
   tried the mutex.  A wrong home does no harm, because an unknown thread counts as alive.  */
#define _GNU_SOURCE
#include "robust.h"
#include "guard.h"
#include "process.h"
#include "pthread_impl.h"
#include "signals.h"
#include "turns.h"
#include <hurd/process_identity.h>

enum { TID_FLAG = 1 << 29, TID_BITS = (1 << 30) - 1 };
enum { ROBUST_AND_SHARED = 4 | MUTEX_IS_SHARED }; /* in the type of musl's mutex */
enum { INHERITS_PRIORITY = 8 };                   /* the same */

/* Two members of the mutex that musl does not use.  */
#define OWNER_NOTE __u.__vi[3] /* the owner's home node, above the lowest bits of its id */
#define HOMES __u.__vi[4]      /* a bit for each home node from 1 to HOMES_MAX */

enum { NOTE_TID_WIDTH = 16, NOTE_TID_BITS = (1 << NOTE_TID_WIDTH) - 1, HOMES_MAX = 32 };

#define OWNER_DIED 0x40000000u
#define HAS_WAITERS 0x80000000u

void
robust_thread_locks (void)
{
  struct posix_thread *self = posix_self ();

  if (self->owns_shared || !posix_process.proc)
    return;
  self->owns_shared = proc_add_owner (posix_process.proc, self->tid) == 0;
  if (!self->owns_shared)
    __pthread_self ()->robust_list.off = 0; /* musl calls again at the next lock */
}

long
sys_set_robust_list (void *head, size_t size)
{
  if (head)
    robust_thread_locks ();
  return 0;
}

/* musl only asks whether robust mutexes exist.  It keeps the list itself.  */
long
sys_get_robust_list (int tid, void **head, size_t *size)
{
  *head = NULL;
  *size = 0;
  return 0;
}

void
robust_thread_ends (struct posix_thread *thread)
{
  if (thread->owns_shared)
    proc_remove_owner (posix_process.proc, thread->tid);
}

void
robust_program_ends (void)
{
  struct posix_thread *self = posix_self ();

  if (!self->owns_shared || posix_process.vforked != MACH_PORT_NULL)
    return;
  pthread_t thread = __pthread_self ();
  if (thread->robust_list.pending || thread->robust_list.head != &thread->robust_list.head)
    return;
  robust_thread_ends (self);
  self->owns_shared = false;
  thread->robust_list.off = 0; /* an exec can fail */
}

bool
robust_names_owner (int value)
{
  return (value & TID_FLAG) != 0 && (value & TID_BITS) != TID_BITS;
}

static bool
is_robust (const pthread_mutex_t *mutex)
{
  return (mutex->_m_type & ROBUST_AND_SHARED) == ROBUST_AND_SHARED;
}

static unsigned
bit_of_home (int home)
{
  return home >= 1 && home <= HOMES_MAX ? 1u << (home - 1) : 0;
}

/* Tells whether another home node knows that THREAD, the owner of the word at ADDRESS, has died.
   The word need not be part of a mutex.  */
static bool
died_elsewhere (volatile int *address, int thread)
{
  pthread_mutex_t mutex;
  const char *start = (const char *)address - offsetof (pthread_mutex_t, _m_lock);

  if (posix_guarded_copy (&mutex, start, sizeof mutex) != 0 || !is_robust (&mutex)
      || (mutex._m_lock & TID_BITS) != thread)
    return false;
  if ((mutex.OWNER_NOTE & NOTE_TID_BITS) == (thread & NOTE_TID_BITS)
      && mutex.OWNER_NOTE >> NOTE_TID_WIDTH != 0)
    return process_owner_died_elsewhere (mutex.OWNER_NOTE >> NOTE_TID_WIDTH, thread);
  for (int home = 1; home <= HOMES_MAX; home++)
    if (mutex.HOMES & bit_of_home (home) && process_owner_died_elsewhere (home, thread))
      return true;
  return false;
}

bool
robust_free_word (volatile int *address, int value)
{
  int mark = ((unsigned)value & HAS_WAITERS) | OWNER_DIED, thread = value & TID_BITS, died;

  return robust_names_owner (value) && posix_process.proc
         && proc_owner_died (posix_process.proc, thread, &died) == 0
         && (died || died_elsewhere (address, thread))
         && __atomic_compare_exchange_n (address, &value, mark, false, __ATOMIC_ACQ_REL,
                                         __ATOMIC_RELAXED);
}

/* Locks the robust MUTEX by LOCK, which gives the error BUSY while another thread owns it.  A
   thread that never waits must learn of the owner's death, too.  */
static int
lock_robust (pthread_mutex_t *mutex, int (*lock) (pthread_mutex_t *, const struct timespec *),
             const struct timespec *until, int busy)
{
  int home = sys_getpid () / HURD_PIDS_OF_NODE, error;

  if (bit_of_home (home) & ~mutex->HOMES)
    __atomic_or_fetch (&mutex->HOMES, bit_of_home (home), __ATOMIC_SEQ_CST);
  error = lock (mutex, until);
  if (error == busy && AS_CALL (robust_free_word (&mutex->_m_lock, mutex->_m_lock)))
    error = lock (mutex, until);
  if (error == 0 || error == EOWNERDEAD)
    mutex->OWNER_NOTE = home << NOTE_TID_WIDTH | (sys_gettid () & NOTE_TID_BITS);
  return error;
}

static int
lock_at_once (pthread_mutex_t *mutex, const struct timespec *unused)
{
  return __pthread_mutex_trylock (mutex);
}

/* These three replace musl's weak symbols.  */
int
pthread_mutex_trylock (pthread_mutex_t *mutex)
{
  return is_robust (mutex) ? lock_robust (mutex, lock_at_once, NULL, EBUSY)
                           : __pthread_mutex_trylock (mutex);
}

int
pthread_mutex_timedlock (pthread_mutex_t *mutex, const struct timespec *until)
{
  /* musl checks the time only for other mutexes.  It would loop for ever if futex refused it.  */
  if (mutex->_m_type & INHERITS_PRIORITY && until
      && (until->tv_nsec < 0 || until->tv_nsec >= NS_PER_SECOND))
    {
      int error = pthread_mutex_trylock (mutex);
      return error == EBUSY ? EINVAL : error;
    }
  return is_robust (mutex) ? lock_robust (mutex, turn_lock_mutex, until, ETIMEDOUT)
                           : turn_lock_mutex (mutex, until);
}

int
pthread_mutex_lock (pthread_mutex_t *mutex)
{
  return mutex->_m_type & MUTEX_IS_SHARED ? pthread_mutex_timedlock (mutex, NULL)
                                          : __pthread_mutex_lock (mutex);
}
