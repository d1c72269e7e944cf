/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/message.h"

#include "core/rights/exports.h"

#define ALIGN16(n) (((n) + 15) & ~(size_t)15)

/* Four parts of a message's record are padded to 16 bytes.  A receive right adds two slots.  */
_Static_assert (sizeof (struct message) + 4 * 15 + sizeof (struct dr_buf) <= MESSAGE_OVERHEAD_BYTES,
                "a message and its buffer");
_Static_assert (sizeof (struct port *) + sizeof (struct wire_right) <= RIGHTS_SLOT_BYTES,
                "a right");
_Static_assert (2 * sizeof (struct port *) + sizeof (struct wire_receive) <= 2 * RIGHTS_SLOT_BYTES,
                "the requests of a receive right");
_Static_assert (sizeof (struct dr_slice) <= RIGHTS_SLOT_BYTES, "a region");
_Static_assert (MESSAGE_OVERHEAD_BYTES + 5 * RIGHTS_SLOT_BYTES <= RIGHTS_MESSAGE_BYTES,
                "a message with a reply port and four rights");

static struct message *
allocate (struct rights *r, uint32_t rights, uint32_t regions, uint32_t receives)
{
  uint32_t slots = 1 + rights + 2 * receives;
  size_t at_ports = ALIGN16 (sizeof (struct message));
  size_t at_rights = at_ports + ALIGN16 (slots * sizeof (struct port *));
  size_t at_regions = at_rights + ALIGN16 (rights * sizeof (struct wire_right));
  size_t at_receives = at_regions + ALIGN16 (regions * sizeof (struct dr_slice));
  size_t bytes = at_receives + receives * sizeof (struct wire_receive);
  char *p = record_new (r, bytes);
  struct message *m = (struct message *)p;
  if (!m)
    return NULL;
  m->alloc_bytes = bytes;
  m->slots = slots;
  m->ports = (struct port **)(p + at_ports);
  m->wire.rights = (struct wire_right *)(p + at_rights);
  m->wire.regions = (struct dr_slice *)(p + at_regions);
  m->wire.receives = (struct wire_receive *)(p + at_receives);
  m->wire.rights_count = rights;
  m->wire.regions_count = regions;
  m->wire.receives_count = receives;
  r->messages_count++;
  return m;
}

struct message *
message_new (struct rights *r, uint32_t rights, uint32_t regions, uint32_t receives)
{
  return allocate (r, rights, regions, receives);
}

struct message *
marker_new (struct rights *r, uint64_t seal, uint64_t token, uint64_t hop)
{
  struct message *m = allocate (r, 0, 0, 0);
  if (!m)
    return NULL;
  m->kind = MESSAGE_MARKER;
  m->marker_seal = seal;
  m->marker_token = token;
  m->marker_hop = hop;
  return m;
}

uint64_t
message_cost (const struct message *m, uint64_t bytes)
{
  return bytes + MESSAGE_OVERHEAD_BYTES
         + (uint64_t)(m->slots + m->wire.regions_count) * RIGHTS_SLOT_BYTES;
}

uint64_t
message_weight (const struct message *m)
{
  return m->bytes + (uint64_t)(m->slots - 1) * RIGHTS_PORT_BYTES;
}

struct wire_right *
message_slot (struct message *m, uint32_t slot)
{
  if (slot == 0)
    return &m->wire.reply;
  if (slot <= m->wire.rights_count)
    return &m->wire.rights[slot - 1];
  slot -= 1 + m->wire.rights_count;
  struct wire_receive *v = &m->wire.receives[slot / 2];
  return slot % 2 ? &v->port_destroyed : &v->no_senders;
}

void
message_set (struct message *m, uint32_t slot, struct port *port)
{
  dr_assert (!m->ports[slot]);
  m->ports[slot] = port;
  if (port)
    port->refs++;
}

/* Returns how many different ports M names, beside its reply port.  */
static uint32_t
count_ports (const struct message *m)
{
  uint32_t count = 0;
  for (uint32_t i = 1; i < m->slots; i++)
    if (m->ports[i] && !m->ports[i]->counted)
      {
        m->ports[i]->counted = true;
        count++;
      }
  for (uint32_t i = 1; i < m->slots; i++)
    if (m->ports[i])
      m->ports[i]->counted = false;
  return count;
}

void
message_backlog_enter (const struct rights *r, struct session *s, struct message *m,
                       uint64_t descriptor_bytes)
{
  uint64_t bytes = m->bytes + (uint64_t)count_ports (m) * RIGHTS_PORT_BYTES + descriptor_bytes;

  m->backlog_of = s->id;
  m->backlog_bytes = bytes < message_weight (m) ? bytes : message_weight (m);
  session_backlog_grow (r, s, m->backlog_bytes);
}

void
marker_backlog_enter (const struct rights *r, struct export *e, struct message *m)
{
  struct session *s = e->session;
  m->dest = e->port;
  m->backlog_of = s->id;
  m->extra = s->backlog >= SESSION_WINDOW_MARKERS && e->markers < SESSION_PORT_MARKERS
             && s->extra_markers < r->config.budget.ports_held_max;
  e->markers++;
  if (m->extra)
    s->extra_markers++;
  else
    session_backlog_grow (r, s, 0);
}

void
message_backlog_leave (struct rights *r, struct message *m)
{
  struct session *s = m->backlog_of ? session_find (r, m->backlog_of) : NULL;
  struct export *e = s && m->kind == MESSAGE_MARKER ? export_find (m->dest, s) : NULL;
  /* The peer may have released the port since, and got it again.  */
  if (e)
    e->markers -= e->markers > 0;
  if (s && m->credited)
    {
      s->credited--;
      s->credited_bytes -= m->backlog_bytes;
    }
  if (s && m->extra)
    s->extra_markers--;
  else if (s)
    session_backlog_shrink (r, s, m->backlog_bytes);
  m->backlog_of = 0;
}

void
message_drop_contents (struct message *m)
{
  dr_buf_drop (m->wire.body.buf);
  m->wire.body = (struct dr_slice){};
  for (uint32_t i = 0; i < m->wire.regions_count; i++)
    dr_buf_drop (m->wire.regions[i].buf);
  m->wire.regions_count = 0;
}

void
message_free (struct rights *r, struct message *m)
{
  for (uint32_t i = 0; i < m->slots; i++)
    dr_assert (!m->ports[i]);
  message_drop_contents (m);
  message_backlog_leave (r, m);
  struct session *s = m->asked_by ? session_find (r, m->asked_by) : NULL;
  if (s)
    s->answer_bytes -= m->charged_bytes;
  r->messages_count--;
  r->message_bytes -= m->bytes;
  r->leaving_bytes -= m->leaving_bytes;
  record_free (r, m, m->alloc_bytes);
}

void
message_doom (struct rights *r, struct message *m)
{
  list_remove (&m->node);
  list_append (&r->doomed, &m->node);
}
