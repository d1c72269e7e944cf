/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds messages that carry the receive right of their own destination.

   Nobody could receive such a message, so the kernel destroys it during the send.  Our proxies hide
   the circle from the kernel.  We must destroy the message before we translate it: afterwards we
   are a sender of its ports, and their no-senders notifications would come too late.  */
#ifndef INTERPOSE_CIRCLES_H
#define INTERPOSE_CIRCLES_H

#include "interpose/ports.h"

/* Returns the proxy that RIGHT leads to, or NULL.  RIGHT is a send-once right without a dead-name
   request, and stays the caller's.  Costs some calls for each proxy.  */
const struct proxy *circle_proxy_behind (const struct ports *ports, mach_port_t right);

/* Returns whether HEADER, as received, carries the receive right of the port at which it would
   arrive in the end.  It goes to TARGET, or by the send-once right SEND_ONCE if TARGET is NULL.
   SEND_ONCE may be null.  All rights stay the caller's.  Misses a circle through several ports or
   another interposer.  */
bool circle_is_closed (struct ports *ports, const mach_msg_header_t *header,
                       const struct known_port *target, mach_port_t send_once);

/* Drops *REQUEST, the port-destroyed request of PORT, if it leads to PORT itself.  PORT gets a
   probe then, and *REQUEST becomes null.  Returns whether that has happened.  The caller has PORT's
   receive right, and is about to replace the port.

   Such a notification is a circle.  Behind a proxy it would let PORT outlive the other rights of an
   ending task.  So the caller gives the new port a request of circle_new_request.
   note_own_request in tasks.c does the same for the requests that a task makes or takes back.  */
bool circle_drop_request (struct ports *ports, mach_port_t *request, mach_port_t port);

/* Returns a new send-once right to PORT, a receive right of ours.  The caller owns it.  */
mach_port_t circle_new_request (mach_port_t port);

#endif
