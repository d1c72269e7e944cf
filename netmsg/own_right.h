/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gets netmsg a right of its own from a file of another machine.

   netmsg carries out some requests to such files itself (reauth.h, execute.h, socket_requests.h).
   For that it needs a duplicate of the file, which stays when the program gives up its right.  */
#ifndef NETMSG_OWN_RIGHT_H
#define NETMSG_OWN_RIGHT_H

#include <mach.h>
#include <stdint.h>

struct service;

/* A request that is under way.  */
struct own_right
{
  mach_port_t reply; /* a receive right; MACH_PORT_NULL: the kernel had no room for it */
  int id;
};

/* Sends request ID to the file behind PROXY, whose number is NUMBER.  The request has no body, and
   its answer is one send right, as with IO_DUPLICATE.  The bridge must be entered.  The caller must
   pass the result to own_right_await, once.  */
struct own_right own_right_ask (struct service *service, uint32_t number, mach_port_t proxy,
                                int id);

/* Waits for the answer to ASKED.  On success the caller owns the send right *RIGHT; otherwise that
   is MACH_PORT_NULL.  Returns 0, the server's error, or WIRE_EIO if no good answer came in
   time.  */
int own_right_await (const struct service *service, const struct own_right *asked,
                     mach_port_t *right);

#endif
