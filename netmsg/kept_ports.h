/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ports that a peer names in a request, and that the request's server keeps beyond the peer's
   session.  The server cannot tell whether such a port is what the peer says.  So netmsg asks the
   port's own server.  All rights stay the request's.  */
#ifndef NETMSG_KEPT_PORTS_H
#define NETMSG_KEPT_PORTS_H

#include <mach.h>

/* Returns the port that REQUEST would make a socket's address; MACH_PORT_NULL: none.  A peer could
   leave a directory there, and fetch it after its line has been narrowed.  */
mach_port_t kept_address (const mach_msg_header_t *request);

/* Returns the port that stands for a process in REQUEST; MACH_PORT_NULL: none.  That is the owner
   of a record lock, or the leader of a terminal's session.  A peer could name a socket in which
   the locked file or the terminal's master lies unread.  Each would then keep the other open.  */
mach_port_t kept_process (const mach_msg_header_t *request);

/* Returns WIRE_EPERM if one of these ports is not of its kind, or does not answer.  Otherwise
   returns 0.  This waits for the port's server, so the bridge must not be entered.  */
int kept_ports_consent (const mach_msg_header_t *request);

#endif
