/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Variables that hold a send right, a dead name or MACH_PORT_NULL.  */
#ifndef NETMSG_HELD_PORT_H
#define NETMSG_HELD_PORT_H

#include "mach/dead_port.h"
#include "mach/drop_port.h"

static inline bool
is_alive (mach_port_t port)
{
  return port != MACH_PORT_NULL && !port_is_dead (port);
}

static inline void
drop (mach_port_t *port)
{
  drop_port (*port);
  *port = MACH_PORT_NULL;
}

#endif
