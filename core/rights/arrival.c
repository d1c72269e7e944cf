/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/arrival.h"

#include "core/rights/carriers.h"
#include "core/rights/ending.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"
#include "core/rights/proxy.h"
#include "core/rights/remnant.h"
#include "core/rights/route.h"
#include "core/rights/transit.h"

void
arrival_step (struct rights *r, struct port *port)
{
  if (port->arriving == ARRIVING_CLOSE && !port->brought_by)
    port_end (r, port);
  switch ((enum arriving)port->arriving)
    {
    case ARRIVING_FLUSH:
      if (port->created && port->paused)
        work_add (r, &port->work, PORT_PAUSE);
      break;
    case ARRIVING_CLOSE:
      if (port->created && port->paused && port->delivering)
        work_add (r, &port->work, PORT_PAUSE);
      if (!port->delivering)
        work_add (r, &port->work, PORT_CLOSE);
      break;
    case ARRIVING_REFILL:
      if (port->delivering)
        break;
      if (port->refill || port->onces_elsewhere)
        work_add (r, &port->work, port->refill ? PORT_DELIVER : PORT_SPARES);
      else
        {
          port->arriving = ARRIVING_READY;
          port_wake_carrier (r, port);
        }
      break;
    default:
      break;
    }
}

enum emitted
arrival_close_emit (struct rights *r, struct port *port, struct rights_action *a)
{
  if (port->arriving != ARRIVING_CLOSE || port->delivering)
    {
      port->work.bits &= ~(uint32_t)PORT_CLOSE;
      return NOTHING;
    }
  if (!port->created || port->work.bits & PORT_ADOPT)
    {
      proxy_create (r, port, a);
      return EMITTED;
    }
  port->work.bits &= ~(uint32_t)PORT_CLOSE;
  port->arriving = ARRIVING_CLOSING;
  port->closing = true;
  a->kind = RIGHTS_PROXY_CLOSE;
  a->proxy = port->proxy;
  return EMITTED;
}

static void
message_move (struct list *line, struct message *m)
{
  list_remove (&m->node);
  list_append (line, &m->node);
}

/* Puts the messages in the order in which they go into the port, before a task gets it.  First come
   those that were sent to this node as the port's home, our own earlier ones among them.  Then come
   those that waited in `out`.  Last come those that peers sent to us as their relay, because their
   earlier messages are in `out`.  A receive right in a message of `out` stays on this node.  */
static void
splice (struct rights *r, struct port *port)
{
  struct list line;
  list_init (&line);
  port->refill = port->out_count;
  LIST_EACH (m, &port->in, struct message, node)
    if (!m->later)
      {
        message_move (&line, m);
        port->refill++;
      }
  while (!list_empty (&port->out))
    {
      struct message *m = CONTAINER (port->out.next, struct message, node);
      message_move (&line, m);
      transit_stay (r, port, m);
    }
  while (!list_empty (&port->in))
    message_move (&line, CONTAINER (port->in.next, struct message, node));
  while (!list_empty (&line))
    message_move (&port->in, CONTAINER (line.next, struct message, node));
  port->in_count += port->out_count;
  port->out_count = 0;
}

void
arrival_closed (struct rights *r, struct port *port, uint32_t name)
{
  if (!port->closing)
    return;
  port->closing = false;
  port->urefs++;
  port_set_name (r, port, name);
  if (port->arriving == ARRIVING_CLOSING)
    {
      splice (r, port);
      /* Our own send-once rights lead to the port itself again.  */
      port->onces_elsewhere
          = port->onces_arriving > port->onces ? port->onces_arriving - port->onces : 0;
      port->arriving = ARRIVING_REFILL;
      work_add (r, &port->work, PORT_WATCH);
    }
  port_touch (r, port);
}

/* --- A forged receive right --------------------------------------------------------------- */

/* Makes the receive right of PORT in M a dead name.  */
static void
take_out (struct rights *r, struct message *m, struct port *port)
{
  uint32_t slot = 0;
  while (m->ports[slot] != port || message_slot (m, slot)->disposition != WIRE_RECEIVE)
    slot++;
  m->ports[slot] = NULL;
  port->refs--;
  message_slot (m, slot)->reference = WIRE_DEAD;
  message_drop_requests (r, m, message_slot (m, slot)->receive);
  port_wake_carrier (r, port);
}

/* Acts on the export of the peer that has sent the refused right.  */
static void
disown (struct rights *r, struct export *e)
{
  e->gave_port = false;
  LIST_EACH (m, &e->port->in, struct message, node)
    m->from_former_home &= m->source != e->session->id;
  /* The peer may be honest, and the answer to our marker false.  Without DEAD its route would lead
     to us, and ours back to it.  */
  if (!e->told_dead)
    work_add (r, &e->work, EXPORT_DEAD);
}

void
arrival_refuse (struct rights *r, struct port *port)
{
  if (port->brought_by)
    take_out (r, port->brought_by, port);
  port->brought_by = NULL;
  carrier_clear (r, port);
  port->arriving = ARRIVING_NOT;
  LIST_EACH (e, &port->exports, struct export, in_port)
    if (e->giving)
      disown (r, e);
  exports_end_arrival (port);
  work_add (r, &port->work, PORT_DELIVER | PORT_SPARES);
  route_changed (r, port);
}

/* --- A receive right has reached another node --------------------------------------------- */

enum dr_status
arrival_accepted (struct rights *r, struct session *s, const struct frame *f)
{
  struct port *port = port_by_identity (r, &f->identity);
  struct import *i;

  /* The port may have died, or the receive right never reached the peer.  */
  if (port && !(port->leaving && port->leaving_to == s->id))
    port = NULL;
  if (f->handle == 0) /* the peer had no room for it */
    {
      if (port)
        port_end (r, port);
      return DR_OK;
    }
  enum dr_status st = import_accept (r, s, f->handle, port, &i);
  if (st)
    return st;
  if (port)
    transit_end (r, port);
  import_named (r, i);
  if (!port)
    return DR_OK;
  if (i->tombstone)
    port_end (r, port);
  else
    {
      if (port->nested && port->onces)
        remnant_delay (r, port);
      route_tell_holders (r, port);
      if (port->out_count)
        work_add (r, &port->work, PORT_TRANSMIT);
      port_wake_blocked (r);
    }
  port_touch (r, port);
  return DR_OK;
}

enum dr_status
arrival_query_frame (struct rights *r, struct session *s, const struct frame *f)
{
  if (f->type == FRAME_ACCEPT_QUERY)
    {
      struct frame answer = { .type = FRAME_ACCEPTS_SENT, .handle = f->handle, .id = f->id };
      struct note *note = note_new (r, s->id, 0, &answer);
      note_post (r, note);
      return note ? DR_OK : DR_NO_MEMORY;
    }
  struct port *port = port_by_handle (r, f->handle);
  if (port && port->back_early && port->leaving_to == s->id && port->token == f->id)
    transit_wake_early_frames (r, port);
  return DR_OK;
}
