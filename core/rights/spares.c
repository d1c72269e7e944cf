/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/spares.h"

#include "core/rights/descriptors.h"
#include "core/rights/ending.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"
#include "core/rights/queue.h"
#include "core/rights/transit.h"

/* Has the driver make the right of SPARE from the proxy of PORT.  */
static enum emitted
make_right (const struct port *port, const struct port *spare, struct rights_action *a)
{
  a->kind = RIGHTS_PROXY_SPARE;
  a->proxy = port->proxy;
  a->cookie = spare->handle;
  return EMITTED;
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
  port_end (r, spare);
  if (!port->arriving)
    port->onces--; /* undoes stand_in */
  port->onces_elsewhere = 0;
  port_touch (r, port);
}

static struct port *
spare_new (struct rights *r)
{
  struct port *spare = port_make (r, NULL, STATE_HOME, true);
  if (spare)
    spare->is_spare = true;
  return spare;
}

/* --- The home node -------------------------------------------------------------------------- */

/* Counts one more spare of PORT in the budget of the node that has sent the receive right.  */
static enum dr_status
charge_giver (struct rights *r, struct port *port)
{
  const struct rights_key *giver = &port->brought_by->from;
  struct quota *q = port->spare ? port->quota : quota_find (r, giver, &r->config.key);

  if ((q ? q->count : 0) >= r->config.budget.spares_max)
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
  port_touch (r, port);
  if (st == DR_LIMIT)
    {
      port->onces_elsewhere = 0;
      return NOTHING;
    }
  port->onces_elsewhere--;
  port_add_spare (port, spare);
  a->source = port->brought_by->backlog_of;
  a->key = port->brought_by->from;
  return make_right (port, spare, a);
}

/* A node destroys its spares when the port leaves.  It makes rights to its proxy instead, which
   then count among its own old rights.  Returns whether PORT may make another one.  */
static bool
stands_in (const struct port *port)
{
  return port->state == STATE_PROXY && port->adopted && !port->arriving && port->onces_elsewhere;
}

static void
stand_in (struct port *port)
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
  else if (stands_in (port))
    {
      delivery->always = true;
      stand_in (port);
    }
  else if (port->arriving == ARRIVING_REFILL && port->onces_elsewhere)
    port->onces_elsewhere--;
}

/* Sends the peer of E its next spare, or tells it that there is none.  */
static enum emitted
give (struct rights *r, struct export *e, struct rights_action *a)
{
  struct port *port = e->port;
  bool room = e->session->exports_count < r->config.budget.ports_held_max;
  bool makes = room && stands_in (port);
  struct port *spare = makes ? spare_new (r) : room ? port_first_spare (r, port) : NULL;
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
  stand_in (port);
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
        emitted = give (r, e, a);
  if (emitted == NO_MEMORY)
    port->work.bits |= PORT_SPARES;
  return emitted;
}

static enum dr_status
take_wanted (struct rights *r, struct session *s, const struct frame *f)
{
  struct port *port = port_by_handle (r, f->handle);
  struct export *e = port ? export_find (port, s) : NULL;

  if (!e || e->count == 0 || port->once || e->spares_wanted || f->count == 0
      || f->count > UINT32_MAX)
    return DR_PEER_FAULT;
  /* Only a former home node knows our seal.  Any other holder would take the spares of others.  */
  if (f->seal != port->identity.seal)
    {
      struct frame none = { .type = FRAME_SPARE, .handle = f->handle };
      struct note *note = note_new (r, s->id, 0, &none);
      note_post (r, note);
      return note ? DR_OK : DR_NO_MEMORY;
    }
  e->spares_wanted = (uint32_t)f->count;
  work_add (r, &port->work, PORT_SPARES);
  return DR_OK;
}

/* --- A former home node --------------------------------------------------------------------- */

/* Moves the adopted proxy of PORT to REMNANT, which keeps PORT until it has all its spares.  */
static void
split (struct rights *r, struct port *port, struct port *remnant)
{
  remnant->is_remnant = remnant->created = remnant->adopted = true;
  remnant->proxy = port->proxy;
  remnant->paused = port->paused;
  remnant->makes = port->makes;
  remnant->unmade = port->unmade;
  remnant->onces = remnant->spares_due = port->onces;
  dr_table_remove (&r->proxies, &port->by_proxy);
  dr_table_add (&r->proxies, &r->alloc, &remnant->by_proxy, dr_table_mix (remnant->proxy, 0));
  port_set_name (r, remnant, port->name);
  port_forget_name (r, port);
  port->created = port->adopted = false;
  port->proxy = port->makes = port->unmade = port->onces = 0;
  port_keep_parent (remnant, port);
}

enum emitted
spares_ask (struct rights *r, struct port *port, struct rights_action *a)
{
  struct import *route = port->route;
  struct port *remnant = port_make (r, NULL, STATE_PROXY, false);
  struct frame f = { .type = FRAME_SPARES_WANTED,
                     .handle = route->handle,
                     .count = port->onces,
                     .seal = port_identity_for (r, port, &route->session->key).seal };

  if (!remnant || !emit_frame (r, a, route->session->id, route->handle, &f))
    return NO_MEMORY;
  split (r, port, remnant);
  import_await_spares (route, remnant);
  return EMITTED;
}

/* Lets M go to TO, as if a task had sent it there.  TO may be at home again.  */
static void
pass_on (struct rights *r, struct message *m, struct port *to)
{
  port_touch (r, to);
  if (to->state == STATE_HOME || to->arriving >= ARRIVING_REFILL)
    {
      transit_stay (r, to, m);
      queue_append (r, to, m);
      return;
    }
  list_append (&to->out, &m->node);
  to->out_count++;
  to->used = to->once;
  work_add (r, &to->work, PORT_TRANSMIT);
}

void
spares_use (struct rights *r, struct port *remnant)
{
  bool awaits = remnant->refs > 0;

  if (remnant->parent && (remnant->spares_due == 0 || remnant->parent->state == STATE_DEAD))
    port_drop_parent (r, remnant);
  LIST_EACH (m, &remnant->out, struct message, node)
    {
      struct port *spare = port_take_spare (r, remnant);
      if (!spare && (awaits || !remnant->parent))
        break;
      list_remove (&m->node);
      remnant->out_count--;
      pass_on (r, m, spare ? spare : remnant->parent);
    }
  if (!awaits && (remnant->onces == 0 || !(port_first_spare (r, remnant) || remnant->parent)))
    port_end (r, remnant);
}

/* A spare for which no remnant waits is given back, like a right that has reached no task.  */
static enum dr_status
take_spare (struct rights *r, struct session *s, const struct frame *f)
{
  struct identity identity = { s->key, 0, f->id };
  struct resolved v = { 0 };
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
  if (v.port && remnant->state != STATE_DEAD)
    port_add_spare (remnant, v.port);
  port_touch (r, remnant);
  if (f->id == 0 || --remnant->spares_due == 0)
    import_await_no_spares (r, asked);
  return DR_OK;
}

enum dr_status
spares_frame (struct rights *r, struct session *s, const struct frame *f)
{
  return f->type == FRAME_SPARE ? take_spare (r, s, f) : take_wanted (r, s, f);
}
