/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The root that a peer gets: a directory of this node, with the access of the peer's user.  It is
   its own "..", so that no lookup leads out of it.  A file or a translator's node can be a root
   too.

   The root is not open for reading or writing.  A program that wants to read or write opens it
   again, by dir_lookup with an empty name.  Then the file server checks whether the peer's user
   may.  This matters because netmsg itself may do nearly everything.  */
#ifndef NETMSG_ROOT_H
#define NETMSG_ROOT_H

#include "peers.h"

#include <fcntl.h>
#include <mach/message.h>

#ifdef O_NORW
#define OPEN_FOR_NOTHING O_NORW /* the Hurd's flag */
#else
#define OPEN_FOR_NOTHING O_PATH
#endif

/* Returns a right to SERVED with netmsg's own access, or MACH_PORT_NULL with errno set.  The caller
   owns the send right.  Every lookup of a served path must use this function.

   A file's owner can put a translator on it, and a peer can act as that owner.  The translator
   could lead netmsg to any directory, or keep the rights in netmsg's requests.  So the lookup
   follows a translator or a link only if the file belongs to root or to netmsg's user.  Otherwise
   it returns the file itself, which no new mount gets.  */
mach_port_t root_open (const char *served);

/* Opens the root of PEER.  SERVED is the path that `netmsg -s` named.  On success the caller owns
   the send right *ROOT, which acts as user *UID.  False: COMPLAINT has the reason.  */
bool root_for_peer (const struct peer *peer, const char *served, mach_port_t *root, unsigned *uid,
                    struct complaint *complaint);

/* The same for this machine itself, with all access that netmsg has.  Its users get only the access
   that they have anyway; see entrance_restrict.  */
bool root_for_self (const char *served, mach_port_t *root, struct complaint *complaint);

/* Returns the file's identity port, which does not depend on how it was opened.  The caller owns
   the send right.  MACH_PORT_NULL: it has none.  */
mach_port_t root_file_identity (mach_port_t file);
mach_port_t root_path_identity (const char *path);

/* Returns whether FILE is the file PATH.  The right stays the caller's.  Waits for both
   servers.  */
bool root_file_is (mach_port_t file, const char *path);

/* Returns whether PEER may do all that root may.  May wait for the list of users.  */
bool root_is_administrator (const struct peer *peer);

/* Returns whether REQUEST could take a confined peer out of its root.  Two requests can:

   - file_reparent.  The Hurd's servers forget the old root at that request.  A directory that is
     then moved out of the new root leads to the whole file system.  So the peer may reparent only
     its root, as a mount does.
   - file_set_translator on the root.  netmsg's next lookup of the root would end wherever the
     translator says.  */
bool root_is_concerned (const mach_msg_header_t *request);

/* Returns 0 if PEER may send such a REQUEST, and otherwise WIRE_EPERM.  Other requests pass only
   for an administrator.  Waits for the file's server.  WIRE_EUSERS: that server is crowded, and the
   peer must ask again.  */
int root_consent (const struct peer *peer, const char *served, const mach_msg_header_t *request);

/* Return whether PEER's line names that user, by name or by number.  They never wait.  */
bool peer_is_root (const struct peer *peer);
bool peer_is_nobody (const struct peer *peer);

/* Finds the user that PEER acts as.  False: this node has no such user.  */
bool root_identity (const struct peer *peer, unsigned *uid, unsigned *gid,
                    struct complaint *complaint);

#endif
