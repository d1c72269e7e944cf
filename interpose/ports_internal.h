/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Details of ports.h, for the files that make and end proxies.  */
#ifndef INTERPOSE_PORTS_INTERNAL_H
#define INTERPOSE_PORTS_INTERNAL_H

#include "interpose/ports.h"

/* Waits a moment, for a kernel that is short of something.  */
void wait_for_resources (void);

/* Does what map_put does, but waits until there is memory.  */
void ports_map_put (struct map *map, uint32_t key, void *value);

/* Makes a known port with a key and a home, but no name yet.  */
struct known_port *ports_new_known (struct ports *ports, struct holder *home);

/* Makes a proxy from which we receive.  It stands for nothing yet.  */
struct proxy *proxy_new (struct ports *ports);

/* Frees PROXY.  Its port has no rights but ours and no messages, so it may be used again.  */
void proxy_free (struct ports *ports, struct proxy *proxy);

/* Destroys PROXY's ports and all rights to them.  PROXY itself stays the caller's.  */
void proxy_destroy_ports (struct ports *ports, struct proxy *proxy);

/* Destroys the port that an adopted proxy's no-senders notification comes to.  */
void proxy_no_notify (struct ports *ports, struct proxy *proxy);

void proxy_request_no_senders (struct proxy *proxy, uint32_t sync);
void proxy_drop_extra (struct proxy *proxy);
void proxy_stop_dropping (struct ports *ports, struct proxy *proxy);

/* Makes PROXY the one by which HOLDER sends to KNOWN.  */
void proxy_link (struct ports *ports, struct proxy *proxy, struct known_port *known,
                 struct holder *holder);

/* Ends that.  The caller ends PROXY's use of the holder.  */
void proxy_unlink (struct ports *ports, struct proxy *proxy);

/* Drops NAME, a send-once right or a dead name of ours.  */
void send_once_discard (struct ports *ports, mach_port_t name);

/* Checks the send-once rights that have no notification yet.  Called after a port has died, so that
   their holders learn of the death as soon as the kernel would tell them.  */
void send_once_look_at_young (struct ports *ports);

/* Drops PROXY's earlier send-once rights.  Their port is dead, or its receive right is ours.  */
void adopted_drop_earlier (struct ports *ports, struct proxy *proxy);

/* Called when PROXY, an adopted one, has no senders.  Returns whether it must stay: it has
   messages, or send-once rights lead to it.  */
bool adopted_more_to_come (struct ports *ports, struct proxy *proxy);

/* Notes that an earlier send-once right of PROXY, which has no known port, was used.  Frees PROXY
   with the last one.  */
void adopted_earlier_used (struct ports *ports, struct proxy *proxy);

/* Frees PROXY, because the port of its earlier rights is dead.  The caller has dropped the first of
   them.  */
void adopted_earlier_dead (struct ports *ports, struct proxy *proxy);

#endif
