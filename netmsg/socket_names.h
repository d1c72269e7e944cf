/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The names of local sockets in mounted directories, on a GNU/Hurd.

   A socket's file gives its address, a port of the socket server beside the file server.  This
   machine's socket server does not take that remote address.  So netmsg pairs it with a local one.
   Programs of one machine then meet at the name, as they do over NFS.

   Any thread may call these functions.  All times are microseconds of one monotonic clock.  */
#ifndef NETMSG_SOCKET_NAMES_H
#define NETMSG_SOCKET_NAMES_H

#include <mach.h>
#include <stdint.h>

struct socket_names;

/* Returns an empty table for at most NAMES_MAX names, which is never freed.  NULL: no memory.  */
struct socket_names *socket_names_create (unsigned names_max);

/* Stores in *LOCAL the local address for REMOTE, the address that FILE gave.  FILE and REMOTE stay
   the caller's.  On success the caller owns a send right to *LOCAL.  Returns 0, WIRE_ENOBUFS if the
   table is full, or WIRE_EIO if the socket server makes no address.  Waits for that server.  */
int socket_names_local (struct socket_names *names, uint64_t now, mach_port_t file,
                        mach_port_t remote, mach_port_t *local);

/* Returns the remote address for LOCAL as a send right of the caller's, or MACH_PORT_NULL.  Waits
   for no server.  */
mach_port_t socket_names_remote (struct socket_names *names, mach_port_t local);

/* Checks the next two names, and forgets those whose file is removed or lost.  One call after each
   socket_names_local keeps the table small.  Waits for the files' servers, with a limit.  */
void socket_names_sweep (struct socket_names *names, uint64_t now);

#endif
