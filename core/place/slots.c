/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/place/slots.h"

struct slot *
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

struct slot *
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

void
slot_release (struct place *p, struct slot *slot)
{
  if (slot->peer != PLACE_HERE)
    p->peers[slot->peer].slots--;
  slot->state = SLOT_NONE;
  p->used--;
}

void
slots_wanted (struct place *p, struct peer *peer, uint32_t wants, uint32_t offers)
{
  p->wanting += (wants > offers) - (peer->wants > peer->offers);
  peer->wants = wants;
  peer->offers = offers;
}

void
slot_offer (struct place *p, uint64_t now, uint32_t number, enum place_kind kind)
{
  struct peer *peer = &p->peers[number];
  struct slot *slot = slot_grant (p, number, SLOT_OFFERED);
  slot->until = now + p->config.offer_us;
  slot->spare = kind == PLACE_SPARE;
  slots_wanted (p, peer, peer->wants, peer->offers + 1);
  send_to (p, number, kind, 0, slot->grant);
}

bool
slot_is_unwanted_spare (const struct place *p, const struct slot *slot)
{
  return slot->state == SLOT_OFFERED && slot->spare
         && p->peers[slot->peer].offers > p->peers[slot->peer].wants;
}

bool
slots_make_room (struct place *p)
{
  for (uint32_t i = 0; p->used == p->config.slots && i < p->config.slots; i++)
    {
      struct slot *slot = &p->slots[i];
      if (!slot_is_unwanted_spare (p, slot) || CANARY (SPARE))
        continue;
      p->peers[slot->peer].offers--;
      send_to (p, slot->peer, PLACE_GONE, 0, slot->grant);
      slot_release (p, slot);
    }
  return p->used < p->config.slots;
}

void
slots_offer (struct place *p, uint64_t now)
{
  uint32_t looked = 0; /* peers in a row that got nothing */
  while (p->wanting && looked++ < p->config.peers_max)
    {
      const struct peer *peer = &p->peers[p->turn];
      if (peer->wants > peer->offers && peer->slots < peer->slots_max)
        {
          if (!slots_make_room (p))
            return;
          slot_offer (p, now, p->turn, PLACE_OFFER);
          looked = 0;
        }
      p->turn = (p->turn + 1) % p->config.peers_max;
    }
}

enum dr_status
slots_answered (struct place *p, uint32_t number, const struct place_message *m)
{
  struct slot *slot = slot_find (p, m->grant);
  if (m->grant == 0 || m->grant > p->last_grant
      || (slot && (slot->peer != number || slot->state != SLOT_OFFERED)))
    return DR_PEER_FAULT;
  slots_wanted (p, &p->peers[number], m->want, p->peers[number].offers - (slot != NULL));
  if (!slot && m->kind == PLACE_TAKE)
    send_to (p, number, PLACE_GONE, 0, m->grant);
  else if (slot && m->kind == PLACE_TAKE)
    slot->state = CANARY (TAKE) ? SLOT_OFFERED : SLOT_BUSY;
  else if (slot)
    slot_release (p, slot);
  return DR_OK;
}

void
slots_peer_down (struct place *p, uint32_t number)
{
  slots_wanted (p, &p->peers[number], 0, 0);
  for (uint32_t i = 0; i < p->config.slots; i++)
    {
      struct slot *slot = &p->slots[i];
      if (slot->state == SLOT_OFFERED && slot->peer == number)
        slot_release (p, slot);
      else if (slot->state == SLOT_BUSY && slot->peer == number)
        act (p, (struct place_action){ .kind = PLACE_END, .peer = number, .grant = slot->grant });
    }
}
