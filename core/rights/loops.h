/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends ports whose routes form a loop, and rings of receive rights that span several nodes.

   A former home node can tell two nodes that the port has moved to the other one.  They would pass
   its messages back and forth for ever, also after the liar's session.

   So a node whose route changes sends HOPS (1) to the port's holders.  Each node that gets HOPS
   from its route passes it on to its own holders, with a count that is one higher.  Without a loop
   that ends at the last holders.  In a loop the count reaches LOOP_HOPS, and the port ends.

   In a ring, each port's receive right waits in a message to the next port.  No task can ever
   receive them, and no kernel sees the whole ring.  So HOPS also passes from a port to the ports
   inside it (carriers.h), and on to their holders.  It begins anew when a port gets a carrier.

   HOPS does not wait behind messages, because a loop's queues may be full.  It gives a peer no new
   power: only the node on the route is believed, and that node could also send DEAD.  It is
   also the node that would get the receive rights inside the port.  */
#ifndef DR_RIGHTS_LOOPS_H
#define DR_RIGHTS_LOOPS_H

#include "core/rights/emit.h"
#include "core/rights/exports.h"

/* Acts on HOPS.  */
enum dr_status loops_frame (struct rights *r, struct session *s, const struct frame *f);
/* Sends HOPS to the holder of E, unless its session is blocked.  */
enum emitted loops_emit (struct rights *r, struct export *e, struct rights_action *a);
/* Has the HOPS sent that have waited while S was blocked.  */
void loops_session_unblocked (struct rights *r, struct session *s);
/* Passes HOPS on to the ports inside others, if the next step is due.  */
void loops_tick (struct rights *r);
/* Returns the time of that step, or RIGHTS_NEVER.  */
uint64_t loops_deadline (const struct rights *r);

#endif
