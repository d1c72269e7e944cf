/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/route.h"

#include "core/rights/canary.h"
#include "core/rights/carriers.h"
#include "core/rights/exports.h"
#include "core/rights/names.h"

void
route_flush (struct rights *r, struct port *port)
{
  dr_table_remove (&r->tokens, &port->by_token);
  /* If a peer could predict the token, it could send us our own marker back.  */
  port->token = name_number (r);
  port->unflushed = false;
  dr_table_add (&r->tokens, &r->alloc, &port->by_token, dr_table_mix (port->token, 0));
  work_add (r, &port->work, PORT_FLUSH);
}

void
route_end_flush (struct rights *r, struct port *port)
{
  dr_table_remove (&r->tokens, &port->by_token);
  port->work.bits &= ~(uint32_t)PORT_FLUSH;
}

void
route_end_arrival_flush (struct rights *r, struct port *port)
{
  route_end_flush (r, port);
  port->next_route = NULL;
  port->arriving = ARRIVING_CLOSE;
  carrier_pass_hops (r, port, 1); /* a doubt may have stopped HOPS */
  port_touch (r, port);
}

struct port *
route_by_token (const struct rights *r, uint64_t token)
{
  struct dr_entry *n = dr_table_find (&r->tokens, dr_table_mix (token, 0));
  for (; n; n = dr_table_more (n))
    {
      struct port *port = CONTAINER (n, struct port, by_token);
      if (port->token == token)
        return port;
    }
  return NULL;
}

void
route_tell_holders (struct rights *r, struct port *port)
{
  LIST_EACH (e, &port->exports, struct export, in_port)
    if (e->moved != MOVED_RELAY)
      work_add (r, &e->work, EXPORT_MOVED);
}

void
route_redirect (struct rights *r, struct port *port, struct import *route)
{
  if (port->arriving || port->leaving || port->next_route)
    return;
  if (CANARY (FLUSH))
    {
      port->route = route;
      port_touch (r, port);
      return;
    }
  port->next_route = route;
  route_flush (r, port);
  port_touch (r, port);
}

/* The new route may have closed a loop or a ring (loops.h).  Counts of the old route are void.  */
static void
start_hops (struct rights *r, struct port *port)
{
  LIST_EACH (e, &port->exports, struct export, in_port)
    {
      e->hops = 1;
      work_add (r, &e->work, EXPORT_HOPS);
    }
  port->hops = 0;
  carrier_pass_hops (r, port, 1);
}

void
route_changed (struct rights *r, struct port *port)
{
  if (!port->arriving)
    {
      if (!port->next_route)
        route_end_flush (r, port);
      if (port->route)
        {
          route_tell_holders (r, port);
          start_hops (r, port);
        }
      if (port->out_count)
        work_add (r, &port->work, PORT_TRANSMIT);
    }
  port_wake_blocked (r);
  port_touch (r, port);
}

struct message *
marker_by_hop (const struct rights *r, uint64_t hop)
{
  struct dr_entry *n = dr_table_find (&r->hops, dr_table_mix (hop, 0));
  for (; n; n = dr_table_more (n))
    {
      struct message *m = CONTAINER (n, struct message, by_hop);
      if (m->hop == hop)
        return m;
    }
  return NULL;
}

void
marker_passed (struct rights *r, struct port *port, struct message *m, struct import *route,
               uint64_t hop)
{
  m->hop = hop;
  m->route = route;
  list_append (&port->passed, &m->node);
  dr_table_add (&r->hops, &r->alloc, &m->by_hop, dr_table_mix (hop, 0));
}

void
marker_answer (struct rights *r, struct port *port, struct message *m)
{
  m->route = NULL;
  dr_table_remove (&r->hops, &m->by_hop);
  list_remove (&m->node);
  list_append (&port->answers, &m->node);
  work_add (r, &port->work, PORT_ANSWER | (port->out_count ? PORT_TRANSMIT : 0));
  port_touch (r, port);
}

uint32_t
markers_route_gone (struct rights *r, struct port *port, const struct import *route)
{
  uint32_t gone = 0;
  LIST_EACH (m, &port->passed, struct message, node)
    if (m->route == route)
      {
        gone++;
        marker_answer (r, port, m);
      }
  return gone;
}
