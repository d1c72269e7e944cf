/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Threads for work that may block for any time: sending to a full queue, to a slow server, or to a
   kernel object whose call waits (vm_map, gsync_wait).  The pool grows with the number of blocked
   jobs up to a limit, and shrinks again.

   Jobs may belong to an owner, such as a peer.  An owner never has more threads than are left for
   all others.  So whatever one owner does, the next one still gets half of the threads that were
   free before.  */
#ifndef DR_MACH_WORKERS_H
#define DR_MACH_WORKERS_H

#include "mach/limits.h"

#include <stdbool.h>
#include <stddef.h>

struct workers;
struct job_owner;

/* One piece of work.  It lies inside the caller's record, and the pool never frees it.  */
struct job
{
  struct job *next;
  void (*run) (struct job *job);
  struct job_owner *owner; /* set by the pool */
};

/* The owner of some jobs in one pool.  All zero at first.  It must live as long as the pool.  */
struct job_owner
{
  struct job_owner *next; /* next owner with waiting jobs */
  struct job *first, *last;
  size_t waiting;
  unsigned running;
};

struct workers_status
{
  unsigned threads, idle;
  size_t waiting; /* jobs that no thread has taken */
};

/* Creates a pool that runs at most THREADS_MAX jobs at once; more wait in order.  NULL: no memory
   or no thread.  */
struct workers *workers_create (unsigned threads_max);

/* Runs JOB->run (JOB) on some thread, soon.  Never fails and never waits.  If no thread can be
   made, the job waits for an existing one, and there always is one.  */
void workers_submit (struct workers *workers, struct job *job);

/* The same for a job of OWNER.  OWNER NULL: any thread may run it, as above.  */
void workers_submit_for (struct workers *workers, struct job_owner *owner, struct job *job);

/* The same, unless JOB would have to wait for another job to end.  False: nothing has happened.  */
bool workers_offer (struct workers *workers, struct job_owner *owner, struct job *job);

void workers_status (struct workers *workers, struct workers_status *status);

/* Returns whether a job runs or waits.  */
bool workers_are_busy (struct workers *workers);

/* Returns how many jobs of OWNER run, and how many wait.  */
void workers_owner_status (struct workers *workers, const struct job_owner *owner,
                           unsigned *running, size_t *waiting);

#endif
