/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Delivery of peers' messages to the kernel.  Messages to a port wait in its queue `in`, and the
   driver has one of them at a time.  */
#ifndef DR_RIGHTS_DELIVER_H
#define DR_RIGHTS_DELIVER_H

#include "core/rights/emit.h"
#include "core/rights/message.h"
#include "core/rights/port.h"

/* Has the driver send the next message of the queue to the port.  */
enum emitted deliver_emit (struct rights *r, struct port *port, struct rights_action *a);
/* Ends the delivery of the message that has TICKET.  Does nothing if there is none.  */
void deliver_done (struct rights *r, uint64_t ticket, enum rights_result result);
/* Sends the marker COOKIE on, which has come through the proxy PORT.  */
void deliver_marked (struct rights *r, struct port *port, uint64_t cookie);

/* Returns a port in the slots that the driver does not know yet, or NULL.  */
struct port *deliver_unknown (struct message *m);
/* Writes into the slots the names and proxies by which the driver knows the ports.  */
void deliver_fill (struct rights *r, struct message *m);
/* Gives M the ticket by which the driver reports its delivery.  DEST is NULL for a root.  */
void deliver_ticket (struct rights *r, struct message *m, struct port *dest);
/* Returns the message that is being delivered with TICKET, or NULL.  */
struct message *deliver_find (struct rights *r, uint64_t ticket);

#endif
