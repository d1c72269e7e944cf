/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Spare send-once rights.  They keep a former home node from counting as a sender.

   A send-once right that was made before a move leads to the adopted proxy on the former home node.
   That node must be able to reach the port, but a reference to the port counts as a send right.
   So each new home node makes one *spare* send-once right for each such right, while it has the
   receive right.  A spare ends in one of four ways:

     - A message by an old right comes, and the home node delivers it by a spare.
     - The proxy on a former home node loses its last sender.  That node gives its references back,
       and gets a spare for each of its rights.  The proxy is a *remnant* from then on.
     - The port moves on.  The node destroys its spares, and drops the kernel's notifications.
     - No peer holds the port any more, so the old rights were lost.  The kernel reports each.  */
#ifndef DR_RIGHTS_SPARES_H
#define DR_RIGHTS_SPARES_H

#include "core/rights/emit.h"
#include "core/rights/port.h"
#include "core/rights/session.h"

/* Makes one spare for a port that arrives, or gives one to a peer that has asked for it.  */
enum emitted spares_emit (struct rights *r, struct port *port, struct rights_action *a);
/* Acts on rights_spare_made.  */
void spares_made (struct rights *r, uint64_t cookie, uint32_t name);

/* Lets the delivery A to PORT use a send-once right, because its sender has used one.  A stays as
   it is if the port has no spare or no right elsewhere.  */
void spares_deliver (struct rights *r, struct port *port, struct rights_action *a);

/* Asks the node on the route for spares, and makes a remnant of the proxy PORT.  */
enum emitted spares_ask (struct rights *r, struct port *port, struct rights_action *a);
/* Passes the messages of a remnant to its spares.  Ends it when no spare is left or can come.  */
void spares_use (struct rights *r, struct port *remnant);

/* Acts on SPARES_WANTED and SPARE.  */
enum dr_status spares_frame (struct rights *r, struct session *s, const struct frame *f);

#endif
