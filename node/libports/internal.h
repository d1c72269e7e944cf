/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef LIBPORTS_INTERNAL_H
#define LIBPORTS_INTERNAL_H

#include <stdbool.h>

#include "ports.h"

/* Flag of a class or bucket: threads that create a port wait until it is cleared.  */
#define NO_ALLOC 0x0800

/* Protects all data of this library.  */
extern pthread_mutex_t libports_lock;
/* Signals that NO_ALLOC was cleared somewhere.  */
extern pthread_cond_t libports_enabled;

/* The table of all ports that have a receive right, by the right's name. The caller holds the
   lock.  */
void libports_enter (struct port_info *port);
void libports_remove (struct port_info *port);
struct port_info *libports_find (mach_port_t name);
/* Returns the port after AFTER, or the first one if AFTER is NULL. NULL after the last.  */
struct port_info *libports_each (const struct port_info *after);

/* Returns a new send right to PORT without counting it, or null. The caller holds the lock.  */
mach_port_t libports_make_send (const struct port_info *port);

/* Finds the object that received MESSAGE, as ports_lookup_payload does. A port loses its payload
   when a tracer attaches, and is then found by its name. The caller does not hold the lock.  */
struct port_info *libports_destination (struct port_bucket *bucket,
                                        const mach_msg_header_t *message);

#endif
