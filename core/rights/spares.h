/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Spare send-once rights.  They keep a former home node from counting as a sender.

   A send-once right that was made before a move leads to the adopted proxy on the former home node.
   That node must be able to reach the port, but a reference to the port counts as a send right.
   So each new home node makes one *spare* send-once right for each old one, while it has the
   receive right.  It keeps a spare until the port dies, or one of these things happens:

     - A message by an old right comes, and the home node delivers it by the spare.
     - The proxy on a former home node loses its last sender, and becomes a *remnant*.  That node
       gets a spare for each of its old rights, and gives its references back.
     - The port moves on.  The node destroys its spares, and drops the kernel's notifications.
     - No peer holds the port any more, so the old rights were lost.  The kernel reports each.

   A budget can leave a remnant with too few spares.  Its node then keeps the references.  So
   no-senders comes late, but no message is lost.  */
#ifndef DR_RIGHTS_SPARES_H
#define DR_RIGHTS_SPARES_H

#include "core/rights/emit.h"
#include "core/rights/port.h"
#include "core/rights/session.h"

/* Makes one spare for a port that arrives, or gives one to a peer that has asked for it.  */
enum emitted spares_emit (struct rights *r, struct port *port, struct rights_action *a);
/* Acts on rights_spare_made for the proxy PORT.  */
void spares_made (struct rights *r, struct port *port, uint64_t cookie, uint32_t name);

/* Lets DELIVERY to PORT use a send-once right, because the message's sender has used one.  Changes
   nothing if PORT has not provided for that right.  */
void spares_deliver (struct rights *r, struct port *port, struct rights_action *delivery);

/* Asks the node on PORT's route for spares.  The adopted proxy goes to a new record, the remnant.
   No task has a name for the port, so a later right to it may get a new proxy.  */
enum emitted spares_ask (struct rights *r, struct port *port, struct rights_action *a);
/* Passes the messages of a remnant on.  Ends it when it has no right or no route left.  */
void spares_use (struct rights *r, struct port *remnant);

/* Acts on SPARES_WANTED and SPARE.  */
enum dr_status spares_frame (struct rights *r, struct session *s, const struct frame *f);

#endif
