/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Room for the answers to a peer's requests.

   A server sends its answer whether the link has room or not.  So the engine reserves the answer's
   bytes before it delivers the request, and further requests wait while too much is reserved.  A
   reservation ends when the answer goes to the link.  It lapses if no answer comes for a while,
   because a request may wait for ever, as a read of an empty pipe does.

   A session has one reserve for short, one for medium and one for long answers.  So a few long
   reads that wait do not hold up all others.  */
#ifndef DR_RIGHTS_RESERVATIONS_H
#define DR_RIGHTS_RESERVATIONS_H

#include "core/rights/message.h"
#include "core/rights/port.h"
#include "core/rights/session.h"

/* Returns the bytes to reserve for the answer to M, a message from a peer.  0: none.  */
uint64_t reservation_bytes (const struct rights *r, const struct message *m);

/* Returns whether there is room for the answer to M, a message from the peer of S.  The ports in
   `waiting` are woken when a full reserve opens again.  */
bool reservation_admits (struct session *s, const struct message *m);

/* Reserves room for the answer to M, which is about to be delivered.  False: no memory.  */
bool reservation_make (struct rights *r, const struct message *m);

/* A message to REPLY has come.  If REPLY has a reservation, it does not lapse any more.  */
void reservation_answered (struct port *reply);
/* REPLY has died; a send-once right does when its message is sent.  Ends its reservation, if it has
   one.  */
void reservation_end (struct rights *r, struct port *reply);

/* Begin and end the reserves of S.  */
void reservations_init (struct session *s);
void reservations_end (struct rights *r, struct session *s);

/* Let the old reservations of S lapse, and return when a full reserve needs that.  */
void reservations_tick (struct rights *r, struct session *s);
uint64_t reservations_deadline (const struct session *s);

#endif
