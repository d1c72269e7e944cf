/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes and names the current directory, and changes the root directory.  */
#define _GNU_SOURCE
#include "guard.h"
#include "files.h"
#include "listing.h"
#include "prototypes.h"
#include <fcntl.h>
#include <stdlib.h>
#include <limits.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <hurd/fs.h>
#include <hurd/io.h>

#define NAME_BYTES 256
#define WALKS_MAX 8 /* to the root, while directories on the way are moved */
/* getcwd's limits for a mount's answer, in its first and second look, and the most for either.  */
#define MOUNT_GLANCE_MS 30
#define MOUNT_LIMIT_MIN_MS 500
#define MOUNT_LIMIT_MAX_MS 2000

/* Calls SET with a new port for DIRECTORY, which stays the caller's.  The lookup checks that it may
   be searched.  The new port does not keep a lock of the open file alive.  */
static int
enter (mach_port_t directory, void (*set) (mach_port_t))
{
  mach_port_t port;
  int error = lookup_from (directory, ".", HURD_O_NOTRANS, 0, &port);

  if (error == 0)
    set (port);
  return error;
}

static long
set_directory (const char *path, void (*set) (mach_port_t))
{
  mach_port_t port;
  int error = path_lookup (AT_FDCWD, path, 0, 0, &port);

  if (error)
    return posix_error (error);
  error = enter (port, set);
  drop_port (port);
  return posix_error (error);
}

/* The last argument of chdir, a hint for getcwd.  getcwd checks each name in it, so two threads may
   write it at the same time.  */
static char last_path[1024];

long
sys_chdir (const char *path)
{
  long result = set_directory (path, set_current_directory);

  if (result == 0)
    strncpy (last_path, path, sizeof last_path - 1);
  return result;
}

long
sys_fchdir (int fd)
{
  struct open_port *open_port = fd_get_named (fd);
  int error;

  if (!open_port)
    return -EBADF;
  error = enter (open_port->port, set_current_directory);
  open_port_put (open_port);
  return posix_error (error);
}

/* ---- getcwd: walks up to the root, and asks each parent for the child's name.  */

struct place
{
  uint64_t filesystem, number;
};

static int
place_of (mach_port_t port, struct place *place)
{
  io_statbuf_t status;
  int error = FORSAKABLE (io_stat (port, &status));

  *place = (struct place){ status.st_fsid, status.st_ino };
  return error;
}

static bool
same_place (struct place a, struct place b)
{
  return a.filesystem == b.filesystem && a.number == b.number;
}

static bool
is_dots (const char *name)
{
  return strcmp (name, ".") == 0 || strcmp (name, "..") == 0;
}

/* Tells whether NAME in PARENT is CHILD.  NUMBER is the inode number in the directory entry.  For a
   mount that is the number of the directory below it, so the mount is looked up and asked.  */
static bool
is_child (mach_port_t parent, const char *name, uint64_t number, bool is_mount, struct place child)
{
  struct place place;
  mach_port_t port;
  bool same;

  if (number == 0 || is_dots (name))
    return false;
  if (!is_mount)
    return number == child.number;
  if (lookup_from (parent, name, HURD_O_NOLINK, 0, &port) != 0)
    return false;
  same = place_of (port, &place) == 0 && same_place (place, child);
  drop_port (port);
  return same;
}

/* Finds a name in PATH that leads from PARENT to CHILD.  */
static bool
name_from_path (mach_port_t parent, struct place child, const char *path, char *name)
{
  while (path != NULL && *(path += strspn (path, "/")) != '\0')
    {
      size_t length = strcspn (path, "/");

      if (length < NAME_BYTES)
        {
          memcpy (name, path, length);
          name[length] = '\0';
          if (is_child (parent, name, child.number, true, child))
            return true;
        }
      path += length;
    }
  return false;
}

/* Finds the NAME of CHILD among the entries of PARENT.  */
static int
scan_names (mach_port_t parent, bool is_mount, struct place child, char *name)
{
  for (int first = 0;;)
    {
      data_t data = NULL;
      mach_msg_type_number_t size = 0;
      int count = 0, done = 0,
          error = FORSAKABLE (
              dir_readdir (parent, &data, &size, first, ALL_ENTRIES, READDIR_BYTES, &count));
      const struct hurd_dirent *entry;
      bool found = false;
      size_t at = 0;

      if (error)
        return error;
      if (!listing_own (data, size))
        return HURD_EIO;
      for (; done < count && !found && listing_next (data, size, &at, &entry); done++)
        {
          /* The server may have sent a name without a zero byte at its end.  */
          memcpy (name, entry->d_name, entry->d_namlen);
          name[entry->d_namlen] = '\0';
          found = is_child (parent, name, entry->d_ino, is_mount, child);
        }
      if (size > 0)
        vm_deallocate (mach_task_self (), (vm_address_t)data, size);
      if (found)
        return 0;
      if (done == 0)
        return HURD_ENOENT;
      first += done;
    }
}

/* Finds the NAME of the mount CHILD in PARENT.  Every mount in PARENT may have to be asked, so the
   names in chdir's argument and in the shell's PWD are tried first.  */
static int
name_of_mount (mach_port_t parent, struct place child, char *name)
{
  if (name_from_path (parent, child, last_path, name)
      || name_from_path (parent, child, getenv ("PWD"), name))
    return 0;
  return scan_names (parent, true, child, name);
}

enum { NOT_BELOW_ROOT = INT_MIN, MOVED }; /* results beside the Hurd's errors */

/* Finds the NAME of CHILD in PARENT.  The machine of another mount may be dead, so the first looks
   wait for no mount for long.  CHILD's mount may be as slow as the step up from it, so the limit
   grows by that step's STEP_MS.  */
static int
name_in_parent (mach_port_t parent, bool is_mount, struct place child, unsigned step_ms, char *name)
{
  unsigned limit_ms = posix_self ()->request_limit_ms;
  int error = HURD_ENOENT;

  if (!is_mount)
    return (error = scan_names (parent, is_mount, child, name)) == HURD_ENOENT ? MOVED : error;
  const unsigned limits_ms[] = { MIN (MOUNT_GLANCE_MS + 2 * step_ms, MOUNT_LIMIT_MAX_MS),
                                 MIN (MOUNT_LIMIT_MIN_MS + step_ms, MOUNT_LIMIT_MAX_MS), limit_ms };
  for (size_t look = 0; error && look < sizeof limits_ms / sizeof *limits_ms; look++)
    {
      posix_self ()->request_limit_ms = limits_ms[look];
      error = name_of_mount (parent, child, name);
    }
  posix_self ()->request_limit_ms = limit_ms;
  /* A mount whose lookup a signal has ended may be CHILD.  */
  return error == HURD_ENOENT && posix_signal_came () ? HURD_EINTR : error;
}

/* Puts "/NAME" in front of the path that begins at *START in BUFFER.  */
static int
prepend (char *buffer, size_t *start, const char *name)
{
  size_t length = strlen (name);

  if (length + 1 > *start)
    return HURD_ENAMETOOLONG; /* not ERANGE: a larger buffer of the caller would not help */
  *start -= length;
  memcpy (buffer + *start, name, length);
  buffer[--*start] = '/';
  return 0;
}

/* Replaces *DIRECTORY by the directory above it, opened for reading.  *CROSSED: the step has left a
   mount.  The numbers of the file systems would not show that for a mount of this machine itself.
   After an error *DIRECTORY is as before.  */
static int
go_up (mach_port_t *directory, bool *crossed)
{
  char rest[HURD_NAME_SIZE];
  mach_port_t found = MACH_PORT_NULL, parent = MACH_PORT_NULL;
  retry_type retry;
  int error = FORSAKABLE (
      dir_lookup (*directory, "..", HURD_O_READ | HURD_O_NOTRANS, 0, &retry, rest, &found));

  if (error || !MACH_PORT_VALID (found))
    return error ? error : HURD_EIO;
  *crossed = retry != FS_RETRY_NORMAL;
  if (*crossed)
    {
      error = lookup_from (found, "", HURD_O_READ, 0, &parent);
      drop_port (found);
      if (error)
        return error;
    }
  drop_port (*directory);
  *directory = *crossed ? parent : found;
  return 0;
}

/* Makes one try for path_to_root.  MOVED: a directory has left its parent meanwhile.  */
static int
walk_to_root (mach_port_t directory, struct place root, bool whole, char *buffer, size_t *start)
{
  struct place here, above;
  size_t at_root = SIZE_MAX; /* the last *START that was a path from ROOT */
  int error = place_of (directory, &here);

  while (error == 0)
    {
      char name[NAME_BYTES];
      bool is_root = same_place (here, root), crossed;

      if (is_root)
        at_root = *start;
      if (is_root && !whole)
        break;
      long began_ns = posix_tick_without_files_ns ();
      error = go_up (&directory, &crossed);
      if (error || (is_root && !crossed))
        break;
      error = place_of (directory, &above);
      if (error == 0 && !crossed && same_place (above, here))
        error = NOT_BELOW_ROOT;
      if (error == 0)
        error = name_in_parent (directory, crossed || above.filesystem != here.filesystem, here,
                                (posix_tick_without_files_ns () - began_ns) / NS_PER_MS, name);
      if (error == 0)
        error = prepend (buffer, start, name);
      here = above;
    }
  drop_port (directory);
  if (at_root == SIZE_MAX || error == HURD_EINTR)
    return error;
  *start = at_root;
  return 0;
}

/* Writes the path from ROOT to DIRECTORY to the end of BUFFER.  A mount of this machine itself
   shows ROOT once more; WHOLE: the path includes that mount.  Takes DIRECTORY over.  Returns 0, an
   error of the Hurd, or NOT_BELOW_ROOT.  */
static int
path_to_root (mach_port_t directory, struct place root, bool whole, char *buffer, size_t *start)
{
  const size_t end = *start;
  int error = MOVED;

  for (int walks = 0; walks < WALKS_MAX && error == MOVED; walks++)
    {
      *start = end;
      refer_port (directory);
      error = walk_to_root (directory, root, whole, buffer, start);
    }
  drop_port (directory);
  return error == MOVED ? HURD_ENOENT : error;
}

int
current_directory_path (char *path)
{
  mach_port_t root_port = root_directory (), here = current_directory ();
  size_t start = PATH_MAX - 1;
  struct place root;
  int error = !MACH_PORT_VALID (here) || !MACH_PORT_VALID (root_port) ? HURD_ENOENT
                                                                      : place_of (root_port, &root);

  drop_port (root_port);
  path[start] = '\0';
  if (error)
    drop_port (here);
  else
    error = path_to_root (here, root, true, path, &start);
  if (error)
    return error == NOT_BELOW_ROOT ? HURD_ENOENT : error;
  if (path[start] == '\0')
    path[--start] = '/';
  memmove (path, path + start, PATH_MAX - start);
  return 0;
}

long
sys_getcwd (char *buffer, size_t size)
{
  char path[PATH_MAX];
  int error = current_directory_path (path);

  if (error)
    return posix_error (error);
  size_t length = strlen (path) + 1;
  return length > size ? -ERANGE : posix_guarded_result (buffer, path, length);
}

/* ---- chroot */

/* Makes a port of the directory PATH whose ".." is that directory itself.  */
static int
make_root (const char *path, mach_port_t *root)
{
  mach_port_t found, directory;
  int error = path_lookup (AT_FDCWD, path, 0, 0, &found);

  if (error)
    return error;
  error = lookup_from (found, ".", HURD_O_NOTRANS, 0, &directory);
  drop_port (found);
  if (error)
    return error;
  error = PERSISTENT (file_reparent (directory, MACH_PORT_NULL, root));
  drop_port (directory);
  return error;
}

/* Looks up the current directory from ROOT, because the server stops ".." only for such ports.  The
   caller owns *CONFINED.  It stays as it is if the current directory is outside ROOT.  */
static int
confine_current_directory (mach_port_t root, mach_port_t *confined)
{
  char path[PATH_MAX + 2];
  size_t start = sizeof path - 1;
  struct place top;
  mach_port_t here;
  int error = place_of (root, &top);

  if (error)
    return error;
  here = current_directory ();
  if (!MACH_PORT_VALID (here))
    return 0;
  path[start] = '\0';
  prepend (path, &start, "."); /* as in enter */
  error = path_to_root (here, top, false, path, &start);
  if (error)
    return error == NOT_BELOW_ROOT ? 0 : error;
  return lookup_from (root, path + start + 1, HURD_O_NOTRANS, 0, confined);
}

long
sys_chroot (const char *path)
{
  mach_port_t root, confined = MACH_PORT_NULL;
  int error = make_root (path, &root);

  if (error)
    return posix_error (error);
  error = confine_current_directory (root, &confined);
  if (error)
    {
      drop_port (root);
      return posix_error (error);
    }
  machine_hold_root ();
  set_root_directory (root);
  if (confined != MACH_PORT_NULL)
    set_current_directory (confined);
  return 0;
}
