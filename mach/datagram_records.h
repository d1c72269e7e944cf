/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An option of inet's UDP sockets: one receive returns all datagrams that wait and fit.

   A request costs far more than a datagram.  If a program takes one datagram for each request, a
   flood fills its socket and crowds out the true datagrams.  UDP_GRO is no defence, because it
   joins only datagrams of one sender and one length.  */
#ifndef DR_MACH_DATAGRAM_RECORDS_H
#define DR_MACH_DATAGRAM_RECORDS_H

#include <stdint.h>

enum {
  /* The option, at the level IPPROTO_UDP.  Its value is an int; 0 turns it off.  Other network
     servers refuse it.  */
  UDP_RECORDS = 0x7001,
  /* The room that each receive must offer, or it fails with EINVAL.  Any datagram fits.  */
  UDP_RECORDS_BYTES = 65536,
};

/* Stands before each datagram in the received data.  No padding follows a datagram.  */
struct datagram_record
{
  uint32_t ip; /* of the sender, in network byte order, like the port */
  uint16_t port;
  uint16_t bytes; /* of the datagram alone */
};

#endif
