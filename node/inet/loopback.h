/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Delivers the packets that this machine sends to itself.  lwIP's netif_poll_all would go on until
   none is left, so two ends that keep answering each other could stop the server.  */
#ifndef INET_LOOPBACK_POLL_H
#define INET_LOOPBACK_POLL_H

#include <stdbool.h>

enum { loopback_packets_per_poll = 2048 }; /* of each interface: a full queue and its answers */

/* Gives waiting packets to lwIP, which calls the sockets.  Packets beyond the limit keep
   waiting.  */
void loopback_poll (void);
bool loopback_has_packets (void);

#endif
