/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Threads, clocks and memory of the simulated interposers.  */
#define SIM_INTERPOSE_POSIX_THREADS_C
#include "sim/interpose/posix_threads.h"

#include <errno.h>
#include <string.h>

#include "core/base/status.h"
#include "sim/interpose/coroutines.h"

/* --- threads ---------------------------------------------------------------------------------- */

bool sim_threads_fail;

int
sim_thread_create (pthread_t *thread, const pthread_attr_t *attributes,
                   void *(*run) (void *argument), void *argument)
{
  if (sim_threads_fail)
    return EAGAIN;
  *thread = 0;
  coroutine_start (NULL, run, argument);
  return 0;
}

int
sim_nothing (void *object)
{
  return 0;
}

/* The first byte of a mutex says whether a thread has it.  */
static bool
is_free (void *mutex)
{
  return *(char *)mutex == 0;
}

int
sim_mutex_init (pthread_mutex_t *mutex, const pthread_mutexattr_t *attributes)
{
  *(char *)mutex = 0;
  return 0;
}

int
sim_mutex_lock (pthread_mutex_t *mutex)
{
  coroutine_wait (is_free, mutex, COROUTINE_FOREVER);
  *(char *)mutex = 1;
  return 0;
}

int
sim_mutex_unlock (pthread_mutex_t *mutex)
{
  dr_assert (!is_free (mutex));
  *(char *)mutex = 0;
  coroutine_yield ();
  return 0;
}

/* A condition is a number that grows whenever its threads are woken.  All of them wake, as POSIX
   allows.  */
struct waiting
{
  const unsigned *cond;
  unsigned before;
};

static bool
is_woken (void *ctx)
{
  const struct waiting *waiting = ctx;
  return *waiting->cond != waiting->before;
}

static bool
wait_until (pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t until_ns)
{
  struct waiting waiting = { (unsigned *)cond, *(unsigned *)cond };
  bool woken;
  *(char *)mutex = 0;
  woken = coroutine_wait (is_woken, &waiting, until_ns);
  sim_mutex_lock (mutex);
  return woken;
}

int
sim_cond_wait (pthread_cond_t *cond, pthread_mutex_t *mutex)
{
  wait_until (cond, mutex, COROUTINE_FOREVER);
  return 0;
}

int
sim_cond_timedwait (pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *until)
{
  return wait_until (cond, mutex, (uint64_t)until->tv_sec * 1000000000 + (uint64_t)until->tv_nsec)
             ? 0
             : 1;
}

int
sim_cond_wake (pthread_cond_t *cond)
{
  ++*(unsigned *)cond;
  return 0;
}

/* --- time ------------------------------------------------------------------------------------- */

static bool
never (void *ctx)
{
  return false;
}

int
sim_nanosleep (const struct timespec *time, struct timespec *left)
{
  coroutine_wait (never, NULL,
                  coroutines_time_ns () + (uint64_t)time->tv_sec * 1000000000
                      + (uint64_t)time->tv_nsec);
  return 0;
}

int
sim_clock_gettime (clockid_t clock, struct timespec *time)
{
  uint64_t now = coroutines_time_ns ();
  *time = (struct timespec){ (time_t)(now / 1000000000), (long)(now % 1000000000) };
  return 0;
}

int
sim_getentropy (void *to, size_t bytes)
{
  static unsigned char next;
  memset (to, 0xa5 + next++, bytes);
  return 0;
}

/* --- memory ----------------------------------------------------------------------------------- */

/* An interposer lives as long as its process, so it never frees some of its memory.  */
struct block
{
  struct block *next, **link;
};
static struct block *blocks;

static void *
add_block (struct block *block)
{
  dr_assert (block != NULL);
  block->next = blocks;
  block->link = &blocks;
  if (blocks != NULL)
    blocks->link = &block->next;
  blocks = block;
  return block + 1;
}

static struct block *
remove_block (void *memory)
{
  struct block *block = (struct block *)memory - 1;
  *block->link = block->next;
  if (block->next != NULL)
    block->next->link = block->link;
  return block;
}

void *
sim_malloc (size_t bytes)
{
  return add_block (malloc (sizeof (struct block) + bytes));
}

void *
sim_calloc (size_t count, size_t bytes)
{
  return add_block (calloc (1, sizeof (struct block) + count * bytes));
}

void *
sim_realloc (void *old, size_t bytes)
{
  return add_block (
      realloc (old != NULL ? remove_block (old) : NULL, sizeof (struct block) + bytes));
}

void
sim_free (void *memory)
{
  if (memory != NULL)
    free (remove_block (memory));
}

void
sim_free_all (void)
{
  while (blocks != NULL)
    sim_free (blocks + 1);
}
