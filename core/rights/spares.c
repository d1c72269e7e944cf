/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/spares.h"

#include "core/rights/descriptors.h"
#include "core/rights/ending.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"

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
spares_made (struct rights *r, uint64_t cookie, uint32_t name)
{
  struct port *spare = port_by_handle (r, cookie);

  dr_assert (spare && spare->is_spare && !spare->name);
  if (name == WIRE_NAME_NULL)
    {
      port_end (r, spare);
      return;
    }
  port_set_name (r, spare, name);
  spare->urefs = 1;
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

/* Returns the node that has sent the arriving receive right.  Without a session, that is we.  */
static const struct rights_key *
giver_of (const struct rights *r, const struct port *port)
{
  LIST_EACH (e, &port->exports, struct export, in_port)
    if (e->giving)
      return &e->session->key;
  return &r->config.key;
}

/* Counts one more spare of PORT in its giver's budget.  */
static enum dr_status
charge_giver (struct rights *r, struct port *port)
{
  const struct rights_key *giver = giver_of (r, port);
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
  return make_right (port, spare, a);
}

/* A former home node has no spares.  It makes a right to its proxy instead, which then is one of
   its own old rights.  Returns whether PORT may do that.  */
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
spares_deliver (struct rights *r, struct port *port, struct rights_action *a)
{
  struct port *spare = port->state == STATE_HOME ? port_take_spare (r, port) : NULL;

  if (spare)
    {
      a->always = true;
      a->to.disposition = WIRE_SEND_ONCE;
      a->to.name = spare->name;
      spare->urefs = 0;
      port_end (r, spare);
    }
  else if (stands_in (port))
    {
      a->always = true;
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
  bool makes = stands_in (port);
  struct port *spare = makes ? spare_new (r) : port_first_spare (r, port);
  struct frame f = { .type = FRAME_SPARE,
                     .handle = port->handle,
                     .id = spare ? spare->handle : 0,
                     .flag = !spare || e->spares_wanted == 1 };
  struct export *given;

  if (makes && !spare)
    return NO_MEMORY;
  enum dr_status st = spare ? export_ensure (r, spare, e->session, &given) : DR_OK;
  if (st == DR_LIMIT)
    {
      port_block (r, port);
      return NOTHING;
    }
  if (spare)
    port_touch (r, spare); /* frees the export if there is no note */
  struct note *note = st ? NULL : note_new (r, e->session->id, 0, &f);
  if (!note)
    return NO_MEMORY;
  note_post (r, note);
  e->spares_wanted = f.flag ? 0 : e->spares_wanted - 1;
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
      struct frame none = { .type = FRAME_SPARE, .handle = f->handle, .flag = true };
      struct note *note = note_new (r, s->id, 0, &none);
      note_post (r, note);
      return note ? DR_OK : DR_NO_MEMORY;
    }
  e->spares_wanted = (uint32_t)f->count;
  work_add (r, &port->work, PORT_SPARES);
  return DR_OK;
}

/* --- A former home node --------------------------------------------------------------------- */

enum emitted
spares_ask (struct rights *r, struct port *port, struct rights_action *a)
{
  struct import *route = port->route;
  struct frame f = { .type = FRAME_SPARES_WANTED,
                     .handle = route->handle,
                     .count = port->onces,
                     .seal = port_identity_for (r, port, &route->session->key).seal };

  if (!emit_frame (r, a, route->session->id, route->handle, &f))
    return NO_MEMORY;
  /* No task has a name for the port, so a later right to it may get a new proxy.  */
  port->is_remnant = true;
  dr_table_remove (&r->identities, &port->by_identity);
  import_await_spares (route, port);
  LIST_EACH (i, &port->imports, struct import, in_port)
    {
      import_detach (r, i);
      work_add (r, &i->work, IMPORT_GIVE_BACK);
    }
  return EMITTED;
}

void
spares_use (struct rights *r, struct port *remnant)
{
  while (port_first_spare (r, remnant) && !list_empty (&remnant->out))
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
  if (!remnant->spare && remnant->refs == 0)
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
  if (v.port && asked->remnant->state != STATE_DEAD)
    port_add_spare (asked->remnant, v.port);
  port_touch (r, asked->remnant);
  if (f->flag)
    import_await_no_spares (r, asked);
  return DR_OK;
}

enum dr_status
spares_frame (struct rights *r, struct session *s, const struct frame *f)
{
  return f->type == FRAME_SPARE ? take_spare (r, s, f) : take_wanted (r, s, f);
}
