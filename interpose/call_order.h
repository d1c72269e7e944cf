/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a task's calls about its ports behind its earlier messages by send-once rights.

   A send-once right can lead through several of our proxies: it gets one for each holder that it
   passes, and one for each move of its port.  Its message comes to us once for each proxy, and
   lines up behind everything that was sent meanwhile.  So the sender's next call would reach the
   kernel first.

   The kernel does not tell whether a message comes back to us.  So such a call waits for a fence
   (recall_once.h).  If any message by a send-once right comes before the fence, the call waits for
   another fence, at most HOPS_MAX times.

   The task's other calls go on meanwhile.  They can last, and must not line up in one queue: one
   of them may be the wake-up for another.  Only the leader may call these functions.  */
#ifndef INTERPOSE_CALL_ORDER_H
#define INTERPOSE_CALL_ORDER_H

#include "interpose/relay.h"

/* Notes that a message of FROM has come by a send-once right.  */
void call_order_note_send_once (struct interposer *interposer, struct holder *from);

/* Returns whether HEADER, a received request of FROM to KNOWN, has to wait for a fence.  Then this
   function owns its rights and memory, and may release the lock meanwhile.  Otherwise they stay the
   caller's.  */
bool call_order_hold (struct interposer *interposer, struct known_port *known, struct holder *from,
                      const mach_msg_header_t *header);

/* Passes on the calls that waited for the latest fence.  Releases the lock meanwhile.  */
void call_order_after_fence (struct interposer *interposer);

#endif
