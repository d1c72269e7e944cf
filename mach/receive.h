/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Receives messages of any size from a port or a port set.  */
#ifndef DR_MACH_RECEIVE_H
#define DR_MACH_RECEIVE_H

#include "mach/limits.h"

#include <mach.h>
#include <stdbool.h>

#define RECEIVE_BYTES_FIRST 16384
struct receiver
{
  mach_msg_header_t *buffer;
  mach_msg_size_t bytes;
  void (*destroy) (mach_msg_header_t *);
};

/* Allocates the first buffer.  DESTROY destroys the messages that come only in part.  False: no
   memory.  */
bool receiver_init (struct receiver *receiver, void (*destroy) (mach_msg_header_t *));
void receiver_free (struct receiver *receiver);

/* Waits for a message on FROM, a receive right or a port set.  If OPTION has MACH_RCV_TIMEOUT, it
   waits at most TIMEOUT_MS.  On success the message is in receiver->buffer until the next call, and
   the caller owns its rights and memory.  A message that cannot be received completely is destroyed
   and skipped.  If it came by a send-once right, the caller gets a send-once notification instead.
   An error is MACH_RCV_TIMED_OUT, or concerns FROM itself.  */
mach_msg_return_t receiver_next (struct receiver *receiver, mach_port_t from,
                                 mach_msg_option_t option, mach_msg_timeout_t timeout_ms);

/* Waits at most TIMEOUT_MS until a message is queued at FROM, and leaves it there.  So its rights
   do not enter the task yet.  Errors are those of receiver_next.  */
mach_msg_return_t receiver_await (mach_port_t from, mach_msg_timeout_t timeout_ms);

#endif
