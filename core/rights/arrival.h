/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The arrival of a receive right at a node that has a proxy for the port.  The proxy itself becomes
   the port of the task that gets the right, so the port keeps its name on this node.

   First all messages that went through the proxy must have arrived (flush.h).  Then the driver
   closes the proxy, and the engine puts its messages into it again, in order.  `enum arriving` in
   port.h lists the steps.  */
#ifndef DR_RIGHTS_ARRIVAL_H
#define DR_RIGHTS_ARRIVAL_H

#include "core/rights/emit.h"
#include "core/rights/port.h"
#include "core/rights/session.h"

/* Takes the next step of a receive right that arrives.  */
void arrival_step (struct rights *r, struct port *port);
/* Has the driver close the proxy, whose receive right arrives.  */
enum emitted arrival_close_emit (struct rights *r, struct port *port, struct rights_action *a);
/* Begins to refill the proxy PORT, which the driver has closed.  NAME is its name now.  */
void arrival_closed (struct rights *r, struct port *port, uint32_t name);
/* Undoes the arrival of a receive right that is in doubt (transit.h).  The right becomes a dead
   name in its message, and for its sender.  The proxy keeps its route and its messages.  */
void arrival_refuse (struct rights *r, struct port *port);
/* Acts on ACCEPT: a receive right that this node sent has arrived at S.  */
enum dr_status arrival_accepted (struct rights *r, struct session *s, const struct frame *f);
/* Acts on ACCEPT_QUERY and its answer.  */
enum dr_status arrival_query_frame (struct rights *r, struct session *s, const struct frame *f);

#endif
