/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For tests that stand between a client and its server.  */
#ifndef NODE_TESTS_FORWARD_H
#define NODE_TESTS_FORWARD_H

#include <mach.h>

/* Passes the received REQUEST on to SERVER, which answers the client itself.  The request's rights
   go with it.  SERVER stays the caller's.  */
static inline void
forward (mach_msg_header_t *request, mach_port_t server)
{
  request->msgh_bits &= MACH_MSGH_BITS_COMPLEX;
  request->msgh_bits |= MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MOVE_SEND_ONCE);
  request->msgh_local_port = request->msgh_remote_port;
  request->msgh_remote_port = server;
  mach_msg (request, MACH_SEND_MSG, request->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

#endif
