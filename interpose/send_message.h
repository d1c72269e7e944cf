/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends a translated message to a port that may be full, dead or the kernel's.  */
#ifndef INTERPOSE_SEND_MESSAGE_H
#define INTERPOSE_SEND_MESSAGE_H

#include "interpose/translate_rights.h"

/* Sends TRANSLATION's message to KNOWN, its target.  If the port is full, the message waits for
   room, and KNOWN is busy until then.  Releases the lock during a call in the kernel.
   Answers KERN_RESOURCE_SHORTAGE if no thread can be spared for that call.  */
void send_request (struct interposer *interposer, struct known_port *known,
                   struct translation *translation);

/* Sends those waiting messages that have no thread, if their ports have room now.  Full ports can
   keep all threads for ever, so the watching thread calls this in each tick.  */
void send_unsent (struct interposer *interposer);

/* Sends HEADER, which needs no room because it goes by a send-once right.  */
void send_at_once (mach_msg_header_t *header);

/* Sends HEADER to a port whose receive right is ours.  If the port is full, HEADER goes by a
   send-once right, because nobody would make room.  */
void send_to_own_port (mach_msg_header_t *header);

/* Destroys HEADER, a translated message that cannot be sent, with its rights.  */
void send_nowhere (mach_msg_header_t *header);

#endif
