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

/* Returns in *FILE the root of ENTRANCE with only the requester's access.  The root has the
   access of the user that HOST assigns to this node.  Only an administrator here may use all of
   it.  Another user gets no more than the same user has there.  */
static kern_return_t
restrict_root (struct entrance *entrance, const struct requester *requester, mach_port_t *file,
               bool *is_new)
{
  struct restricted *user;
  kern_return_t result;

  for (user = entrance->users; user < entrance->users + USERS_KEPT; user++)
    if (is_same_user (user, requester) && is_alive (user->root))
      {
        *file = user->root;
        return KERN_SUCCESS;
      }
  user = &entrance->users[entrance->users_made++ % USERS_KEPT];
  drop (&user->root);
  result = io_restrict_auth (entrance->rooted, file, requester->uids, requester->uid_count,
                             requester->gids, requester->gid_count);
  if (result != KERN_SUCCESS)
    return result;
  user->root = *file;
  *is_new = true;
  user->uid_count = user->gid_count = UINT_MAX;
  if (requester->uid_count + requester->gid_count <= RESTRICTED_IDS_MAX)
    {
      user->uid_count = requester->uid_count;
      user->gid_count = requester->gid_count;
      memcpy (user->ids, requester->uids, requester->uid_count * sizeof (unsigned));
      memcpy (user->ids + requester->uid_count, requester->gids,
              requester->gid_count * sizeof (unsigned));
    }
  return KERN_SUCCESS;
}

/* Tells whether the requester gets ROOT as it is.  A peer that reads as root keeps its mark
   (WIRE_UID_READER) only with tmpfs.  Another server could take all access away for it.  The lower
   half of the device number is the server's own (device_numbers.h).  */
static bool
gets_whole_root (const struct requester *requester, mach_port_t root)
{
  io_statbuf_t status;

  return requester->administrator
         || (requester->reads_as_root && io_stat (root, &status) == KERN_SUCCESS
             && (uint32_t)status.st_fsid < WIRE_FSID_RANDOM);
}

kern_return_t
entrance_root (struct entrance *entrance, const struct requester *requester, mach_port_t *file,
               bool *is_new)
{
  *file = entrance->rooted;
  *is_new = false;
  return gets_whole_root (requester, *file) ? KERN_SUCCESS
                                            : restrict_root (entrance, requester, file, is_new);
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
