/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/remnant.h"

#include "core/rights/canary.h"
#include "core/rights/descriptors.h"
#include "core/rights/ending.h"
#include "core/rights/imports.h"
#include "core/rights/limits.h"

void
remnant_delay (struct rights *r, struct port *port)
{
  port->delayed_until = r->now + REMNANT_DELAY_US;
  list_remove (&port->delayed);
  list_append (&r->delayed, &port->delayed);
}

uint64_t
remnants_deadline (const struct rights *r)
{
  return list_empty (&r->delayed)
             ? RIGHTS_NEVER
             : CONTAINER (r->delayed.next, struct port, delayed)->delayed_until;
}

void
remnants_tick (struct rights *r)
{
  while (!list_empty (&r->delayed) && remnants_deadline (r) <= r->now)
    {
      struct port *port = CONTAINER (r->delayed.next, struct port, delayed);
      list_remove (&port->delayed);
      port_touch (r, port);
    }
}

bool
remnant_can_begin (const struct rights *r, const struct port *port)
{
  const struct import *route = port->route;

  return !list_linked (&port->delayed)
         && (route->offer == OFFER_UNKNOWN || route->offer == OFFER_MADE)
         && (uint64_t)route->session->spares + port->onces <= r->config.budget.spares_max
         && !CANARY (SPARES);
}

/* No task has a name for the port, so a later right to it may get a new proxy.  */
static void
become_remnant (struct rights *r, struct port *port)
{
  port->is_remnant = true;
  dr_table_remove (&r->identities, &port->by_identity);
  import_await_spares (port->route, port);
  LIST_EACH (i, &port->imports, struct import, in_port)
    {
      import_detach (r, i);
      work_add (r, &i->work, IMPORT_GIVE_BACK);
    }
}

enum emitted
remnant_emit (struct rights *r, struct port *port, struct rights_action *a)
{
  struct import *route = port->route;
  bool takes = route->offer == OFFER_MADE;
  struct frame f = { .type = takes ? FRAME_SPARES_WANTED : FRAME_SPARES_QUERY,
                     .handle = route->handle,
                     .count = port->onces,
                     .seal = port_identity_for (r, port, &route->session->key).seal };

  if (!emit_frame (r, a, route->session->id, route->handle, &f))
    return NO_MEMORY;
  route->offer = takes ? OFFER_UNKNOWN : OFFER_AWAITED;
  if (takes)
    become_remnant (r, port);
  return EMITTED;
}

/* While the session is blocked, the messages stay and the proxy pauses.  */
void
remnant_update (struct rights *r, struct port *remnant)
{
  while (remnant->spare && !list_empty (&remnant->out) && !remnant->spare->route->session->blocked)
    {
      struct port *spare = port_take_spare (r, remnant);
      struct list *message = remnant->out.next;

      list_remove (message);
      remnant->out_count--;
      list_append (&spare->out, message);
      spare->out_count++;
      spare->used = true;
      work_add (r, &spare->work, PORT_TRANSMIT);
    }
  if (!remnant->spare && remnant->spares_due == 0)
    port_end (r, remnant);
}

static void
take_offer (struct rights *r, struct session *s, const struct frame *f)
{
  struct import *i = import_find (r, s, f->handle);

  if (i && i->offer != OFFER_AWAITED)
    i = i->twin;
  if (!i || i->offer != OFFER_AWAITED)
    return;
  i->offer = f->flag ? OFFER_MADE : OFFER_REFUSED;
  if (i->port)
    port_touch (r, i->port);
}

/* A spare for which no remnant waits is given back, like a right that has reached no task.  */
static enum dr_status
take_spare (struct rights *r, struct session *s, const struct frame *f)
{
  struct identity identity = { s->key, 0, f->id };
  struct resolved v = {};
  enum dr_status st = f->id ? desc_resolve_name (r, s, f->id, &identity, true, &v) : DR_OK;

  if (st)
    return st;
  if (v.import)
    import_named (r, v.import);
  struct import *asked = import_find (r, s, f->handle);
  if (asked && !asked->remnant)
    asked = asked->twin;
  if (!asked || !asked->remnant)
    return DR_OK;
  struct port *remnant = asked->remnant;
  bool keeps = v.port && remnant->state != STATE_DEAD;
  if (keeps)
    {
      port_add_spare (remnant, v.port);
      v.import->is_spare = true;
      remnant->spares_due--;
      port_touch (r, remnant);
    }
  if (!keeps || remnant->spares_due == 0)
    import_await_no_spares (r, asked);
  return DR_OK;
}

enum dr_status
remnant_frame (struct rights *r, struct session *s, const struct frame *f)
{
  if (f->type == FRAME_SPARE)
    return take_spare (r, s, f);
  take_offer (r, s, f);
  return DR_OK;
}
