/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/transmit.h"

#include "core/rights/carriers.h"
#include "core/rights/descriptors.h"
#include "core/rights/ending.h"
#include "core/rights/proxy.h"
#include "core/rights/reservations.h"
#include "core/rights/route.h"
#include "core/rights/transit.h"

#define NOTIFY_SEND_ONCE 71 /* MACH_NOTIFY_SEND_ONCE */

/* --- From the kernel ------------------------------------------------------------- */

static bool
right_makes_sense (struct rights *r, const struct wire_right *w)
{
  struct port *port;
  switch (w->reference)
    {
    case WIRE_PROXY:
      return w->disposition == WIRE_SEND;
    case WIRE_ITSELF:
    case WIRE_LOCAL:
      port = port_by_name (r, w->name);
      if (w->disposition == WIRE_SEND_ONCE)
        return !port;
      if (port && port->once)
        return false;
      return w->disposition != WIRE_RECEIVE || !port
             || (port->state == STATE_HOME && !port->leaving);
    default:
      return true;
    }
}

static enum dr_status
intern_right (struct rights *r, struct message *m, uint32_t slot)
{
  struct wire_right *w = message_slot (m, slot);
  struct port *port = NULL;

  if (w->reference == WIRE_PROXY)
    {
      port = port_by_proxy (r, w->proxy);
      if (!port || port->state == STATE_DEAD || port->once || port->is_remnant)
        {
          w->reference = WIRE_DEAD;
          port = NULL;
        }
    }
  else if (w->reference == WIRE_LOCAL || w->reference == WIRE_ITSELF)
    {
      port = port_by_name (r, w->name);
      if (!port)
        {
          port = port_make (r, NULL, STATE_HOME, w->disposition == WIRE_SEND_ONCE);
          if (!port)
            return DR_NO_MEMORY;
          port_set_name (r, port, w->name);
        }
    }
  message_set (m, slot, port);
  return DR_OK;
}

/* Takes over a receive right.  Its notification requests to the port itself and its spares are made
   again on the other node.  Here their send-once rights are destroyed, and the kernel notifies the
   port of each.  */
static void
own_receive (struct rights *r, struct port *port, const struct wire_receive *state)
{
  transit_leave (r, port);
  port->onces_elsewhere = port_drop_spares (r, port);
  port->unmade = wire_requests_to_itself (state) + port->onces_elsewhere;
  port->onces = state->send_onces > port->unmade ? state->send_onces - port->unmade : 0;
  if (port->onces_arriving != ONCES_TOO_MANY)
    port->onces_arriving = port->onces + port->onces_elsewhere;
}

/* Takes over the right in SLOT of a message to DEST, after everything that can fail.  */
static void
own_right (struct rights *r, struct port *dest, struct message *m, uint32_t slot)
{
  struct wire_right *w = message_slot (m, slot);
  struct port *port = m->ports[slot];

  if (port && w->reference == WIRE_ITSELF)
    {
      m->ports[slot] = NULL;
      port->refs--;
      port->urefs++;
      port_once_unused (r, port);
      return;
    }
  if (!port || w->reference != WIRE_LOCAL)
    return;
  if (w->disposition != WIRE_RECEIVE)
    {
      if (port->urefs == 0 && port->state == STATE_HOME)
        work_add (r, &port->work, PORT_WATCH);
      if (port->state == STATE_HOME && !port->once)
        port_note_message (r, port, m->wire.id);
      port->urefs++;
    }
  else
    {
      own_receive (r, port, &m->wire.receives[w->receive]);
      carrier_set_unchecked (r, port, dest);
      port->nested = dest->adopted;
    }
  port_touch (r, port);
}

/* Returns a body in which names and addresses may be zeroed: the message's own if nobody else uses
   it, else a copy.  NULL: there is none, or no memory.  */
static struct dr_buf *
neutral_body (struct rights *r, const struct wire_message *w, size_t *offset)
{
  struct dr_buf *buf = w->body.buf;
  *offset = w->body.offset;
  if (!buf || !w->complex)
    return buf ? dr_buf_ref (buf) : NULL;
  if (buf->refs == 1)
    return dr_buf_ref (buf);
  buf = dr_buf_new (&r->alloc, w->body.bytes);
  if (buf)
    memcpy (buf->data, dr_slice_data (&w->body), w->body.bytes);
  *offset = 0;
  return buf;
}

static void
give_up (struct rights *r, struct message *m)
{
  for (uint32_t i = 0; i < m->slots; i++)
    if (m->ports[i])
      {
        struct port *port = m->ports[i];
        m->ports[i] = NULL;
        port->refs--;
        port_touch (r, port);
      }
  m->wire.body.buf = NULL;
  for (uint32_t i = 0; i < m->wire.regions_count; i++)
    m->wire.regions[i].buf = NULL;
  message_free (r, m);
}

static uint64_t
wire_bytes (const struct wire_message *w)
{
  uint64_t bytes = w->body.bytes;
  for (uint32_t i = 0; i < w->regions_count; i++)
    bytes += w->regions[i].bytes;
  return bytes;
}

static bool
sensible (struct rights *r, const struct wire_message *w, uint64_t *bytes)
{
  if (wire_check (w))
    return false;
  *bytes = wire_bytes (w);
  if (*bytes > r->config.message_bytes_max || !right_makes_sense (r, &w->reply)
      || w->reply.disposition == WIRE_RECEIVE)
    return false;
  for (uint32_t i = 0; i < w->rights_count; i++)
    if (!right_makes_sense (r, &w->rights[i]))
      return false;
  for (uint32_t i = 0; i < w->receives_count; i++)
    if (!right_makes_sense (r, &w->receives[i].no_senders)
        || !right_makes_sense (r, &w->receives[i].port_destroyed))
      return false;
  return true;
}

static struct message *
message_copy (struct rights *r, const struct wire_message *w)
{
  struct message *m = message_new (r, w->rights_count, w->regions_count, w->receives_count);
  if (!m)
    return NULL;
  struct wire_message arrays = m->wire;
  m->wire = *w;
  m->wire.rights = arrays.rights;
  m->wire.regions = arrays.regions;
  m->wire.receives = arrays.receives;
  if (w->rights_count)
    memcpy (arrays.rights, w->rights, w->rights_count * sizeof *w->rights);
  if (w->regions_count)
    memcpy (arrays.regions, w->regions, w->regions_count * sizeof *w->regions);
  if (w->receives_count)
    memcpy (arrays.receives, w->receives, w->receives_count * sizeof *w->receives);
  return m;
}

/* Counts M against the peer that has asked for it.  A local request is not counted, or a program
   could end the session.  Any other message may be a notice that the peer has ordered.  It counts
   if its port lacks a credit.  Still it takes hundreds of full ports to exceed a budget.  */
static void
charge_peer (struct rights *r, const struct port *port, struct message *m)
{
  bool answer = proxy_gets_answers (port);
  struct session *s = port->route ? port->route->session
                      : answer    ? session_find (r, port->asker)
                                  : NULL;

  if (!s)
    return;
  if (answer || port->once)
    m->charged_bytes = m->bytes;
  else if (m->wire.reply.reference == WIRE_NULL && port->route->unacked)
    m->charged_bytes = NOTICE_BYTES;
  else
    return;
  m->asked_by = s->id;
  s->answer_bytes += m->charged_bytes;
}

enum dr_status
transmit_message (struct rights *r, uint32_t proxy, const struct wire_message *w)
{
  struct port *port = port_by_proxy (r, proxy);
  uint64_t bytes;
  size_t offset;

  if (!port || port->state != STATE_PROXY || port->used)
    return DR_SESSION_OVER;
  if (port->unmade && w->used == WIRE_SEND_ONCE && w->id == NOTIFY_SEND_ONCE && !w->rights_count
      && w->reply.reference == WIRE_NULL)
    {
      /* The notification for a right that we destroyed; see own_receive.  */
      port->unmade--;
      if (w->body.buf)
        dr_buf_drop (w->body.buf);
      for (uint32_t i = 0; i < w->regions_count; i++)
        if (w->regions[i].buf)
          dr_buf_drop (w->regions[i].buf);
      port_touch (r, port);
      return DR_OK;
    }
  if (!sensible (r, w, &bytes) || (port->route && bytes > port->route->session->message_bytes_max))
    return DR_INVALID;
  struct message *m = message_copy (r, w);
  if (!m)
    return DR_NO_MEMORY;
  for (uint32_t i = 0; i < m->slots; i++)
    if (intern_right (r, m, i))
      {
        give_up (r, m);
        return DR_NO_MEMORY;
      }
  struct dr_buf *body = neutral_body (r, w, &offset);
  if (w->body.buf && !body)
    {
      give_up (r, m);
      return DR_NO_MEMORY;
    }

  if (body)
    wire_neutral (body->data + offset, w->body.bytes, w->complex);
  /* The engine keeps the reference that came with the message, or that of the copy.  */
  if (w->body.buf)
    dr_buf_drop (w->body.buf);
  m->wire.body = (struct dr_slice){ body, offset, w->body.bytes };
  m->bytes = message_cost (m, bytes);
  r->message_bytes += m->bytes;
  m->leaving_bytes = (uint32_t)message_cost (m, w->body.bytes);
  r->leaving_bytes += m->leaving_bytes;
  charge_peer (r, port, m);
  reservation_answered (port);
  for (uint32_t i = 0; i < m->slots; i++)
    own_right (r, port, m, i);
  port->used = port->once;
  if (port->onces && w->used == WIRE_SEND_ONCE)
    port->onces--;
  list_append (&port->out, &m->node);
  port->out_count++;
  work_add (r, &port->work, PORT_TRANSMIT);
  port_touch (r, port);
  return DR_OK;
}

/* --- To the peer --------------------------------------------------------------------- */

struct parcel /* a message that is being prepared */
{
  struct offer *offers;
  struct taken *taken;
  uint32_t pins; /* rights that return to the peer */
  struct dr_buf *head;
  struct dr_slice *slices;
};

static size_t
slices_needed (const struct message *m)
{
  return 2 + m->wire.regions_count;
}

/* Returns whether we relay the ports that M names.  The holders of DEST never get a shorter route
   unless its receive right has been here.  */
static bool
relays_rights (const struct rights *r, const struct port *dest, const struct message *m)
{
  return !dest->homed && !list_empty (&dest->exports) && r->config.needs_one_route
         && r->config.needs_one_route (m->wire.id);
}

static enum dr_status
parcel_offers (struct rights *r, const struct port *dest, struct message *m, struct parcel *p)
{
  struct session *s = dest->route->session;
  bool relays = relays_rights (r, dest, m);
  bool enough = session_passes_enough (r, s), passes = false;
  p->offers = dr_alloc_array (&r->alloc, m->slots, sizeof *p->offers);
  if (!p->offers)
    return DR_NO_MEMORY;
  for (uint32_t i = 0; i < m->slots; i++)
    {
      enum dr_status st = offer_ensure (r, s, m, i, relays, &p->offers[i]);
      if (st)
        return st;
      p->pins += p->offers[i].pin != NULL;
      passes |= p->offers[i].pin || p->offers[i].handoff
                || (m->ports[i] && message_slot (m, i)->disposition == WIRE_RECEIVE);
    }
  return enough && passes ? DR_LIMIT : DR_OK;
}

_Static_assert (MESSAGE_HEAD_BYTES_MAX
                        + (1 + WIRE_RIGHTS_MAX + 2 * WIRE_RECEIVES_MAX) * DESC_BYTES_MAX
                        + WIRE_REGIONS_MAX * 8 + 8
                    <= RIGHTS_HEAD_BYTES_MAX,
                "as the link is told");

static enum dr_status
parcel_memory (struct rights *r, struct message *m, struct parcel *p)
{
  size_t head = MESSAGE_HEAD_BYTES_MAX + (size_t)m->slots * DESC_BYTES_MAX
                + (size_t)m->wire.regions_count * 8 + 8;
  if (p->pins)
    {
      p->taken = record_new (r, sizeof *p->taken + p->pins * sizeof (struct import *));
      if (!p->taken)
        return DR_NO_MEMORY;
    }
  p->head = dr_buf_new (&r->alloc, head);
  if (!p->head)
    return DR_NO_MEMORY;
  if (slices_needed (m) > r->slices_capacity)
    {
      p->slices = dr_alloc_array (&r->alloc, slices_needed (m), sizeof *p->slices);
      if (!p->slices)
        return DR_NO_MEMORY;
    }
  return DR_OK;
}

static void
parcel_undo (struct rights *r, struct message *m, struct parcel *p)
{
  if (p->offers)
    for (uint32_t i = 0; i < m->slots; i++)
      offer_undo (r, &p->offers[i]);
  dr_free_bytes (&r->alloc, p->offers, m->slots * sizeof *p->offers);
  dr_free_bytes (&r->alloc, p->taken, sizeof *p->taken + p->pins * sizeof (struct import *));
  dr_buf_drop (p->head);
}

static void
parcel_pin (struct rights *r, struct session *s, struct message *m, struct parcel *p)
{
  struct taken *t = p->taken;
  if (!t)
    return;
  for (uint32_t i = 0; i < m->slots; i++)
    if (p->offers[i].pin)
      {
        p->offers[i].pin->pins++;
        t->imports[t->count++] = p->offers[i].pin;
      }
  taken_add (r, s, t);
}

/* Returns the number of bytes used in the head.  */
static size_t
parcel_write (struct rights *r, struct session *s, struct import *route, struct message *m,
              struct parcel *p)
{
  struct dr_out out = dr_out (p->head->data, p->head->bytes);
  struct message_head head = { .complex = m->wire.complex,
                               .homed = route->port->homed,
                               .id = m->wire.id,
                               .handle = route->handle,
                               .ticket = p->taken ? p->taken->id : 0,
                               .body_bytes = (uint32_t)m->wire.body.bytes,
                               .rights = m->wire.rights_count,
                               .regions = m->wire.regions_count,
                               .receives = m->wire.receives_count };
  head.once = route->port->adopted && m->wire.used == WIRE_SEND_ONCE;
  if (head.once)
    head.seal = port_identity_for (r, route->port, &s->key).seal;
  message_head_write (&out, &head);
  for (uint32_t i = 0; i < m->slots; i++)
    {
      struct desc d;
      offer_commit (r, s, m, i, &p->offers[i], &d);
      desc_write (&out, &d);
    }
  for (uint32_t i = 0; i < m->wire.regions_count; i++)
    dr_out_u64 (&out, m->wire.regions[i].bytes);
  while ((size_t)(out.at - p->head->data) % 8)
    dr_out_u8 (&out, 0);
  dr_assert (!out.bad);
  return (size_t)(out.at - p->head->data);
}

/* Passes the message's references to its buffers to the driver.  */
static void
parcel_post (struct rights *r, struct message *m, struct rights_action *a, struct dr_buf *head,
             size_t used)
{
  uint32_t n = 0;
  r->slices[n++] = (struct dr_slice){ head, 0, used };
  if (m->wire.body.bytes)
    {
      r->slices[n++] = m->wire.body;
      m->wire.body.buf = NULL;
    }
  for (uint32_t i = 0; i < m->wire.regions_count; i++)
    if (m->wire.regions[i].bytes)
      {
        r->slices[n++] = m->wire.regions[i];
        m->wire.regions[i].buf = NULL;
      }
  a->slices = r->slices;
  a->slices_count = n;
}

static void
take_slices (struct rights *r, struct message *m, struct dr_slice *slices)
{
  if (!slices)
    return;
  dr_free_bytes (&r->alloc, r->slices, r->slices_capacity * sizeof *r->slices);
  r->slices = slices;
  r->slices_capacity = slices_needed (m);
}

static enum emitted
send_marker (struct rights *r, struct port *port, struct message *m, struct rights_action *a)
{
  struct frame f = { .type = FRAME_FLUSH,
                     .handle = port->route->handle,
                     .count = r->last_id + 1,
                     .seal = m->marker_seal,
                     .id = m->marker_token };
  /* The answer to the port's earlier marker will wake it.  */
  if (port->route->session->markers >= SESSION_WINDOW_MARKERS && !list_empty (&port->passed))
    return NOTHING;
  if (!emit_frame (r, a, port->route->session->id, port->route->handle, &f))
    return NO_MEMORY;
  list_remove (&m->node);
  port->out_count--;
  port->route->pins++;
  port->route->session->markers++;
  marker_passed (r, port, m, port->route, ++r->last_id);
  return EMITTED;
}

/* Sends credits that are nearly due together with a message.  Alone they would wake up the peer
   between a request and its reply.  A PATIENT message takes all of them along, because they delay
   nobody.  A program's end causes such a message, and its files are released only with their
   credits.  */
static void
take_credits_along (struct rights *r, struct session *s, bool patient)
{
  if (!list_empty (&s->owing) && (patient || r->now + r->config.credit_us / 4 * 3 >= s->credit_at))
    work_add (r, &s->work, SESSION_CREDIT);
}

static bool
is_long (const struct message *m)
{
  return wire_bytes (&m->wire) > RIGHTS_SHORT_BYTES;
}

static enum emitted
send_message (struct rights *r, struct port *port, struct message *m, struct rights_action *a)
{
  struct import *route = port->route;
  struct session *s = route->session;
  struct parcel p = {};
  enum dr_status st = parcel_offers (r, port, m, &p);

  if (!st)
    st = parcel_memory (r, m, &p);
  if (st)
    {
      parcel_undo (r, m, &p);
      /* The message waits for a route, or until the peer gives back or confirms some port.  */
      if (st == DR_AGAIN || st == DR_LIMIT)
        {
          port_block (r, port);
          return NOTHING;
        }
      return NO_MEMORY;
    }
  if (is_long (m)) /* the first imports send first when the session has room again */
    {
      list_remove (&route->in_session);
      list_append (&s->imports, &route->in_session);
    }
  take_slices (r, m, p.slices);
  parcel_pin (r, s, m, &p);
  size_t used = parcel_write (r, s, route, m, &p);
  dr_free_bytes (&r->alloc, p.offers, m->slots * sizeof *p.offers);

  a->kind = RIGHTS_SEND;
  a->session = s->id;
  a->stream = route->handle;
  a->lazy = m->wire.patient;
  parcel_post (r, m, a, p.head, used);
  take_credits_along (r, s, a->lazy);
  list_remove (&m->node);
  port->out_count--;
  if (port->once)
    {
      import_free (r, route);
      port_end (r, port);
    }
  else
    {
      import_sent (route, message_weight (m));
      port_note_message (r, port, m->wire.id);
    }
  message_free (r, m);
  port_touch (r, port);
  return EMITTED;
}

/* M came when the port had another route, or none, and this peer does not take it.  Its rights are
   destroyed, as if the port had died.  */
static void
drop_too_long (struct rights *r, struct port *port, struct message *m)
{
  port->out_count--;
  message_doom (r, m);
  if (port->once)
    port_once_unused (r, port);
}

static bool
window_open (const struct rights *r, const struct port *port, const struct message *m)
{
  const struct import *i = port->route;
  /* Only requests wait.  The pages of pagers and kernels have no reply port, and must come in
     time.  */
  if (i->session->crowded && !port->once && m->ports[0] && is_long (m))
    return false;
  if (port->once || i->unacked == 0)
    return true;
  /* The credit for this port's messages will wake it, whichever window is full.  */
  return i->unacked < r->config.window_messages
         && i->unacked_bytes + message_weight (m) <= r->config.window_bytes
         && i->session->unacked < SESSION_WINDOW_MESSAGES
         && i->session->unacked_bytes + message_weight (m) <= SESSION_WINDOW_BYTES;
}

enum emitted
transmit_emit (struct rights *r, struct port *port, struct rights_action *a)
{
  enum emitted e = NOTHING;

  if (!list_empty (&port->out) && port_has_route (port) && !port->next_route && !port->arriving
      && !port->route->session->blocked)
    {
      struct message *m = CONTAINER (port->out.next, struct message, node);
      if (m->kind == MESSAGE_MARKER)
        e = send_marker (r, port, m, a);
      else if (wire_bytes (&m->wire) > port->route->session->message_bytes_max)
        {
          drop_too_long (r, port, m);
          return NOTHING; /* PORT_TRANSMIT stays, for the next message */
        }
      else if (window_open (r, port, m))
        e = send_message (r, port, m, a);
    }
  if (e == NOTHING || list_empty (&port->out))
    port->work.bits &= ~(uint32_t)PORT_TRANSMIT;
  port_touch (r, port);
  return e;
}
