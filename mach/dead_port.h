/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells whether a right still leads to a port.  */
#ifndef DR_MACH_DEAD_PORT_H
#define DR_MACH_DEAD_PORT_H

#include <mach.h>
#include <stdbool.h>

/* Returns whether RIGHT is a dead name, or no name of this task.  The caller keeps its right.  */
static inline bool
port_is_dead (mach_port_t right)
{
  mach_port_type_t type;

  return mach_port_type (mach_task_self (), right, &type) != KERN_SUCCESS
         || (type & MACH_PORT_TYPE_DEAD_NAME);
}

#endif
