/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/loops.h"

#include "core/rights/carriers.h"
#include "core/rights/ending.h"
#include "core/rights/imports.h"
#include "core/rights/limits.h"
#include "core/rights/transit.h"

/* The route of a port whose receive right arrives can lead back to it for a while.  */
static bool
passes_messages_on (const struct port *port)
{
  return port_has_route (port) && !port->arriving && !port->once;
}

static void
tell_holder (struct rights *r, struct export *e, uint8_t count)
{
  if (e->hops >= count)
    return;
  e->hops = count;
  work_add (r, &e->work, EXPORT_HOPS);
}

static void
take_hops (struct rights *r, const struct import *i, uint8_t hops)
{
  struct port *port = i ? i->port : NULL;

  if (!port || port->route != i || !passes_messages_on (port))
    return;
  if (hops == LOOP_HOPS)
    {
      port_end (r, port);
      return;
    }
  LIST_EACH (e, &port->exports, struct export, in_port)
    tell_holder (r, e, hops + 1);
  carrier_pass_hops (r, port, hops + 1);
}

enum dr_status
loops_frame (struct rights *r, struct session *s, const struct frame *f)
{
  const struct import *i = import_find (r, s, f->handle);

  if (f->count == 0 || f->count > LOOP_HOPS)
    return DR_PEER_FAULT;
  take_hops (r, i, (uint8_t)f->count);
  take_hops (r, i ? i->twin : NULL, (uint8_t)f->count);
  return DR_OK;
}

enum emitted
loops_emit (struct rights *r, struct export *e, struct rights_action *a)
{
  struct frame f = { .type = FRAME_HOPS, .handle = e->port->handle, .count = e->hops };
  bool is_due = e->hops && !e->told_dead
                && (passes_messages_on (e->port) || carrier_is_out_of_reach (r, e->port));
  /* A third node can cause any number of these frames, so they must not pile up.  */
  bool waits = is_due && e->session->blocked;

  if (is_due && !waits && !emit_frame (r, a, e->session->id, 0, &f))
    return NO_MEMORY;
  if (waits)
    e->session->owes_hops = true;
  else
    e->hops = 0;
  e->work.bits &= ~(uint32_t)EXPORT_HOPS;
  if (e->work.bits)
    work_add (r, &e->work, 0);
  return is_due && !waits ? EMITTED : NOTHING;
}

void
loops_session_unblocked (struct rights *r, struct session *s)
{
  if (!s->owes_hops)
    return;
  s->owes_hops = false;
  LIST_EACH (e, &s->exports, struct export, in_session)
    if (e->hops)
      work_add (r, &e->work, EXPORT_HOPS);
}

/* Passes the count of PORT on to its holders and its contents.  Returns the number of ports that
   it has visited.  */
static uint64_t
pass_inwards (struct rights *r, struct port *port)
{
  /* A forger must not reach the holders that use us as their relay, nor their messages.  */
  bool in_doubt = transit_in_doubt (port);
  uint64_t visited = 1;

  if (carrier_is_out_of_reach (r, port))
    LIST_EACH (e, &port->exports, struct export, in_port)
      if (!in_doubt || e->giving || !e->old_holder)
        tell_holder (r, e, port->hops);
  if (!in_doubt)
    LIST_EACH (inner, &port->contents, struct port, in_carrier)
      {
        carrier_pass_hops (r, inner, port->hops);
        visited++;
      }
  list_remove (&port->hopping);
  port->hops = 0;
  return visited;
}

void
loops_tick (struct rights *r)
{
  uint64_t pause_us = 0;

  if (r->now < loops_deadline (r))
    return;
  while (!list_empty (&r->hopping) && pause_us < RING_STEP_US)
    pause_us += RING_PORT_US * pass_inwards (r, CONTAINER (r->hopping.next, struct port, hopping));
  r->hopping_at = r->now + pause_us;
}

uint64_t
loops_deadline (const struct rights *r)
{
  return list_empty (&r->hopping) ? RIGHTS_NEVER : r->hopping_at;
}
