/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/exports.h"

struct export *
export_find (const struct port *port, const struct session *s)
{
  LIST_EACH (e, &port->exports, struct export, in_port)
    if (e->session == s)
      return e;
  return NULL;
}

bool
exports_have_room (const struct rights *r, const struct session *s, bool for_spare)
{
  const struct rights_budget *budget = &r->config.budget;
  return s->exports_count < (uint64_t)budget->ports_held_max + (for_spare ? budget->spares_max : 0);
}

enum dr_status
export_ensure (struct rights *r, struct port *port, struct session *s, struct export **out)
{
  struct export *e = export_find (port, s);
  if (!e)
    {
      if (!exports_have_room (r, s, port->is_spare))
        return DR_LIMIT;
      e = NEW (r, struct export);
      if (!e)
        return DR_NO_MEMORY;
      e->port = port;
      e->session = s;
      e->work.kind = WORK_EXPORT;
      list_init (&e->deferred);
      list_append (&port->exports, &e->in_port);
      list_append (&s->exports, &e->in_session);
      s->exports_count++;
      r->exports_count++;
    }
  *out = e;
  return DR_OK;
}

void
deferred_count (struct rights *r, struct session *s, struct deferred *h, bool counted)
{
  if (counted && !h->counted)
    session_backlog_grow (r, s, h->frame->bytes);
  else if (!counted && h->counted)
    session_backlog_shrink (r, s, h->frame->bytes);
  h->counted = counted;
}

enum dr_status
export_defer_frame (struct rights *r, struct export *e, struct dr_buf *frame)
{
  struct session *s = e->session;
  struct deferred *h = NEW (r, struct deferred);
  if (!h)
    return DR_NO_MEMORY;
  h->frame = dr_buf_ref (frame);
  list_append (&e->deferred, &h->node);
  s->deferred++;
  deferred_count (r, s, h, true);
  r->messages_count++;
  r->message_bytes += frame->bytes;
  return DR_OK;
}

void
exports_wake_deferred (struct rights *r, const struct port *port)
{
  LIST_EACH (e, &port->exports, struct export, in_port)
    if (!list_empty (&e->deferred))
      work_add (r, &e->work, EXPORT_DEFERRED);
}

void
deferred_free (struct rights *r, struct session *s, struct deferred *h)
{
  s->deferred--;
  deferred_count (r, s, h, false);
  r->messages_count--;
  r->message_bytes -= h->frame->bytes;
  list_remove (&h->node);
  dr_buf_drop (h->frame);
  FREE (r, h);
}

void
export_free (struct rights *r, struct export *e)
{
  while (!list_empty (&e->deferred))
    deferred_free (r, e->session, CONTAINER (e->deferred.next, struct deferred, node));
  work_end (&e->work);
  list_remove (&e->in_port);
  list_remove (&e->in_session);
  list_remove (&e->in_owing);
  e->session->exports_count--;
  r->exports_count--;
  port_touch (r, e->port);
  FREE (r, e);
}

void
export_end (struct rights *r, struct export *e)
{
  dr_assert (e->count == 0);
  if (!exports_have_room (r, e->session, false))
    port_wake_blocked (r);
  export_free (r, e);
}

void
export_returned (struct rights *r, struct export *e, uint64_t count)
{
  dr_assert (count <= e->count);
  e->count -= count;
  if (e->count == 0)
    {
      if (e->told_dead)
        work_add (r, &e->work, EXPORT_FORGET);
      else
        export_end (r, e);
      return;
    }
  /* MOVED was answered by giving back some references, but more were under way.  Tell the peer
     again.  */
  if (e->moved == MOVED_TOLD)
    e->moved = MOVED_NOT;
  if (port_has_route (e->port))
    work_add (r, &e->work, EXPORT_MOVED);
}

bool
export_comes_later (const struct export *e)
{
  /* The giver brings the port's queue, which is older than all that waits here.  */
  return !e->giving && e->old_holder;
}

void
exports_end_arrival (struct port *port)
{
  LIST_EACH (e, &port->exports, struct export, in_port)
    e->giving = e->old_holder = false;
}

bool
export_credit_is_urgent (const struct rights *r, const struct export *e)
{
  return e->owed_messages >= r->config.window_messages / 2
         || e->owed_bytes >= r->config.window_bytes / 2;
}

void
export_owe_credit (struct rights *r, struct export *e, uint64_t bytes)
{
  struct session *s = e->session;
  if (list_empty (&s->owing))
    s->credit_at = r->now + r->config.credit_us;
  if (!e->in_owing.next)
    list_append (&s->owing, &e->in_owing);
  e->owed_messages++;
  e->owed_bytes += bytes;
  /* A peer releases a port only when it has all credits for it.  */
  if (export_credit_is_urgent (r, e) || e->port->end_awaited)
    work_add (r, &s->work, SESSION_CREDIT);
}
