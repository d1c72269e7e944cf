/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that a read-only peer may make.  This is an allow-list: a request that is not known to
   be harmless is refused.  So a new routine of a server is refused until it is listed here.  */
#ifndef NETMSG_READONLY_H
#define NETMSG_READONLY_H

#include <mach/message.h>
#include <stdbool.h>

/* Returns whether the peer may send MESSAGE, which is complete with msgh_size bytes.  Ask only
   about messages to send rights: a message to a send-once right answers a request of this node.  */
bool readonly_allows (const mach_msg_header_t *message);

/* Returns whether the file decides about a MESSAGE that readonly_allows refuses.  If so, call
   readonly_consent.  */
bool readonly_depends (const mach_msg_header_t *message);

/* Returns the error code for a MESSAGE that both functions above refuse.  */
int readonly_error (const mach_msg_header_t *message);

/* Asks the file's server about REQUEST, for any time.  REQUEST is about to be sent to
   msgh_remote_port, and its answer will go to msgh_local_port.  Returns 0 if it may be sent; its
   flags may have changed.  Otherwise returns the error code for the answer.  If the answer was
   already sent, msgh_local_port is MACH_PORT_NULL.  */
int readonly_consent (mach_msg_header_t *request);

#endif
