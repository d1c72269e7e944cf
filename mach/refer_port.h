/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts one more use of a send right whose port may die at any time.  */
#ifndef DR_MACH_REFER_PORT_H
#define DR_MACH_REFER_PORT_H

#include <mach.h>

/* Adds one reference to PORT, which the caller then owns.  If the port has died, the dead name gets
   the reference, because the caller will drop it all the same.  Does nothing for MACH_PORT_NULL and
   MACH_PORT_DEAD.  */
static inline void
refer_port (mach_port_t port)
{
  if (MACH_PORT_VALID (port)
      && mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_DEAD_NAME, 1);
}

#endif
