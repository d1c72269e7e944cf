/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/flush.h"

#include "mach/name_port.h"
#include "mach/timed_wait.h"
#include "mach/workers.h"

#include <errno.h>
#include <stdlib.h>

struct flush
{
  struct job job;
  mach_port_t object; /* with a reference of its own */
  uint64_t from, to;
  bool returns;
  bool *ended; /* of the thread that waits; NULL: it has given up */
  struct flush *next;
};

static pthread_mutex_t flushes_lock = PTHREAD_MUTEX_INITIALIZER; /* protects what follows */
static pthread_cond_t flush_ended;
static struct workers *flushers; /* NULL until the first call */
static struct flush *flushes;

static void
run_flush (struct job *job)
{
  struct flush *flush = (struct flush *)job, **link = &flushes;

  name_port_flush (flush->object, flush->from, flush->to, flush->returns);
  pthread_mutex_lock (&flushes_lock);
  while (*link != flush)
    link = &(*link)->next;
  *link = flush->next;
  if (flush->ended != NULL)
    *flush->ended = true;
  mach_port_deallocate (mach_task_self (), flush->object);
  free (flush);
  pthread_mutex_unlock (&flushes_lock);
  pthread_cond_broadcast (&flush_ended);
}

/* False: nothing has happened.  */
static bool
start_flush (struct flush *flush)
{
  if (flushers == NULL)
    {
      timed_condition_init (&flush_ended);
      flushers = workers_create (FLUSHERS_MAX);
    }
  if (flushers == NULL
      || mach_port_mod_refs (mach_task_self (), flush->object, MACH_PORT_RIGHT_SEND, 1)
             != KERN_SUCCESS)
    return false;
  if (!workers_offer (flushers, NULL, &flush->job))
    {
      mach_port_deallocate (mach_task_self (), flush->object);
      return false;
    }
  flush->next = flushes;
  flushes = flush;
  return true;
}

static unsigned
count_pending (mach_port_t object)
{
  unsigned count = 0;

  for (const struct flush *flush = flushes; flush != NULL; flush = flush->next)
    count += flush->object == object;
  return count;
}

/* False: OBJECT still has all the calls that it may have.  */
static bool
wait_for_turn (mach_port_t object, const struct timespec *deadline)
{
  while (count_pending (object) >= FLUSHES_PENDING_MAX)
    if (pthread_cond_timedwait (&flush_ended, &flushes_lock, deadline) == ETIMEDOUT)
      return false;
  return true;
}

bool
flush_range (mach_port_t object, uint64_t from, uint64_t to, bool returns)
{
  struct timespec deadline = time_in_ms (FLUSH_WAIT_MS);
  struct flush *flush = malloc (sizeof *flush);
  bool begun, ended = false;

  if (flush == NULL)
    return false;
  *flush = (struct flush){ { .run = run_flush }, object, from, to, returns, &ended, NULL };
  pthread_mutex_lock (&flushes_lock);
  begun = wait_for_turn (object, &deadline) && start_flush (flush);
  if (begun)
    {
      while (!ended && pthread_cond_timedwait (&flush_ended, &flushes_lock, &deadline) != ETIMEDOUT)
        continue;
      if (!ended)
        flush->ended = NULL;
    }
  else
    free (flush);
  pthread_mutex_unlock (&flushes_lock);
  return begun;
}

bool
flush_is_pending (mach_port_t object, uint64_t from, uint64_t to)
{
  bool pending = false;

  pthread_mutex_lock (&flushes_lock);
  for (const struct flush *flush = flushes; flush != NULL; flush = flush->next)
    pending |= flush->object == object && flush->from < to && from < flush->to;
  pthread_mutex_unlock (&flushes_lock);
  return pending;
}
