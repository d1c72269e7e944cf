/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Message frames from a peer.  A frame is decoded completely, checked against what the peer may
   name, and given all its memory.  Only then does anything change.

   If a message brings a right to a port of a third node, only that node can say what the right is.
   The message waits for that answer, and so do later messages of this peer to the same port.  Other
   messages do not wait.  A receive right that comes back too early waits in the same way.  */
#ifndef DR_RIGHTS_RECEIVE_H
#define DR_RIGHTS_RECEIVE_H

#include "core/rights/session.h"

/* Decodes a message frame and queues its message.  DR_AGAIN: it has to wait for a third node.  */
enum dr_status receive_message (struct rights *r, struct session *s, struct dr_buf *frame);

#endif
