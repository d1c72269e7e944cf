/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stands in place of libpager's threads and timer: a step of the input runs each job.  */
#include <mach_debug/mach_debug.h>

#include "fuzz/pager/scene.h"

struct pager_requests *
requests_of (struct port_bucket *bucket)
{
  return &scene.requests;
}
bool
requests_serve_side (struct pager_requests *requests)
{
  return true;
}
void
requests_job_ends (void)
{
}
void
requests_job_goes_on (void)
{
}
bool
requests_are_late (const struct pager_requests *requests)
{
  return false;
}
bool
requests_staff (struct pager_requests *requests)
{
  return false;
}
void
requests_receive_begin (struct pager_requests *requests)
{
}
void
requests_receive_end (struct pager_requests *requests)
{
}
uint64_t
now_us (void)
{
  return scene.now;
}
int
hurd_to_errno (int error)
{
  return error;
}

void
requests_submit (struct pager_requests *requests, struct job *job)
{
  job->next = NULL;
  *scene.jobs_end = job;
  scene.jobs_end = &job->next;
  scene.jobs_count++;
}

/* One thread receives all messages.  */
void
burst_look (struct pager *pager, mach_port_seqno_t number)
{
}

/* The model kernel maps nothing.  */
struct hold *
hold_begin (struct client *client)
{
  return NULL;
}
void
hold_end (struct hold *hold)
{
}

/* No call of this model kernel blocks.  */
void
expel_all (mach_port_t control, mach_port_t name)
{
}
void
expel_others (mach_port_t control, mach_port_t name)
{
}
void
timer_wake (struct pager_requests *requests)
{
}

bool
timer_arm (struct pager *pager, uint64_t deadline)
{
  bool was_armed = scene.armed;
  scene.armed = deadline != PAGES_NEVER;
  scene.deadline = deadline;
  if (scene.armed && !was_armed)
    ports_port_ref (pager);
  return was_armed && !scene.armed;
}

/* No client is the local kernel.  */
kern_return_t
mach_port_kernel_object (mach_port_t task, mach_port_t name, unsigned *type, vm_offset_t *address)
{
  return KERN_INVALID_RIGHT;
}

bool
run_job (unsigned index)
{
  struct job **at = &scene.jobs;
  if (scene.jobs_count == 0)
    return false;
  for (index %= scene.jobs_count; index > 0; index--)
    at = &(*at)->next;
  struct job *job = *at;
  *at = job->next;
  if (*at == NULL)
    scene.jobs_end = at;
  scene.jobs_count--;
  job->run (job);
  return true;
}

void
pass_time (uint64_t us)
{
  scene.now += us;
  pthread_mutex_lock (&scene.requests.lock);
  while (lines_tick (&scene.requests, scene.now))
    continue;
  pthread_mutex_unlock (&scene.requests.lock);
  if (!scene.armed || scene.deadline > scene.now)
    return;
  struct pager *pager = scene.pager;
  scene.armed = false;
  engine_enter (pager);
  pages_tick (pager->pages, scene.now);
  engine_leave (pager);
  ports_port_deref (pager);
}
