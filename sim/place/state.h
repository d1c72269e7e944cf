/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a world of placement engines.  world.c changes it, and check.c looks at it.  */
#ifndef SIM_PLACE_STATE_H
#define SIM_PLACE_STATE_H

#include "core/place/place.h"
#include "sim/place/events.h"
#include "sim/place/speeds.h"
#include "sim/place/world.h"

#define ONE_WAY_MIN_US 250u
#define ONE_WAY_MAX_US 750u
#define ROUND_TRIP_US (2 * ONE_WAY_MAX_US)
#define DEAD_US 20000u         /* until the other nodes notice a node's death */
#define OFFER_US 10000u        /* then an unanswered offer is taken back */
#define SPARE_US 8000u         /* then an unused spare is declined */
#define HANG_US 15000u         /* longer than an offer lasts */
#define PULSE_US 50000u        /* as in cluster/server */
#define LATE_US 150000u        /* shorter than there, so that a node with SLOW_FACTOR is late */
#define PATIENCE_US 100000000u /* a job that ends this long after the last arrival is stuck */
#define NEVER UINT64_MAX

enum job_state { JOB_TO_COME, JOB_ALIVE, JOB_ENDED, JOB_LOST };

struct job
{
  enum job_state state;
  uint32_t home;
  uint64_t arrived, length_us;
  uint64_t waits_since; /* NEVER: a slot was found */
  uint64_t peer, grant; /* of that slot */
};

struct program /* runs in a slot */
{
  uint64_t job, grant, home_session;
  uint32_t home;
  bool runs;
};

struct node
{
  struct place *engine;            /* NULL: the node is dead */
  uint64_t session;                /* a new number for each life */
  uint64_t hangs_until;            /* until then, messages to this node arrive HANG_US late */
  struct program *programs;        /* one for each slot */
  uint64_t idle_since, slow_since; /* NEVER: it is not */
  uint64_t waiting_since;          /* of the job that waits longest */
};

struct world
{
  const struct place_world *o;
  struct place_result *result;
  struct events events;
  uint64_t now, random;
  struct node *nodes;
  uint64_t *last_arrival; /* by sender and receiver; keeps messages in order */
  struct job *jobs;
  struct speeds speeds;
  uint64_t last_job;  /* when the last job arrives */
  uint32_t jobs_open; /* neither ended nor lost */
  uint64_t total_us, ended;
  /* Looking at all nodes takes long.  No deadline, and no violation of S3, is before these
     times.  */
  uint64_t no_deadline_before, no_idling_before;
  bool failed;
};

static inline uint64_t
earlier (uint64_t a, uint64_t b)
{
  return a < b ? a : b;
}

/* Ends the world because invariant WHICH does not hold.  A and B are numbers for the report.  */
void violate (struct world *w, const char *which, const char *what, uint64_t a, uint64_t b);
/* Checks S5 for an action of node NUMBER.  */
void check_action (struct world *w, uint32_t number, const struct place_action *action);
/* Checks S3 for the nodes that do not hang.  */
void check_idle (struct world *w);
/* Checks S2 and S4, when nothing more happens.  */
void check_end (struct world *w);

#endif
