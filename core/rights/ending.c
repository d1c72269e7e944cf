/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/ending.h"

#include "core/rights/canary.h"
#include "core/rights/carriers.h"
#include "core/rights/claims.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"
#include "core/rights/queue.h"
#include "core/rights/reservations.h"
#include "core/rights/transit.h"

/* Returns whether a receive right in M has a port-destroyed request.  */
static bool
has_port_destroyed_request (struct message *m)
{
  for (uint32_t i = 0; i < m->wire.receives_count; i++)
    if (m->ports[1 + m->wire.rights_count + 2 * i + 1])
      return true;
  return false;
}

/* Only the kernel can pass on the receive right of a destroyed port that has a port-destroyed
   request.  So the kernel gets such a message, for a dead destination.  Until then it stays in
   the backlog of its sender.  */
void
message_bury (struct rights *r, struct port *port, struct message *m)
{
  if (m->kind != MESSAGE_PLAIN || !has_port_destroyed_request (m))
    {
      message_doom (r, m);
      return;
    }
  m->source = 0;
  m->credit = false;
  m->answer_bytes = 0;
  transit_stay (r, port, m);
  queue_append (r, port, m);
}

/* Ends all messages that wait for the dead PORT, in both directions.  They move to a list of their
   own first, since ending one may queue another.  */
static void
bury_lines (struct rights *r, struct port *port)
{
  struct list lines;
  list_init (&lines);
  for (struct list *line = &port->in;; line = &port->out)
    {
      while (!list_empty (line))
        {
          struct list *node = line->next;
          list_remove (node);
          list_append (&lines, node);
        }
      if (line == &port->out)
        break;
    }
  port->in_count = port->out_count = 0;
  port->preparing = NULL;
  while (!list_empty (&lines))
    {
      struct message *m = CONTAINER (lines.next, struct message, node);
      list_remove (&m->node);
      message_bury (r, port, m);
    }
}

/* Ends the markers of the dead PORT.  Their senders learn of the death.  */
static void
end_markers (struct rights *r, struct port *port)
{
  LIST_EACH (m, &port->passed, struct message, node)
    {
      dr_table_remove (&r->hops, &m->by_hop);
      m->route->session->markers--;
      import_unpin (r, m->route);
      message_doom (r, m);
    }
  LIST_EACH (m, &port->answers, struct message, node)
    message_doom (r, m);
}

void
port_end (struct rights *r, struct port *port)
{
  if (port->state == STATE_DEAD)
    return;
  port->state = STATE_DEAD;
  if (port->delivering && port->delivering->kind == MESSAGE_MARKER)
    {
      dr_table_remove (&r->tickets, &port->delivering->by_ticket);
      message_doom (r, port->delivering);
      port->delivering = NULL;
    }
  reservation_end (r, port);
  port_drop_spares (r, port);
  /* All spares of a remnant lead to one port.  Dead ones would count in no budget.  */
  if (port->keeper && port->keeper->is_remnant)
    port_end (r, port->keeper);
  bury_lines (r, port);
  end_markers (r, port);
  queue_end_refilled (r, port);
  if (port->arriving)
    port_wake_carrier (r, port);
  port->arriving = ARRIVING_NOT;
  transit_end (r, port);
  carrier_end (r, port);
  port->route = port->next_route = NULL;
  list_remove (&port->blocked);
  list_remove (&port->waiting);
  dr_table_remove (&r->tokens, &port->by_token);
  dr_table_remove (&r->identities, &port->by_identity);
  LIST_EACH (e, &port->exports, struct export, in_port)
    if (e->count && !e->told_dead && !CANARY (DEATH))
      work_add (r, &e->work, EXPORT_DEAD);
  claims_leave_port (port);
  port_wake_blocked (r);
  port_touch (r, port);
}

void
port_once_unused (struct rights *r, struct port *port)
{
  if (port->state == STATE_PROXY)
    LIST_EACH (i, &port->imports, struct import, in_port)
      work_add (r, &i->work, IMPORT_GIVE_BACK);
  port_end (r, port);
}

uint32_t
port_drop_spares (struct rights *r, struct port *port)
{
  uint32_t count = 0;
  for (struct port *spare; (spare = port_take_spare (r, port)); count++)
    port_once_unused (r, spare);
  return count;
}

void
message_drop_requests (struct rights *r, struct message *m, uint32_t state)
{
  for (uint32_t n = 0; n < 2; n++)
    {
      uint32_t slot = 1 + m->wire.rights_count + 2 * state + n;
      struct port *port = m->ports[slot];
      if (!port)
        continue;
      m->ports[slot] = NULL;
      port->refs--;
      message_slot (m, slot)->reference = WIRE_NULL;
      port_once_unused (r, port);
      port_touch (r, port);
    }
}

/* Only the true receive right ends the port.  arrival_step does that when the doubt is over.  */
static void
destroy_receive_right (struct rights *r, struct port *port)
{
  port->brought_by = NULL;
  if (transit_in_doubt (port))
    carrier_clear (r, port);
  else
    port_end (r, port);
}

void
message_release_slots (struct rights *r, struct message *m)
{
  for (uint32_t i = 0; i < m->slots; i++)
    {
      struct port *port = m->ports[i];
      if (!port)
        continue;
      m->ports[i] = NULL;
      port->refs--;
      switch (message_slot (m, i)->disposition)
        {
        case WIRE_SEND_ONCE:
          port_once_unused (r, port);
          break;
        case WIRE_RECEIVE:
          destroy_receive_right (r, port);
          break;
        default:
          break;
        }
      port_touch (r, port);
    }
}
