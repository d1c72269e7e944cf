/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/descriptors.h"

#include "core/rights/canary.h"
#include "core/rights/ending.h"
#include "core/rights/names.h"
#include "core/rights/transit.h"

/* --- From a peer ------------------------------------------------------------------------ */

enum dr_status
desc_resolve_name (struct rights *r, struct session *s, uint64_t handle,
                   const struct identity *identity, bool once, struct resolved *v)
{
  struct import *i = import_find (r, s, handle);
  struct port *port;

  memset (v, 0, sizeof *v);
  if (handle == 0)
    return DR_PEER_FAULT;
  if (i && i->tombstone)
    {
      v->import = i;
      v->dead = true;
      i->once = once;
      return DR_OK;
    }
  /* A send-once right has a handle of its own.  No hand-off can need that handle already.  */
  if (i && (once || i->once) && i->pins)
    return DR_PEER_FAULT;
  if (i && i->port && i->port->state != STATE_DEAD)
    {
      if (once || i->once)
        return DR_PEER_FAULT;
      v->import = i;
      v->port = i->port;
      return DR_OK;
    }
  port = once || CANARY (NAME) ? NULL : port_by_identity (r, identity);
  if (!port)
    port = port_make (r, identity, STATE_PROXY, once);
  if (!port)
    return DR_NO_MEMORY;
  enum dr_status st = import_for (r, s, handle, port, &i);
  if (st)
    return st;
  v->import = i;
  v->port = port;
  return DR_OK;
}

static enum dr_status
resolve_mine (struct rights *r, struct session *s, const struct desc *d, struct resolved *v)
{
  struct identity identity = d->identity;
  if (d->kind == DESC_MINE)
    {
      identity.origin = s->key;
      identity.serial = d->handle;
    }
  return desc_resolve_name (r, s, d->handle, &identity, d->disposition == WIRE_SEND_ONCE, v);
}

static enum dr_status
resolve_yours (struct rights *r, struct session *s, const struct desc *d, struct resolved *v)
{
  struct port *port = port_by_handle (r, d->handle);
  struct export *e = port ? export_find (port, s) : NULL;

  if (!e || e->count == 0 || port->once)
    return DR_PEER_FAULT;
  if (port->state == STATE_DEAD)
    v->dead = true;
  else
    v->port = port;
  return DR_OK;
}

/* Returns our own port if the answer to C is a relay's name for it, else NULL.  The peer of S has
   passed that name on.  It gets no more than a hand-off by the relay could have given it.  */
static struct port *
behind_relay (const struct rights *r, const struct session *s, const struct claim *c)
{
  const struct session *relay = c->import->session;
  struct port *port = port_by_handle (r, c->own_handle);
  const struct export *e = port ? export_find (port, relay) : NULL;

  return e && e->count && !port->once && session_may_hand_off (relay, s) ? port : NULL;
}

/* A message is decoded only when all its claims are answered.  A right has no claim if the peer has
   too many.  That is no fault, because a third node can keep the peer's frames waiting.  */
static enum dr_status
resolve_other (struct rights *r, struct session *s, const struct desc *d, struct resolved *v)
{
  v->claim = claim_find (r, &s->key, d->handoff);
  if (!v->claim)
    {
      v->dead = true;
      v->note = note_new (r, s->id, 0, &(struct frame){ .type = FRAME_DONE, .id = d->handoff });
      return v->note ? DR_OK : DR_NO_MEMORY;
    }
  dr_assert (v->claim->state == CLAIM_ENDED);
  if (v->claim->import && !(v->port = behind_relay (r, s, v->claim)))
    v->port = v->claim->import->port;
  if (v->port && v->port->state == STATE_DEAD)
    v->port = NULL;
  v->dead = !v->port;
  return DR_OK;
}

static bool
may_have_receive_right (const struct session *s, const struct port *port)
{
  if (port->state == STATE_HOME)
    return false;
  if (port->arriving)
    return transit_in_doubt (port) && port->route->session == s;
  return !port->leaving || port->leaving_to == s->id;
}

/* A liar can search for two secrets that give one node the same seal.  An honest peer takes them
   for two ports, and may pass both on.  */
static bool
has_other_secret (const struct port *port, const struct desc *d)
{
  return port->homed && memcmp (&port->secret, &d->secret, sizeof d->secret) != 0;
}

struct identity
desc_receive_identity (const struct rights *r, const struct desc *d)
{
  struct identity identity = d->identity;
  identity.seal = name_seal (r, &d->secret, &r->config.key);
  return identity;
}

/* Takes the reference that comes with a receive right.  If we have no route yet, our marker goes to
   HANDLE, and comes back behind the port's queue.  */
static enum dr_status
resolve_old_home (struct rights *r, struct session *s, uint64_t handle, struct port *port,
                  struct resolved *v)
{
  const struct import *i = import_find (r, s, handle);
  if (handle == 0 || (i && i->once))
    return DR_PEER_FAULT;
  return import_accept (r, s, handle, port, &v->import);
}

/* Returns the port that the peer has named as one of its own by HANDLE, or NULL.  A relay does so
   until the receive right tells it the port's true IDENTITY.  That must not make the port look like
   one of ours; see port_make.  */
static struct port *
named_by_relay (const struct rights *r, const struct session *s, uint64_t handle,
                const struct identity *identity)
{
  const struct import *i = import_find (r, s, handle);
  struct port *port = i ? i->port : NULL;

  if (!port || port->state != STATE_PROXY || port->homed || port->once || port->route != i
      || port->next_route || identity_is_of (identity, &r->config.key, port->handle))
    return NULL;
  return identity_is_of (&port->identity, &s->key, handle) ? port : NULL;
}

static enum dr_status
resolve_receive (struct rights *r, struct session *s, const struct desc *d, struct resolved *v)
{
  struct identity identity = desc_receive_identity (r, d);
  struct port *port = port_by_identity (r, &identity);

  if (!port && d->senders && (port = named_by_relay (r, s, d->handle, &identity)))
    port_set_identity (r, port, &identity);
  if (port && port->resolving && !has_other_secret (port, d))
    return DR_PEER_FAULT;
  /* Third nodes can make the peer hold too many of our ports, so that is not its fault.  */
  bool has_room = exports_have_room (r, s, false);
  /* A second receive right arrives dead.  The peer may have got it from a forger.  */
  bool is_dead = port && (has_other_secret (port, d) || !may_have_receive_right (s, port));
  is_dead |= !has_room && !(port && export_find (port, s));
  if (!port || is_dead)
    port = port_make (r, &identity, STATE_PROXY, false);
  if (!port)
    return DR_NO_MEMORY;
  if (is_dead)
    port_end (r, port);
  port->secret = d->secret;
  port->homed = true;
  enum dr_status st = is_dead && !has_room ? DR_OK : export_ensure (r, port, s, &v->export);
  port_touch (r, port);
  if (!st && d->senders)
    st = resolve_old_home (r, s, d->handle, is_dead ? NULL : port, v);
  if (st)
    return st;
  struct frame f = { .type = FRAME_ACCEPT,
                     .handle = v->export ? port->handle : 0,
                     .identity = port_identity_for (r, port, &s->key) };
  v->note = note_new (r, s->id, 0, &f);
  if (!v->note)
    return DR_NO_MEMORY;
  port->resolving = v->export != NULL;
  v->port = port;
  return DR_OK;
}

enum dr_status
desc_resolve (struct rights *r, struct session *s, const struct desc *d, struct resolved *v)
{
  memset (v, 0, sizeof *v);
  switch (d->kind)
    {
    case DESC_MINE:
    case DESC_MINE_FOREIGN:
      return resolve_mine (r, s, d, v);
    case DESC_YOURS:
      return resolve_yours (r, s, d, v);
    case DESC_OTHER:
      return resolve_other (r, s, d, v);
    case DESC_RECEIVE:
      return resolve_receive (r, s, d, v);
    default:
      v->dead = d->kind == DESC_DEAD;
      return DR_OK;
    }
}

void
resolved_undo (struct rights *r, struct resolved *v)
{
  note_drop (r, v->note);
  if (v->port)
    {
      if (v->export)
        v->port->resolving = false;
      port_touch (r, v->port);
    }
  memset (v, 0, sizeof *v);
}

void
resolved_commit (struct rights *r, struct session *s, const struct desc *d, struct resolved *v)
{
  if (v->import)
    import_named (r, v->import);
  if (v->export)
    {
      v->export->count++;
      v->export->gave_port = v->export->giving = true;
      v->port->resolving = false;
      v->port->onces_arriving = d->send_onces;
      if (v->port->state == STATE_DEAD)
        work_add (r, &v->export->work, EXPORT_DEAD);
      else
        transit_arrive (r, v->port);
    }
  if (v->claim)
    claim_take (r, v->claim);
  note_post (r, v->note);
}

/* --- To a peer -------------------------------------------------------------------------- */

/* Returns whether peers must know the port by a name of ours.  A port that is leaving has no other
   name yet, and may leave in the same message that names it.  Peers hold it from this node, and are
   told to move on when it has arrived.  */
static bool
ours_to_name (const struct port *port)
{
  return port->state == STATE_HOME || port->arriving || port->leaving;
}

/* Returns whether the peer holds the port from us because it cannot reach the home node.  Then the
   port keeps that name: a hand-off could give it a second one.  */
static bool
relay_for (const struct port *port, const struct session *s)
{
  const struct export *e = export_find (port, s);
  return e && e->count && e->moved == MOVED_RELAY;
}

enum dr_status
offer_ensure (struct rights *r, struct session *s, struct message *m, uint32_t slot, bool relays,
              struct offer *o)
{
  const struct wire_right *w = message_slot (m, slot);
  struct port *port = m->ports[slot];

  memset (o, 0, sizeof *o);
  if (!port || port->state == STATE_DEAD)
    return DR_OK;
  if (w->disposition == WIRE_RECEIVE)
    return m->wire.receives[w->receive].senders ? export_ensure (r, port, s, &o->export) : DR_OK;
  if (ours_to_name (port))
    return export_ensure (r, port, s, &o->export);
  if ((o->pin = import_of (port, s)))
    return DR_OK;
  if (relay_for (port, s))
    return export_ensure (r, port, s, &o->export);
  if (!port_has_route (port))
    return DR_AGAIN;
  if (relays)
    return export_ensure (r, port, s, &o->export);
  o->handoff = handoff_new (r, s, port->next_route ? port->next_route : port->route);
  return o->handoff ? DR_OK : DR_NO_MEMORY;
}

void
offer_undo (struct rights *r, struct offer *o)
{
  /* A new export without references is freed at the end of the event.  */
  if (o->export)
    port_touch (r, o->export->port);
  if (o->handoff)
    handoff_undo (r, o->handoff);
}

static void
describe_receive (struct rights *r, struct session *s, const struct message *m, uint32_t state,
                  struct port *port, struct desc *d)
{
  d->kind = DESC_RECEIVE;
  d->identity = port->identity;
  d->secret = port->secret;
  d->handle = port->handle;
  d->senders = m->wire.receives[state].senders;
  d->send_onces = port->onces_arriving;
  d->queue_limit = m->wire.receives[state].queue_limit;
  transit_send (r, port, s);
}

void
offer_commit (struct rights *r, struct session *s, struct message *m, uint32_t slot,
              struct offer *o, struct desc *d)
{
  const struct wire_right *w = message_slot (m, slot);
  struct port *port = m->ports[slot];

  memset (d, 0, sizeof *d);
  d->disposition = w->disposition;
  if (!port)
    {
      d->kind = w->reference == WIRE_NULL     ? DESC_NULL
                : w->reference == WIRE_ITSELF ? DESC_ITSELF
                                              : DESC_DEAD;
      return;
    }
  m->ports[slot] = NULL;
  port->refs--;
  port_touch (r, port);
  if (o->export)
    o->export->count++;
  if (port->state == STATE_DEAD)
    d->kind = DESC_DEAD;
  else if (w->disposition == WIRE_RECEIVE)
    describe_receive (r, s, m, w->receive, port, d);
  else if (o->export)
    {
      if (!ours_to_name (port))
        o->export->moved = MOVED_RELAY;
      d->handle = port->handle;
      if (!port->once)
        d->identity = port_identity_for (r, port, &s->key);
      d->kind = port->once
                        || (key_equal (&d->identity.origin, &r->config.key)
                            && d->identity.serial == port->handle)
                    ? DESC_MINE
                    : DESC_MINE_FOREIGN;
    }
  else if (o->pin)
    {
      d->kind = DESC_YOURS;
      d->handle = o->pin->handle;
    }
  else
    {
      d->kind = DESC_OTHER;
      d->at = session_location (o->handoff->import->session, s);
      d->handoff = o->handoff->id;
    }
}
