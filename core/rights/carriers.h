/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records which ports are inside which others, so that rings of receive rights can be found.

   A port's carrier is the destination of the message that has its receive right.  The engine
   knows the carrier while that message waits in the engine.  It also knows it while the message is
   in the kernel's queue of a port from which no task can receive: a proxy, or another port with a
   carrier.

   A single kernel destroys the message that closes a ring.  But here that message may never reach
   a kernel, because it waits for a marker or for a full port inside the ring.  The records never
   form a ring themselves.  loops.h finds the rings that span several nodes.  */
#ifndef DR_RIGHTS_CARRIERS_H
#define DR_RIGHTS_CARRIERS_H

#include "core/rights/port.h"

/* Returns whether the port's carrier is recorded.  */
bool carrier_is_known (const struct port *port);
/* Returns whether the engine knows that no task can receive from the port.  */
bool port_is_out_of_reach (const struct port *port);
/* Returns whether the port has a carrier from which no task can receive.  */
bool carrier_is_out_of_reach (const struct rights *r, const struct port *port);
/* Returns whether the frame being decoded closes a ring.  It does if it brings the receive right
   of its destination DEST, or of a port that DEST is inside.  */
bool carrier_closes_ring (const struct rights *r, const struct port *dest);
/* Returns whether the receive right of PORT closes a ring in a message to DEST.  */
bool carrier_would_ring (const struct rights *r, const struct port *port, const struct port *dest);

/* The receive right of PORT is in a message to DEST, which closes no ring.  */
void carrier_set (struct rights *r, struct port *port, struct port *dest);
/* The same for a message that may close a ring.  In that case the carrier stays unknown.  */
void carrier_set_unchecked (struct rights *r, struct port *port, struct port *dest);
/* Counts PORT in QUOTA for as long as it has a carrier.  QUOTA may be NULL.  */
void carrier_charge (struct port *port, struct quota *quota);
/* The receive right of PORT has left its message.  The ports inside it stay there.  */
void carrier_clear (struct rights *r, struct port *port);
/* The receive right of PORT goes to the kernel.  If a task can get it there, the engine forgets
   all carriers in the kernel's queues that come with it.  */
void carrier_hand_over (struct rights *r, struct port *port);
/* Forgets the carrier of PORT, which is dead or lost, and of the ports inside it.  */
void carrier_end (struct rights *r, struct port *port);

/* Has HOPS (COUNT) sent for PORT, if its carrier is out of reach, and for all ports inside it.  */
void carrier_pass_hops (struct rights *r, struct port *port, uint8_t count);

#endif
