/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Actions for the driver about a port's proxy, and about its name in the driver's task.  */
#ifndef DR_RIGHTS_PROXY_H
#define DR_RIGHTS_PROXY_H

#include "core/rights/emit.h"
#include "core/rights/port.h"

/* Returns the proxy's next action, for the reason BIT of the port's work.  */
enum emitted proxy_emit (struct rights *r, struct port *port, struct rights_action *a,
                         uint32_t bit);

/* Returns whether the driver must be told of the port, by proxy_create, before an action names
   it.  */
bool proxy_unknown (const struct port *port);
/* Makes PORT known to the driver by one action: CREATE, or the ADOPT that it needs.  */
void proxy_create (struct rights *r, struct port *port, struct rights_action *a);

/* Returns whether neither this node nor a peer can use the proxy any more, except by send-once
   rights for which it can become a remnant.  */
bool proxy_retirable (const struct rights *r, const struct port *port);
/* Returns whether the driver should receive nothing more from the proxy now.  */
bool proxy_should_pause (const struct rights *r, const struct port *port);

/* Returns whether rights_answers_go_to holds for PORT.  A peer cannot order it for another
   node.  */
bool proxy_gets_answers (const struct port *port);

/* Counts a send right that is made from the proxy.  If the last no-senders notification has come,
   another one is requested.  */
void proxy_made (struct rights *r, struct port *port);

/* Acts on a no-senders notification, which may be stale: see rights_no_senders.  */
void proxy_no_senders (struct rights *r, struct port *port, uint32_t make_send_count);

#endif
