/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/transit.h"

#include "core/rights/carriers.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"
#include "core/rights/note.h"
#include "core/rights/queue.h"
#include "core/rights/route.h"

void
transit_leave (struct rights *r, struct port *port)
{
  dr_table_remove (&r->proxies, &port->by_proxy);
  port->arriving = ARRIVING_NOT;
  port->state = STATE_PROXY;
  port->proxy = port_proxy_number (r);
  port->created = port->adopted = true;
  port->paused = true;
  port->idle = false;
  port->armed = true;
  port->makes = port->making = 0;
  port->leaving = true;
  port->leaving_to = 0;
  dr_table_add (&r->proxies, &r->alloc, &port->by_proxy, dr_table_mix (port->proxy, 0));
  work_add (r, &port->work, PORT_ADOPT);
}

void
transit_send (struct rights *r, struct port *port, struct session *s)
{
  carrier_clear (r, port);
  port->leaving_to = s->id;
  session_pass (s, 1);
}

void
transit_wake_early_frames (struct rights *r, struct port *port)
{
  struct port *waits = port_by_handle (r, port->carrier);
  if (waits)
    exports_wake_deferred (r, waits);
  port->carrier = 0;
}

void
transit_end (struct rights *r, struct port *port)
{
  if (port->back_early)
    transit_wake_early_frames (r, port);
  if (port->leaving_to)
    session_passed (r, port->leaving_to, 1);
  port->leaving = port->back_early = false;
  port->leaving_to = 0;
}

void
transit_arrive (struct rights *r, struct port *port)
{
  transit_end (r, port);
  port->arriving = port->route ? ARRIVING_FLUSH : ARRIVING_CLOSE;
  /* The old home node sends our own earlier messages here too.  It must not run out of window
     before it sends the marker.  */
  LIST_EACH (m, &port->in, struct message, node)
    {
      queue_credit (r, port, m);
      m->later = true;
    }
  LIST_EACH (e, &port->exports, struct export, in_port)
    e->old_holder = true;
  if (port->route && !port->next_route)
    route_flush (r, port);
  port_touch (r, port);
}

/* Our marker has not come back from the giver, so a part of the port's queue may still be there.
   Another marker goes straight to the giver.  A port without senders has no such route.  */
static void
ask_giver (struct rights *r, struct port *port)
{
  struct import *route = NULL;
  LIST_EACH (e, &port->exports, struct export, in_port)
    if (e->giving)
      route = import_of (port, e->session);
  if (!route)
    {
      route_end_arrival_flush (r, port);
      return;
    }
  port->route = route;
  port->next_route = NULL;
  route_flush (r, port);
}

void
transit_marker_is_back (struct rights *r, const struct export *e)
{
  if (e->giving)
    route_end_arrival_flush (r, e->port);
  else
    ask_giver (r, e->port);
}

void
transit_route_lost (struct rights *r, struct port *port)
{
  if (port->arriving == ARRIVING_FLUSH)
    ask_giver (r, port);
  route_changed (r, port);
}

enum dr_status
transit_back_early (struct rights *r, struct port *port, const struct session *s, uint64_t at)
{
  if (!port->leaving_to || port->leaving_to == s->id)
    return DR_OK;
  if (port->back_early)
    return port->carrier == at ? DR_AGAIN : DR_OK;
  struct frame query = { .type = FRAME_ACCEPT_QUERY, .handle = port->handle, .id = ++r->last_id };
  struct note *note = note_new (r, port->leaving_to, 0, &query);
  if (!note)
    return DR_NO_MEMORY;
  note_post (r, note);
  port->back_early = true;
  port->carrier = at;
  port->token = query.id;
  return DR_AGAIN;
}

bool
transit_in_doubt (const struct port *port)
{
  if (port->arriving != ARRIVING_FLUSH || !port->route)
    return false;
  const struct export *e = export_find (port, port->route->session);
  return !e || !e->giving;
}

/* If our marker has gone straight to the giver, it comes straight back.  Otherwise any former home
   node can be the last one on its route.  */
bool
transit_brings_queue (const struct export *e)
{
  return e->giving || (e->homed && (e->port->next_route || transit_in_doubt (e->port)));
}

void
transit_stay (struct rights *r, struct port *dest, struct message *m)
{
  for (uint32_t i = 0; i < m->slots; i++)
    if (m->ports[i] && m->ports[i]->leaving && message_slot (m, i)->disposition == WIRE_RECEIVE)
      {
        carrier_set_unchecked (r, m->ports[i], dest);
        m->ports[i]->brought_by = m;
        transit_arrive (r, m->ports[i]);
      }
}
