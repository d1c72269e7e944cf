/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/spares.h"

#include "core/rights/ending.h"
#include "core/rights/exports.h"
#include "core/rights/quotas.h"

/* Has the driver make the right of SPARE from the proxy of PORT.  */
static enum emitted
make_right (const struct port *port, const struct port *spare, struct rights_action *a)
{
  a->kind = RIGHTS_PROXY_SPARE;
  a->proxy = port->proxy;
  a->cookie = spare->handle;
  return EMITTED;
}

/* The port lacks spares.  No node can tell for which rights, so nobody gets an offer any more.  */
static void
give_up (struct rights *r, struct port *port)
{
  port->onces_arriving = ONCES_TOO_MANY;
  port->onces_elsewhere = 0;
  port_touch (r, port);
}

void
spares_made (struct rights *r, struct port *port, uint64_t cookie, uint32_t name)
{
  struct port *spare = port_by_handle (r, cookie);

  dr_assert (port && spare && spare->is_spare && !spare->name);
  if (name != WIRE_NAME_NULL)
    {
      port_set_name (r, spare, name);
      spare->urefs = 1;
      return;
    }
  if (port->arriving)
    port_take_spare (r, port);
  else
    port->onces--; /* undoes use_own_proxy */
  port_end (r, spare);
  give_up (r, port);
}

static struct port *
spare_new (struct rights *r)
{
  struct port *spare = port_make (r, NULL, STATE_HOME, true);
  if (spare)
    spare->is_spare = true;
  return spare;
}

/* Counts one more spare of PORT in the budget of the node that has sent the receive right.
   DR_LIMIT: the port's missing spares do not all fit.  */
static enum dr_status
charge_giver (struct rights *r, struct port *port)
{
  const struct rights_key *giver = &port->brought_by->from;
  struct quota *q = port->spare ? port->quota : quota_find (r, giver, &r->config.key);

  if ((q ? q->count : 0) + (uint64_t)port->onces_elsewhere > r->config.budget.spares_max)
    return DR_LIMIT;
  if (q)
    q->count++;
  else if (!quota_take (r, giver, &r->config.key))
    return DR_NO_MEMORY;
  port->quota = q ? q : quota_find (r, giver, &r->config.key);
  return DR_OK;
}

/* Makes the next spare of a port that arrives.  */
static enum emitted
stock (struct rights *r, struct port *port, struct rights_action *a)
{
  struct port *spare = spare_new (r);
  enum dr_status st = spare ? charge_giver (r, port) : DR_NO_MEMORY;

  if (st == DR_NO_MEMORY)
    return NO_MEMORY;
  if (st == DR_LIMIT)
    {
      give_up (r, port);
      return NOTHING;
    }
  port_touch (r, port);
  port->onces_elsewhere--;
  port_add_spare (port, spare);
  a->source = port->brought_by->backlog_of;
  a->key = port->brought_by->from;
  return make_right (port, spare, a);
}

/* A node destroys its spares when the port leaves.  It makes rights to its proxy instead, which
   then count among its own old rights.  Returns whether PORT may make another one.  */
static bool
can_use_own_proxy (const struct port *port)
{
  return port->state == STATE_PROXY && port->adopted && !port->arriving && port->onces_elsewhere;
}

static void
use_own_proxy (struct port *port)
{
  port->onces_elsewhere--;
  port->onces++;
}

void
spares_deliver (struct rights *r, struct port *port, struct rights_action *delivery)
{
  struct port *spare = port->state == STATE_HOME ? port_take_spare (r, port) : NULL;

  if (spare)
    {
      delivery->always = true;
      delivery->to.disposition = WIRE_SEND_ONCE;
      delivery->to.name = spare->name;
      spare->urefs = 0;
      port_end (r, spare);
    }
  else if (can_use_own_proxy (port))
    {
      delivery->always = true;
      use_own_proxy (port);
    }
  else if (port->arriving == ARRIVING_REFILL && port->onces_elsewhere)
    port->onces_elsewhere--;
}

/* Tells the peer of E whether each old right to the port has a spare.  */
static enum emitted
offer (struct rights *r, struct export *e, struct rights_action *a)
{
  const struct port *port = e->port;
  struct frame f = { .type = FRAME_SPARES_OFFER, .handle = port->handle };

  f.flag = (port->spare || can_use_own_proxy (port)) && port->onces_arriving != ONCES_TOO_MANY;
  if (!emit_frame (r, a, e->session->id, 0, &f))
    return NO_MEMORY;
  e->spares_wanted = 0;
  work_add (r, &e->port->work, PORT_SPARES);
  return EMITTED;
}

/* Sends the peer of E its next spare, or tells it that there is none.  */
static enum emitted
give (struct rights *r, struct export *e, struct rights_action *a)
{
  struct port *port = e->port;
  bool room = exports_have_room (r, e->session, true);
  bool makes = room && can_use_own_proxy (port);
  struct port *spare = makes ? spare_new (r) : room ? port->spare : NULL;
  struct frame f = { .type = FRAME_SPARE, .handle = port->handle, .id = spare ? spare->handle : 0 };
  struct export *given;

  if (spare)
    port_touch (r, spare); /* frees the export if there is no note */
  if (spare ? export_ensure (r, spare, e->session, &given) != DR_OK : makes)
    return NO_MEMORY;
  struct note *note = note_new (r, e->session->id, 0, &f);
  if (!note)
    return NO_MEMORY;
  note_post (r, note);
  e->spares_wanted = spare ? e->spares_wanted - 1 : 0;
  work_add (r, &port->work, PORT_SPARES);
  if (!spare)
    return NOTHING;
  given->count = 1;
  work_add (r, &spare->work, PORT_WATCH);
  if (!makes)
    {
      port_take_spare (r, port);
      return NOTHING;
    }
  use_own_proxy (port);
  a->source = e->session->id;
  a->key = e->session->key;
  return make_right (port, spare, a);
}

enum emitted
spares_emit (struct rights *r, struct port *port, struct rights_action *a)
{
  enum emitted emitted = NOTHING;

  port->work.bits &= ~(uint32_t)PORT_SPARES;
  if (port->arriving == ARRIVING_REFILL && !port->refill && port->onces_elsewhere)
    emitted = stock (r, port, a);
  else if (port->state == STATE_HOME || (port->state == STATE_PROXY && !port->arriving))
    LIST_EACH (e, &port->exports, struct export, in_port)
      if (emitted == NOTHING && e->spares_wanted && !e->told_dead)
        emitted = e->takes_spares ? give (r, e, a) : offer (r, e, a);
  if (emitted == NO_MEMORY)
    port->work.bits |= PORT_SPARES;
  return emitted;
}

enum dr_status
spares_frame (struct rights *r, struct session *s, const struct frame *f)
{
  struct port *port = port_by_handle (r, f->handle);
  struct export *e = port ? export_find (port, s) : NULL;
  bool takes = f->type == FRAME_SPARES_WANTED;

  if (!e || e->count == 0 || port->once || (e->spares_wanted && e->takes_spares) || f->count == 0
      || f->count > UINT32_MAX)
    return DR_PEER_FAULT;
  /* Only a former home node knows our seal.  Any other holder would take the spares of others.
     And we cannot follow a receive right that goes by a spare, so it could close a ring.  */
  if (f->seal != port->identity.seal || s->trust != RIGHTS_TRUST_FULL)
    {
      struct frame none = { .type = takes ? FRAME_SPARE : FRAME_SPARES_OFFER, .handle = f->handle };
      struct note *note = note_new (r, s->id, 0, &none);
      note_post (r, note);
      return note ? DR_OK : DR_NO_MEMORY;
    }
  e->spares_wanted = (uint32_t)f->count;
  e->takes_spares = takes;
  work_add (r, &port->work, PORT_SPARES);
  return DR_OK;
}
