/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests worker threads that several owners share. Jobs of one owner cannot take all threads, and
   each job runs.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <pthread.h>
#include <unistd.h>

#include "mach/workers.h"

enum { THREADS = 8, JOBS = 100, WAIT_MS = 20000 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t opened = PTHREAD_COND_INITIALIZER;

/* Jobs that wait until the gate is open.  */
struct gate
{
  bool open;
  int inside, done;
};

struct visit
{
  struct job job;
  struct gate *gate;
};

static void
pass (struct job *job)
{
  struct gate *gate = ((struct visit *)job)->gate;

  free (job);
  pthread_mutex_lock (&lock);
  gate->inside++;
  while (!gate->open)
    pthread_cond_wait (&opened, &lock);
  gate->inside--;
  gate->done++;
  pthread_mutex_unlock (&lock);
}

static struct visit *
visit (struct gate *gate)
{
  struct visit *visit = calloc (1, sizeof *visit);

  *visit = (struct visit){ .job.run = pass, .gate = gate };
  return visit;
}

static void
open_gate (struct gate *gate)
{
  pthread_mutex_lock (&lock);
  gate->open = true;
  pthread_cond_broadcast (&opened);
  pthread_mutex_unlock (&lock);
}

static int
read_count (const int *count)
{
  int value;

  pthread_mutex_lock (&lock);
  value = *count;
  pthread_mutex_unlock (&lock);
  return value;
}

static void
becomes (const int *count, int wanted)
{
  for (int ms = 0; ms < WAIT_MS && read_count (count) != wanted; ms++)
    usleep (1000);
  assert_int_equal (read_count (count), wanted);
}

static void
an_owner_leaves_threads_to_the_others (void **state)
{
  static struct job_owner hog, second, third;
  struct workers *workers = workers_create (THREADS);
  struct gate closed = {}, later = {}, open = { .open = true };
  struct visit *refused;
  unsigned running;
  size_t waiting;

  for (int i = 0; i < JOBS; i++)
    workers_submit_for (workers, &hog, &visit (&closed)->job);
  becomes (&closed.inside, THREADS / 2);
  refused = visit (&closed);
  assert_false (workers_offer (workers, &hog, &refused->job));
  free (refused);
  for (int i = 0; i < JOBS; i++)
    workers_submit_for (workers, &second, &visit (&later)->job);
  becomes (&later.inside, THREADS / 4);
  assert_true (workers_offer (workers, &third, &visit (&open)->job));
  for (int i = 0; i < JOBS; i++)
    workers_submit_for (workers, &third, &visit (&open)->job);
  becomes (&open.done, JOBS + 1);
  workers_owner_status (workers, &hog, &running, &waiting);
  assert_int_equal (running, THREADS / 2);
  assert_int_equal (waiting, JOBS - THREADS / 2);
  open_gate (&later);
  becomes (&later.done, JOBS);
  open_gate (&closed);
  becomes (&closed.done, JOBS);
}

/* Jobs without an owner can take all threads.  */
static void
jobs_of_nobody_use_every_thread (void **state)
{
  struct workers *workers = workers_create (THREADS);
  struct gate gate = {};

  for (int i = 0; i < JOBS; i++)
    workers_submit (workers, &visit (&gate)->job);
  becomes (&gate.inside, THREADS);
  open_gate (&gate);
  becomes (&gate.done, JOBS);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (an_owner_leaves_threads_to_the_others),
    cmocka_unit_test (jobs_of_nobody_use_every_thread),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
