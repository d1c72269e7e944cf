/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "parents.h"

#include "items.h"
#include "limits.h"

unsigned
parents_marks (const struct parents *parents, mach_port_t port)
{
  return (uintptr_t)map_get (&parents->ports, port);
}

void
parents_mark (struct parents *parents, mach_port_t port, unsigned marks)
{
  uintptr_t old = parents_marks (parents, port);

  if (old != 0)
    map_put (&parents->ports, port, (void *)(old | marks));
}

/* Returns whether a peer holds PORT, or a message is about to give it to one.  Such a message has a
   user reference besides ours.  The engine has one too, unless PORT is a proxy port.  */
static bool
is_in_use (struct bridge *bridge, mach_port_t port)
{
  mach_port_urefs_t references = 0;
  uint32_t proxy;

  mach_port_get_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, &references);
  return references > 1
         || (bridge_note (bridge, port, &proxy) != NULL
             && rights_proxy_is_passed_on (bridge_rights (bridge), proxy));
}

static void
forget_unused (struct parents *parents, struct bridge *bridge)
{
  struct map *ports = &parents->ports;
  mach_port_t port;

  /* A removal can move another key into the slot.  */
  for (size_t slot = 0; slot < ports->slots; slot++)
    while ((port = ports->keys[slot]) != MACH_PORT_NULL && !is_in_use (bridge, port))
      {
        map_remove (ports, port);
        mach_port_deallocate (mach_task_self (), port);
      }
  parents->in_use = ports->used;
}

void
parents_check_soon (struct parents *parents)
{
  if (parents->check_at == 0 && parents->ports.used > 0)
    parents->check_at = bridge_now () + PARENTS_CHECK_US + parents->ports.used * PARENTS_EACH_US;
}

void
parents_tick (struct parents *parents, struct bridge *bridge)
{
  if (parents->check_at == 0 || bridge_now () < parents->check_at)
    return;
  parents->check_at = 0;
  forget_unused (parents, bridge);
}

bool
parents_note (struct parents *parents, struct bridge *bridge, const mach_msg_header_t *message)
{
  mach_port_t port = message_send_right (message, 0);
  kern_return_t result;

  if (!MACH_PORT_VALID (port) || parents_marks (parents, port) != 0)
    return true;
  if (parents->ports.used >= 2 * parents->in_use + PARENTS_SPARE)
    forget_unused (parents, bridge);
  if (!map_put (&parents->ports, port, (void *)PARENT_NOTED))
    return false;
  result = mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1);
  if (result != KERN_SUCCESS)
    map_remove (&parents->ports, port);
  return result == KERN_SUCCESS || result == KERN_INVALID_RIGHT; /* a dead name is harmless */
}
