/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Exchanges the addresses of socket_names.h in requests to other machines.

   ifsock_getsockaddr gets the local address, if the file's server gives the remote one.  So that
   server checks the permission.  A request to a socket of another machine gets the remote address
   back.  A program under `on` needs that, because it uses the socket server of its home node.  */
#ifndef NETMSG_SOCKET_REQUESTS_H
#define NETMSG_SOCKET_REQUESTS_H

#include "service.h"

/* Looks at MESSAGE, which was received from proxy NUMBER, and may change it.  True: MESSAGE is
   consumed, and netmsg answers it.  The bridge must be entered.  Does nothing on the bare node.  */
bool socket_requests_take (struct service *service, uint32_t number, mach_msg_header_t *message);

#endif
