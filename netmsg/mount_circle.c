/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mount_circle.h"

#include "mach/drop_port.h"
#include "netmsg/limits.h"
#include "root.h"

#include <hurd/fs.h>
#include <hurd/io.h>
#include <mach.h>
#include <string.h>

#define LEAP_STEPS 100 /* directories that ascent_exceeds climbs in each file system */

/* Returns in *ABOVE the directory to which STEPS times ".." leads.  The caller owns the right.
   *CROSSED becomes true if that directory belongs to another file system.  A file server shows this
   by asking for new authentication.  */
static bool
look_up (mach_port_t directory, unsigned steps, mach_port_t *above, bool *crossed)
{
  static const char further[] = "/..";
  retry_type retry;
  string_t path = "..", rest;

  *above = MACH_PORT_NULL;
  if (steps * strlen (further) > sizeof path)
    return false;
  for (unsigned i = 1; i < steps; i++)
    strcpy (path + strlen (path), further);
  if (dir_lookup (directory, path, 0, 0, &retry, rest, above) != KERN_SUCCESS
      || !MACH_PORT_VALID (*above))
    return false;
  *crossed |= retry != FS_RETRY_NORMAL;
  return true;
}

/* Replaces *DIRECTORY by the directory STEPS above it, or by the first one beyond a crossing.  */
static bool
go_up (mach_port_t *directory, unsigned steps, bool *crossed)
{
  mach_port_t above;

  if (!look_up (*directory, steps, &above, crossed))
    return false;
  drop_port (*directory);
  *directory = above;
  return true;
}

bool
ascent_exceeds (mach_port_t parent, unsigned limit)
{
  unsigned crossings = 0;
  mach_port_t at = parent;

  if (mach_port_mod_refs (mach_task_self (), at, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return false;
  for (; crossings <= limit; crossings++)
    {
      bool crossed = false;

      if (!go_up (&at, LEAP_STEPS, &crossed) || !crossed)
        break;
    }
  drop_port (at);
  return crossings > limit;
}

void
place_drop (struct place *place)
{
  drop_port (place->directory);
  drop_port (place->top);
  *place = (struct place){};
}

bool
place_find (mach_port_t directory, unsigned depth, struct place *place)
{
  mach_port_t top;
  bool crossed = false;

  *place = (struct place){ .depth = depth };
  /* One step more than to the top: there ".." must lead to the top itself.  */
  if (!look_up (directory, depth + 1, &top, &crossed))
    return false;
  if (!crossed)
    {
      place->directory = root_file_identity (directory);
      place->top = root_file_identity (top);
    }
  drop_port (top);
  if (MACH_PORT_VALID (place->directory) && MACH_PORT_VALID (place->top))
    return true;
  place_drop (place);
  return false;
}

/* The root of a mount.  Its host is asked only for a path that crosses another mount.  */
struct sought_root
{
  mach_port_t file, identity;
  bool is_asked, has_status;
  io_statbuf_t status;
};

/* Tells whether FILE, which has the identity port IDENTITY, is ROOT.  An identity port that comes
   through a relay has a second name, as beyond a peer with `ro`.  The status tells a file by every
   route (device_numbers.h).  */
static bool
is_root (struct sought_root *root, mach_port_t file, mach_port_t identity)
{
  io_statbuf_t status;

  if (!root->is_asked)
    {
      root->is_asked = true;
      root->identity = root_file_identity (root->file);
      root->has_status = io_stat (root->file, &root->status) == KERN_SUCCESS;
    }
  if (MACH_PORT_VALID (identity) && identity == root->identity)
    return true;
  return root->has_status && io_stat (file, &status) == KERN_SUCCESS
         && status.st_fsid == root->status.st_fsid && status.st_ino == root->status.st_ino;
}

struct ascent
ascend (mach_port_t root, bool is_local, mach_port_t parent)
{
  struct sought_root sought = { .file = root };
  mach_port_t here = root_file_identity (parent), at = parent;
  mach_port_t own_root = root_path_identity ("/");
  struct ascent ascent = {};
  bool crossed = false, is_top = false, has_own_root = false;
  unsigned passes = is_local && is_root (&sought, at, here);

  if (mach_port_mod_refs (mach_task_self (), at, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    at = MACH_PORT_NULL;
  for (unsigned depth = 0; depth < PATH_DEPTH_MAX && MACH_PORT_VALID (here) && !ascent.has_root
                           && !is_top && go_up (&at, 1, &crossed);
       depth++, crossed = false)
    {
      mach_port_t above = root_file_identity (at);

      is_top = above == here && !crossed; /* the root of the whole tree is its own parent */
      has_own_root |= here == own_root;
      drop_port (here);
      here = above;
      ascent.crossings += crossed;
      passes += !is_top && (is_local || ascent.crossings > 0) && is_root (&sought, at, here);
      ascent.has_root = passes > (is_local ? 1 : 0);
      if (is_top && ascent.crossings == 0)
        place_find (parent, depth, &ascent.place);
    }
  /* The top can be that of a chroot.  Or the path goes on above this machine's root, on a machine
     that has mounted it.  A closed directory counts there too, if that machine answers at all.  */
  ascent.place.is_public = has_own_root && (is_top || ascent.has_root || !MACH_PORT_VALID (here));
  if (ascent.crossings > 0 && !ascent.has_root && !is_top)
    ascent.barrier = at;
  else
    drop_port (at);
  drop_port (here);
  drop_port (sought.identity);
  drop_port (own_root);
  return ascent;
}
