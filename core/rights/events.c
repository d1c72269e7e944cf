/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Events that the driver reports, about sessions, ports and roots.  */
#include "core/rights/arrival.h"
#include "core/rights/canary.h"
#include "core/rights/deliver.h"
#include "core/rights/ending.h"
#include "core/rights/exports.h"
#include "core/rights/grants.h"
#include "core/rights/handoff.h"
#include "core/rights/loops.h"
#include "core/rights/imports.h"
#include "core/rights/proxy.h"
#include "core/rights/queue.h"
#include "core/rights/reservations.h"
#include "core/rights/root.h"
#include "core/rights/spares.h"
#include "core/rights/transit.h"
#include "core/rights/transmit.h"
#include "core/rights/update.h"

/* --- Sessions --------------------------------------------------------------------- */

enum dr_status
rights_session_up (struct rights *r, uint64_t now, const struct rights_key *key, uint64_t number,
                   const struct rights_address *address, uint64_t *session)
{
  r->now = now;
  if (key_equal (key, &r->config.key))
    return DR_INVALID;
  struct session *s = NEW (r, struct session);
  if (!s)
    return DR_NO_MEMORY;
  struct session *old = session_of_key (r, key);
  if (old)
    rights_session_down (r, now, old->id);

  s->id = ++r->last_session;
  s->number = number;
  s->key = *key;
  s->message_bytes_max = r->config.message_bytes_max;
  if (address)
    s->address = *address;
  s->work.kind = WORK_SESSION;
  list_init (&s->exports);
  list_init (&s->imports);
  list_init (&s->takens);
  list_init (&s->owing);
  list_init (&s->tallies);
  reservations_init (s);
  s->trust = RIGHTS_TRUST_FULL;
  list_append (&r->sessions, &s->node);
  dr_table_add (&r->session_ids, &r->alloc, &s->by_id, dr_table_mix (s->id, 0));
  handoff_session_up (r, s);
  engine_clean_up (r);
  *session = s->id;
  return DR_OK;
}

void
rights_session_trust (struct rights *r, uint64_t session, enum rights_trust trust)
{
  struct session *s = session_find (r, session);
  if (s)
    s->trust = trust;
}

void
rights_session_confine (struct rights *r, uint64_t session)
{
  struct session *s = session_find (r, session);
  if (s)
    s->confined = true;
}

void
rights_session_takes (struct rights *r, uint64_t session, uint64_t message_bytes)
{
  struct session *s = session_find (r, session);
  if (s && message_bytes < s->message_bytes_max)
    s->message_bytes_max = message_bytes;
}

/* The session of I is over.  The port takes another route if it has one, and dies otherwise.  */
static void
import_lost (struct rights *r, struct import *i)
{
  struct port *port = i->port;
  bool was_route = port->route == i, was_next = port->next_route == i;
  import_detach (r, i);
  port_touch (r, port);
  /* Only a node on our route can end the wait for our marker.  */
  if (port->state != STATE_PROXY || (port->arriving && !was_route && !was_next))
    return;
  if (was_route && !port->route)
    {
      if (port->next_route)
        port->route = port->next_route;
      else if (!list_empty (&port->imports))
        port->route = CONTAINER (port->imports.next, struct import, in_port);
      port->next_route = NULL;
    }
  if (!port->route && list_empty (&port->claims) && !port->leaving && !port->arriving)
    port_end (r, port);
  else
    transit_route_lost (r, port);
}

static void
end_imports (struct rights *r, struct session *s)
{
  claims_lose_session (r, s);
  LIST_EACH (i, &s->imports, struct import, in_session)
    {
      import_await_no_spares (r, i);
      if (i->port)
        import_lost (r, i);
      import_free (r, i);
    }
}

static void
end_exports (struct rights *r, struct session *s)
{
  LIST_EACH (e, &s->exports, struct export, in_session)
    {
      struct port *port = e->port;
      export_free (r, e);
      if (CANARY (SEND_ONCE) && port->once)
        port->urefs = 0;
      if (port->once && port->state == STATE_HOME && !port->used)
        port_once_unused (r, port);
      port_touch (r, port);
    }
}

/* Our marker may be caught in a loop (loops.h), so the doubt about the peer's receive rights might
   never end.  */
static void
refuse_doubtful (struct rights *r, const struct session *s)
{
  LIST_EACH (e, &s->exports, struct export, in_session)
    if (e->giving && transit_in_doubt (e->port))
      arrival_refuse (r, e->port);
}

static void
end_leaving (struct rights *r, struct session *s)
{
  if (s->passing == 0)
    return;
  LIST_EACH (port, &r->ports, struct port, node)
    if (port->leaving_to == s->id)
      port_end (r, port);
}

void
rights_session_down (struct rights *r, uint64_t now, uint64_t session)
{
  rights_session_down_within (r, now, session, UINT64_MAX);
}

void
rights_session_down_within (struct rights *r, uint64_t now, uint64_t session,
                            uint64_t leftover_bytes)
{
  struct session *s = session_find (r, session);
  r->now = now;
  if (!s)
    return;
  dr_table_remove (&r->session_ids, &s->by_id);
  list_remove (&s->node);
  work_end (&s->work);

  LIST_EACH (t, &s->takens, struct taken, node)
    {
      for (uint32_t i = 0; i < t->count; i++)
        t->imports[i]->pins--;
      taken_free (r, t);
    }
  LIST_EACH (n, &r->notes, struct note, node)
    if (n->session == session)
      note_drop (r, n);
  reservations_end (r, s);
  handoff_session_down (r, s);
  grants_session_down (r, s);
  queue_session_down (r, s, leftover_bytes); /* first: end_imports ends the wait for a queue */
  refuse_doubtful (r, s);
  end_leaving (r, s);
  end_imports (r, s);
  end_exports (r, s);
  root_session_down (r, s);
  port_wake_blocked (r);
  port_wake_waiting (r);
  engine_clean_up (r);
  dr_assert (list_empty (&s->exports) && list_empty (&s->imports));
  FREE (r, s);
}

/* Lets each port that leads to S find out whether it may send, and whether its proxy pauses.  */
static void
review_routes (struct rights *r, struct session *s)
{
  LIST_EACH (i, &s->imports, struct import, in_session)
    if (i->port && i->port->route == i)
      {
        if (!s->blocked && i->port->out_count)
          work_add (r, &i->port->work, PORT_TRANSMIT);
        port_touch (r, i->port);
        if (i->port->keeper)
          port_touch (r, i->port->keeper);
      }
}

void
rights_session_blocked (struct rights *r, uint64_t session, bool blocked)
{
  struct session *s = session_find (r, session);
  if (!s || s->blocked == blocked)
    return;
  s->blocked = blocked;
  review_routes (r, s);
  if (!blocked)
    {
      loops_session_unblocked (r, s);
      port_wake_waiting (r);
    }
  engine_clean_up (r);
}

void
rights_session_crowded (struct rights *r, uint64_t session, bool crowded)
{
  struct session *s = session_find (r, session);
  if (!s || s->crowded == crowded)
    return;
  s->crowded = crowded;
  review_routes (r, s);
  engine_clean_up (r);
}

void
rights_connect_failed (struct rights *r, uint64_t now, const struct rights_key *key)
{
  r->now = now;
  handoff_connect_failed (r, key);
  engine_clean_up (r);
}

/* --- Ports -------------------------------------------------------------------------- */

enum dr_status
rights_message (struct rights *r, uint64_t now, uint32_t proxy, const struct wire_message *message)
{
  r->now = now;
  enum dr_status st = transmit_message (r, proxy, message);
  engine_clean_up (r);
  return st;
}

void
rights_contents_copied (struct rights *r, uint64_t ticket)
{
  struct message *m = deliver_find (r, ticket);
  if (m)
    message_drop_contents (m);
}

void
rights_delivered (struct rights *r, uint64_t now, uint64_t ticket, enum rights_result result)
{
  r->now = now;
  deliver_done (r, ticket, result);
  engine_clean_up (r);
}

void
rights_no_senders (struct rights *r, uint64_t now, uint32_t proxy, uint32_t make_send_count)
{
  struct port *port = port_by_proxy (r, proxy);
  r->now = now;
  if (port)
    proxy_no_senders (r, port, make_send_count);
  engine_clean_up (r);
}

void
rights_made (struct rights *r, uint32_t proxy)
{
  struct port *port = port_by_proxy (r, proxy);
  if (port)
    proxy_made (r, port);
}

void
rights_answers_go_to (struct rights *r, uint64_t session, uint32_t proxy)
{
  struct port *port = port_by_proxy (r, proxy);
  if (port && port->route && session == RIGHTS_ITS_PEER)
    session = port->route->session->id;
  if (!port || session == RIGHTS_ITS_PEER || (port->route && port->route->session->id != session))
    return;
  port->asker = session;
  if (port->paused)
    work_add (r, &port->work, PORT_PAUSE);
}

void
rights_send_once_gone (struct rights *r, uint64_t now, uint32_t proxy)
{
  struct port *port = port_by_proxy (r, proxy);
  r->now = now;
  if (port && port->once && port->state == STATE_PROXY && !port->used)
    port_once_unused (r, port);
  engine_clean_up (r);
}

void
rights_abandon (struct rights *r, uint64_t now, uint32_t proxy)
{
  struct port *port = port_by_proxy (r, proxy);
  r->now = now;
  if (port && !port->once && port->state == STATE_PROXY && !port->arriving && !port->leaving)
    port_end (r, port);
  engine_clean_up (r);
}

void
rights_marked (struct rights *r, uint64_t now, uint32_t proxy, uint64_t cookie)
{
  struct port *port = port_by_proxy (r, proxy);
  r->now = now;
  if (port)
    deliver_marked (r, port, cookie);
  engine_clean_up (r);
}

void
rights_proxy_closed (struct rights *r, uint64_t now, uint32_t proxy, uint32_t name)
{
  struct port *port = port_by_proxy (r, proxy);
  r->now = now;
  if (port)
    arrival_closed (r, port, name);
  engine_clean_up (r);
}

void
rights_spare_made (struct rights *r, uint32_t proxy, uint64_t cookie, uint32_t name)
{
  spares_made (r, port_by_proxy (r, proxy), cookie, name);
  engine_clean_up (r);
}

bool
rights_watches (const struct rights *r, uint32_t name)
{
  const struct port *port = port_by_name (r, name);
  return port && port->state == STATE_HOME && port->urefs;
}

void
rights_local_dead (struct rights *r, uint64_t now, uint32_t name)
{
  struct port *port = port_by_name (r, name);
  r->now = now;
  if (port && port->state == STATE_HOME)
    port_end (r, port);
  engine_clean_up (r);
}

/* --- Roots -------------------------------------------------------------------------- */

enum dr_status
rights_get_root (struct rights *r, uint64_t now, uint64_t session, uint64_t *request)
{
  r->now = now;
  return root_get (r, session, request);
}

enum dr_status
rights_give_root (struct rights *r, uint64_t now, uint64_t session, uint64_t request,
                  const struct wire_right *right, uint32_t error)
{
  r->now = now;
  enum dr_status st = root_give (r, session, request, right, error);
  engine_clean_up (r);
  return st;
}
