/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves receive rights from one holder to another.  No message is lost or repeated, and none
   overtakes another one.  */
#ifndef INTERPOSE_MOVE_RECEIVE_H
#define INTERPOSE_MOVE_RECEIVE_H

#include "interpose/relay.h"

/* FROM sends the receive right NAME, which has come to us, to TO.  Returns the receive right that
   TO gets instead; the caller owns it.  *KNOWN is the port, or NULL if we keep no record.  The
   messages that wait for the port are in the returned right already, because TO can send there
   without us from now on.  CHASES counts how often the message may have moved its own
   destination.  Releases the lock meanwhile.  */
mach_port_t move_receive (struct interposer *interposer, mach_port_t name, struct holder *from,
                          struct holder *to, unsigned chases, struct known_port **known);

/* Returns whether move_receive returns NAME itself, because FROM is leaving and the outside
   has no proxy for the port.  FROM's own send rights to the port stay as they are, too.  */
bool move_keeps_port (const struct ports *ports, mach_port_t name, const struct holder *from,
                      const struct holder *to);

/* Takes the probes out of PORT, and makes the rights again that a leaving task misses for them.
   PORT is a receive right whose messages have the outside's names.  It stays the caller's.  */
void move_drop_probes (struct interposer *interposer, mach_port_t port);

/* Replaces *REQUEST, the send-once right of a notification request that HOLDER has now, by one to a
   proxy.  The first right may lead anywhere.  Only a port of ours lets us find it again when the
   task gets its rights back.  */
void replace_request (struct interposer *interposer, struct holder *holder, mach_port_t *request);

/* The same for the no-senders request of PORT, a receive right that becomes a proxy.  A request
   that leads to PORT itself stays.  */
void replace_no_senders (struct interposer *interposer, struct holder *holder, mach_port_t port,
                         mach_port_t *request);

/* Receives all messages from PORT, a receive right of ours in no port set, and puts them into QUEUE
   as sent by SENDER.  Messages that come meanwhile may stay in PORT.  Drops probes and messages
   with the id WITHOUT.  If PORT was not ADOPTED, also drops the one message that may have come by a
   send-once right: the end of our own notification request.  Returns whether there was a probe.  */
bool drain_port (const struct ports *ports, struct message_queue *queue, struct holder *sender,
                 mach_port_t port, bool adopted, int32_t without);

/* Puts into QUEUE all messages that OWNER, the home of KNOWN, has not received yet from PORT.  That
   includes messages that wait for room there.  KNOWN may be NULL.  May raise PORT's queue
   limit.  Releases the lock meanwhile.  */
void drain_home_port (struct interposer *interposer, struct known_port *known, struct holder *owner,
                      mach_port_t port, struct message_queue *queue);

/* The argument for ports_change_home.  drain_change_home adds to WAITING the messages that FROM has
   not received.  */
struct change_of_home
{
  struct ports *ports;
  struct holder *from, *to;
  struct message_queue waiting;
};
void drain_change_home (void *ctx, struct known_port *known, mach_port_t name, mach_port_t port,
                        bool adopted);

#endif
