/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The caches in which the kernel keeps the memory of destroyed messages, ports and tasks.  */
#ifndef DR_MACH_KERNEL_CACHES_H
#define DR_MACH_KERNEL_CACHES_H

#include <mach.h>

/* Makes the kernel free the idle memory of these caches, unless it has done so in the last 5 s.
   The kernel prints `no more room'.

   GNU Mach has no call for this.  But it empties its caches before it refuses a message for lack
   of room (kmem_valloc).  It does not read such a message.  */
static inline void
kernel_caches_empty (void)
{
  enum { ENDLESS_BYTES = 0x7ffff000 }; /* more than the kernel's address space has room for */

  mach_msg (&(mach_msg_header_t){}, MACH_SEND_MSG, ENDLESS_BYTES, 0, MACH_PORT_NULL, 0,
            MACH_PORT_NULL);
}

#endif
