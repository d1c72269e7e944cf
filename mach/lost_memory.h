/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Memory objects of other machines that are mapped here, when their pager is lost.

   If a memory object's port dies, GNU Mach goes on with the pages that it has.  Programs would read
   old data for ever, and their changes would be lost without an error.  So the pages are discarded
   first.  A program that touches the memory afterwards gets an error (SIGBUS).  Pages that a
   program has copied by writing to a private mapping are its own, and stay.  */
#ifndef DR_MACH_LOST_MEMORY_H
#define DR_MACH_LOST_MEMORY_H

#include "mach/object_pages.h"
#include "mach/workers.h"

#include <mach.h>
#include <stdbool.h>

/* Returns whether this kernel has memory of the object PORT, to which we have a receive or send
   right.  */
bool memory_is_mapped (mach_port_t port);

/* The same, but also true while rpctrace traces the caller.  The kernel then maps a port of the
   tracer in the place of PORT, and memory_is_mapped is always false.  */
bool memory_may_be_mapped (mach_port_t port);

/* Returns the kernel's name port for the mapped object to which PORT is a send right.  The caller
   owns the result, which is a send right.  MACH_PORT_NULL: the object could not be mapped for
   that.  */
mach_port_t memory_name_port (mach_port_t port);

/* Returns the receive right of a mapped object that MESSAGE, which came to a will, brings.  MESSAGE
   then has nothing else.  MACH_PORT_NULL: MESSAGE brings no such right, and the caller destroys
   it.  */
mach_port_t memory_bequest (const mach_msg_header_t *message);

/* Takes over the receive right PORT, for which memory_may_be_mapped is true.  A thread of WORKERS
   discards the pages and then destroys the right, despite a will.  HISTORY is copied.  Never
   fails and never waits.  */
void memory_is_lost (struct workers *workers, mach_port_t port, const struct page_history *history);

#endif
