/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds shared mutexes whose owner has died.

   Before a thread first locks a mutex that processes share, musl registers the thread here, and so
   with the process server.  The lock's word contains the owner's id.  A thread that waits for the
   mutex asks the process server from time to time whether that owner has died.  If so, the waiter
   marks the word as Linux does, and musl returns EOWNERDEAD for a robust mutex.

   A process server knows its own processes only, wherever they run.  A waiter with another home
   node learns of the death after a process of the owner's home has waited for the mutex.  */
#define _GNU_SOURCE
#include "robust.h"
#include "process.h"
#include "pthread_impl.h"
#include <hurd/process_identity.h>

enum { TID_FLAG = 1 << 29, TID_BITS = (1 << 30) - 1 };
enum { ROBUST_AND_SHARED = 4 | 128 }; /* in the type of musl's mutex */

#define OWNER_DIED 0x40000000u
#define HAS_WAITERS 0x80000000u

long
sys_set_robust_list (void *head, size_t size)
{
  struct posix_thread *self = posix_self ();

  if (head && !self->owns_shared && posix_process.proc)
    {
      self->owns_shared = proc_add_owner (posix_process.proc, self->tid) == 0;
      if (!self->owns_shared)
        __pthread_self ()->robust_list.off = 0; /* musl calls again at the next lock */
    }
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

bool
robust_free_word (volatile int *address, int value)
{
  int mark = ((unsigned)value & HAS_WAITERS) | OWNER_DIED, died;

  return posix_process.proc && proc_owner_died (posix_process.proc, value & TID_BITS, &died) == 0
         && died
         && __atomic_compare_exchange_n (address, &value, mark, false, __ATOMIC_ACQ_REL,
                                         __ATOMIC_RELAXED);
}

/* Replaces musl's weak symbol.  A thread that never waits must learn of the death, too.  */
int
pthread_mutex_trylock (pthread_mutex_t *mutex)
{
  int error = __pthread_mutex_trylock (mutex);

  if (error == EBUSY && (mutex->_m_type & ROBUST_AND_SHARED) == ROBUST_AND_SHARED
      && robust_free_word (&mutex->_m_lock, mutex->_m_lock))
    error = __pthread_mutex_trylock (mutex);
  return error;
}

/* The same for a thread whose time is over before it waits.  */
int
pthread_mutex_timedlock (pthread_mutex_t *mutex, const struct timespec *until)
{
  int error = __pthread_mutex_timedlock (mutex, until);

  if (error == ETIMEDOUT && (mutex->_m_type & ROBUST_AND_SHARED) == ROBUST_AND_SHARED
      && robust_free_word (&mutex->_m_lock, mutex->_m_lock))
    error = __pthread_mutex_timedlock (mutex, until);
  return error;
}
