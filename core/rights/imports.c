/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/imports.h"

#include "core/rights/route.h"

/* The most handles by which one peer may name one port at a time.  An honest peer needs a second
   one for the moment in which it gives the first one back.  */
#define HANDLES_PER_PORT_MAX 64u

static uint64_t
hash (const struct rights *r, const struct session *s, uint64_t handle)
{
  return foreign_hash (r, handle, s->id);
}

/* Lets import_find return I.  */
static void
enter (struct rights *r, struct import *i)
{
  dr_table_add (&r->import_handles, &r->alloc, &i->by_handle, hash (r, i->session, i->handle));
}

struct import *
import_find (const struct rights *r, const struct session *s, uint64_t handle)
{
  struct dr_entry *n = dr_table_find (&r->import_handles, hash (r, s, handle));
  for (; n; n = dr_table_more (n))
    {
      struct import *i = CONTAINER (n, struct import, by_handle);
      if (i->session == s && i->handle == handle)
        return i;
    }
  return NULL;
}

struct import *
import_of (const struct port *port, const struct session *s)
{
  LIST_EACH (i, &port->imports, struct import, in_port)
    if (i->session == s && i->count)
      return i;
  return NULL;
}

/* Returns whether S has named PORT by so many handles that it must be a lie.  Each of them makes
   all work for the port slower.  */
static bool
named_too_often (const struct port *port, const struct session *s)
{
  uint32_t handles = 0;
  LIST_EACH (i, &port->imports, struct import, in_port)
    handles += i->session == s;
  return handles >= HANDLES_PER_PORT_MAX;
}

enum dr_status
import_ensure (struct rights *r, struct session *s, uint64_t handle, struct port *port,
               struct import **out)
{
  struct import *i = import_find (r, s, handle);
  if (!i)
    {
      if (s->imports_count >= r->config.budget.ports_named_max
          || (port && named_too_often (port, s)))
        return DR_LIMIT;
      i = NEW (r, struct import);
      if (!i)
        return DR_NO_MEMORY;
      i->session = s;
      i->handle = handle;
      i->work.kind = WORK_IMPORT;
      list_append (&s->imports, &i->in_session);
      enter (r, i);
      s->imports_count++;
      r->imports_count++;
      if (port)
        {
          i->port = port;
          i->once = port->once;
          list_append (&port->imports, &i->in_port);
        }
    }
  *out = i;
  return DR_OK;
}

enum dr_status
import_for (struct rights *r, struct session *s, uint64_t handle, struct port *port,
            struct import **out)
{
  struct import *i = import_find (r, s, handle);
  if (!i)
    return import_ensure (r, s, handle, port, out);
  *out = i;
  if (!port || i->tombstone || i->port == port)
    return DR_OK;
  if (i->port && i->port->state != STATE_DEAD)
    return DR_PEER_FAULT;
  if (named_too_often (port, s))
    return DR_LIMIT;
  if (i->port)
    port_touch (r, i->port);
  import_detach (r, i);
  work_end (&i->work);
  i->port = port;
  i->once = port->once;
  list_append (&port->imports, &i->in_port);
  return DR_OK;
}

enum dr_status
import_accept (struct rights *r, struct session *s, uint64_t handle, struct port *port,
               struct import **out)
{
  enum dr_status st = import_for (r, s, handle, port, out);
  if (st != DR_PEER_FAULT)
    return st;
  struct import *older = *out;
  if (older->once || older->twin)
    return DR_PEER_FAULT;
  dr_table_remove (&r->import_handles, &older->by_handle);
  st = import_ensure (r, s, handle, port, out);
  if (st)
    {
      enter (r, older);
      return st;
    }
  older->twin = *out;
  (*out)->twin = older;
  return DR_OK;
}

void
import_detach (struct rights *r, struct import *i)
{
  struct port *port = i->port;
  if (!port)
    return;
  uint32_t markers = markers_route_gone (r, port, i);
  i->pins -= markers;
  i->session->markers -= markers;
  list_remove (&i->in_port);
  if (port->route == i)
    port->route = NULL;
  if (port->next_route == i)
    port->next_route = NULL;
  i->port = NULL;
  import_credited (i, i->unacked, i->unacked_bytes);
}

/* Returns the bytes that the import takes of its session's window.  One long message must not close
   the window for all other ports.  */
static uint64_t
counted (const struct import *i)
{
  return i->unacked_bytes < SESSION_PORT_BYTES_MAX ? i->unacked_bytes : SESSION_PORT_BYTES_MAX;
}

void
import_sent (struct import *i, uint64_t bytes)
{
  i->session->unacked++;
  i->session->unacked_bytes -= counted (i);
  i->unacked++;
  i->unacked_bytes += bytes;
  i->session->unacked_bytes += counted (i);
}

void
import_credited (struct import *i, uint32_t messages, uint64_t bytes)
{
  if (messages > i->unacked)
    messages = i->unacked;
  if (bytes > i->unacked_bytes || messages == i->unacked)
    bytes = i->unacked_bytes;
  i->session->unacked -= messages;
  i->session->unacked_bytes -= counted (i);
  i->unacked -= messages;
  i->unacked_bytes -= bytes;
  i->session->unacked_bytes += counted (i);
}

void
import_free (struct rights *r, struct import *i)
{
  dr_assert (i->pins == 0 || !i->session->by_id.linked);
  if (i->quota)
    quota_give_back (r, i->quota);
  if (i->port)
    port_touch (r, i->port);
  import_detach (r, i);
  work_end (&i->work);
  list_remove (&i->in_session);
  dr_table_remove (&r->import_handles, &i->by_handle);
  if (i->twin)
    {
      i->twin->twin = NULL;
      if (!i->twin->by_handle.linked)
        enter (r, i->twin);
    }
  i->session->spares -= i->is_spare;
  i->session->imports_count--;
  r->imports_count--;
  FREE (r, i);
}

void
import_unpin (struct rights *r, struct import *i)
{
  dr_assert (i->pins);
  i->pins--;
  if (i->port)
    port_touch (r, i->port);
  else if (i->pins == 0)
    work_add (r, &i->work, IMPORT_GIVE_BACK);
}

void
import_await_spares (struct import *i, struct port *remnant)
{
  i->remnant = remnant;
  i->pins++;
  remnant->refs++;
  remnant->spares_due = remnant->onces;
  i->session->spares += remnant->spares_due;
}

void
import_await_no_spares (struct rights *r, struct import *i)
{
  if (!i->remnant)
    return;
  i->session->spares -= i->remnant->spares_due;
  i->remnant->spares_due = 0;
  i->remnant->refs--;
  port_touch (r, i->remnant);
  i->remnant = NULL;
  import_unpin (r, i);
}

void
import_named (struct rights *r, struct import *i)
{
  i->count++;
  if (!i->port)
    work_add (r, &i->work, IMPORT_GIVE_BACK);
  else
    {
      if (!i->port->route && i->port->state == STATE_PROXY && !i->port->leaving)
        {
          i->port->route = i;
          route_changed (r, i->port);
        }
      port_touch (r, i->port);
    }
}

bool
import_releasable (const struct import *i)
{
  const struct port *port = i->port;
  if (i->pins || i->unacked)
    return false;
  if (!port)
    return !i->tombstone;
  if (port->state == STATE_PROXY && (port->route == i || port->next_route == i))
    return false;
  return !port->once;
}

void
taken_add (struct rights *r, struct session *s, struct taken *t)
{
  t->id = ++r->last_id;
  t->session = s->id;
  session_pass (s, t->count);
  list_append (&s->takens, &t->node);
  dr_table_add (&r->taken_ids, &r->alloc, &t->by_id, dr_table_mix (t->id, 0));
  r->takens_count++;
}

struct taken *
taken_find (const struct rights *r, const struct session *s, uint64_t id)
{
  struct dr_entry *n = dr_table_find (&r->taken_ids, dr_table_mix (id, 0));
  for (; n; n = dr_table_more (n))
    {
      struct taken *t = CONTAINER (n, struct taken, by_id);
      if (t->id == id && t->session == s->id)
        return t;
    }
  return NULL;
}

void
taken_free (struct rights *r, struct taken *t)
{
  dr_table_remove (&r->taken_ids, &t->by_id);
  list_remove (&t->node);
  r->takens_count--;
  session_passed (r, t->session, t->count);
  record_free (r, t, sizeof *t + t->count * sizeof *t->imports);
}
