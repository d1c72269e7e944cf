/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the caches that peers keep of this machine's files (core/cache/promise.defs).

   netmsg introduces each cache to the file server.  If the server makes no promises, as the Hurd's
   own servers, netmsg answers in its place, from the server's notices of changes (notices.h).  */
#ifndef NETMSG_PEER_CACHES_H
#define NETMSG_PEER_CACHES_H

#include <mach.h>
#include <stdbool.h>

struct member;
struct service;

/* Tells whether REQUEST, of a peer, is for peer_caches_answer.  Does not wait.  */
bool peer_caches_want (struct service *service, const mach_msg_header_t *request);

/* Answers REQUEST of MEMBER, and waits for the file server to do so.  The bridge must not be
   entered.  Rights and the result are those of bridge_driver.consent.  */
int peer_caches_answer (struct service *service, const struct member *member,
                        mach_msg_header_t *request);

#endif
