/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Estimates how much memory a peer's delivered messages may still use.

   The kernel does not tell a sender when a message is received.  Queue limits do not bound that
   memory, because a peer can bring any number of ports whose receive rights nobody ever receives.
   Two things show that a message has left its queue:

     - The reply right of this message, or of a later one to the same port, has ended.
     - The port takes further messages.  Each makes the earlier ones count a little less.  The first
       of a full queue's 16 messages still counts 60 %.

   The estimate is too high for ports that get only a few messages without a reply.  So the bridge
   keeps it only while the machine's memory is short.  Nothing here is thread-safe.  */
#ifndef DR_MACH_UNREAD_H
#define DR_MACH_UNREAD_H

#include "mach/limits.h"

#include <stdbool.h>
#include <stdint.h>

/* The estimate for one peer.  All zero at first.  */
struct unread
{
  uint64_t bytes;
  uint64_t parked_bytes; /* the part of `bytes` that still waits for room in a port */
  uint64_t shortage;     /* the number of the shortage of memory in which they were counted */
  uint64_t turn;         /* counts the uses of `ports` */
  /* The parts of `bytes` that later messages can prove to be read.  */
  struct unread_port
  {
    uint64_t port, bytes, turn;
  } ports[UNREAD_PORTS_MAX];
};

/* The bytes that count until a reply right ends.  All zero: none.  */
struct unread_request
{
  struct unread *of;
  uint64_t shortage, bytes;
};

/* Forgets everything, unless it was counted in the shortage with the number SHORTAGE.  */
void unread_begin (struct unread *unread, uint64_t shortage);

/* Counts a message of BYTES.  PORT is a number above 0 that only its destination ever has.
   QUEUES: the message needs room in that port's queue.  Otherwise it proves nothing about
   others.  */
void unread_add (struct unread *unread, uint64_t port, uint64_t bytes, bool queues);

/* The same for a message with a reply right.  Pass the result to unread_answered when that right is
   used or destroyed on this machine.  */
struct unread_request unread_add_request (struct unread *unread, uint64_t port, uint64_t bytes,
                                          bool queues);
void unread_answered (struct unread_request *request);

/* Counts BYTES that others send because of a message.  Nothing shows that they are read.  */
void unread_add_elsewhere (struct unread *unread, uint64_t bytes);

/* Forgets the messages to PORT, whose receiver is known to take them.  */
void unread_forget (struct unread *unread, uint64_t port);

#endif
