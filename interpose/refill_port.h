/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts the waiting messages into a port before its new home gets the receive right.  */
#ifndef INTERPOSE_REFILL_PORT_H
#define INTERPOSE_REFILL_PORT_H

#include "interpose/relay.h"

/* Sends all messages that wait for KNOWN, whose receive right is ours and stays ours.  Those that
   find no room go by send-once rights.  SHARED: the outside can send to the port meanwhile; its new
   messages come behind the waiting ones.  Changes the port's queue limit.  Releases the lock
   meanwhile.  */
void refill_port (struct interposer *interposer, struct known_port *known, bool shared);

/* Puts QUEUE's messages back into PORT, a leaving task's receive right that is ours now.  The
   outside has no proxy for PORT, but may have got a right to PORT itself; its new messages come
   behind QUEUE's.  The rights in QUEUE's messages get the outside's names.  May change the port's
   queue limit.  Releases the lock meanwhile.  */
void refill_private_port (struct interposer *interposer, struct message_queue *queue,
                          mach_port_t port);

#endif
