/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The records of the engine.  slots.c has this node's slots and their offers to peers.  jobs.c has
   this node's jobs and the offers of peers.  place.c takes the events and calls both.  */
#ifndef DR_PLACE_STATE_H
#define DR_PLACE_STATE_H

#include "core/place/place.h"

/* Deliberate faults, one at a time, by -DPLACE_CANARY=N.  The simulator must catch each of
   them.  */
#ifndef PLACE_CANARY
#define PLACE_CANARY 0
#endif
enum canary {
  CANARY_TAKE = 1, /* a slot that was taken still counts as offered */
  CANARY_LOST,     /* jobs on a node that died are forgotten */
  CANARY_ASK,      /* only the first nodes are asked */
  CANARY_GONE,     /* a job whose grant was taken back does not wait again */
  CANARY_SLOW,     /* a node never counts as slow */
  CANARY_SPARE     /* a spare is not taken back for another job */
};
#define CANARY(which) (PLACE_CANARY == CANARY_##which)

enum job_state { JOB_NONE = 0, JOB_WAITING, JOB_RUNNING };

struct job
{
  enum job_state state;
  uint64_t id;
  uint64_t order; /* WAITING: the smallest is first */
  uint32_t peer;  /* RUNNING: the node; PLACE_HERE: this one */
  uint64_t grant; /* RUNNING: the slot of that node */
};

enum slot_state { SLOT_NONE = 0, SLOT_OFFERED, SLOT_BUSY };

struct slot
{
  enum slot_state state;
  uint32_t peer;  /* the home node of its program; PLACE_HERE: this one */
  uint64_t grant; /* never used twice */
  uint64_t until; /* OFFERED: when it is taken back */
  bool spare;     /* OFFERED: the peer has not asked for it */
};

/* A peer's slot that waits for our next job.  */
struct spare
{
  uint32_t peer;
  uint64_t grant;
  uint64_t until; /* when it is declined */
};

struct peer
{
  bool up;
  bool usable;          /* the peer is up, and our jobs can start there */
  bool asked;           /* the peer believes that jobs of ours wait */
  uint32_t slots_max;   /* slots here that the peer may have */
  uint32_t slots;       /* slots here that the peer has, offered or busy */
  uint32_t offers;      /* of these, offered */
  uint32_t wants;       /* jobs of the peer that wait */
  uint32_t spares_left; /* of PLACE_SPARES_IN_A_ROW */
};

struct place
{
  struct place_config config;
  struct dr_alloc alloc;
  struct job *jobs;
  struct slot *slots;
  struct peer *peers;
  struct spare spares[PLACE_SPARES_MAX]; /* the oldest first; none while a job waits */
  uint32_t spares_count;
  struct place_action *actions;
  uint32_t actions_max, actions_first, actions_count;
  uint32_t used;                   /* slots that are offered or busy */
  uint64_t waiting_since;          /* since when at least one job has waited */
  uint32_t waiting, running;       /* jobs */
  uint32_t usable, asked, wanting; /* peers: usable; asked; with jobs that no offer covers */
  uint32_t turn;                   /* the peer that is offered a slot next */
  uint64_t pulse;                  /* the time of the last one; 0: none yet */
  uint32_t pulses_owed;            /* must come in time; then the node is fast again */
  uint64_t last_grant, last_order;
  uint64_t random;
};

static inline void
act (struct place *p, struct place_action action)
{
  dr_assert (p->actions_count < p->actions_max);
  p->actions[(p->actions_first + p->actions_count++) % p->actions_max] = action;
}

static inline void
send_to (struct place *p, uint32_t peer, enum place_kind kind, uint32_t want, uint64_t grant)
{
  act (p, (struct place_action){ .kind = PLACE_SEND,
                                 .peer = peer,
                                 .message = { .kind = kind, .want = want, .grant = grant } });
}

#endif
