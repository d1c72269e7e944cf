/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A limit for the references to one right that clients can make a server keep.

   The kernel counts only 65,534 references to a name.  A server that keeps more frees the name too
   early, and then hands out the next right that gets this name.  */
#ifndef NODE_HEAP_RIGHTS_H
#define NODE_HEAP_RIGHTS_H

#include <mach.h>
#include <stdbool.h>
#include <stddef.h>

enum { RIGHT_REFERENCES_MAX = 16384 }; /* the rest is for uses with limits of their own */

/* Roughly the kernel's memory for a kept right.  The record of its port stays even after the port's
   death, and then only the server holds it.  */
enum { RIGHT_BYTES = 384 };

/* Tells whether the server may keep the COUNT send RIGHTS, which it has already.  Each valid one
   costs a call of the kernel.  */
static inline bool
rights_may_be_kept (const mach_port_t *rights, size_t count)
{
  mach_port_urefs_t references;

  for (size_t i = 0; i < count; i++)
    if (MACH_PORT_VALID (rights[i]) && (i == 0 || rights[i] != rights[i - 1])
        && !mach_port_get_refs (mach_task_self (), rights[i], MACH_PORT_RIGHT_SEND, &references)
        && references > RIGHT_REFERENCES_MAX)
      return false;
  return true;
}

#endif
