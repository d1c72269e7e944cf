/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ports that a mount gives to lookups.  The mount's lock protects each entrance.  */
#ifndef NETMSG_MOUNT_ENTRANCE_H
#define NETMSG_MOUNT_ENTRANCE_H

#include "filesystem.h"
#include "mount_circle.h"

#define USERS_KEPT 4
#define RESTRICTED_IDS_MAX 32 /* more are not remembered */

/* The root for a user who is no administrator.  */
struct restricted
{
  mach_port_t root;
  unsigned uid_count, gid_count;
  unsigned ids[RESTRICTED_IDS_MAX];
};

/* An entrance serves the lookups that come through one parent.  It keeps its ports, because the
   cache knows nothing about a new one.  */
struct entrance
{
  mach_port_t dotdot, rooted;          /* the parent, and the root with that parent as its ".." */
  struct place place;                  /* of `dotdot`, if that is known */
  bool hidden;                         /* `rooted` is not the root but the file below the mount */
  bool unchecked;                      /* nobody has looked whether `rooted` must be hidden */
  struct restricted users[USERS_KEPT]; /* made from `rooted` */
  unsigned users_made;
};

/* Drops all rights of ENTRANCE.  */
void entrance_drop (struct entrance *entrance);

/* Makes DOTDOT the port by which ENTRANCE is found.  DOTDOT stays the caller's.  */
void entrance_set_parent (struct entrance *entrance, mach_port_t dotdot);

/* Returns in *ROOTED a new send right to REALNODE, the file below the mount, with DOTDOT as its
   parent.  It is not open, and has the access of "others": a file that a program made there could
   not be found by the usual path.  REALNODE and DOTDOT stay the caller's.  An error is that of the
   file's server, and the caller then gets no right.  */
kern_return_t entrance_below (mach_port_t realnode, mach_port_t dotdot, mach_port_t *rooted);

/* Asks the server of ROOT, which stays the caller's, whether it allows changes.  Returns
   "--readonly" or "--writable", as the Hurd's file systems say it.  NULL: it does not tell.  */
const char *entrance_access (mach_port_t root);

/* Replaces *REALNODE, the directory below the mount, by a nameless symbolic link to TARGET.  That
   has less than LINK_TARGET_BYTES.  After an error of the server, *REALNODE is as before.  */
kern_return_t entrance_make_link (mach_port_t *realnode, const char *target);

/* Makes OPENED send the lookup on to TARGET, an absolute path.  Drops OPENED's file.  */
kern_return_t entrance_follow_link (const char *target, struct opened *opened);

/* Returns the root for REQUESTER, which ENTRANCE owns, or MACH_PORT_NULL if it has none yet.  The
   whole root has the access of the user that the host assigns to this node.  Only an administrator
   here may use all of it.  */
mach_port_t entrance_known_root (const struct entrance *entrance,
                                 const struct requester *requester);

/* Asks the server of ROOTED, which stays the caller's, for no more access than REQUESTER has there.
   *FILE is then a new right.  An error is that of the server, and the caller gets no right.  */
kern_return_t entrance_restrict (mach_port_t rooted, const struct requester *requester,
                                 mach_port_t *file);

/* Remembers FILE, which stays the caller's, as the root for REQUESTER.  */
void entrance_keep_root (struct entrance *entrance, const struct requester *requester,
                         mach_port_t file);

#endif
