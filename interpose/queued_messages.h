/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages that wait in our memory until they can be sent on.  */
#ifndef INTERPOSE_QUEUED_MESSAGES_H
#define INTERPOSE_QUEUED_MESSAGES_H

#include <mach.h>
#include <stdbool.h>
#include <stdint.h>

struct holder;
struct ports;

/* A message as it was received.  */
struct queued_message
{
  struct queued_message *next;
  struct holder *from;      /* the holder whose names the message has; counted as a use */
  bool by_send_once;        /* it came by a send-once right */
  mach_port_t send_once;    /* goes on by this right; null: not made yet */
  bool recalled;            /* its send-once rights lead to no proxy any more */
  mach_msg_header_t header; /* the rest of the message follows */
};

/* In the order in which they were sent.  */
struct message_queue
{
  struct queued_message *first, **last; /* LAST is where the next one is linked */
  uint32_t count;
};

void queue_init (struct message_queue *queue);

/* Adds a copy of HEADER's message at the end.  The queue owns the message's rights from now on.
   SEND_ONCE, if not null, is used when the message is sent.  */
void queue_put (struct message_queue *queue, const mach_msg_header_t *header, struct holder *from,
                mach_port_t send_once);

/* Takes the first message, or returns NULL.  The caller frees it with queued_free.  */
struct queued_message *queue_take (struct message_queue *queue);

/* Moves the message at LINK, a link of QUEUE, to the end of TO.  */
void queue_move (struct message_queue *queue, struct queued_message **link,
                 struct message_queue *to);

/* Frees the memory of QUEUED, not its rights.  */
void queued_free (struct ports *ports, struct queued_message *queued);

/* Puts all messages of EARLIER before those of QUEUE.  EARLIER must not be used again.  */
void queue_put_before (struct message_queue *queue, struct message_queue *earlier);

/* Makes send-once rights to PORT, whose receive right is ours, for the messages of QUEUE that came
   by such a right.  */
void queue_make_send_onces (struct message_queue *queue, mach_port_t port);

#endif
