/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/workers.h"

#include <pthread.h>
#include <stdlib.h>

#define WORKER_STACK_BYTES (64 * 1024)

struct workers
{
  pthread_mutex_t lock;
  pthread_cond_t work;
  pthread_attr_t attributes;
  struct job_owner nobody;
  struct job_owner *first, *last;  /* owners with waiting jobs, in the order of their turns */
  struct job *ready, **ready_last; /* jobs that may start, for the next threads */
  size_t waiting;
  unsigned threads, threads_max;
  unsigned running; /* jobs that may start or have started, and have not ended */
  unsigned idle;    /* threads without a job */
  unsigned called;  /* idle threads that were woken and have not started yet */
};

/* The caller of the functions up to workers_create holds the lock.  */

static bool
may_start (const struct workers *workers, const struct job_owner *owner)
{
  unsigned left = workers->threads_max - workers->running;

  return owner == &workers->nobody ? left > 0 : owner->running < left;
}

static void
append_owner (struct workers *workers, struct job_owner *owner)
{
  owner->next = NULL;
  if (workers->first == NULL)
    workers->first = owner;
  else
    workers->last->next = owner;
  workers->last = owner;
}

static void
append_job (struct workers *workers, struct job *job)
{
  struct job_owner *owner = job->owner;

  job->next = NULL;
  if (owner->first == NULL)
    {
      owner->first = job;
      append_owner (workers, owner);
    }
  else
    owner->last->next = job;
  owner->last = job;
  owner->waiting++;
  workers->waiting++;
}

/* Lets the next job of OWNER start.  PREVIOUS is the owner before it in the list; NULL: it is the
   first.  */
static void
start_job (struct workers *workers, struct job_owner *previous, struct job_owner *owner)
{
  struct job *job = owner->first;

  owner->first = job->next;
  owner->waiting--;
  owner->running++;
  workers->running++;
  if (previous == NULL)
    workers->first = owner->next;
  else
    previous->next = owner->next;
  if (workers->last == owner)
    workers->last = previous;
  if (owner->first != NULL)
    append_owner (workers, owner);
  job->next = NULL;
  *workers->ready_last = job;
  workers->ready_last = &job->next;
}

/* Lets all jobs start that may.  Returns their number.  */
static unsigned
start_jobs (struct workers *workers)
{
  struct job_owner *previous = NULL, *owner = workers->first;
  unsigned started = 0;

  while (owner != NULL)
    if (may_start (workers, owner))
      {
        start_job (workers, previous, owner);
        started++;
        previous = NULL;
        owner = workers->first;
      }
    else
      {
        previous = owner;
        owner = owner->next;
      }
  return started;
}

static struct job *
take_job (struct workers *workers)
{
  struct job *job = workers->ready;

  workers->ready = job->next;
  if (workers->ready == NULL)
    workers->ready_last = &workers->ready;
  workers->waiting--;
  return job;
}

static void *work (void *argument);

static bool
add_thread (struct workers *workers)
{
  pthread_t thread;

  if (workers->threads == workers->threads_max
      || pthread_create (&thread, &workers->attributes, work, workers) != 0)
    return false;
  workers->threads++;
  return true;
}

/* Wakes or makes COUNT threads.  If no thread can be made, the jobs wait for the existing ones.  */
static void
call_threads (struct workers *workers, unsigned count)
{
  for (; count > 0; count--)
    if (workers->idle > workers->called)
      {
        workers->called++;
        pthread_cond_signal (&workers->work);
      }
    else
      add_thread (workers);
}

static void
run_job (struct workers *workers, struct job *job)
{
  struct job_owner *owner = job->owner;
  unsigned started;

  pthread_mutex_unlock (&workers->lock);
  job->run (job); /* this may free JOB */
  pthread_mutex_lock (&workers->lock);
  workers->running--;
  owner->running--;
  started = start_jobs (workers);
  call_threads (workers, started > 0 ? started - 1 : 0); /* this thread takes one of them */
}

static void *
work (void *argument)
{
  struct workers *workers = argument;

  pthread_mutex_lock (&workers->lock);
  for (;;)
    {
      while (workers->ready != NULL)
        run_job (workers, take_job (workers));
      if (workers->idle >= WORKERS_IDLE_MAX)
        break;
      workers->idle++;
      pthread_cond_wait (&workers->work, &workers->lock);
      workers->idle--;
      workers->called -= workers->called > 0;
    }
  workers->threads--;
  pthread_mutex_unlock (&workers->lock);
  return NULL;
}

struct workers *
workers_create (unsigned threads_max)
{
  struct workers *workers = calloc (1, sizeof *workers);
  bool good;

  if (workers == NULL)
    return NULL;
  workers->ready_last = &workers->ready;
  workers->threads_max = threads_max;
  pthread_mutex_init (&workers->lock, NULL);
  pthread_cond_init (&workers->work, NULL);
  pthread_attr_init (&workers->attributes);
  pthread_attr_setdetachstate (&workers->attributes, PTHREAD_CREATE_DETACHED);
  pthread_attr_setstacksize (&workers->attributes, WORKER_STACK_BYTES);
  pthread_mutex_lock (&workers->lock);
  good = add_thread (workers); /* if no other thread can be made later, jobs are only delayed */
  pthread_mutex_unlock (&workers->lock);
  if (good)
    return workers;
  free (workers);
  return NULL;
}

void
workers_submit_for (struct workers *workers, struct job_owner *owner, struct job *job)
{
  pthread_mutex_lock (&workers->lock);
  job->owner = owner != NULL ? owner : &workers->nobody;
  append_job (workers, job);
  call_threads (workers, start_jobs (workers));
  pthread_mutex_unlock (&workers->lock);
}

void
workers_submit (struct workers *workers, struct job *job)
{
  workers_submit_for (workers, NULL, job);
}

bool
workers_offer (struct workers *workers, struct job_owner *owner, struct job *job)
{
  bool taken;

  if (owner == NULL)
    owner = &workers->nobody;
  pthread_mutex_lock (&workers->lock);
  taken = owner->waiting == 0 && may_start (workers, owner);
  if (taken)
    {
      job->owner = owner;
      append_job (workers, job);
      call_threads (workers, start_jobs (workers));
    }
  pthread_mutex_unlock (&workers->lock);
  return taken;
}

void
workers_status (struct workers *workers, struct workers_status *status)
{
  pthread_mutex_lock (&workers->lock);
  *status = (struct workers_status){ workers->threads, workers->idle, workers->waiting };
  pthread_mutex_unlock (&workers->lock);
}

void
workers_owner_status (struct workers *workers, const struct job_owner *owner, unsigned *running,
                      size_t *waiting)
{
  pthread_mutex_lock (&workers->lock);
  *running = owner->running;
  *waiting = owner->waiting;
  pthread_mutex_unlock (&workers->lock);
}

bool
workers_are_busy (struct workers *workers)
{
  struct workers_status status;

  workers_status (workers, &status);
  return status.waiting > 0 || status.idle < status.threads;
}
