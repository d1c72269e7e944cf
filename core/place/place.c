/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/place/place.h"

#include <string.h>

#include "core/base/codec.h"
#include "core/base/random.h"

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

#define ASK_FIRST 2u         /* nodes that are asked for each waiting job */
#define PULSES_AFTER_LATE 2u /* see pulses_owed */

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
  uint32_t used;                     /* slots that are offered or busy */
  uint64_t waiting_since;            /* since when at least one job has waited */
  uint32_t waiting, running;         /* jobs */
  uint32_t peers_up, asked, wanting; /* peers: up; asked; with jobs that no offer covers */
  uint32_t turn;                     /* the peer that is offered a slot next */
  uint64_t pulse;                    /* the time of the last one; 0: none yet */
  uint32_t pulses_owed;              /* must come in time; then the node is fast again */
  uint64_t last_grant, last_order;
  uint64_t random;
};

/* An event makes at most two actions for each job, slot and peer, one for each spare, and a few for itself.  */
static uint32_t
actions_needed (const struct place_config *c)
{
  return 2 * c->jobs_max + 2 * c->slots + 2 * c->peers_max + PLACE_SPARES_MAX + 8;
}

struct place *
place_new (const struct place_config *config, const struct dr_alloc *alloc)
{
  struct place *p = dr_alloc_zeroed (alloc, sizeof *p);
  if (!p)
    return NULL;
  p->config = *config;
  p->alloc = *alloc;
  p->random = config->seed;
  p->actions_max = actions_needed (config);
  p->jobs = dr_alloc_array (alloc, config->jobs_max + 1, sizeof *p->jobs);
  p->slots = dr_alloc_array (alloc, config->slots + 1, sizeof *p->slots);
  p->peers = dr_alloc_array (alloc, config->peers_max + 1, sizeof *p->peers);
  p->actions = dr_alloc_array (alloc, p->actions_max, sizeof *p->actions);
  if (p->jobs && p->slots && p->peers && p->actions)
    return p;
  place_free (p);
  return NULL;
}

void
place_free (struct place *p)
{
  if (!p)
    return;
  const struct dr_alloc alloc = p->alloc;
  dr_free_bytes (&alloc, p->jobs, (p->config.jobs_max + 1) * sizeof *p->jobs);
  dr_free_bytes (&alloc, p->slots, (p->config.slots + 1) * sizeof *p->slots);
  dr_free_bytes (&alloc, p->peers, (p->config.peers_max + 1) * sizeof *p->peers);
  dr_free_bytes (&alloc, p->actions, p->actions_max * sizeof *p->actions);
  dr_free_bytes (&alloc, p, sizeof *p);
}

/* --- Actions --- */

static void
act (struct place *p, struct place_action action)
{
  dr_assert (p->actions_count < p->actions_max);
  p->actions[(p->actions_first + p->actions_count++) % p->actions_max] = action;
}

bool
place_next (struct place *p, struct place_action *action)
{
  if (!p->actions_count)
    return false;
  *action = p->actions[p->actions_first];
  p->actions_first = (p->actions_first + 1) % p->actions_max;
  p->actions_count--;
  return true;
}

static void
send (struct place *p, uint32_t peer, enum place_kind kind, uint32_t want, uint64_t grant)
{
  act (p, (struct place_action){ .kind = PLACE_SEND,
                                 .peer = peer,
                                 .message = { .kind = kind, .want = want, .grant = grant } });
}

/* --- Jobs --- */

static struct job *
job_find (struct place *p, uint64_t id)
{
  for (uint32_t i = 0; i < p->config.jobs_max; i++)
    if (p->jobs[i].state != JOB_NONE && p->jobs[i].id == id)
      return &p->jobs[i];
  return NULL;
}

static struct job *
job_oldest (struct place *p)
{
  struct job *oldest = NULL;
  for (uint32_t i = 0; p->waiting && i < p->config.jobs_max; i++)
    if (p->jobs[i].state == JOB_WAITING && (!oldest || p->jobs[i].order < oldest->order))
      oldest = &p->jobs[i];
  return oldest;
}

static void
job_waits (struct place *p, uint64_t now)
{
  if (!p->waiting++)
    p->waiting_since = now;
}

static void
job_start (struct place *p, struct job *job, uint32_t peer, uint64_t grant)
{
  job->state = JOB_RUNNING;
  job->peer = peer;
  job->grant = grant;
  p->waiting--;
  p->running++;
  act (p,
       (struct place_action){ .kind = PLACE_START, .peer = peer, .job = job->id, .grant = grant });
}

/* --- Slots --- */

static struct slot *
slot_find (const struct place *p, uint64_t grant)
{
  for (uint32_t i = 0; grant && i < p->config.slots; i++)
    if (p->slots[i].state != SLOT_NONE && p->slots[i].grant == grant)
      return &p->slots[i];
  return NULL;
}

bool
place_may_start (const struct place *p, uint32_t peer, uint64_t grant)
{
  const struct slot *slot = slot_find (p, grant);
  return slot && slot->state == SLOT_BUSY && slot->peer == peer;
}

bool
place_has (const struct place *p, uint64_t grant)
{
  return slot_find (p, grant) != NULL;
}

/* Reserves a slot for PEER.  The caller has checked that one is free.  */
static struct slot *
slot_grant (struct place *p, uint32_t peer, enum slot_state state)
{
  struct slot *slot = p->slots;
  while (slot->state != SLOT_NONE)
    slot++;
  *slot = (struct slot){ .state = state, .peer = peer, .grant = ++p->last_grant };
  p->used++;
  if (peer != PLACE_HERE)
    p->peers[peer].slots++;
  return slot;
}

static void
slot_release (struct place *p, struct slot *slot)
{
  if (slot->peer != PLACE_HERE)
    p->peers[slot->peer].slots--;
  slot->state = SLOT_NONE;
  p->used--;
}

/* --- Peers --- */

/* Records how many jobs of PEER wait, and how many offers to it are under way.  Each offer covers
   one job.  */
static void
peer_wants (struct place *p, struct peer *peer, uint32_t wants, uint32_t offers)
{
  p->wanting += (wants > offers) - (peer->wants > peer->offers);
  peer->wants = wants;
  peer->offers = offers;
}

static void
peer_asked (struct place *p, struct peer *peer, bool asked)
{
  p->asked += asked - peer->asked;
  peer->asked = asked;
}

/* --- Offers to peers --- */

static void
offer (struct place *p, uint64_t now, uint32_t number, enum place_kind kind)
{
  struct peer *peer = &p->peers[number];
  struct slot *slot = slot_grant (p, number, SLOT_OFFERED);
  slot->until = now + p->config.offer_us;
  slot->spare = kind == PLACE_SPARE;
  peer_wants (p, peer, peer->wants, peer->offers + 1);
  send (p, number, kind, 0, slot->grant);
}

static bool
is_unwanted_spare (const struct place *p, const struct slot *slot)
{
  return slot->state == SLOT_OFFERED && slot->spare
         && p->peers[slot->peer].offers > p->peers[slot->peer].wants;
}

/* Returns whether a slot is free.  Takes a spare back if there is no other.  */
static bool
make_room (struct place *p)
{
  for (uint32_t i = 0; p->used == p->config.slots && i < p->config.slots; i++)
    {
      struct slot *slot = &p->slots[i];
      if (!is_unwanted_spare (p, slot) || CANARY (SPARE))
        continue;
      p->peers[slot->peer].offers--;
      send (p, slot->peer, PLACE_GONE, 0, slot->grant);
      slot_release (p, slot);
    }
  return p->used < p->config.slots;
}

/* --- Offers of peers --- */

/* Starts the job that has waited longest in slot GRANT of peer NUMBER.  */
static void
take (struct place *p, uint32_t number, uint64_t grant)
{
  send (p, number, PLACE_TAKE, p->waiting - 1, grant);
  peer_asked (p, &p->peers[number], p->waiting > 1);
  job_start (p, job_oldest (p), number, grant);
}

/* Returns the index of a spare, or spares_count.  */
static uint32_t
spare_find (const struct place *p, uint32_t peer, uint64_t grant)
{
  uint32_t i = 0;
  while (i < p->spares_count && (p->spares[i].peer != peer || p->spares[i].grant != grant))
    i++;
  return i;
}

bool
place_keeps (const struct place *p, uint32_t peer, uint64_t grant)
{
  return spare_find (p, peer, grant) < p->spares_count;
}

static void
spare_remove (struct place *p, uint32_t i)
{
  p->spares_count--;
  memmove (&p->spares[i], &p->spares[i + 1], (p->spares_count - i) * sizeof *p->spares);
}

/* Gives the spares to waiting jobs, and declines those whose time is over.  */
static void
use_spares (struct place *p, uint64_t now)
{
  const struct spare *first = p->spares;
  while (p->spares_count && (p->waiting || now >= first->until))
    {
      if (now < first->until)
        take (p, first->peer, first->grant);
      else
        send (p, first->peer, PLACE_DECLINE, 0, first->grant);
      spare_remove (p, 0);
    }
}

/* --- What follows from an event --- */

static void
use_own_slots (struct place *p)
{
  while (p->waiting && make_room (p))
    job_start (p, job_oldest (p), PLACE_HERE, slot_grant (p, PLACE_HERE, SLOT_BUSY)->grant);
}

/* Offers free slots to the peers that want some, in turn.  */
static void
offer_slots (struct place *p, uint64_t now)
{
  uint32_t looked = 0; /* peers in a row that got nothing */
  while (p->wanting && looked++ < p->config.peers_max)
    {
      const struct peer *peer = &p->peers[p->turn];
      if (peer->wants > peer->offers && peer->slots < peer->slots_max)
        {
          if (!make_room (p))
            return;
          offer (p, now, p->turn, PLACE_OFFER);
          looked = 0;
        }
      p->turn = (p->turn + 1) % p->config.peers_max;
    }
}

/* Tells nodes that jobs of ours wait: two nodes for each job, and all nodes after ask_all_us.  */
static void
ask (struct place *p, uint64_t now)
{
  if (!p->waiting)
    {
      for (uint32_t i = 0; p->asked; i++)
        if (p->peers[i].asked)
          {
            peer_asked (p, &p->peers[i], false);
            send (p, i, PLACE_WANT, 0, 0);
          }
      return;
    }
  uint32_t enough = p->peers_up;
  bool early = now < p->waiting_since + p->config.ask_all_us || CANARY (ASK);
  if (early && p->waiting < enough / ASK_FIRST)
    enough = ASK_FIRST * p->waiting;
  while (p->asked < enough)
    {
      uint32_t i = (uint32_t)(dr_random (&p->random) % p->config.peers_max);
      while (!p->peers[i].up || p->peers[i].asked)
        i = (i + 1) % p->config.peers_max;
      peer_asked (p, &p->peers[i], true);
      send (p, i, PLACE_WANT, p->waiting, 0);
    }
}

static bool
is_slow (const struct place *p, uint64_t now)
{
  return !CANARY (SLOW) && (p->pulses_owed > 0 || now - p->pulse > p->config.late_us);
}

static void
share_slots (struct place *p, uint64_t now)
{
  if (!is_slow (p, now))
    {
      use_own_slots (p);
      offer_slots (p, now);
    }
  use_spares (p, now);
  ask (p, now);
}

/* --- Events --- */

enum dr_status
place_job (struct place *p, uint64_t now, uint64_t id)
{
  struct job *job = p->jobs;
  if (p->waiting + p->running == p->config.jobs_max)
    return DR_LIMIT;
  while (job->state != JOB_NONE)
    job++;
  *job = (struct job){ .state = JOB_WAITING, .id = id, .order = ++p->last_order };
  job_waits (p, now);
  share_slots (p, now);
  return DR_OK;
}

void
place_job_ended (struct place *p, uint64_t now, uint64_t id)
{
  struct job *job = job_find (p, id);
  if (!job)
    return;
  *(job->state == JOB_WAITING ? &p->waiting : &p->running) -= 1;
  job->state = JOB_NONE;
  share_slots (p, now);
}

void
place_slot_free (struct place *p, uint64_t now, uint64_t grant)
{
  struct slot *slot = slot_find (p, grant);
  dr_assert (slot && slot->state == SLOT_BUSY);
  uint32_t home = slot->peer;
  slot_release (p, slot);
  share_slots (p, now);
  if (home != PLACE_HERE && p->peers[home].up && p->peers[home].slots < p->peers[home].slots_max
      && p->used < p->config.slots && !is_slow (p, now))
    offer (p, now, home, PLACE_SPARE);
}

void
place_pulse (struct place *p, uint64_t now)
{
  if (p->pulse && now - p->pulse > p->config.late_us)
    p->pulses_owed = PULSES_AFTER_LATE;
  else if (p->pulses_owed > 0)
    p->pulses_owed--;
  p->pulse = now;
  share_slots (p, now);
}

void
place_peer_up (struct place *p, uint64_t now, uint32_t number, uint32_t slots_max)
{
  dr_assert (number < p->config.peers_max && !p->peers[number].up);
  p->peers[number]
      = (struct peer){ .up = true, .slots_max = slots_max, .slots = p->peers[number].slots };
  p->peers_up++;
  share_slots (p, now);
}

void
place_peer_down (struct place *p, uint64_t now, uint32_t number)
{
  struct peer *peer = &p->peers[number];
  if (!peer->up)
    return;
  peer_wants (p, peer, 0, 0);
  peer_asked (p, peer, false);
  peer->up = false;
  p->peers_up--;
  for (uint32_t i = p->spares_count; i-- > 0;)
    if (p->spares[i].peer == number)
      spare_remove (p, i);
  for (uint32_t i = 0; i < p->config.slots; i++)
    {
      struct slot *slot = &p->slots[i];
      if (slot->state == SLOT_OFFERED && slot->peer == number)
        slot_release (p, slot);
      else if (slot->state == SLOT_BUSY && slot->peer == number)
        act (p, (struct place_action){ .kind = PLACE_END, .peer = number, .grant = slot->grant });
    }
  for (uint32_t i = 0; i < p->config.jobs_max; i++)
    {
      struct job *job = &p->jobs[i];
      if (job->state != JOB_RUNNING || job->peer != number || CANARY (LOST))
        continue;
      job->state = JOB_NONE;
      p->running--;
      act (p, (struct place_action){ .kind = PLACE_LOST, .peer = number, .job = job->id });
    }
  share_slots (p, now);
}

/* Handles OFFER and SPARE.  */
static enum dr_status
offered (struct place *p, uint64_t now, uint32_t number, const struct place_message *m)
{
  struct peer *peer = &p->peers[number];
  if (place_keeps (p, number, m->grant))
    return DR_PEER_FAULT;
  if (p->waiting)
    {
      peer->spares_left = PLACE_SPARES_IN_A_ROW;
      take (p, number, m->grant);
    }
  else if (m->kind == PLACE_SPARE && peer->spares_left > 0 && p->spares_count < PLACE_SPARES_MAX)
    {
      peer->spares_left--;
      p->spares[p->spares_count++] = (struct spare){ number, m->grant, now + p->config.spare_us };
    }
  else
    send (p, number, PLACE_DECLINE, 0, m->grant);
  return DR_OK;
}

/* Handles GONE: the peer took the slot back before our answer arrived.  A job that has taken it
   waits again, before all others.  */
static enum dr_status
gone (struct place *p, uint64_t now, uint32_t number, uint64_t grant)
{
  if (place_keeps (p, number, grant))
    spare_remove (p, spare_find (p, number, grant));
  for (uint32_t i = 0; i < p->config.jobs_max; i++)
    {
      struct job *job = &p->jobs[i];
      if (job->state != JOB_RUNNING || job->peer != number || job->grant != grant || CANARY (GONE))
        continue;
      job->state = JOB_WAITING;
      job->order = 0;
      p->running--;
      job_waits (p, now);
      peer_asked (p, &p->peers[number], false);
      return DR_OK;
    }
  return DR_OK; /* the job has ended meanwhile */
}

/* Handles TAKE and DECLINE, a peer's answers to our offer.  */
static enum dr_status
answered (struct place *p, uint32_t number, const struct place_message *m)
{
  struct slot *slot = slot_find (p, m->grant);
  if (m->grant == 0 || m->grant > p->last_grant
      || (slot && (slot->peer != number || slot->state != SLOT_OFFERED)))
    return DR_PEER_FAULT;
  peer_wants (p, &p->peers[number], m->want, p->peers[number].offers - (slot != NULL));
  if (!slot && m->kind == PLACE_TAKE)
    send (p, number, PLACE_GONE, 0, m->grant);
  else if (slot && m->kind == PLACE_TAKE)
    slot->state = CANARY (TAKE) ? SLOT_OFFERED : SLOT_BUSY;
  else if (slot)
    slot_release (p, slot);
  return DR_OK;
}

enum dr_status
place_message (struct place *p, uint64_t now, uint32_t number, const struct place_message *m)
{
  enum dr_status status = DR_OK;
  if (number >= p->config.peers_max || !p->peers[number].up)
    return DR_SESSION_OVER;
  switch (m->kind)
    {
    case PLACE_WANT:
      peer_wants (p, &p->peers[number], m->want, p->peers[number].offers);
      break;
    case PLACE_OFFER:
    case PLACE_SPARE:
      status = offered (p, now, number, m);
      break;
    case PLACE_TAKE:
    case PLACE_DECLINE:
      status = answered (p, number, m);
      break;
    case PLACE_GONE:
      status = gone (p, now, number, m->grant);
      break;
    default:
      return DR_PEER_FAULT;
    }
  if (status == DR_OK)
    share_slots (p, now);
  return status;
}

/* --- Time --- */

void
place_tick (struct place *p, uint64_t now)
{
  for (uint32_t i = 0; i < p->config.slots; i++)
    {
      struct slot *slot = &p->slots[i];
      if (slot->state != SLOT_OFFERED || now < slot->until)
        continue;
      /* The silent peer gets no more offers until it asks again.  */
      peer_wants (p, &p->peers[slot->peer], 0, p->peers[slot->peer].offers - 1);
      slot_release (p, slot);
    }
  share_slots (p, now);
}

uint64_t
place_deadline (const struct place *p)
{
  uint64_t deadline = p->spares_count ? p->spares[0].until : PLACE_NEVER;
  for (uint32_t i = 0; i < p->config.slots; i++)
    if (p->slots[i].state == SLOT_OFFERED && p->slots[i].until < deadline)
      deadline = p->slots[i].until;
  if (p->waiting && p->asked < p->peers_up)
    {
      uint64_t all = p->waiting_since + p->config.ask_all_us;
      deadline = all < deadline ? all : deadline;
    }
  return deadline;
}

void
place_count (const struct place *p, uint64_t now, struct place_counts *counts)
{
  *counts = (struct place_counts){ .jobs_waiting = p->waiting,
                                   .jobs_running = p->running,
                                   .slots = p->config.slots,
                                   .slow = is_slow (p, now) };
  for (uint32_t i = 0; i < p->config.slots; i++)
    {
      counts->slots_offered += p->slots[i].state == SLOT_OFFERED;
      counts->slots_spare += is_unwanted_spare (p, &p->slots[i]);
      counts->slots_busy += p->slots[i].state == SLOT_BUSY;
    }
}

/* --- Bytes: kind u8, 3 zero bytes, want u32, grant u64 --- */

void
place_encode (const struct place_message *m, uint8_t bytes[PLACE_MESSAGE_BYTES])
{
  struct dr_out out = dr_out (bytes, PLACE_MESSAGE_BYTES);
  dr_out_u32 (&out, m->kind);
  dr_out_u32 (&out, m->want);
  dr_out_u64 (&out, m->grant);
}

bool
place_decode (const uint8_t bytes[PLACE_MESSAGE_BYTES], struct place_message *m)
{
  struct dr_in in = dr_in (bytes, PLACE_MESSAGE_BYTES);
  uint32_t kind = dr_in_u32 (&in);
  *m = (struct place_message){ .kind = (uint8_t)kind,
                               .want = dr_in_u32 (&in),
                               .grant = dr_in_u64 (&in) };
  return kind >= PLACE_WANT && kind <= PLACE_SPARE;
}
