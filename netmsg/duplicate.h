/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gets netmsg a right of its own to a file of another machine.

   netmsg carries out some requests to such files itself (reauth.h, execute.h), and needs the right
   for that.  */
#ifndef NETMSG_DUPLICATE_H
#define NETMSG_DUPLICATE_H

#include <mach.h>
#include <stdbool.h>
#include <stdint.h>

struct service;

/* Asks the server of the file behind PROXY, whose number is NUMBER, for a duplicate (io_duplicate).
   The duplicate stays when the program gives up its right. The answer comes to REPLY, a receive
   right of the caller's. The bridge must be entered. False: the kernel has no room for a right.  */
bool duplicate_ask (struct service *service, uint32_t number, mach_port_t proxy, mach_port_t reply);

/* Waits for the answer to duplicate_ask. Returns a send right that the caller owns, or
   MACH_PORT_NULL if the server refused or was silent for too long.  */
mach_port_t duplicate_await (const struct service *service, mach_port_t reply);

#endif
