/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/queue.h"

#include "core/rights/exports.h"
#include "core/rights/imports.h"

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
  m->credited = m->backlog_of != 0;
  if (m->credited)
    {
      s->credited++;
      s->credited_bytes += m->backlog_bytes;
    }
  e->waiting -= e->waiting > 0;
  port_note_message (r, port, m->wire.id);
  export_owe_credit (r, e, message_weight (m));
}

void
queue_credit_all (struct rights *r, struct export *e)
{
  struct list *in = &e->port->in;
  /* Usually only the last message lacks its credit.  */
  for (struct list *node = in->prev; node != in && e->waiting && !e->told_dead; node = node->prev)
    {
      struct message *m = CONTAINER (node, struct message, node);
      if (m->source == e->session->id)
        queue_credit (r, e->port, m);
    }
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

bool
queue_receives_ready (const struct message *m)
{
  for (uint32_t i = 0; i < m->slots; i++)
    {
      const struct port *port = m->ports[i];
      if (port && port->state == STATE_PROXY && port->arriving && port->arriving != ARRIVING_READY
          && message_slot ((struct message *)m, i)->disposition == WIRE_RECEIVE)
        return false;
    }
  return true;
}

void
queue_remove (struct rights *r, struct port *port, struct message *m)
{
  list_remove (&m->node);
  port->in_count--;
  /* A marker counts for its sender until it is answered.  For a refill see queue_keep_refilled.  */
  if (m->kind == MESSAGE_PLAIN && port->arriving != ARRIVING_REFILL)
    message_backlog_leave (r, m);
}

void
queue_keep_refilled (struct port *port, struct message *m)
{
  message_drop_contents (m);
  list_append (&port->refilled, &m->node);
}

void
queue_end_refilled (struct rights *r, struct port *port)
{
  list_append_all (&r->doomed, &port->refilled);
}

/* --- Messages that outlive their session ------------------------------------------------ */

struct leftover
{
  uint64_t messages, bytes;
};

/* Adds the messages in QUEUE from earlier sessions with the peer of S to LEFT.  */
static void
count_leftover (const struct list *queue, const struct session *s, struct leftover *left)
{
  LIST_EACH (m, queue, struct message, node)
    if (m->backlog_of && m->backlog_of != s->id && key_equal (&m->from, &s->key))
      {
        left->messages++;
        left->bytes += m->backlog_bytes;
      }
}

/* Returns whether the receive right of PORT needs a peer to arrive, now that S has ended.  It can
   do without the rest of a queue from S, unless that may have a notification.  Each notification
   comes by a send-once right.  */
static bool
arrival_needs_peer (const struct port *port, const struct session *s)
{
  if (!port->arriving || port->arriving >= ARRIVING_READY)
    return false;
  LIST_EACH (m, &port->in, struct message, node)
    if (!queue_receives_ready (m))
      return true;
  return port->arriving == ARRIVING_FLUSH && (port->route->session != s || port->onces_arriving);
}

static bool
waits_for_peer (struct message *m, const struct session *s)
{
  for (uint32_t i = 0; i < m->slots; i++)
    if (m->ports[i] && message_slot (m, i)->disposition == WIRE_RECEIVE
        && arrival_needs_peer (m->ports[i], s))
      return true;
  return false;
}

/* Marks messages of S that wait at PORT: ALL, or else those from the first one that waits for a
   peer.  No message could pass that one.  */
static void
mark_lost (struct port *port, const struct session *s, bool all)
{
  bool lost = all;
  LIST_EACH (m, &port->in, struct message, node)
    if (m->backlog_of == s->id)
      m->lost = lost = lost || waits_for_peer (m, s);
  LIST_EACH (m, &port->out, struct message, node)
    m->lost = all && m->backlog_of == s->id;
}

/* Destroys the marked messages at PORT, as if the link had lost them.  */
static void
drop_lost (struct rights *r, struct port *port)
{
  uint32_t before = port->in_count + port->out_count;
  /* So many messages at the head of `in` count in `refill`.  */
  uint32_t early = port->refill - (port->refill && port->delivering), place = 0;

  LIST_EACH (m, &port->in, struct message, node)
    {
      place++;
      if (!m->lost)
        continue;
      port->refill -= place <= early;
      port->in_count--;
      message_doom (r, m);
    }
  LIST_EACH (m, &port->out, struct message, node)
    if (m->lost)
      {
        port->out_count--;
        message_doom (r, m);
      }
  if (port->in_count + port->out_count == before)
    return;
  port->preparing = NULL;
  work_add (r, &port->work, PORT_DELIVER | PORT_TRANSMIT);
  port_touch (r, port);
}

void
queue_session_down (struct rights *r, const struct session *s, uint64_t bytes_max)
{
  const struct rights_budget *budget = &r->config.budget;
  uint64_t messages = (uint64_t)s->backlog + s->extra_markers;
  struct leftover left = {};

  if (messages == 0)
    return;
  LIST_EACH (port, &r->ports, struct port, node)
    {
      count_leftover (&port->in, s, &left);
      count_leftover (&port->out, s, &left);
      count_leftover (&port->refilled, s, &left);
    }
  bool fits = left.messages == 0
              || (left.messages + messages <= budget->waiting_messages_max
                  && left.bytes + s->backlog_bytes <= budget->waiting_bytes_max);
  /* All are marked first, so that a port which loses a part of its queue is lost itself.  */
  LIST_EACH (port, &r->ports, struct port, node)
    mark_lost (port, s, !fits || left.bytes + s->backlog_bytes > bytes_max);
  LIST_EACH (port, &r->ports, struct port, node)
    drop_lost (r, port);
}
