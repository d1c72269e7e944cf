/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Variables that hold a send right, a dead name or MACH_PORT_NULL.  */
#ifndef NETMSG_HELD_PORT_H
#define NETMSG_HELD_PORT_H

#include <mach.h>
#include <stdbool.h>

static inline bool
is_alive (mach_port_t port)
{
  mach_port_type_t type;

  return port != MACH_PORT_NULL && mach_port_type (mach_task_self (), port, &type) == KERN_SUCCESS
         && (type & MACH_PORT_TYPE_SEND);
}

static inline void
drop (mach_port_t *port)
{
  if (*port != MACH_PORT_NULL)
    mach_port_deallocate (mach_task_self (), *port);
  *port = MACH_PORT_NULL;
}

#endif
