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
/* Takes over M, which went into the kernel's queue of the arriving PORT.  Nobody can receive it
   yet, so its record stays and counts for its sender.  */
void queue_keep_refilled (struct port *port, struct message *m);
/* Ends these records: the receive right of PORT was delivered, or the port is dead.  */
void queue_end_refilled (struct rights *r, struct port *port);
/* Returns whether all receive rights in M have arrived, so that M can be delivered.  */
bool queue_receives_ready (const struct message *m);
/* Gives the sender of M room for another message of this size.  */
void queue_credit (struct rights *r, struct port *port, struct message *m);
/* The same for all messages of the peer of E in the queue.  */
void queue_credit_all (struct rights *r, struct export *e);
/* Limits what outlives the session S, which has ended.  Its waiting messages and markers are
   destroyed if they do not fit into one budget, and into BYTES_MAX, with those of the peer's
   earlier sessions.  So are those whose receive rights still wait for a peer, and those behind
   them.  No task gets a port whose queue may have lost a no-senders notification (R3).  */
void queue_session_down (struct rights *r, const struct session *s, uint64_t bytes_max);

#endif
