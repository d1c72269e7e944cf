/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Address ports.  An address has one port for as long as another task has a right to it.  So a
   client can remember which address a port stands for, and needs only one RPC for each
   datagram.  */
#ifndef INET_ADDRESS_H
#define INET_ADDRESS_H

#include <stdint.h>
#include <stdbool.h>
#include "core/base/list.h"
#include "object.h"

enum {
  addresses_kept = 1024, /* above this number, unused ones are dropped */
  addresses_max = 16384,
  address_own_references_max = 512, /* our own send rights, which are dropped with one call */
};

struct address
{
  struct object object;
  uint32_t ip;   /* network byte order */
  uint16_t port; /* network byte order */
  uint32_t own_references;
  struct address *next_in_bucket;
  struct list by_use;
};

/* Returns the address IP and PORT, both in network byte order.  If too many are in use, an old
   one's port dies.  NULL: there is no memory.  */
struct address *address_of (uint32_t ip, uint16_t port);
/* Notes that a request has brought a send right to our address port.  These rights are dropped many
   at a time.  */
void address_arrived (struct address *address);
/* Drops the addresses that no other task has a right to.  Returns how many are left.  No reply may
   be due, because the right in a reply exists only once it is sent.  */
unsigned addresses_sweep (void);
/* Calls addresses_sweep if there are many new addresses.  */
void addresses_trim (void);

#endif
