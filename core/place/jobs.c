/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/place/jobs.h"

#include <string.h>

#include "core/base/random.h"
#include "core/place/slots.h"

#define ASK_FIRST 2u /* nodes that are asked for each waiting job */

struct job *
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

void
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

void
jobs_use_own_slots (struct place *p)
{
  while (p->waiting && slots_make_room (p))
    job_start (p, job_oldest (p), PLACE_HERE, slot_grant (p, PLACE_HERE, SLOT_BUSY)->grant);
}

static void
peer_asked (struct place *p, struct peer *peer, bool asked)
{
  p->asked += asked - peer->asked;
  peer->asked = asked;
}

void
jobs_ask (struct place *p, uint64_t now)
{
  if (!p->waiting)
    {
      for (uint32_t i = 0; p->asked; i++)
        if (p->peers[i].asked)
          {
            peer_asked (p, &p->peers[i], false);
            send_to (p, i, PLACE_WANT, 0, 0);
          }
      return;
    }
  uint32_t enough = p->usable;
  bool early = now < p->waiting_since + p->config.ask_all_us || CANARY (ASK);
  if (early && p->waiting < enough / ASK_FIRST)
    enough = ASK_FIRST * p->waiting;
  while (p->asked < enough)
    {
      uint32_t i = (uint32_t)(dr_random (&p->random) % p->config.peers_max);
      while (!p->peers[i].usable || p->peers[i].asked)
        i = (i + 1) % p->config.peers_max;
      peer_asked (p, &p->peers[i], true);
      send_to (p, i, PLACE_WANT, p->waiting, 0);
    }
}

/* Starts the job that has waited longest in slot GRANT of peer NUMBER.  */
static void
take (struct place *p, uint32_t number, uint64_t grant)
{
  send_to (p, number, PLACE_TAKE, p->waiting - 1, grant);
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

void
jobs_use_spares (struct place *p, uint64_t now)
{
  const struct spare *first = p->spares;
  while (p->spares_count && (p->waiting || now >= first->until))
    {
      if (now < first->until)
        take (p, first->peer, first->grant);
      else
        send_to (p, first->peer, PLACE_DECLINE, 0, first->grant);
      spare_remove (p, 0);
    }
}

enum dr_status
jobs_offered (struct place *p, uint64_t now, uint32_t number, const struct place_message *m)
{
  struct peer *peer = &p->peers[number];
  if (place_keeps (p, number, m->grant))
    return DR_PEER_FAULT;
  if (peer->usable && p->waiting)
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
    send_to (p, number, PLACE_DECLINE, 0, m->grant);
  return DR_OK;
}

enum dr_status
jobs_grant_gone (struct place *p, uint64_t now, uint32_t number, uint64_t grant)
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

void
jobs_peer_usable (struct place *p, uint32_t number, bool usable)
{
  struct peer *peer = &p->peers[number];
  p->usable += usable - peer->usable;
  peer->usable = usable;
  peer->spares_left = 0;
  peer_asked (p, peer, false);
  for (uint32_t i = p->spares_count; i-- > 0;)
    if (p->spares[i].peer == number)
      spare_remove (p, i);
}

void
jobs_peer_down (struct place *p, uint32_t number)
{
  jobs_peer_usable (p, number, false);
  for (uint32_t i = 0; i < p->config.jobs_max; i++)
    {
      struct job *job = &p->jobs[i];
      if (job->state != JOB_RUNNING || job->peer != number || CANARY (LOST))
        continue;
      job->state = JOB_NONE;
      p->running--;
      act (p, (struct place_action){ .kind = PLACE_LOST, .peer = number, .job = job->id });
    }
}
