/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "parents.h"

#include "items.h"
#include "limits.h"

bool
parents_have (const struct parents *parents, mach_port_t port)
{
  return map_get (&parents->ports, port) != NULL;
}

void
parents_publish (struct parents *parents, mach_port_t port)
{
  if (parents_have (parents, port))
    map_put (&parents->public, port, parents);
}

bool
parents_have_private (const struct parents *parents, mach_port_t port)
{
  return parents_have (parents, port) && map_get (&parents->public, port) == NULL;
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
        map_remove (&parents->public, port);
        mach_port_deallocate (mach_task_self (), port);
      }
  parents->in_use = ports->used;
}

bool
parents_note (struct parents *parents, struct bridge *bridge, const mach_msg_header_t *message)
{
  mach_port_t port = message_send_right (message, 0);
  kern_return_t result;

  if (!MACH_PORT_VALID (port) || parents_have (parents, port))
    return true;
  if (parents->ports.used >= 2 * parents->in_use + PARENTS_SPARE)
    forget_unused (parents, bridge);
  if (!map_put (&parents->ports, port, parents))
    return false;
  result = mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1);
  if (result != KERN_SUCCESS)
    map_remove (&parents->ports, port);
  return result == KERN_SUCCESS || result == KERN_INVALID_RIGHT; /* a dead name is harmless */
}
