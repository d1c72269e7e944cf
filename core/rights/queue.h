/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A port's queue `in` of messages that wait for their delivery, and what they count for their
   sender.  */
#ifndef DR_RIGHTS_QUEUE_H
#define DR_RIGHTS_QUEUE_H

#include "core/rights/message.h"
#include "core/rights/port.h"
#include "core/rights/session.h"

/* Puts M at the end of the queue.  */
void queue_append (struct rights *r, struct port *port, struct message *m);
/* Returns whether messages of the peer S are in the queue.  */
bool queue_has (const struct port *port, const struct session *s);
/* Takes M out, to deliver it.  */
void queue_remove (struct rights *r, struct port *port, struct message *m);
/* Gives the sender of M room for another message of this size.  */
void queue_credit (struct rights *r, struct port *port, struct message *m);
/* Limits what outlives the session S, which has ended.  Its waiting messages and markers are
   destroyed if they do not fit into one budget with those of the peer's earlier sessions.  */
void queue_session_down (struct rights *r, const struct session *s);

#endif
