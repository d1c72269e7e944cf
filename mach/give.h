/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns a message of the rights engine into a message for the kernel.

   A message is in one of these states:
     - Built.  Its rights are names with dispositions that make or copy rights.  Nothing has
       happened yet.  The message is valid only until a proxy is destroyed.
     - Owned.  All rights are made or moved, and belong to the message, as in a message that was
       just received.
     - Parked.  An owned message whose rights are in the queue of a port of its own (stow.h).
     - Sent.  The message is gone.

   The kernel counts user references to a name only up to 65534.  An owned message has one for each
   of its rights, so it may exist only for a moment.  A message that waits is parked.  */
#ifndef DR_MACH_GIVE_H
#define DR_MACH_GIVE_H

#include "core/wire/wire.h"
#include "mach/proxies.h"
#include "mach/reply.h"

struct given
{
  mach_msg_header_t *message;
  bool owned;
  /* Send rights that were made for arrays with both proxies and other rights.  */
  mach_port_t *extras;
  uint32_t extras_count;
  /* Out-of-line memory that the message only borrows; NULL: none.  */
  struct dr_buf *lent;
  /* The port in whose queue the message is parked; MACH_PORT_NULL: none.  */
  mach_port_t parked;
  mach_port_t to;                      /* destination of a parked message */
  mach_msg_type_name_t to_disposition; /* kind of right to that destination */
  uint64_t retry_at; /* not 0: the kernel had no room, and is asked again at this time */
};

/* The out-of-line data of a built message.  */
enum give_data {
  GIVE_COPY,
  GIVE_LENT,  /* a copy in borrowed pages, because the receiver probably copies it again */
  GIVE_ZEROS, /* untouched pages, which take no memory; for a message that will be refused */
};

/* Builds MESSAGE for the right TO of kind DISPOSITION (of mach_msg).  A proxy whose receive right
   is in the message is removed from PROXIES.  False: no memory, and nothing has happened.  */
bool give_build (struct given *given, const struct wire_message *message, mach_port_t to,
                 mach_msg_type_name_t disposition, struct proxies *proxies, enum give_data data);

/* Makes a built message an owned one, by sending its rights through STAGE, a port that nobody else
   uses.  */
void give_own (struct given *given, mach_port_t stage);

/* Parks a built or an owned message.  False: the kernel has no port left, and nothing has
   happened.  */
bool give_park (struct given *given);

/* Makes a parked message an owned one.  */
void give_unpark (struct given *given);

/* Sends the message without waiting.  MACH_SEND_TIMED_OUT: park it and try again, because the queue
   is full or the kernel may have no room.  After any result but success the caller still has the
   message, which may have become an owned one.  */
mach_msg_return_t give_try (struct given *given);

/* Sends an owned message, and waits for as long as necessary.  After a failure the caller still has
   the message.  */
mach_msg_return_t give_wait (struct given *given);

/* Destroys an owned message with all its rights.  */
void give_destroy (struct given *given);

/* Answers an owned request with the error CODE, as a server does, and destroys it.  */
void give_refuse (struct given *given, int code);

/* Destroys the rights that MESSAGE would have moved, after give_build has failed for it.  That
   leaves the state of RIGHTS_UNDELIVERABLE.  The destination stays the caller's.  */
void give_discard (const struct wire_message *message, struct proxies *proxies);

#endif
