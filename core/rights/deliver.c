/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/deliver.h"

#include "core/rights/canary.h"
#include "core/rights/carriers.h"
#include "core/rights/claims.h"
#include "core/rights/ending.h"
#include "core/rights/exports.h"
#include "core/rights/proxy.h"
#include "core/rights/queue.h"
#include "core/rights/reservations.h"
#include "core/rights/spares.h"

/* --- Filling in names --------------------------------------------------------------- */

struct port *
deliver_unknown (struct message *m)
{
  for (uint32_t n = 0; n < m->slots; n++)
    {
      struct port *port = m->ports[m->next_slot];
      if (port && proxy_unknown (port))
        return port;
      if (++m->next_slot == m->slots)
        m->next_slot = 0;
    }
  return NULL;
}

static void
hand_over (struct rights *r, struct port *port)
{
  port->state = STATE_HOME;
  port->arriving = ARRIVING_HANDED;
  port->created = false;
  port->adopted = false;
  port->onces = 0;
  port->route = port->next_route = NULL;
  /* They ask former home nodes, whose routes lead back to us.  */
  claims_leave_port (port);
  exports_end_arrival (port);
  carrier_hand_over (r, port);
  work_add (r, &port->work, PORT_DELIVER | PORT_SPARES);
}

/* Counts a send right that a delivery makes from the proxy.  */
static void
make (struct rights *r, struct port *port)
{
  port->making++;
  proxy_made (r, port);
}

/* The delivery of such a right is over.  MADE: the kernel has made the right.  */
static void
make_done (struct rights *r, struct port *port, bool made)
{
  port->making--;
  if (!made)
    port->makes--;
  if (!made || (port->making == 0 && !port->armed))
    work_add (r, &port->work, PORT_ARM);
}

static void
fill_right (struct rights *r, struct wire_right *w, struct port *port)
{
  w->name = 0;
  w->proxy = 0;
  if (port->state == STATE_DEAD)
    {
      w->reference = WIRE_DEAD;
      return;
    }
  if (port->state == STATE_HOME && !(port->arriving && w->disposition == WIRE_RECEIVE))
    {
      w->reference = WIRE_LOCAL;
      w->name = port->name;
      if (port->once)
        dr_table_remove (&r->names, &port->by_name);
      return;
    }
  w->reference = WIRE_PROXY;
  w->proxy = port->proxy;
  if (w->disposition == WIRE_RECEIVE)
    hand_over (r, port);
  else if (w->disposition == WIRE_SEND)
    make (r, port);
}

void
deliver_fill (struct rights *r, struct message *m)
{
  for (uint32_t i = 0; i < 1 + m->wire.rights_count; i++)
    {
      const struct wire_right *w = message_slot (m, i);
      if (m->ports[i] && w->disposition == WIRE_RECEIVE && m->ports[i]->state == STATE_DEAD)
        message_drop_requests (r, m, w->receive);
    }
  for (uint32_t i = 0; i < m->slots; i++)
    if (m->ports[i])
      {
        struct wire_right *w = message_slot (m, i);
        /* The peer may have denied the senders that we know.  */
        if (w->disposition == WIRE_RECEIVE && m->ports[i]->makes > 0)
          m->wire.receives[w->receive].senders = true;
        fill_right (r, w, m->ports[i]);
        port_touch (r, m->ports[i]);
      }
}

void
deliver_ticket (struct rights *r, struct message *m, struct port *dest)
{
  m->ticket = ++r->last_ticket;
  m->dest = dest;
  dr_table_add (&r->tickets, &r->alloc, &m->by_ticket, dr_table_mix (m->ticket, 0));
}

/* --- The next delivery ------------------------------------------------------------------ */

static enum emitted
deliver_nothing (struct port *port)
{
  port->work.bits &= ~(uint32_t)PORT_DELIVER;
  return NOTHING;
}

/* Acts on a marker, after all earlier messages were delivered.  At home, or while the receive right
   arrives, it is answered.  Otherwise it follows them through the proxy.  */
static enum emitted
deliver_marker (struct rights *r, struct port *port, struct message *m, struct rights_action *a)
{
  if (port->state == STATE_HOME || port->arriving)
    {
      queue_remove (r, port, m);
      if (port->arriving == ARRIVING_REFILL && port->refill)
        port->refill--;
      list_append (&port->answers, &m->node);
      work_add (r, &port->work, PORT_ANSWER);
      port_touch (r, port);
      return NOTHING;
    }
  queue_remove (r, port, m);
  port->delivering = m;
  deliver_ticket (r, m, port);
  a->kind = RIGHTS_PROXY_MARK;
  a->proxy = port->proxy;
  a->cookie = m->ticket;
  return EMITTED;
}

/* A task can close a ring by a message to the proxy of an arriving port.  That message is destroyed
   only at the refill, because the arriving right may be forged.  */
static bool
closes_ring (const struct rights *r, const struct port *dest, struct message *m)
{
  for (uint32_t i = 0; i < m->slots && m->wire.receives_count; i++)
    if (m->ports[i] && message_slot (m, i)->disposition == WIRE_RECEIVE
        && carrier_would_ring (r, m->ports[i], dest))
      return true;
  return false;
}

static enum emitted
deliver_one (struct rights *r, struct port *port, struct message *m, struct rights_action *a)
{
  bool is_ring = closes_ring (r, port, m);
  bool by_old_right = !port->once && m->wire.used == WIRE_SEND_ONCE && !is_ring;

  queue_remove (r, port, m);
  deliver_fill (r, m);
  port->delivering = m;
  deliver_ticket (r, m, port);
  a->kind = RIGHTS_DELIVER;
  a->ticket = m->ticket;
  a->message = &m->wire;
  a->source = m->source;
  if (!CANARY (SENDER) || session_find (r, m->source))
    a->key = m->from;
  a->from_former_home = m->from_former_home;
  a->handle = port->handle;
  a->to.disposition = port->once ? WIRE_SEND_ONCE : WIRE_SEND;
  a->always = port->is_spare;
  m->always = port->state == STATE_PROXY && port->arriving;
  if (port->state == STATE_DEAD || is_ring)
    a->to.reference = WIRE_DEAD;
  else if (port->state == STATE_HOME)
    {
      a->to.reference = WIRE_LOCAL;
      a->to.name = port->name;
      if (port->once)
        dr_table_remove (&r->names, &port->by_name);
    }
  else
    {
      a->to.reference = WIRE_PROXY;
      a->to.proxy = port->proxy;
      a->always = m->always;
    }
  if (by_old_right)
    spares_deliver (r, port, a);
  m->wire.used = a->to.disposition;
  if (a->to.reference == WIRE_PROXY && !m->always)
    {
      m->relay_proxy = port->proxy;
      m->relay_once = a->always;
      if (!m->relay_once)
        make (r, port);
    }
  return EMITTED;
}

/* Returns whether M, from the peer of S, has its receive rights ready and room for its answer.  */
static bool
is_ready (struct session *s, const struct message *m)
{
  return queue_receives_ready (m) && reservation_admits (s, m);
}

static bool
source_rests (const struct rights *r, uint64_t source)
{
  const struct session *s = session_find (r, source);
  return s ? s->rests : r->sessionless_rest;
}

void
rights_rest (struct rights *r, uint64_t source)
{
  struct session *s = session_find (r, source);
  if (s)
    s->rests = true;
  else
    r->sessionless_rest = true;
}

void
rights_end_rest (struct rights *r)
{
  r->sessionless_rest = false;
  LIST_EACH (s, &r->sessions, struct session, node)
    s->rests = false;
  port_wake_waiting (r);
}

/* Returns the first message that may be delivered, or NULL.  A peer's requests wait if it does not
   read what we send to it, and behind a request that is not ready.  Requests of other peers pass,
   because they must not need this peer.  */
static struct message *
first_due (struct rights *r, struct port *port)
{
  bool passing = !port->once && !port->arriving;
  uint64_t search = ++r->last_search;
  LIST_EACH (m, &port->in, struct message, node)
    {
      struct session *s = passing && m->backlog_of ? session_find (r, m->backlog_of) : NULL;
      if (!s)
        return !source_rests (r, m->source) && queue_receives_ready (m) ? m : NULL;
      bool rests = m->source ? s->rests : r->sessionless_rest; /* message_bury clears the source */
      if ((s->blocked && port->state != STATE_DEAD) || rests || s->unready_in == search)
        continue;
      if (is_ready (s, m))
        return m;
      if (CANARY (LINE) && !queue_receives_ready (m))
        return NULL;
      s->unready_in = search;
    }
  return NULL;
}

/* Asks for the proxy of UNKNOWN, which the message M to PORT needs.  */
static enum emitted
prepare (struct rights *r, struct port *port, struct message *m, struct port *unknown,
         struct rights_action *a)
{
  port->preparing = m;
  proxy_create (r, unknown, a);
  a->source = m->source;
  return EMITTED;
}

enum emitted
deliver_emit (struct rights *r, struct port *port, struct rights_action *a)
{
  if (port->delivering)
    return deliver_nothing (port);
  if (list_empty (&port->in)
      || (port->state == STATE_PROXY && port->arriving
          && !(port->arriving == ARRIVING_REFILL && port->refill)))
    return deliver_nothing (port);
  /* A message can need thousands of proxies, so the queue is not searched again for each.  */
  struct port *unknown = port->preparing ? deliver_unknown (port->preparing) : NULL;
  if (unknown && !source_rests (r, port->preparing->source))
    return prepare (r, port, port->preparing, unknown, a);
  port->preparing = NULL;
  struct message *m = first_due (r, port);
  if (!m)
    {
      list_remove (&port->waiting);
      list_append (&r->waiting, &port->waiting);
      return deliver_nothing (port);
    }
  unknown = proxy_unknown (port) ? port : deliver_unknown (m);
  if (unknown)
    return prepare (r, port, m, unknown, a);
  if (m->kind == MESSAGE_MARKER)
    return deliver_marker (r, port, m, a);
  return reservation_make (r, m) ? deliver_one (r, port, m, a) : NO_MEMORY;
}

/* --- Delivered ------------------------------------------------------------------------------- */

/* Returns whether M went into a port whose receive right still waits here.  */
static bool
is_refill (const struct message *m)
{
  return m->always && m->dest->arriving == ARRIVING_REFILL;
}

static void
slot_done (struct rights *r, struct message *m, uint32_t slot, bool made)
{
  struct wire_right *w = message_slot (m, slot);
  struct port *port = m->ports[slot];

  if (!port)
    return;
  m->ports[slot] = NULL;
  port->refs--;
  port_touch (r, port);
  if (w->disposition == WIRE_RECEIVE)
    {
      if (port->arriving == ARRIVING_HANDED)
        {
          port->arriving = ARRIVING_NOT;
          dr_table_remove (&r->proxies, &port->by_proxy);
          work_add (r, &port->work, PORT_DELIVER); /* messages may pass each other now */
        }
      if (made && is_refill (m))
        list_append_all (&m->dest->refilled, &port->refilled);
      else
        queue_end_refilled (r, port);
      return;
    }
  if (w->disposition == WIRE_SEND_ONCE)
    {
      if (w->reference == WIRE_LOCAL)
        {
          port->urefs = 0;
          port_end (r, port);
        }
      else if (!made || w->reference == WIRE_DEAD)
        port_once_unused (r, port);
      else
        port->given = true;
      return;
    }
  /* After a proxy was handed over, the port may have another proxy.  */
  if (w->reference != WIRE_PROXY || w->proxy != port->proxy)
    return;
  make_done (r, port, made);
}

static void
dest_done (struct rights *r, struct port *port, struct message *m, bool made)
{
  port->delivering = NULL;
  if (m->relay_proxy && m->relay_proxy == port->proxy)
    {
      if (!m->relay_once)
        make_done (r, port, made);
      else if (!made && port->onces)
        port->onces--;
    }
  if (port->once)
    {
      port->urefs = 0;
      port_end (r, port);
    }
  if (m->always && port->refill)
    port->refill--;
  queue_credit (r, port, m);
  if (!list_empty (&port->in))
    work_add (r, &port->work, PORT_DELIVER);
  port_touch (r, port);
}

struct message *
deliver_find (struct rights *r, uint64_t ticket)
{
  struct dr_entry *n = dr_table_find (&r->tickets, dr_table_mix (ticket, 0));
  for (; n; n = dr_table_more (n))
    {
      struct message *m = CONTAINER (n, struct message, by_ticket);
      if (m->ticket == ticket)
        return m;
    }
  return NULL;
}

void
deliver_done (struct rights *r, uint64_t ticket, enum rights_result result)
{
  struct message *m = deliver_find (r, ticket);
  if (!m)
    return;
  dr_table_remove (&r->tickets, &m->by_ticket);
  dr_assert (m->kind == MESSAGE_PLAIN);
  bool made = result == RIGHTS_DELIVERED;
  /* The notification requests of a receive right were made in any case: the kernel uses them when
     it destroys the port.  */
  for (uint32_t i = 0; i < m->slots; i++)
    slot_done (r, m, i, made || i > m->wire.rights_count);
  if (m->dest)
    dest_done (r, m->dest, m, made);
  if (made && m->backlog_of && is_refill (m))
    queue_keep_refilled (m->dest, m);
  else
    message_free (r, m);
}

void
deliver_marked (struct rights *r, struct port *port, uint64_t cookie)
{
  if (!port->delivering || port->delivering->kind != MESSAGE_MARKER
      || port->delivering->ticket != cookie)
    return;
  struct message *m = port->delivering;
  dr_table_remove (&r->tickets, &m->by_ticket);
  port->delivering = NULL;
  if (port->state == STATE_DEAD)
    message_doom (r, m);
  else
    {
      list_append (&port->out, &m->node);
      port->out_count++;
      work_add (r, &port->work, PORT_TRANSMIT | PORT_DELIVER);
    }
  port_touch (r, port);
}
