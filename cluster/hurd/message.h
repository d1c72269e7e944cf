/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads, answers and passes on the messages that the agent has received.  The agent understands
   only a few requests, and must pass on all others; MIG's stubs cannot do that.  INDEX counts the
   arguments of a request from 0, without the port that it was sent to.  */
#ifndef CLUSTER_HURD_MESSAGE_H
#define CLUSTER_HURD_MESSAGE_H

#include <errno.h>
#include <mach.h>
#include <stddef.h>

/* Add and remove one reference to a send right or a dead name.  NAME may be null or dead.
   right_copy returns NAME.  */
mach_port_t right_copy (mach_port_t name);
void right_drop (mach_port_t name);

/* Returns an argument that is a send right, which stays the message's; else MACH_PORT_NULL.  */
mach_port_t message_right (const mach_msg_header_t *message, unsigned index);

/* Takes a receive right out of MESSAGE for the caller.  MACH_PORT_NULL: the argument is none.  */
mach_port_t message_take_port (mach_msg_header_t *message, unsigned index);

/* Copies an argument to DATA, and returns its bytes.  0: it is not inline data of at most ROOM
   bytes.  */
size_t message_data (const mach_msg_header_t *message, unsigned index, void *data, size_t room);

/* Replaces each argument that is the send right OLD by a copy of NEW.  */
void message_replace (mach_msg_header_t *message, mach_port_t old, mach_port_t new);

/* Sends MESSAGE on to TO, which answers the sender.  Destroys MESSAGE if TO is dead or has no room
   for a second; the sender then sees a dead server.  */
void message_pass_on (mach_msg_header_t *message, mach_port_t to);

/* Answer REQUEST and destroy it.  message_answer_right adds RIGHT if ERROR is 0.  HOW is
   MACH_MSG_TYPE_COPY_SEND or MACH_MSG_TYPE_MAKE_SEND.  */
void message_answer (mach_msg_header_t *request, error_t error);
void message_answer_right (mach_msg_header_t *request, error_t error, mach_port_t right,
                           mach_msg_type_name_t how);

#endif
