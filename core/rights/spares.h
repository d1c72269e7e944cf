/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Spare send-once rights.  They keep a former home node from counting as a sender.

   A send-once right that was made before a move leads to the adopted proxy on the former home node.
   That node must be able to reach the port, but a reference to the port counts as a send right.
   So each new home node makes one *spare* send-once right for each old one, while it has the
   receive right.  It keeps a spare until the port dies, or one of these things happens:

     - A message by an old right comes, and the home node delivers it by the spare.
     - The proxy on a former home node loses its last sender.  That node takes a spare for each of
       its old rights, and gives its references back.  The proxy is a *remnant* from then on.
     - The port moves on.  The node destroys its spares, and drops the kernel's notifications.  If
       it needs one later, it makes a right to its own proxy instead.
     - No peer holds the port any more, so the old rights were lost.  The kernel reports each.

   A remnant cannot go back.  So a node first asks whether there are spares for it.  If a budget
   forbids them, it keeps its references: no-senders comes late, but no message is lost.  */
#ifndef DR_RIGHTS_SPARES_H
#define DR_RIGHTS_SPARES_H

#include "core/rights/emit.h"
#include "core/rights/port.h"
#include "core/rights/session.h"

/* Makes one spare for a port that arrives, or answers a peer that has asked about its spares.  */
enum emitted spares_emit (struct rights *r, struct port *port, struct rights_action *a);
/* Acts on rights_spare_made for the proxy PORT.  */
void spares_made (struct rights *r, struct port *port, uint64_t cookie, uint32_t name);

/* Lets DELIVERY to PORT use a send-once right, because the message's sender has used one.  Changes
   nothing if PORT has not provided for that right.  */
void spares_deliver (struct rights *r, struct port *port, struct rights_action *delivery);

/* Acts on SPARES_QUERY and SPARES_WANTED.  */
enum dr_status spares_frame (struct rights *r, struct session *s, const struct frame *f);

#endif
