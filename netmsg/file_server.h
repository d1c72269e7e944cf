/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Questions of netmsg's own to a file server.  The thread waits for the answer, so the bridge must
   not be entered.  All rights stay the caller's.  */
#ifndef NETMSG_FILE_SERVER_H
#define NETMSG_FILE_SERVER_H

#include "items.h"

/* Sends request ID with the BYTES of BODY to SERVER, and receives REPLY, which has no rights.  A
   body begins with a right, which is copied.  Returns the error code.  */
int file_server_call (mach_port_t server, int id, const void *body, size_t bytes,
                      union reply *reply);

/* The same for a request without a body.  Waits LIMIT_MS for room in the server's queue, and as
   long for the answer.  Then it returns MACH_SEND_TIMED_OUT or MACH_RCV_TIMED_OUT.  */
int file_server_ask (mach_port_t server, int id, unsigned limit_ms, union reply *reply);

/* Tells whether the server of ROOT says that FILE is its own (promise_owns).  It sees FILE.  */
bool file_server_owns (mach_port_t root, mach_port_t file);

#endif
