/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mount_entrance.h"

#include "held_port.h"
#include "hurd_numbers.h"
#include "options.h"

#include <hurd/fs.h>
#include <hurd/io.h>
#include <limits.h>
#include <string.h>

void
entrance_drop (struct entrance *entrance)
{
  for (size_t i = 0; i < USERS_KEPT; i++)
    drop (&entrance->users[i].root);
  drop (&entrance->rooted);
  drop (&entrance->dotdot);
  place_drop (&entrance->place);
}

void
entrance_set_parent (struct entrance *entrance, mach_port_t dotdot)
{
  drop (&entrance->dotdot);
  /* If the parent has died meanwhile, there is no right to keep and none to drop later.  */
  if (mach_port_mod_refs (mach_task_self (), dotdot, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS)
    entrance->dotdot = dotdot;
}

static bool
is_same_user (const struct restricted *restricted, const struct requester *requester)
{
  return restricted->uid_count == requester->uid_count
         && restricted->gid_count == requester->gid_count
         && memcmp (restricted->ids, requester->uids, requester->uid_count * sizeof (unsigned)) == 0
         && memcmp (restricted->ids + requester->uid_count, requester->gids,
                    requester->gid_count * sizeof (unsigned))
                == 0;
}

mach_port_t
entrance_known_root (const struct entrance *entrance, const struct requester *requester)
{
  if (requester->administrator)
    return entrance->rooted;
  for (size_t i = 0; i < USERS_KEPT; i++)
    if (is_same_user (&entrance->users[i], requester) && is_alive (entrance->users[i].root))
      return entrance->users[i].root;
  return MACH_PORT_NULL;
}

void
entrance_keep_root (struct entrance *entrance, const struct requester *requester, mach_port_t file)
{
  struct restricted *user = &entrance->users[entrance->users_made++ % USERS_KEPT];

  drop (&user->root);
  if (mach_port_mod_refs (mach_task_self (), file, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS)
    user->root = file;
  user->uid_count = user->gid_count = UINT_MAX;
  if (requester->uid_count + requester->gid_count <= RESTRICTED_IDS_MAX)
    {
      user->uid_count = requester->uid_count;
      user->gid_count = requester->gid_count;
      memcpy (user->ids, requester->uids, requester->uid_count * sizeof (unsigned));
      memcpy (user->ids + requester->uid_count, requester->gids,
              requester->gid_count * sizeof (unsigned));
    }
}

/* Tells whether the requester gets ROOT as it is.  A peer that reads as root keeps its mark
   (WIRE_UID_READER) only with tmpfs.  Another server could take all access away for it.  The lower
   half of the device number is the server's own (device_numbers.h).  */
static bool
gets_whole_root (const struct requester *requester, mach_port_t root)
{
  io_statbuf_t status;

  return requester->reads_as_root && io_stat (root, &status) == KERN_SUCCESS
         && (uint32_t)status.st_fsid < WIRE_FSID_RANDOM;
}

kern_return_t
entrance_restrict (mach_port_t rooted, const struct requester *requester, mach_port_t *file)
{
  *file = rooted;
  if (gets_whole_root (requester, rooted))
    return mach_port_mod_refs (mach_task_self (), rooted, MACH_PORT_RIGHT_SEND, 1);
  return io_restrict_auth (rooted, file, requester->uids, requester->uid_count, requester->gids,
                           requester->gid_count);
}

kern_return_t
entrance_below (mach_port_t realnode, mach_port_t dotdot, mach_port_t *rooted)
{
  mach_port_t closed = MACH_PORT_NULL, whole = MACH_PORT_NULL;
  string_t no_name = "";
  retry_type retry;
  kern_return_t result
      = dir_lookup (realnode, no_name, WIRE_O_NOTRANS, 0, &retry, no_name, &closed);

  if (result == KERN_SUCCESS)
    result = file_reparent (closed, dotdot, &whole);
  if (result == KERN_SUCCESS)
    result = io_restrict_auth (whole, rooted, NULL, 0, NULL, 0);
  drop (&closed);
  drop (&whole);
  return result;
}

const char *
entrance_access (mach_port_t root)
{
  fsys_statfsbuf_t space;

  if (file_statfs (root, &space) != KERN_SUCCESS)
    return NULL;
  return space.f_flag & WIRE_ST_RDONLY ? "--readonly" : "--writable";
}

kern_return_t
entrance_make_link (mach_port_t *realnode, const char *target)
{
  static const char program[] = "/hurd/symlink";
  char translator[sizeof program + LINK_TARGET_BYTES];
  mach_port_t link;
  kern_return_t result = dir_mkfile (*realnode, WIRE_O_WRITE, 0777, &link);

  if (result != KERN_SUCCESS)
    return result;
  memcpy (translator, program, sizeof program);
  strcpy (translator + sizeof program, target);
  result = file_set_translator (link, FS_TRANS_SET, 0, 0, translator,
                                sizeof program + strlen (target) + 1, MACH_PORT_NULL,
                                MACH_MSG_TYPE_COPY_SEND);
  drop (result == KERN_SUCCESS ? realnode : &link);
  if (result == KERN_SUCCESS)
    *realnode = link;
  return result;
}

kern_return_t
entrance_follow_link (const char *target, struct opened *opened)
{
  drop (&opened->file);
  opened->retry = FS_RETRY_MAGICAL;
  strcpy (opened->name, target);
  return KERN_SUCCESS;
}
