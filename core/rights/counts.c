/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine's status: its ports, and how many records it has.  */
#include "core/rights/claims.h"
#include "core/rights/exports.h"
#include "core/rights/grants.h"
#include "core/rights/imports.h"
#include "core/rights/message.h"
#include "core/rights/proxy.h"

/* The bound on memory in rights.h, and the budgets, count no record as less than it is.  */
_Static_assert (sizeof (struct rights) <= RIGHTS_BASE_BYTES, "the engine");
_Static_assert (sizeof (struct session) <= RIGHTS_SESSION_BYTES, "a session");
_Static_assert (sizeof (struct port) <= RIGHTS_PORT_BYTES, "a port");
_Static_assert (sizeof (struct import) <= RIGHTS_HOLDER_BYTES, "an import");
_Static_assert (sizeof (struct export) <= RIGHTS_HOLDER_BYTES, "an export");
_Static_assert (sizeof (struct handoff) <= RIGHTS_PENDING_BYTES, "a hand-off");
_Static_assert (sizeof (struct claim) <= RIGHTS_PENDING_BYTES, "a claim");
_Static_assert (sizeof (struct grant) <= RIGHTS_PENDING_BYTES, "a grant");
_Static_assert (sizeof (struct taken) + sizeof (struct import *) <= RIGHTS_PENDING_BYTES,
                "a returned right");

static enum rights_port_state
state_shown (const struct port *port)
{
  if (port->state == STATE_DEAD)
    return RIGHTS_DEAD;
  if (port->arriving && port->arriving < ARRIVING_HANDED)
    return RIGHTS_ARRIVING;
  if (port->state == STATE_HOME)
    return RIGHTS_AT_HOME;
  if (port->leaving)
    return RIGHTS_LEAVING;
  if (port->is_remnant)
    return RIGHTS_IMPORTED;
  if (!port->route)
    return RIGHTS_CLAIMING;
  if (port->next_route)
    return RIGHTS_FLUSHING;
  return port->route->relayed ? RIGHTS_RELAYED : RIGHTS_IMPORTED;
}

bool
rights_proxy_home (const struct rights *r, uint32_t proxy, struct rights_key *home)
{
  const struct port *port = port_by_proxy (r, proxy);
  if (port && port->is_remnant)
    port = port->spare;
  if (!port || !port->route)
    return false;
  *home = port->route->session->key;
  return true;
}

bool
rights_proxy_is_relayed (const struct rights *r, uint32_t proxy)
{
  const struct port *port = port_by_proxy (r, proxy);
  return port && port->route && (port->route->relayed || port->identity.serial & SERIAL_OF_RELAY);
}

bool
rights_proxy_has_moved (const struct rights *r, uint32_t proxy)
{
  const struct port *port = port_by_proxy (r, proxy);
  const struct import *i = port ? port->route : NULL;
  return port
         && (port->homed || (i && !identity_is_of (&port->identity, &i->session->key, i->handle)));
}

bool
rights_proxy_is_entrusted (const struct rights *r, uint32_t proxy)
{
  const struct port *port = port_by_proxy (r, proxy);
  return port && port->route && port->route->entrusted;
}

bool
rights_proxy_gets_answers (const struct rights *r, uint32_t proxy)
{
  const struct port *port = port_by_proxy (r, proxy);
  return port && port_has_route (port) && !port->arriving && proxy_gets_answers (port);
}

bool
rights_proxy_has_holders (const struct rights *r, uint32_t proxy)
{
  const struct port *port = port_by_proxy (r, proxy);
  return port && !list_empty (&port->exports);
}

bool
rights_proxy_is_passed_on (const struct rights *r, uint32_t proxy)
{
  const struct port *port = port_by_proxy (r, proxy);
  if (!port)
    return false;
  LIST_EACH (i, &port->imports, struct import, in_port)
    if (i->pins)
      return true;
  return port->refs || !list_empty (&port->exports);
}

uint64_t
rights_leaving_bytes (const struct rights *r)
{
  return r->leaving_bytes;
}

void
rights_each_queue (const struct rights *r,
                   void (*visit) (void *, const struct rights_queue_status *), void *ctx)
{
  LIST_EACH (port, &r->ports, struct port, node)
    {
      struct rights_queue_status st = {};
      st.origin = port->identity.origin;
      st.epoch = port->identity.seal;
      st.serial = port->identity.serial;
      st.handle = port->handle;
      st.state = state_shown (port);
      st.once = port->once;
      st.name = port->name;
      st.proxy = port->proxy;
      st.home = port->route ? port->route->session->key : r->config.key;
      LIST_EACH (e, &port->exports, struct export, in_port)
        {
          st.holders++;
          st.references += e->count;
        }
      LIST_EACH (i, &port->imports, struct import, in_port)
        {
          st.received += i->count;
          st.pins += i->pins;
          st.in_window += i->unacked;
        }
      st.waiting = port->in_count + port->out_count;
      visit (ctx, &st);
    }
}

static uint64_t
list_count (const struct list *l)
{
  uint64_t n = 0;
  for (const struct list *at = l->next; at != l; at = at->next)
    n++;
  return n;
}

void
rights_count (const struct rights *r, struct rights_counts *c)
{
  memset (c, 0, sizeof *c);
  c->sessions = list_count (&r->sessions);
  LIST_EACH (port, &r->ports, struct port, node)
    {
      c->queues++;
      c->proxies += port->created;
      c->locals += port->urefs != 0;
    }
  c->exports = r->exports_count;
  c->imports = r->imports_count;
  LIST_EACH (s, &r->sessions, struct session, node)
    LIST_EACH (i, &s->imports, struct import, in_session)
      c->tombstones += !i->port;
  c->handoffs = list_count (&r->handoffs);
  c->claims = list_count (&r->claims);
  c->grants = list_count (&r->grants) + list_count (&r->pendings);
  c->pins = r->takens_count;
  c->roots = list_count (&r->roots);
  c->notes = list_count (&r->notes);
  c->messages = r->messages_count;
  c->deliveries = r->tickets.count;
  c->slice_bytes = r->slices_capacity * sizeof *r->slices;
  c->message_bytes = r->message_bytes;
}

void
rights_session_use (struct rights *r, uint64_t session, struct rights_use *use)
{
  struct session *s = session_find (r, session);

  memset (use, 0, sizeof *use);
  if (!s)
    return;
  use->ports_named = s->imports_count + s->claims_count + s->grants_count + s->pendings_count;
  use->ports_held = s->exports_count;
  use->waiting_messages = s->backlog;
  use->waiting_bytes = s->backlog_bytes;
  use->answer_bytes = s->answer_bytes;
  use->at_fault = s->at_fault;
}
