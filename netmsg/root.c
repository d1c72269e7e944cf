/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "root.h"

#include "hurd_numbers.h"
#include "limits.h"
#include "mach/drop_port.h"
#include "system.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <mach.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define USER_ENTRY_BYTES 4096
#define PATH_BYTES 4096 /* of a served path, with the targets of its links */
#define LINKS_MAX 40
#define NOBODY_ID 65534 /* if the user data base does not list nobody */

static bool
acts_as (const struct peer *peer, const char *name, unsigned long uid)
{
  return isdigit ((unsigned char)peer->user[0]) ? strtoul (peer->user, NULL, 10) == uid
                                                : strcmp (peer->user, name) == 0;
}

bool
peer_is_root (const struct peer *peer)
{
  return acts_as (peer, "root", 0);
}

bool
peer_is_nobody (const struct peer *peer)
{
  return acts_as (peer, "nobody", NOBODY_ID);
}

bool
root_identity (const struct peer *peer, unsigned *uid, unsigned *gid, struct complaint *complaint)
{
  struct passwd entry, *user = NULL;
  char *end, strings[USER_ENTRY_BYTES];

  if (isdigit ((unsigned char)peer->user[0]))
    {
      *uid = *gid = strtoul (peer->user, &end, 10);
      if (*end == ':')
        *gid = strtoul (end + 1, NULL, 10);
      return true;
    }
  getpwnam_r (peer->user, &entry, strings, sizeof strings, &user);
  if (user != NULL)
    {
      *uid = user->pw_uid;
      *gid = user->pw_gid;
      return true;
    }
  *uid = *gid = NOBODY_ID;
  return strcmp (peer->user, "nobody") == 0
         || complain (complaint,
                      "peer %s: this node has no user '%s'; correct user= in the list of peers",
                      peer->name, peer->user);
}

/* Makes FILE a root whose ".." does not lead out of it.  Consumes FILE.  */
static bool
make_root (mach_port_t file, const char *path, mach_port_t *root, struct complaint *complaint)
{
  kern_return_t result;

  for (unsigned tries = 1; (result = file_reparent (file, MACH_PORT_NULL, root)) == WIRE_EUSERS
                           && tries < ROOT_TRIES_MAX;
       tries++)
    usleep (ROOT_PAUSE_US);
  mach_port_deallocate (mach_task_self (), file);
  return result == KERN_SUCCESS
         || complain (complaint,
                      "cannot serve %s: its file system cannot make it a root directory: %s", path,
                      wire_error_text (result));
}

/* Stores GID and the further groups of PEER's user in GROUPS, and returns their number.  A failure
   only leaves groups out.  That is safe, because a peer can drop its groups anyway.  */
static unsigned
find_groups (const struct peer *peer, unsigned gid, gid_t groups[PEER_GROUPS_MAX])
{
  int count = PEER_GROUPS_MAX;

  groups[0] = gid;
  if (isdigit ((unsigned char)peer->user[0]) || peer_is_root (peer) || peer_is_nobody (peer))
    return 1;
  if (getgrouplist (peer->user, gid, groups, &count) >= 0)
    return count;
  return count > PEER_GROUPS_MAX ? PEER_GROUPS_MAX : 1;
}

/* Returns in *RESTRICTED a right to FILE with the access of PEER's user.  FILE stays the
   caller's.

   A peer that only reads gets a group that tells a bare node's tmpfs so.  The peer can return the
   right in an answer, and netmsg does not see what its next holder sends.  The quotas of tmpfs do
   not bind root, so root gets a second mark.  */
static kern_return_t
restrict_to_peer (mach_port_t file, const struct peer *peer, unsigned uid, unsigned gid,
                  mach_port_t *restricted)
{
  unsigned uids[] = { WIRE_UID_READER, uid };
  gid_t gids[PEER_GROUPS_MAX + 1];
  unsigned gid_count = find_groups (peer, gid, gids);

  if (ON_HURD || !peer->read_only)
    return io_restrict_auth (file, restricted, &uid, 1, gids, gid_count);
  gids[gid_count++] = WIRE_GID_READERS;
  if (uid == 0)
    return io_restrict_auth (file, restricted, uids, 2, gids, gid_count);
  return io_restrict_auth (file, restricted, &uid, 1, gids, gid_count);
}

/* Takes slashes and "." from the end of PATH, because a lookup would follow a translator there.  */
static void
trim_path (char *path)
{
  for (size_t end = strlen (path);
       end > 1 && (path[end - 1] == '/' || strcmp (path + end - 2, "/.") == 0);)
    path[--end] = 0;
}

/* Makes PATH, which names a symbolic link, name its target.  PATH has room for PATH_BYTES.  */
static bool
follow_link (char *path)
{
  char target[PATH_BYTES];
  ssize_t bytes = readlink (path, target, sizeof target);
  const char *slash = strrchr (path, '/');
  size_t kept = bytes > 0 && target[0] != '/' && slash != NULL ? (size_t)(slash + 1 - path) : 0;

  if (bytes <= 0 || kept + bytes >= PATH_BYTES)
    return false;
  memcpy (path + kept, target, bytes);
  path[kept + bytes] = 0;
  return true;
}

/* Like root_open.  *IS_COVERED tells whether the result is a link or has a translator.  */
static mach_port_t
open_below_cover (const char *served, bool *is_covered)
{
  char path[PATH_BYTES];
  io_statbuf_t status;

  *is_covered = false;
  snprintf (path, sizeof path, "%s", served);
  for (unsigned links = 0; links < LINKS_MAX; links++)
    {
      trim_path (path);
      mach_port_t file = file_name_lookup (path, OPEN_FOR_NOTHING | O_NOTRANS, 0);
      if (file == MACH_PORT_NULL)
        return file;
      bool is_known = io_stat (file, &status) == KERN_SUCCESS;
      if (is_known && status.st_uid != 0 && status.st_uid != geteuid ())
        {
          *is_covered
              = S_ISLNK (status.st_mode) || status.st_mode & (WIRE_S_IATRANS | WIRE_S_IPTRANS);
          return file;
        }
      drop_port (file);
      errno = EIO;
      if (!is_known)
        return MACH_PORT_NULL;
      if (!S_ISLNK (status.st_mode))
        return file_name_lookup (path, OPEN_FOR_NOTHING, 0);
      if (!follow_link (path))
        break;
    }
  errno = ELOOP;
  return MACH_PORT_NULL;
}

mach_port_t
root_open (const char *served)
{
  bool is_covered;

  return open_below_cover (served, &is_covered);
}

/* Opens PATH for a new mount.  On success the caller owns the send right *FILE.  */
static bool
open_for_mount (const char *path, mach_port_t *file, struct complaint *complaint)
{
  bool is_covered;

  *file = open_below_cover (path, &is_covered);
  if (*file == MACH_PORT_NULL)
    return complain (complaint, "cannot serve %s: %s", path, strerror (errno));
  if (!is_covered)
    return true;
  drop_port (*file);
  return complain (complaint,
                   "cannot serve %s: it is a link or has a translator, and its owner could lead "
                   "netmsg anywhere; remove that, or give the file itself to root",
                   path);
}

bool
root_for_self (const char *served, mach_port_t *root, struct complaint *complaint)
{
  mach_port_t file;

  return open_for_mount (served, &file, complaint) && make_root (file, served, root, complaint);
}

bool
root_for_peer (const struct peer *peer, const char *served, mach_port_t *root, unsigned *uid,
               struct complaint *complaint)
{
  const char *path = peer->path[0] != 0 ? peer->path : served;
  mach_port_t file, restricted;
  unsigned gid;
  kern_return_t result;

  if (!root_identity (peer, uid, &gid, complaint) || !open_for_mount (path, &file, complaint))
    return false;
  result = restrict_to_peer (file, peer, *uid, gid, &restricted);
  mach_port_deallocate (mach_task_self (), file);
  if (result != KERN_SUCCESS)
    return complain (complaint, "cannot serve %s as user %u: %s", path, *uid,
                     wire_error_text (result));
  return make_root (restricted, path, root, complaint);
}

/* On success the caller owns the send right *IDENTITY.  After a failure it is MACH_PORT_NULL.  */
static kern_return_t
ask_identity (mach_port_t file, mach_port_t *identity)
{
  mach_port_t file_system;
  ino64_t number;
  kern_return_t result = io_identity (file, identity, &file_system, &number);

  if (result == KERN_SUCCESS)
    drop_port (file_system);
  else
    *identity = MACH_PORT_NULL;
  return result;
}

mach_port_t
root_file_identity (mach_port_t file)
{
  mach_port_t identity;

  ask_identity (file, &identity);
  return identity;
}

mach_port_t
root_path_identity (const char *path)
{
  mach_port_t file = file_name_lookup (path, OPEN_FOR_NOTHING, 0);
  mach_port_t identity = root_file_identity (file);

  drop_port (file);
  return identity;
}

/* Returns 0 if FILE is the file PATH, WIRE_EUSERS if a server is crowded, or else WIRE_EPERM.  */
static int
allow_same_file (mach_port_t file, const char *path)
{
  mach_port_t named = root_open (path), first, second = MACH_PORT_NULL;
  kern_return_t result = ask_identity (file, &first) ?: ask_identity (named, &second);

  drop_port (named);
  drop_port (first);
  drop_port (second);
  if (result == WIRE_EUSERS)
    return result;
  return MACH_PORT_VALID (first) && first == second ? 0 : WIRE_EPERM; /* one port has one name */
}

bool
root_file_is (mach_port_t file, const char *path)
{
  return allow_same_file (file, path) == 0;
}

bool
root_is_administrator (const struct peer *peer)
{
  struct complaint complaint;
  unsigned uid, gid;

  return !peer->read_only && root_identity (peer, &uid, &gid, &complaint) && uid == 0;
}

/* Returns 0 if FILE is known not to be the file PATH, WIRE_EUSERS if a server is crowded, or else
   WIRE_EPERM.  Unlike an identity port, the status needs no memory.  */
static int
allow_other_file (mach_port_t file, const char *path)
{
  mach_port_t named = root_open (path);
  io_statbuf_t first, second;

  if (named == MACH_PORT_NULL)
    return errno == ENOENT ? 0 : WIRE_EPERM;
  kern_return_t result = io_stat (file, &first) ?: io_stat (named, &second);

  drop_port (named);
  if (result != KERN_SUCCESS)
    return result == WIRE_EUSERS ? result : WIRE_EPERM;
  return first.st_ino != second.st_ino || first.st_fsid != second.st_fsid ? 0 : WIRE_EPERM;
}

bool
root_is_concerned (const mach_msg_header_t *request)
{
  return request->msgh_id == FILE_REPARENT || request->msgh_id == FILE_SET_TRANSLATOR;
}

int
root_consent (const struct peer *peer, const char *served, const mach_msg_header_t *request)
{
  const char *path = peer->path[0] != 0 ? peer->path : served;

  if (root_is_administrator (peer))
    return 0;
  if (request->msgh_id == FILE_REPARENT)
    return allow_same_file (request->msgh_remote_port, path);
  if (request->msgh_id == FILE_SET_TRANSLATOR)
    return allow_other_file (request->msgh_remote_port, path);
  return WIRE_EPERM;
}
