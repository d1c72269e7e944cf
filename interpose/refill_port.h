/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts the waiting messages into a port before its new home gets the receive right.  */
#ifndef INTERPOSE_REFILL_PORT_H
#define INTERPOSE_REFILL_PORT_H

#include "interpose/relay.h"

/* Sends all messages that wait for KNOWN, whose receive right is ours and stays ours.  ROOM becomes
   the port's queue limit; the other messages go by send-once rights.  With ROOM 0 the port is one
   to which the outside sends, and its new messages come behind the waiting ones.  Releases the lock
   meanwhile.  */
void refill_port (struct interposer *interposer, struct known_port *known, unsigned room);

#endif
