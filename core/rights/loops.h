/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends ports whose routes form a loop.

   A former home node can tell two nodes that the port has moved to the other one.  They would pass
   its messages back and forth for ever, also after the liar's session.

   So a node whose route changes sends HOPS (1) to the port's holders.  Each node that gets HOPS
   from its route passes it on to its own holders, with a count that is one higher.  Without a loop
   that ends at the last holders.  In a loop the count reaches LOOP_HOPS, and the port ends.

   HOPS does not wait behind messages, because a loop's queues may be full.  It gives a peer no new
   power: only the node on the route is believed, and that node could also send DEAD.  */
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

#endif
