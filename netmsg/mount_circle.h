/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mounts that lead back to a directory on their own path: of two machines that mount each other, or
   of one that mounts itself.  Without an end `find /` would run for ever.  */
#ifndef NETMSG_MOUNT_CIRCLE_H
#define NETMSG_MOUNT_CIRCLE_H

#include <mach/port.h>
#include <stdbool.h>

/* A directory and the top of its tree, as ".." leads there.  A program in a changed root has
   another top.  Both are identity ports (io_identity).  */
struct place
{
  mach_port_t directory, top; /* send rights; MACH_PORT_NULL: not known */
  unsigned depth;             /* of the directory below the top */
  bool is_public;             /* ".." has led "others" to this machine's root directory */
};

/* The path by which a program has come to a directory, as ".." shows it.  */
struct ascent
{
  bool has_root;       /* it leads through the root by another mount */
  unsigned crossings;  /* from one file system to another */
  mach_port_t barrier; /* a directory beyond a crossing that gave no answer, or MACH_PORT_NULL */
  struct place place;  /* has rights only if the path stays within one file system */
};

/* Follows ".." from PARENT, in which ROOT is about to appear.  Both stay the caller's.  The search
   ends at ROOT, at the top, or at a barrier.  The caller owns the rights in the result.

   IS_LOCAL: ROOT is a directory of this machine.  A path can pass it once without any mount, so
   only the second time counts.  */
struct ascent ascend (mach_port_t root, bool is_local, mach_port_t parent);

/* Tells whether the path to PARENT, which stays the caller's, has more than LIMIT crossings.  That
   takes one lookup in each file system, and no root.  Only ascend counts those of a very deep
   path.  */
bool ascent_exceeds (mach_port_t parent, unsigned limit);

/* Finds the place of DIRECTORY by one lookup, if it is at most DEPTH below the top.  The caller
   owns the rights in *PLACE.  False: ".." leads to another file system, or there is no answer.  */
bool place_find (mach_port_t directory, unsigned depth, struct place *place);

/* Drops the rights in *PLACE, which is not known then.  */
void place_drop (struct place *place);

#endif
