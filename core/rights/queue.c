/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/queue.h"

#include "core/rights/exports.h"

void
queue_credit (struct rights *r, struct port *port, struct message *m)
{
  struct session *s = m->source ? session_find (r, m->source) : NULL;
  struct export *e = s ? export_find (port, s) : NULL;

  if (!m->credit)
    return;
  m->credit = false;
  if (!e || e->told_dead)
    return;
  e->waiting -= e->waiting > 0;
  port_note_message (r, port, m->wire.id);
  export_owe_credit (r, e, message_weight (m));
}

/* Returns whether the last message of the queue is from the sender of M.  */
static bool
follows_own (const struct port *port, const struct message *m)
{
  return !list_empty (&port->in)
         && CONTAINER (port->in.prev, struct message, node)->source == m->source;
}

void
queue_append (struct rights *r, struct port *port, struct message *m)
{
  /* Such a marker is not due yet.  A search of the queue for each would take quadratic time.  */
  bool behind = m->kind == MESSAGE_MARKER && !port->arriving && follows_own (port, m);

  list_append (&port->in, &m->node);
  port->in_count++;
  /* Nothing is delivered until the receive right is in its place.  But our own marker may come
     behind these messages, and they must not use up the window before it.  */
  if (port->arriving && port->arriving < ARRIVING_HANDED)
    queue_credit (r, port, m);
  if (!behind)
    work_add (r, &port->work, PORT_DELIVER);
}

bool
queue_has (const struct port *port, const struct session *s)
{
  LIST_EACH (m, &port->in, struct message, node)
    if (m->source == s->id)
      return true;
  return false;
}

void
queue_remove (struct rights *r, struct port *port, struct message *m)
{
  list_remove (&m->node);
  port->in_count--;
  /* A marker counts for its sender until it is answered.  */
  if (m->kind == MESSAGE_PLAIN)
    message_backlog_leave (r, m);
}
