/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record of another node's spread server.  peers.c talks to that server, and mounts.c finds
   it.  */
#ifndef SPREAD_PEER_H
#define SPREAD_PEER_H

#include "server.h"

struct secret
{
  uint8_t bytes[7];
};

struct channel
{
  mach_port_t in;  /* receive right */
  mach_port_t out; /* send right */
};

struct peer
{
  char name[NODE_NAME_BYTES];  /* as authorized_peers has it */
  char mount[NODE_NAME_BYTES]; /* below /n; empty: not found yet */
  mach_port_t root, exec, door;
  struct secret secret;   /* ours; only its server learns it */
  struct secret echo;     /* from the last greeting in its name */
  struct channel greeted; /* with `out` null: it has not answered yet */
  struct channel claimed; /* it has greeted us, and READY has not come */
  struct channel channel; /* `out` null: the peer is down */
  bool by_door;           /* we have greeted its door, so the channel leads to its server */
  bool stuck;             /* it takes no messages */
  uint64_t greeted_at, claimed_at;
  uint32_t allowed; /* programs that it may run here */
  uint32_t slots;   /* that it offers */
};

/* Returns the record of the peer that receives from PORT, with what it may run here.  NULL: there
   is no such peer, or it must not get the rights of our programs.  */
struct peer *peer_of_port (mach_port_t port);
/* Returns whether a mount of HOST, a name or an address, leads to PEER.  */
bool peer_is_host (const struct peer *peer, const char *host);
/* Gives PEER the send rights from its mount, in place of the old ones.  PEER gets jobs until ROOT
   or EXEC dies, or until peer_drop_rights.  */
void peer_take_rights (struct peer *peer, mach_port_t root, mach_port_t exec, mach_port_t door);
void peer_drop_rights (struct peer *peer);
/* Sends GREET to the door of PEER, unless the peer is up.  */
void peer_greet (struct peer *peer);

static inline bool
is_alive (mach_port_t right)
{
  mach_port_type_t type;

  return mach_port_type (mach_task_self (), right, &type) == KERN_SUCCESS
         && type & MACH_PORT_TYPE_SEND;
}

#endif
