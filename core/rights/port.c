/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/port.h"

#include "core/rights/canary.h"
#include "core/rights/names.h"
#include "core/rights/quotas.h"

static uint64_t
identity_hash (const struct rights *r, const struct identity *i)
{
  uint64_t key;
  memcpy (&key, i->origin.bytes, sizeof key);
  return foreign_hash (r, i->serial, foreign_hash (r, i->seal, key));
}

/* Gives PORT, which is on this node, its secret and its identity.  */
static void
name_new (const struct rights *r, struct port *port)
{
  port->identity = (struct identity){ r->config.key, 0, port->handle };
  if (port->once)
    return;
  port->secret = name_secret (r, port->handle);
  port->homed = true;
  port->identity.seal = name_seal (r, &port->secret, &r->config.key);
}

struct port *
port_make (struct rights *r, const struct identity *identity, enum port_state state, bool once)
{
  struct port *port = NEW (r, struct port);
  if (!port)
    return NULL;
  /* A peer can choose IDENTITY, but its port must not look as if we had made it.  */
  do
    port->handle = ++r->last_handle;
  while (identity && identity_is_of (identity, &r->config.key, port->handle));
  if (CANARY (SERIAL))
    for (port->handle = 1; port_by_handle (r, port->handle);)
      port->handle++;
  port->state = state;
  port->once = once;
  port->idle = true;
  port->work.kind = WORK_PORT;
  list_init (&port->exports);
  list_init (&port->imports);
  list_init (&port->claims);
  list_init (&port->in);
  list_init (&port->out);
  list_init (&port->passed);
  list_init (&port->answers);
  list_init (&port->refilled);
  list_init (&port->contents);
  list_append (&r->ports, &port->node);
  if (identity)
    port->identity = *identity;
  else
    name_new (r, port);
  dr_table_add (&r->handles, &r->alloc, &port->by_handle, dr_table_mix (port->handle, 0));
  if (!once)
    dr_table_add (&r->identities, &r->alloc, &port->by_identity,
                  identity_hash (r, &port->identity));
  /* If the call fails that made the record, this frees it at the end of the call.  */
  port_touch (r, port);
  return port;
}

void
port_free (struct rights *r, struct port *port)
{
  work_end (&port->work);
  list_remove (&port->node);
  list_remove (&port->touched);
  list_remove (&port->blocked);
  list_remove (&port->waiting);
  list_remove (&port->delayed);
  dr_table_remove (&r->handles, &port->by_handle);
  dr_table_remove (&r->identities, &port->by_identity);
  dr_table_remove (&r->names, &port->by_name);
  dr_table_remove (&r->proxies, &port->by_proxy);
  dr_table_remove (&r->tokens, &port->by_token);
  FREE (r, port);
}

struct port *
port_by_identity (const struct rights *r, const struct identity *identity)
{
  struct dr_entry *n = dr_table_find (&r->identities, identity_hash (r, identity));
  for (; n; n = dr_table_more (n))
    {
      struct port *port = CONTAINER (n, struct port, by_identity);
      if (identity_equal (&port->identity, identity))
        return port;
    }
  return NULL;
}

#define FINDER(function, table, node, field, type)                           \
  struct port *function (const struct rights *r, type value)                 \
  {                                                                          \
    struct dr_entry *n = dr_table_find (&r->table, dr_table_mix (value, 0)); \
    for (; n; n = dr_table_more (n))                                         \
      {                                                                      \
        struct port *port = CONTAINER (n, struct port, node);                \
        if (port->field == value)                                            \
          return port;                                                       \
      }                                                                      \
    return NULL;                                                             \
  }
FINDER (port_by_name, names, by_name, name, uint32_t)
FINDER (port_by_proxy, proxies, by_proxy, proxy, uint32_t)
FINDER (port_by_handle, handles, by_handle, handle, uint64_t)

uint32_t
port_proxy_number (struct rights *r)
{
  do
    r->last_proxy++;
  while (r->last_proxy == 0 || port_by_proxy (r, r->last_proxy));
  return r->last_proxy;
}

struct identity
port_identity_for (const struct rights *r, const struct port *port, const struct rights_key *reader)
{
  struct identity identity = port->identity;
  struct rights_secret secret = port->secret;
  if (!port->homed)
    {
      /* We are only a relay, so peers get a port of ours.  */
      identity = (struct identity){ r->config.key, 0, port->handle | SERIAL_OF_RELAY };
      secret = name_secret (r, port->handle);
    }
  identity.seal = name_seal (r, &secret, reader);
  return identity;
}

void
port_set_identity (struct rights *r, struct port *port, const struct identity *identity)
{
  dr_table_remove (&r->identities, &port->by_identity);
  port->identity = *identity;
  dr_table_add (&r->identities, &r->alloc, &port->by_identity, identity_hash (r, identity));
}

void
port_set_name (struct rights *r, struct port *port, uint32_t name)
{
  dr_table_remove (&r->names, &port->by_name);
  port->name = name;
  dr_table_add (&r->names, &r->alloc, &port->by_name, dr_table_mix (name, 0));
}

void
port_forget_name (struct rights *r, struct port *port)
{
  dr_table_remove (&r->names, &port->by_name);
  port->name = 0;
}

void
port_touch (struct rights *r, struct port *port)
{
  if (!port->touched.next)
    list_append (&r->touched, &port->touched);
}

bool
port_has_route (const struct port *port)
{
  return port->state == STATE_PROXY && port->route && !port->leaving;
}

void
port_note_message (const struct rights *r, struct port *port, int32_t id)
{
  if (r->config.makes_end_awaited && r->config.makes_end_awaited (id))
    port->end_awaited = true;
}

bool
port_quiet (const struct port *port)
{
  return port->refs == 0 && !port->delivering && list_empty (&port->in) && list_empty (&port->out)
         && list_empty (&port->claims) && list_empty (&port->passed) && list_empty (&port->answers);
}

void
port_add_spare (struct port *port, struct port *spare)
{
  spare->spare = port->spare;
  spare->keeper = port;
  spare->refs++;
  port->spare = spare;
}

struct port *
port_take_spare (struct rights *r, struct port *port)
{
  struct port *spare = port->once ? NULL : port->spare;

  if (!spare)
    return NULL;
  port->spare = spare->spare;
  spare->spare = spare->keeper = NULL;
  spare->refs--;
  port_touch (r, spare);
  if (port->quota)
    quota_give_back (r, port->quota);
  if (!port->spare)
    port->quota = NULL;
  return spare;
}

void
port_block (struct rights *r, struct port *port)
{
  list_remove (&port->blocked);
  list_append (&r->blocked, &port->blocked);
}

void
port_wake_blocked (struct rights *r)
{
  while (!list_empty (&r->blocked))
    {
      struct port *port = CONTAINER (r->blocked.next, struct port, blocked);
      list_remove (&port->blocked);
      work_add (r, &port->work, PORT_TRANSMIT | PORT_TELL);
    }
}

static void
wake (struct rights *r, struct port *port)
{
  list_remove (&port->waiting);
  work_add (r, &port->work, PORT_DELIVER);
}

void
port_wake_waiting (struct rights *r)
{
  while (!list_empty (&r->waiting))
    wake (r, CONTAINER (r->waiting.next, struct port, waiting));
}

void
port_wake_carrier (struct rights *r, const struct port *port)
{
  struct port *carrier = port_by_handle (r, port->carrier);
  if (carrier && list_linked (&carrier->waiting))
    wake (r, carrier);
}
