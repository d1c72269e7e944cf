/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file authorized_peers: which nodes may connect, and as which user.  It has one line for each
   peer:

     KEY NAME [ADDRESS[:PORT]] [user=NAME|UID[:GID]] [path=/DIR] [ro] [run=N]

   KEY is the peer's public key as `netmsg keygen` prints it.  ADDRESS is an IPv4 address or a
   host name.  '#' starts a comment.  Without user= the peer acts as nobody.  */
#ifndef NETMSG_PEERS_H
#define NETMSG_PEERS_H

#include "complaint.h"
#include "keys.h"
#include "netmsg/limits.h"

#include <stdbool.h>
#include <stddef.h>

struct peer
{
  unsigned char key[KEY_BYTES];
  char name[PEER_NAME_BYTES];
  char address[PEER_ADDRESS_BYTES]; /* empty: the name is looked up */
  unsigned short port;              /* 0: the default port */
  char user[PEER_USER_BYTES];       /* a name, or UID or UID:GID as numbers */
  char path[PEER_PATH_BYTES];       /* empty: the path that `netmsg -s` serves */
  bool read_only;
  unsigned programs; /* that it may run here at once */
};

struct peers
{
  struct peer *list;
  size_t count;
};

/* Reads FILE.  Without DEFAULT_PEERS_FILE there are no peers.  On success PEERS owns a list, which
   the caller frees with peers_free.  On failure PEERS is empty and COMPLAINT has the reason; it
   starts with FILE:LINE if a line is wrong.  */
bool peers_load (const char *file, struct peers *peers, struct complaint *complaint);

/* The same for BYTES of text in memory.  FILE is only the name for complaints.  */
bool peers_parse (const char *file, const char *text, size_t bytes, struct peers *peers,
                  struct complaint *complaint);

void peers_free (struct peers *peers);

/* Return the peer with this name, or address as written, and the peer with this key.  NULL: it is
   not listed.  */
const struct peer *peers_find_host (const struct peers *peers, const char *host);
const struct peer *peers_find_key (const struct peers *peers, const unsigned char key[KEY_BYTES]);

#endif
