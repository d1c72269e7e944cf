/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/receive.h"

#include "core/rights/arrival.h"
#include "core/rights/carriers.h"
#include "core/rights/descriptors.h"
#include "core/rights/ending.h"
#include "core/rights/handoff.h"
#include "core/rights/queue.h"
#include "core/rights/quotas.h"
#include "core/rights/reservations.h"
#include "core/rights/route.h"
#include "core/rights/transit.h"

/* A message frame that is being decoded.  */
struct arrival
{
  struct rights *r;
  struct session *s;
  struct dr_buf *frame;
  struct dr_in in;
  struct message_head head;
  struct port *dest;
  struct port *dead; /* the dead port at which the message is destroyed, or NULL */
  struct export *export;
  struct message *m;
  struct desc *descs;
  struct resolved *resolved;
  uint32_t slots, resolved_count;
  uint64_t descriptor_bytes; /* in the frame, without that of the reply port */
  struct note *taken;
  struct quota *quota; /* for its receive rights, with one count of its own; or NULL */
};

static struct dr_slice
slice_of (struct arrival *v, uint64_t bytes)
{
  struct dr_slice slice = { NULL, 0, 0 };
  const uint8_t *p = dr_in_bytes (&v->in, (size_t)bytes);
  if (p && bytes)
    slice = (struct dr_slice){ v->frame, (size_t)(p - v->frame->data), (size_t)bytes };
  return slice;
}

static bool
read_descs (struct arrival *v)
{
  uint32_t receives = 0;
  for (uint32_t i = 0; i < v->slots; i++)
    {
      struct desc *d = &v->descs[i];
      struct wire_right *w;
      size_t left = dr_in_left (&v->in);
      if (!desc_read (&v->in, d))
        return false;
      if (i > 0)
        v->descriptor_bytes += left - dr_in_left (&v->in);
      w = message_slot (v->m, i);
      w->disposition = d->disposition;
      w->reference = d->kind == DESC_NULL     ? WIRE_NULL
                     : d->kind == DESC_DEAD   ? WIRE_DEAD
                     : d->kind == DESC_ITSELF ? WIRE_ITSELF
                                              : WIRE_PROXY;
      if (i <= v->head.rights && d->kind == DESC_ITSELF)
        return false;
      if (i > v->head.rights && d->kind != DESC_NULL && d->disposition != WIRE_SEND_ONCE)
        return false;
      if (d->kind == DESC_RECEIVE)
        {
          if (i == 0 || receives == v->head.receives)
            return false;
          v->m->wire.receives[receives].senders = d->senders;
          v->m->wire.receives[receives].queue_limit = d->queue_limit;
          w->receive = receives++;
        }
    }
  return receives == v->head.receives;
}

static bool
read_contents (struct arrival *v)
{
  struct wire_message *w = &v->m->wire;
  uint64_t sum = v->head.body_bytes;

  for (uint32_t i = 0; i < v->head.regions; i++)
    {
      uint64_t bytes = dr_in_u64 (&v->in);
      if (bytes > WIRE_REGION_BYTES_MAX)
        return false;
      w->regions[i].bytes = (size_t)bytes;
      sum += bytes;
    }
  while (!v->in.bad && (size_t)(v->in.at - v->frame->data) % 8)
    if (dr_in_u8 (&v->in))
      return false;
  if (v->in.bad || sum != dr_in_left (&v->in) || sum > v->r->config.message_bytes_max)
    return false;
  w->body = slice_of (v, v->head.body_bytes);
  for (uint32_t i = 0; i < v->head.regions; i++)
    w->regions[i] = slice_of (v, w->regions[i].bytes);
  w->id = v->head.id;
  w->complex = v->head.complex;
  w->used = v->head.once && v->head.seal == v->dest->identity.seal ? WIRE_SEND_ONCE : WIRE_SEND;
  v->m->bytes = message_cost (v->m, sum);
  return dr_in_done (&v->in) && wire_check (w) == DR_OK;
}

static enum dr_status
allowed (struct arrival *v)
{
  v->dest = port_by_handle (v->r, v->head.handle);
  v->export = v->dest ? export_find (v->dest, v->s) : NULL;
  if (!v->export || v->export->count == 0 || v->export->waiting >= WINDOW_MESSAGES_MAX
      || !session_has_room (v->r, v->s, v->frame->bytes))
    return DR_PEER_FAULT;
  return DR_OK;
}

/* Sends claims to the third nodes whose ports the message names.  DR_AGAIN: not all of them have
   answered.  */
static enum dr_status
must_ask (struct arrival *v)
{
  struct rights *r = v->r;
  struct session *s = v->s;
  enum dr_status st = DR_OK;
  uint32_t i;
  for (i = 0; i < v->slots && (st == DR_OK || st == DR_AGAIN); i++)
    {
      const struct desc *d = &v->descs[i];
      if (d->kind != DESC_OTHER)
        continue;
      struct claim *c = claim_find (r, &s->key, d->handoff);
      if (c && !c->named && c->waiting == v->head.handle)
        {
          c->named = true;
          if (c->state != CLAIM_ENDED)
            st = DR_AGAIN;
          continue;
        }
      if (c || d->handoff == 0 || key_equal (&d->at.home, &s->key)
          || key_equal (&d->at.home, &r->config.key))
        st = DR_PEER_FAULT;
      else if (s->claims_count >= r->config.budget.ports_named_max)
        continue; /* the right arrives dead; see resolve_other */
      else if (!(c = claim_new (r, s, d->handoff, &d->at)))
        st = DR_NO_MEMORY;
      else
        {
          c->fresh = c->named = true;
          st = DR_AGAIN;
        }
    }
  while (i-- > 0)
    {
      const struct desc *d = &v->descs[i];
      struct claim *c = d->kind == DESC_OTHER ? claim_find (r, &s->key, d->handoff) : NULL;
      if (c)
        c->named = false;
      if (!c || !c->fresh)
        continue;
      if (st == DR_AGAIN)
        {
          c->fresh = false;
          v->export->claims++;
          claim_start (r, c, NULL, v->head.handle);
        }
      else
        claim_free (r, c);
    }
  return st;
}

/* DR_AGAIN: the message brings back a receive right whose leaving is not confirmed yet.  */
static enum dr_status
await_accepts (struct arrival *v)
{
  enum dr_status st = DR_OK;
  for (uint32_t i = 0; i < v->slots && st == DR_OK; i++)
    if (v->descs[i].kind == DESC_RECEIVE)
      {
        struct identity identity = desc_receive_identity (v->r, &v->descs[i]);
        struct port *port = port_by_identity (v->r, &identity);
        if (port)
          st = transit_back_early (v->r, port, v->s, v->head.handle);
      }
  return st;
}

/* Decides whether a message with receive rights is destroyed.  Nobody could ever receive one that
   closes a ring, so the kernel would destroy it too.  Its destination may live on by a
   port-destroyed request.  A full quota is no fault, because the peer may only be a relay.  */
static enum dr_status
admit_receive_rights (struct arrival *v)
{
  struct rights *r = v->r;
  const struct rights_key *giver = &v->s->key;

  if (port_is_out_of_reach (v->dest))
    {
      if (!quota_take (r, giver, giver))
        return DR_NO_MEMORY;
      v->quota = quota_find (r, giver, giver);
    }
  if ((!v->quota || v->quota->count - 1 + v->head.receives <= r->config.budget.ports_passed_max)
      && !carrier_closes_ring (r, v->dest))
    return DR_OK;
  v->dead = port_make (r, NULL, STATE_DEAD, true);
  return v->dead ? DR_OK : DR_NO_MEMORY;
}

static enum dr_status
arrival_resolve (struct arrival *v)
{
  for (uint32_t i = 0; i < v->slots; i++)
    {
      enum dr_status st = desc_resolve (v->r, v->s, &v->descs[i], &v->resolved[i]);
      v->resolved_count = i + 1;
      if (st)
        return st;
      message_set (v->m, i, v->resolved[i].port);
    }
  if (v->dest->state == STATE_DEAD)
    v->dead = v->dest;
  else if (v->head.receives && admit_receive_rights (v) != DR_OK)
    return DR_NO_MEMORY;
  if (v->head.ticket)
    {
      struct frame f = { .type = FRAME_TAKEN, .id = v->head.ticket };
      v->taken = note_new (v->r, v->s->id, 0, &f);
      if (!v->taken)
        return DR_NO_MEMORY;
    }
  return DR_OK;
}

static void
arrival_undo (struct arrival *v)
{
  struct rights *r = v->r;
  for (uint32_t i = 0; i < v->resolved_count; i++)
    resolved_undo (r, &v->resolved[i]);
  if (!v->m)
    return;
  for (uint32_t i = 0; i < v->slots; i++)
    if (v->m->ports[i])
      {
        v->m->ports[i]->refs--;
        port_touch (r, v->m->ports[i]);
        v->m->ports[i] = NULL;
      }
  v->m->wire.body.buf = NULL;
  for (uint32_t i = 0; i < v->m->wire.regions_count; i++)
    v->m->wire.regions[i].buf = NULL;
  v->m->bytes = 0;
  message_free (r, v->m);
}

/* Returns whether the peer of S, which sends M to PORT, is known to have had the receive right.  */
static bool
was_home (const struct session *s, const struct port *port, const struct message *m)
{
  const struct export *e = port->homed ? export_find (port, s) : NULL;
  /* Only a former home node gets a spare, or knows the seal for a message by an old right.  */
  if (port->is_spare || (e && m->wire.used == WIRE_SEND_ONCE))
    return true;
  return e && (e->gave_port || key_equal (&port->identity.origin, &s->key));
}

/* Records that the message brings the receive right of PORT.  It replaces one that is in doubt.  */
static void
note_carrier (struct arrival *v, struct port *port)
{
  if (port->arriving)
    arrival_refuse (v->r, port);
  transit_end (v->r, port); /* wakes the frames at the old carrier */
  carrier_clear (v->r, port);
  carrier_set (v->r, port, v->dead ? v->dead : v->dest);
  carrier_charge (port, v->quota);
  port->brought_by = v->m;
}

/* Returns whether the message goes behind those in `out`, while its port arrives.  Only the
   port's queue must come first, and the receive right waits for it.  */
static bool
comes_later (struct arrival *v)
{
  if (!v->dest->arriving || v->dest->arriving == ARRIVING_HANDED
      || (v->head.homed && (v->export->gave_port || transit_brings_queue (v->export))))
    return export_comes_later (v->export);
  v->export->old_holder = true; /* its markers must not pass this message */
  return true;
}

/* Nothing is delivered until the receive right is in its place.  But our marker may be behind the
   peer's messages, so they must not use up its window.  */
static void
draw_queue (struct arrival *v)
{
  /* A queue that is too long to wait here would end the session.  That is worse than disorder.  */
  if (v->export->giving && !transit_in_doubt (v->dest)
      && !session_may_credit (v->r, v->s, v->m->backlog_bytes))
    route_end_arrival_flush (v->r, v->dest);
  else
    queue_credit_all (v->r, v->export);
}

static void
arrival_commit (struct arrival *v)
{
  struct rights *r = v->r;
  struct message *m = v->m;
  struct port *port = v->dest;

  for (uint32_t i = 0; i < v->slots; i++)
    {
      if (v->resolved[i].dead)
        message_slot (m, i)->reference = WIRE_DEAD;
      if (v->descs[i].kind == DESC_RECEIVE)
        note_carrier (v, m->ports[i]);
      resolved_commit (r, v->s, &v->descs[i], &v->resolved[i]);
    }
  note_post (r, v->taken);
  if (m->wire.body.buf)
    dr_buf_ref (v->frame);
  for (uint32_t i = 0; i < m->wire.regions_count; i++)
    if (m->wire.regions[i].buf)
      dr_buf_ref (v->frame);
  r->message_bytes += m->bytes;
  m->source = v->s->id;
  m->from = v->s->key;
  m->from_former_home = was_home (v->s, port, m);
  message_backlog_enter (r, v->s, m, v->descriptor_bytes);

  if (port->once)
    {
      port->used = true;
      export_returned (r, v->export, 1);
    }
  else
    {
      m->credit = true;
      v->export->waiting++;
      v->export->homed |= v->head.homed;
      m->later = comes_later (v);
      if (port_has_route (port))
        work_add (r, &v->export->work, EXPORT_MOVED);
    }
  port_touch (r, port);
  if (v->dead)
    {
      if (v->dead != port)
        queue_credit (r, port, m);
      message_bury (r, v->dead, m);
      return;
    }
  m->answer_bytes = reservation_bytes (r, m);
  queue_append (r, port, m);
  if (port->arriving == ARRIVING_FLUSH && transit_brings_queue (v->export))
    draw_queue (v);
}

enum dr_status
receive_message (struct rights *r, struct session *s, struct dr_buf *frame)
{
  struct arrival v = { .r = r, .s = s, .frame = frame };
  enum dr_status st;

  v.in = dr_in (frame->data, frame->bytes);
  if (!message_head_read (&v.in, &v.head)
      /* Each slot takes bytes in the frame, so a short frame cannot cost much memory.  */
      || v.head.rights + 2 * v.head.receives > frame->bytes / 2
      || v.head.regions > frame->bytes / 8)
    return DR_PEER_FAULT;
  st = allowed (&v);
  if (st)
    return st;
  v.slots = 1 + v.head.rights + 2 * v.head.receives;
  v.m = message_new (r, v.head.rights, v.head.regions, v.head.receives);
  v.descs = dr_alloc_array (&r->alloc, v.slots, sizeof *v.descs);
  v.resolved = dr_alloc_array (&r->alloc, v.slots, sizeof *v.resolved);
  if (!v.m || !v.descs || !v.resolved)
    st = DR_NO_MEMORY;
  else if (!read_descs (&v) || !read_contents (&v))
    st = DR_PEER_FAULT;
  else if (!(st = must_ask (&v)) && !(st = await_accepts (&v)))
    st = arrival_resolve (&v);
  if (st)
    arrival_undo (&v);
  else
    arrival_commit (&v);
  if (v.quota)
    quota_give_back (r, v.quota);
  dr_free_bytes (&r->alloc, v.descs, v.slots * sizeof *v.descs);
  dr_free_bytes (&r->alloc, v.resolved, v.slots * sizeof *v.resolved);
  return st;
}
