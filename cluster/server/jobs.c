/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "server.h"

#include "spread_reply_user.h"

#include <hurd_abi.h>
#include <mach/thread_switch.h>
#include <mach/mig_errors.h>
#include <stddef.h>

struct job
{
  uint64_t id; /* 0: the record is free */
  bool answered;
  mach_port_t reply;
  mach_msg_type_name_t reply_type;
  uint64_t since;
};

enum {
  LOOK_US = 100000,   /* between two looks at the processor */
  IDLE_LOOKS = 2,     /* that find it idle, one after the other */
  IDLE_US = 2000,     /* a thread of the lowest priority gets an idle processor sooner */
  DEPRESSION_MS = 10, /* how long such a thread tries */
};

static struct job jobs[JOBS_MAX];
static uint64_t last_id;

static struct
{
  uint64_t next_us;
  int idle;
} looks;

/* The rights go with the reply, or are dropped if nobody waits for it any more.  */
static void
answer (struct job *job, int error, const char *name, mach_port_t machine, mach_port_t exec,
        mach_port_t slot)
{
  job->answered = true;
  if (spread_slot_reply (job->reply, job->reply_type, error, (char *)name, machine,
                         MACH_MSG_TYPE_MOVE_SEND, exec, MACH_MSG_TYPE_MOVE_SEND, slot,
                         MACH_MSG_TYPE_MOVE_SEND)
      == KERN_SUCCESS)
    return;
  drop_port (job->reply);
  drop_port (machine);
  drop_port (exec);
  drop_port (slot);
}

static void
refuse (struct job *job)
{
  answer (job, HURD_EAGAIN, "", MACH_PORT_NULL, MACH_PORT_NULL, MACH_PORT_NULL);
}

kern_return_t
jobs_add (mach_port_t port, mach_msg_type_name_t type)
{
  static uint64_t connected_at;
  struct job *job = jobs;

  /* A send right can come back from a full port under a new name, which MIG's stub hides.  */
  if (type == MACH_MSG_TYPE_PORT_SEND)
    return HURD_EINVAL;
  if (now_us () > connected_at + CONNECT_US)
    {
      connected_at = now_us ();
      mounts_connect ();
    }
  while (job < jobs + JOBS_MAX && job->id != 0)
    job++;
  if (job == jobs + JOBS_MAX)
    return HURD_EAGAIN;
  if (place_job (server.place, now_us (), ++last_id) != DR_OK)
    return HURD_EAGAIN;
  *job = (struct job){ last_id, false, port, type, now_us () };
  return MIG_NO_REPLY;
}

void
jobs_start (uint64_t id, uint32_t peer, mach_port_t slot)
{
  struct job *job = jobs;
  mach_port_t root = MACH_PORT_NULL, exec = MACH_PORT_NULL;
  const char *name = "";

  looks.idle = 0;
  while (job->id != id)
    job++;
  if (slot == MACH_PORT_NULL || (peer != PLACE_HERE && !peers_machine (peer, &name, &root, &exec)))
    {
      drop_port (slot);
      refuse (job);
    }
  else
    answer (job, 0, name, root, exec, slot);
}

bool
jobs_forget (void)
{
  for (size_t i = 0; i < JOBS_MAX; i++)
    if (jobs[i].id != 0 && jobs[i].answered)
      {
        uint64_t id = jobs[i].id;

        jobs[i].id = 0;
        place_job_ended (server.place, now_us (), id);
        return true;
      }
  return false;
}

/* Takes the lowest priority, and tells whether this thread had the processor back at once.  */
static bool
yield_is_quick (void)
{
  static mach_port_t self;
  uint64_t start = now_us ();

  if (self == MACH_PORT_NULL)
    self = mach_thread_self ();
  thread_switch (MACH_PORT_NULL, SWITCH_OPTION_DEPRESS, DEPRESSION_MS);
  thread_depress_abort (self);
  return now_us () - start < IDLE_US;
}

/* Tells whether no other thread wants the processor.  The next tick of the clock ends a yield, so
   one yield can be quick on a busy processor, too.  The second then has a whole tick before it.  */
static bool
processor_is_idle (void)
{
  return yield_is_quick () && yield_is_quick ();
}

/* A slow node is never idle, and all other nodes may be slow, too.  */
static bool
waits_in_vain (const struct job *job, uint64_t now)
{
  struct place_counts own;

  place_count (server.place, now, &own);
  return own.slow ? now >= job->since + JOB_WAIT_SLOW_US : processor_is_idle ();
}

/* Returns the job that has waited longest, or NULL.  */
static struct job *
oldest (void)
{
  struct job *found = NULL;

  for (struct job *job = jobs; job < jobs + JOBS_MAX; job++)
    if (job->id != 0 && !job->answered && (!found || job->id < found->id))
      found = job;
  return found;
}

void
jobs_expire (void)
{
  struct job *job;
  uint64_t now = now_us ();

  if (now < jobs_deadline ())
    return;
  for (size_t i = 0; i < JOBS_MAX; i++)
    if (jobs[i].id != 0 && !jobs[i].answered
        && (now >= jobs[i].since + JOB_WAIT_MAX_US || port_is_dead (jobs[i].reply)))
      refuse (&jobs[i]);
  job = oldest ();
  if (job == NULL)
    return;
  looks.idle = waits_in_vain (job, now) ? looks.idle + 1 : 0;
  looks.next_us = now + LOOK_US;
  if (looks.idle < IDLE_LOOKS)
    return;
  looks.idle = 0;
  refuse (job);
}

uint64_t
jobs_deadline (void)
{
  const struct job *job = oldest ();
  uint64_t due = job ? job->since + JOB_WAIT_US : PLACE_NEVER;

  return due > looks.next_us ? due : looks.next_us;
}
