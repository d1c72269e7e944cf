/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The root of a mount: the directory that HOST serves, as each lookup gets it.  If the session with
   HOST has ended, the next lookup asks for a new root.  */
#ifndef NETMSG_MOUNT_ROOT_H
#define NETMSG_MOUNT_ROOT_H

#include "commands.h"
#include "filesystem.h"
#include "mount_entrance.h"

#include <pthread.h>

/* The translator sets `options`, `file_system`, `realnode` and `life`, and initializes `lock` and
   `answered`.  The rest begins as zero.  */
struct mount_root
{
  const struct options *options;
  struct file_system file_system;
  mach_port_t realnode;     /* the file below the mount, or the link of --link */
  mach_port_t life;         /* a port that dies with this program */
  mach_port_t server;       /* this node's netmsg; used by the asking thread only */
  pthread_mutex_t lock;     /* protects the rest; nobody holds it while asking HOST */
  mach_port_t root;         /* the root that HOST serves, or MACH_PORT_NULL */
  bool is_local;            /* `root` is a port of this machine */
  bool knows_access;        /* `file_system.access` belongs to this root */
  struct entrance direct;   /* for the last parent whose place is known; see root_below */
  struct entrance indirect; /* for the last other one, such as that of a peer's lookup */
  unsigned checks[2];       /* threads that look for a circle: for users, for administrators */
  struct root_lookup *lookups;
  bool asking;                /* a thread asks for the root */
  uint64_t refused_us;        /* time of the last failure; 0: there is a root */
  struct complaint complaint; /* the reason, or what to say when the root has died */
  bool has_complained;        /* about the last request for the root */
  pthread_cond_t answered;
};

/* Gets the root from HOST, unless it is there.  That may take as long as a peer may be silent, here
   and in mount_root_open.  False: COMPLAINT has the reason.  */
bool mount_root_reach (struct mount_root *self, struct complaint *complaint);

/* Opens the root for REQUESTER, with DOTDOT as its parent.  If HOST dies during the call, a new
   session is tried once.  On success the function consumes DOTDOT, and the caller owns the right in
   *OPENED.  WIRE_EHOSTDOWN: HOST gives no root.  Other errors are those of the root's server.  */
kern_return_t mount_root_open (struct mount_root *self, mach_port_t dotdot,
                               const struct requester *requester, struct opened *opened);

/* Writes HOST's file system to its disk, as file_syncfs does.  An error is that of its server.  */
kern_return_t mount_root_sync (struct mount_root *self, int wait);

/* Drops the rights that would keep the file system below the mount busy.  Call it in the child of
   a fork, during which the parent has held `lock`.  That child becomes a server, and outlives the
   mount.  */
void mount_root_leave_in_child (struct mount_root *self);

#endif
