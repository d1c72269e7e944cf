/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives up a port right that may be missing.  */
#ifndef DR_MACH_DROP_PORT_H
#define DR_MACH_DROP_PORT_H

#include <mach.h>

/* Releases one reference to PORT, a send right, a send-once right or a dead name.  Does nothing for
   MACH_PORT_NULL and MACH_PORT_DEAD.  */
static inline void
drop_port (mach_port_t port)
{
  if (MACH_PORT_VALID (port))
    mach_port_deallocate (mach_task_self (), port);
}

#endif
