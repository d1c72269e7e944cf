/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/place/place.h"

#include "core/base/codec.h"
#include "core/place/jobs.h"
#include "core/place/slots.h"

#define PULSES_AFTER_LATE 2u /* see pulses_owed */

/* An event makes at most two actions for each job, slot and peer, one for each spare, and a few
   for itself.  */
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
      jobs_use_own_slots (p);
      slots_offer (p, now);
    }
  jobs_use_spares (p, now);
  jobs_ask (p, now);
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
    slot_offer (p, now, home, PLACE_SPARE);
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
  p->peers[number] = (struct peer){
    .up = true, .usable = true, .slots_max = slots_max, .slots = p->peers[number].slots
  };
  p->usable++;
  share_slots (p, now);
}

bool
place_peer_usable (struct place *p, uint64_t now, uint32_t number, bool usable)
{
  if (!p->peers[number].up || p->peers[number].usable == usable)
    return false;
  jobs_peer_usable (p, number, usable);
  share_slots (p, now);
  return true;
}

void
place_peer_down (struct place *p, uint64_t now, uint32_t number)
{
  struct peer *peer = &p->peers[number];
  if (!peer->up)
    return;
  peer->up = false;
  slots_peer_down (p, number);
  jobs_peer_down (p, number);
  share_slots (p, now);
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
      slots_wanted (p, &p->peers[number], m->want, p->peers[number].offers);
      break;
    case PLACE_OFFER:
    case PLACE_SPARE:
      status = jobs_offered (p, now, number, m);
      break;
    case PLACE_TAKE:
    case PLACE_DECLINE:
      status = slots_answered (p, number, m);
      break;
    case PLACE_GONE:
      status = jobs_grant_gone (p, now, number, m->grant);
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
      slots_wanted (p, &p->peers[slot->peer], 0, p->peers[slot->peer].offers - 1);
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
  if (p->waiting && p->asked < p->usable)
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
      counts->slots_spare += slot_is_unwanted_spare (p, &p->slots[i]);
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
