/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/flush.h"

#include "core/rights/arrival.h"
#include "core/rights/ending.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"
#include "core/rights/queue.h"
#include "core/rights/route.h"
#include "core/rights/transit.h"

enum emitted
flush_emit (struct rights *r, struct port *port, struct rights_action *a)
{
  struct frame f = { .type = FRAME_FLUSH, .count = port->token, .id = port->token };

  port->work.bits &= ~(uint32_t)PORT_FLUSH;
  if (!port->by_token.linked || !port->route)
    return NOTHING;
  f.handle = port->route->handle;
  /* The seal says that we leave this route.  A marker before a release has none: a task can still
     get a right, and send more on this route.  */
  if (port->next_route || port->arriving)
    f.seal = port->identity.seal;
  if (emit_frame (r, a, port->route->session->id, f.handle, &f))
    return EMITTED;
  port->work.bits |= PORT_FLUSH;
  return NO_MEMORY;
}

enum emitted
flush_answer_emit (struct rights *r, struct port *port, struct rights_action *a)
{
  while (!list_empty (&port->answers))
    {
      struct message *m = CONTAINER (port->answers.next, struct message, node);
      struct session *s = session_find (r, m->source);
      struct frame f = { .type = FRAME_FLUSHED, .id = m->marker_hop };
      if (s && !emit_frame (r, a, s->id, 0, &f))
        return NO_MEMORY;
      list_remove (&m->node);
      message_free (r, m);
      if (s)
        {
          port_touch (r, port);
          return EMITTED;
        }
    }
  port->work.bits &= ~(uint32_t)PORT_ANSWER;
  port_touch (r, port);
  return NOTHING;
}

/* A marker with SEAL has passed all that waits in `out`, so its first sender has nothing there.
   That node may hold our own earlier messages, which must come first.  */
static void
marker_came_first (struct rights *r, struct port *port, uint64_t seal)
{
  LIST_EACH (e, &port->exports, struct export, in_port)
    if (e->old_holder && port_identity_for (r, port, &e->session->key).seal == seal)
      e->old_holder = false;
}

/* Tells whether a marker from the peer of E goes into the queue.  If not, it is answered at once,
   and its sender's next messages can come by another route.  */
static bool
waits_its_turn (const struct port *port, const struct export *e)
{
  /* A peer that has used us as its relay has earlier messages among our own.  */
  if (port->state != STATE_HOME && (!port->arriving || export_comes_later (e)))
    return true;
  /* Our own marker may be behind this one.  The refill keeps the order of the queue.  */
  if (port->arriving && port->arriving < ARRIVING_REFILL)
    return false;
  /* The messages of other peers can pass those of this one.  */
  return queue_has (port, e->session);
}

static enum dr_status
take_flush (struct rights *r, struct session *s, const struct frame *f)
{
  struct port *port = port_by_handle (r, f->handle);
  struct export *e = port ? export_find (port, s) : NULL;
  bool own = port && f->seal == port->identity.seal;

  if (!e || e->count == 0 || port->once || !session_has_room (r, s, 0))
    return DR_PEER_FAULT;
  if (port->state == STATE_DEAD)
    return DR_OK;
  if ((own && port->arriving) || !waits_its_turn (port, e))
    {
      struct frame done = { .type = FRAME_FLUSHED, .id = f->count };
      struct note *note = note_new (r, s->id, 0, &done);
      if (!note)
        return DR_NO_MEMORY;
      note_post (r, note);
      if (own && port->arriving == ARRIVING_FLUSH && f->id == port->token)
        transit_marker_is_back (r, e);
      marker_came_first (r, port, f->seal);
      return DR_OK;
    }
  struct message *m = marker_new (r, f->seal, f->id, f->count);
  if (!m)
    return DR_NO_MEMORY;
  m->source = s->id;
  m->from = s->key;
  m->later = export_comes_later (e);
  marker_backlog_enter (r, e, m);
  queue_append (r, port, m);
  return DR_OK;
}

static enum dr_status
take_flushed (struct rights *r, struct session *s, const struct frame *f)
{
  struct message *m = marker_by_hop (r, f->id);
  struct port *port = route_by_token (r, f->id);

  if (m && m->route && m->route->session == s)
    {
      port = m->route->port;
      s->markers--;
      import_unpin (r, m->route);
      marker_answer (r, port, m);
      return DR_OK;
    }
  /* Only the node to which we sent the marker can answer.  The answer may also be late, after the
     route has changed.  */
  if (!port || !port->route || port->route->session != s)
    return DR_OK;
  route_end_flush (r, port);
  if (port->next_route)
    {
      port->route = port->next_route;
      port->next_route = NULL;
      if (port->arriving)
        route_flush (r, port);
      else
        route_changed (r, port);
    }
  else if (transit_in_doubt (port))
    /* The node on our route says that the port is there.  So the receive right is a forgery.  */
    arrival_refuse (r, port);
  else if (port->arriving == ARRIVING_FLUSH)
    /* That node contradicts itself.  */
    port_end (r, port);
  else if (port->out_count)
    work_add (r, &port->work, PORT_TRANSMIT);
  port_touch (r, port);
  return DR_OK;
}

enum dr_status
flush_frame (struct rights *r, struct session *s, const struct frame *f)
{
  return f->type == FRAME_FLUSH ? take_flush (r, s, f) : take_flushed (r, s, f);
}
