/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The route of a port's messages.

   Markers keep the order of messages when a route changes.  A sender sends a marker (FLUSH) behind
   its last message on the old route.  Relays pass it on to the home node, which answers FLUSHED.
   Only then does the sender use the new route.  If the receive right comes to the sender's own
   node, the marker comes back to its sender.

   A node forgets a route when it releases the port, but its messages may still be on that route.
   So it first sends a marker, if a former home node has credited them.  And a receive right brings
   a route through the old home node, so that the new one can wait for the port's whole queue.

   A marker names its first sender by the seal by which that node knows the port.  Other holders do
   not know that seal, so they cannot speak in that node's name.

   The answer takes the marker's route back, from node to node.  So the home node need not know the
   first sender, and each node believes an answer only from the node to which it sent the
   marker.  */
#ifndef DR_RIGHTS_ROUTE_H
#define DR_RIGHTS_ROUTE_H

#include "core/rights/message.h"
#include "core/rights/port.h"

/* Makes messages wait until those on the old route have arrived.  */
void route_redirect (struct rights *r, struct port *port, struct import *route);
/* Acts on a change of PORT's route that needs no flush.  There may be no route now.  */
void route_changed (struct rights *r, struct port *port);
/* Has the port's holders told that it is on another node.  */
void route_tell_holders (struct rights *r, struct port *port);

/* Begins a flush, with a new token.  */
void route_flush (struct rights *r, struct port *port);
void route_end_flush (struct rights *r, struct port *port);
/* The arriving receive right of PORT waits no longer for our marker.  */
void route_end_arrival_flush (struct rights *r, struct port *port);
/* Returns the port whose flush has this token, or NULL.  */
struct port *route_by_token (const struct rights *r, uint64_t token);

/* Records that the marker M was sent to ROUTE under the number HOP, and waits for an answer.  The
   caller pins ROUTE.  */
void marker_passed (struct rights *r, struct port *port, struct message *m, struct import *route,
                    uint64_t hop);
/* Returns the marker that was passed on under the number HOP, or NULL.  */
struct message *marker_by_hop (const struct rights *r, uint64_t hop);
/* Has the sender of the marker answered.  */
void marker_answer (struct rights *r, struct port *port, struct message *m);
/* Has the markers answered that were sent to ROUTE, from where no answer can come.  Returns their
   number: the caller unpins ROUTE as often.  */
uint32_t markers_route_gone (struct rights *r, struct port *port, const struct import *route);

#endif
