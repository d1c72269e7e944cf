/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Permission at the border of this machine: what a peer may ask of the ports that it has, and which
   rights of this machine do not go to a peer.  The bridge must be entered.  */
#ifndef NETMSG_BORDER_H
#define NETMSG_BORDER_H

#include "service.h"

/* Opens the files that requests are compared with.  Until then, no peer may have a session.  */
void border_init (struct service *service);

/* Keeps MEMBER's line in force for the rights that it passes on in its new session, and for third
   nodes' rights that it gets.  */
void border_session_begins (struct service *service, const struct member *member);

/* Decides again to which nodes MEMBER may hand rights off, as after a change of the served path.
   Does nothing without a session.  */
void border_renew_trust (struct service *service, const struct member *member);

/* The driver's `refusal`; see mach/bridge.h.  The peer's line in the list decides, even if the
   session of the request has ended.  */
int border_refusal (void *service, const struct rights_key *key, const mach_msg_header_t *request);

/* The driver's `takes_answer`.  A confined peer may return a parent (parents.h) only from a lookup.
   A mount would otherwise take it for the peer's root, and open it for the peer.  */
bool border_takes_answer (void *service, const struct rights_key *key,
                          const mach_msg_header_t *answer);

/* Returns whether MEMBER may give ROOT as its root.  A mount reparents it, which a confined peer
   may not do with our directories (root.h).  The right stays the caller's.  */
bool border_takes_root (struct service *service, const struct member *member, mach_port_t root);

/* Returns whether MEMBER's ROOT is a third machine's port, and that is refused.  netmsg never gives
   such a root.  MEMBER could have that machine use the mount's parent.  */
bool border_root_is_foreign (struct service *service, const struct member *member,
                             mach_port_t root);

/* Returns whether netmsg itself may look up names in RIGHT for a peer.  RIGHT must be a port of
   this machine, and no parent (parents.h).  It stays the caller's.  */
bool border_may_follow (struct service *service, mach_port_t right);

/* Takes the right out of MESSAGE if it answers a lookup, and its name has no end.  The Hurd's file
   servers overrun that name, and a peer's path then chooses the right.  */
void border_check_answer (mach_msg_header_t *message);

/* Checks MESSAGE, a request that is about to go to another machine, and takes rights out of it that
   the machine must not have.  True: MESSAGE must not go at all; it is answered and consumed.  */
bool border_take (struct service *service, mach_msg_header_t *message);

/* Answers MESSAGE, which was received from a proxy, with ERROR, and destroys it.  Returns true.  */
bool border_refuse (mach_msg_header_t *message, int error);

#endif
