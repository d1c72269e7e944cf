/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records which receive rights are on their way: from this node to another one, or to this
   node.  */
#ifndef DR_RIGHTS_TRANSIT_H
#define DR_RIGHTS_TRANSIT_H

#include "core/rights/message.h"
#include "core/rights/port.h"
#include "core/rights/session.h"

/* Makes a proxy of the port, whose receive right a task has sent us.  */
void transit_leave (struct rights *r, struct port *port);
/* The port's receive right goes to the peer of S in a message that is being sent.  */
void transit_send (struct rights *r, struct port *port, struct session *s);
/* Ends the port's leaving: the receive right has arrived, or stays here.  */
void transit_end (struct rights *r, struct port *port);
/* Begins the arrival of the port's receive right, which a message brings.  */
void transit_arrive (struct rights *r, struct port *port);
/* The peer of E has brought back our marker, for which the arriving receive right waits.  */
void transit_marker_is_back (struct rights *r, const struct export *e);
/* The port's route, or its next one, has ended.  Our marker may be lost with it.  */
void transit_route_lost (struct rights *r, struct port *port);
/* Returns DR_AGAIN if a frame of S to the handle AT must wait for an ACCEPT, else DR_OK or
   DR_NO_MEMORY.  The frame brings back a receive right that we have sent to another node.  That
   node's ACCEPT gives us a route, and our marker needs the route to find a forgery.  Frames wait at
   one handle only.

   The right may also be a copy, and then the ACCEPT may never come.  So this sends ACCEPT_QUERY.
   If the right is true, the ACCEPT is under way, and arrives before the answer.  */
enum dr_status transit_back_early (struct rights *r, struct port *port, const struct session *s,
                                   uint64_t at);
/* No frame waits any more for the ACCEPT of PORT, which is back early.  */
void transit_wake_early_frames (struct rights *r, struct port *port);
/* Returns whether the arriving receive right may be a forgery.  That is so if it has not come from
   the node on our route, and our marker is still under way.  */
bool transit_in_doubt (const struct port *port);
/* Returns whether the peer of E can bring the queue of its arriving port, and our marker behind
   that queue.  */
bool transit_brings_queue (const struct export *e);
/* Keeps on this node the receive rights in M, which was to be sent to a peer.  M waits at DEST
   instead.  */
void transit_stay (struct rights *r, struct port *dest, struct message *m);

#endif
