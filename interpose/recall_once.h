/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the port that a send-once right leads to.

   The kernel does not tell.  But a message by a right that leads to one of our ports comes back to
   us. That uses the right up, and we make another one to the same port.  */
#ifndef INTERPOSE_RECALL_ONCE_H
#define INTERPOSE_RECALL_ONCE_H

#include "interpose/relay.h"

/* Replaces NAME, a send-once right of ours, by a right to the port that it led to in the end.
   Releases the lock meanwhile.  No proxy may be paused.  Returns:
     NAME    it was dead
     null    it led elsewhere, or the probe has not come back yet
     else    the other right; the caller owns it.  It still leads to its proxy if another
             interposed task receives the message
   *ORIGIN is the holder that made that right, or NULL.  A right that the task itself has made may
   lead to a proxy again.  */
mach_port_t recall_once (struct interposer *interposer, mach_port_t name,
                         const struct holder **origin);

/* Checks again after a null, RECALL_LOOK_MS later, because another interposer may pass the probe
   on. recall_end stops waiting for the probe.  */
mach_port_t recall_later (struct interposer *interposer, const struct holder **origin);
void recall_end (struct interposer *interposer);

/* Sends a fence, a probe to the notices, and returns its number.  It arrives behind all messages
   that are in our ports now.  May release the lock meanwhile.  */
uint64_t recall_send_fence (struct interposer *interposer);

/* Waits until all messages that were received before have been handled.  Releases the lock
   meanwhile.  */
void recall_fence (struct interposer *interposer);

/* Handles HEADER, which came to the notices and is no dead-name notification.  */
void recall_notice (struct interposer *interposer, const mach_msg_header_t *header);

/* Handles HEADER, which came to PROXY, if it is a probe.  Returns whether it was one.  */
bool recall_probe (struct interposer *interposer, struct proxy *proxy,
                   const mach_msg_header_t *header);

#endif
