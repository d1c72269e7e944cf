/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "server.h"

void
offers_add (uint32_t peer, uint64_t grant, mach_port_t slot)
{
  dr_assert (server.offers_count <= PLACE_SPARES_MAX);
  server.offers[server.offers_count++] = (struct offer){ peer, grant, slot };
}

static mach_port_t
take_at (unsigned i)
{
  mach_port_t slot = server.offers[i].slot;

  server.offers[i] = server.offers[--server.offers_count];
  return slot;
}

mach_port_t
offers_take (uint32_t peer, uint64_t grant)
{
  for (unsigned i = 0; i < server.offers_count; i++)
    if (server.offers[i].peer == peer && server.offers[i].grant == grant)
      return take_at (i);
  return MACH_PORT_NULL;
}

void
offers_drop_unused (void)
{
  for (unsigned i = server.offers_count; i-- > 0;)
    if (!place_keeps (server.place, server.offers[i].peer, server.offers[i].grant))
      drop_port (take_at (i));
}
