/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The threads of a bucket.  Each job that waits has a worker of its own, so no job waits for
   another job's worker.

   mach/workers.h has a pool of threads, too.  libpager does not use it, because it must also build
   in the Hurd's own tree, with core/pages alone.  */
#include <errno.h>
#include <mach/mig_errors.h>

#include "libpager/internal.h"

enum { STACK_BYTES = 256 * 1024 };

static pthread_mutex_t all_lock = PTHREAD_MUTEX_INITIALIZER;
static struct pager_requests *all;

error_t
requests_thread (void *(*run) (void *), void *argument)
{
  pthread_attr_t attributes;
  pthread_t thread;
  error_t error = pthread_attr_init (&attributes);
  if (error)
    return error;
  pthread_attr_setstacksize (&attributes, STACK_BYTES);
  pthread_attr_setdetachstate (&attributes, PTHREAD_CREATE_DETACHED);
  error = pthread_create (&thread, &attributes, run, argument);
  pthread_attr_destroy (&attributes);
  return error;
}

static struct pager_requests *
new_requests (struct port_bucket *bucket)
{
  pthread_condattr_t monotonic;
  struct pager_requests *requests = calloc (1, sizeof *requests);
  if (!requests)
    return NULL;
  requests->bucket = bucket;
  requests->side = ports_create_bucket ();
  if (!requests->side)
    {
      free (requests);
      return NULL;
    }
  pthread_mutex_init (&requests->lock, NULL);
  pthread_cond_init (&requests->work, NULL);
  pthread_cond_init (&requests->changed, NULL);
  pthread_condattr_init (&monotonic);
  pthread_condattr_setclock (&monotonic, CLOCK_MONOTONIC);
  pthread_cond_init (&requests->sooner, &monotonic);
  pthread_condattr_destroy (&monotonic);
  requests->next = all;
  all = requests;
  return requests;
}

struct pager_requests *
requests_of (struct port_bucket *bucket)
{
  struct pager_requests *requests;
  pthread_mutex_lock (&all_lock);
  requests = all;
  while (requests && requests->bucket != bucket && requests->side != bucket)
    requests = requests->next;
  if (!requests)
    requests = new_requests (bucket);
  pthread_mutex_unlock (&all_lock);
  return requests;
}

/* --- Jobs ------------------------------------------------------------------------- */

/* The running job is about to return, so its worker can take the next job.  */
static __thread bool ending;
static __thread struct job *own_job;

void
requests_job_ends (void)
{
  ending = true;
}

void
requests_job_goes_on (void)
{
  ending = false;
}

/* Returns the next job, and waits for one.  NULL: there are enough idle workers, so this one ends.
   The caller holds the lock.  */
static struct job *
next_job (struct pager_requests *requests)
{
  while (!requests->first || requests->inhibited)
    {
      if (requests->idle >= WORKERS_IDLE_MAX)
        return NULL;
      requests->idle++;
      pthread_cond_broadcast (&requests->changed);
      pthread_cond_wait (&requests->work, &requests->lock);
      requests->idle--;
    }
  struct job *job = requests->first;
  requests->first = job->next;
  if (!requests->first)
    requests->last = NULL;
  requests->queued--;
  return job;
}

static void *
work (void *argument)
{
  struct pager_requests *requests = argument;
  struct job *job;
  pthread_mutex_lock (&requests->lock);
  requests->starting--;
  while ((job = next_job (requests)))
    {
      pthread_mutex_unlock (&requests->lock);
      for (; job; job = own_job)
        {
          own_job = NULL;
          job->run (job);
          ending = false;
        }
      pthread_mutex_lock (&requests->lock);
    }
  requests->workers--;
  pthread_cond_broadcast (&requests->changed);
  pthread_mutex_unlock (&requests->lock);
  return NULL;
}

static bool
has_too_few (const struct pager_requests *requests)
{
  return requests->queued > requests->idle + requests->starting;
}

static bool
may_have_more (const struct pager_requests *requests)
{
  return requests->workers - requests->stuck - requests->slow < WORKERS_MAX;
}

bool
requests_are_late (const struct pager_requests *requests)
{
  return has_too_few (requests) && !may_have_more (requests);
}

bool
requests_staff (struct pager_requests *requests)
{
  if (requests->inhibited)
    return false;
  while (has_too_few (requests) && may_have_more (requests))
    {
      if (requests_thread (work, requests))
        break; /* the existing workers do the jobs */
      requests->workers++;
      requests->starting++;
    }
  if (requests_are_late (requests))
    timer_wake (requests);
  return requests->idle;
}

void
requests_submit (struct pager_requests *requests, struct job *job)
{
  job->next = NULL;
  if (ending)
    {
      /* This worker runs the job itself, so no other one has to wake up.  */
      ending = false;
      own_job = job;
      return;
    }
  pthread_mutex_lock (&requests->lock);
  *(requests->last ? &requests->last->next : &requests->first) = job;
  requests->last = job;
  requests->queued++;
  bool wake = requests_staff (requests);
  pthread_mutex_unlock (&requests->lock);
  if (wake)
    pthread_cond_signal (&requests->work);
}

/* --- Inhibition --------------------------------------------------------------------- */

void
requests_receive_begin (struct pager_requests *requests)
{
  pthread_mutex_lock (&requests->lock);
  while (requests->stopping)
    pthread_cond_wait (&requests->changed, &requests->lock);
  requests->receiving++;
  pthread_mutex_unlock (&requests->lock);
}

void
requests_receive_end (struct pager_requests *requests)
{
  pthread_mutex_lock (&requests->lock);
  requests->receiving--;
  if (requests->stopping)
    pthread_cond_broadcast (&requests->changed);
  pthread_mutex_unlock (&requests->lock);
}

error_t
pager_inhibit_workers (struct pager_requests *requests)
{
  pthread_mutex_lock (&requests->lock);
  requests->stopping = true;
  while (requests->receiving || requests->first
         || requests->idle < requests->workers - requests->stuck)
    pthread_cond_wait (&requests->changed, &requests->lock);
  requests->inhibited = true;
  pthread_mutex_unlock (&requests->lock);
  return 0;
}

void
pager_resume_workers (struct pager_requests *requests)
{
  pthread_mutex_lock (&requests->lock);
  requests->stopping = requests->inhibited = false;
  pthread_cond_broadcast (&requests->changed);
  pthread_cond_broadcast (&requests->work);
  pthread_cond_broadcast (&requests->sooner);
  requests_staff (requests);
  pthread_mutex_unlock (&requests->lock);
}

/* --- Service ------------------------------------------------------------------------- */

static void *
receive (void *argument)
{
  ports_manage_port_operations_one_thread (argument, pager_demuxer, 0);
  return NULL;
}

/* Sends PORT a message that it does not understand, and waits for the answer.  */
static void
hear_from (void *port)
{
  struct
  {
    mig_reply_header_t reply;
    char more[64];
  } message = {
    .reply.Head
    = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
        .msgh_size = sizeof (mach_msg_header_t),
        .msgh_remote_port = ports_get_send_right (port),
        .msgh_local_port = mach_reply_port (),
        .msgh_id = NO_REQUEST_ID },
  };
  mach_port_t reply = message.reply.Head.msgh_local_port;
  mach_msg (&message.reply.Head, MACH_SEND_MSG | MACH_RCV_MSG, message.reply.Head.msgh_size,
            sizeof message, reply, 0, MACH_PORT_NULL);
  mach_port_mod_refs (mach_task_self (), reply, MACH_PORT_RIGHT_RECEIVE, -1);
}

/* Starts a thread that receives for BUCKET, and waits until it does.  After a port is destroyed,
   libports lets each thread of the bucket see that, and then frees the name.  If no thread has
   begun before the second such port, libports aborts.  */
static error_t
start_receiving (struct port_bucket *bucket)
{
  struct side_port *port;
  error_t error = ports_create_port (libpager_side_class, bucket, sizeof *port, &port);
  if (error)
    return error;
  port->kind = OBJECT_NOTHING;
  port->pager = NULL;
  error = requests_thread (receive, bucket);
  if (!error)
    hear_from (port);
  ports_destroy_right (port);
  ports_port_deref (port);
  return error;
}

bool
requests_serve_side (struct pager_requests *requests)
{
  bool served, begin;
  pthread_mutex_lock (&requests->lock);
  while (requests->side_begins)
    pthread_cond_wait (&requests->changed, &requests->lock);
  begin = requests->side_begins = !requests->side_served;
  pthread_mutex_unlock (&requests->lock);
  if (!begin)
    return true;
  served = !start_receiving (requests->side);
  pthread_mutex_lock (&requests->lock);
  requests->side_served = served;
  requests->side_begins = false;
  pthread_cond_broadcast (&requests->changed);
  pthread_mutex_unlock (&requests->lock);
  return served;
}

error_t
pager_start_workers (struct port_bucket *bucket, struct pager_requests **result)
{
  struct pager_requests *requests = requests_of (bucket);
  error_t error = requests && requests_serve_side (requests) ? start_receiving (bucket) : ENOMEM;
  if (!error)
    burst_allow (requests, BURSTS_MAX);
  *result = error ? NULL : requests;
  return error;
}
