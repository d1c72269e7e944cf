/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A mount's search for a circle, with the numbers of a GNU/Hurd's file systems.  This program
   stands for the file servers.  The mount's parent lies below the top of another file system.  That
   top and the mount's root have the same status, but different identity ports.  The C library's
   lookup gets such a root for each name of a path.  Its getcwd meets two real mounts that have the
   same status.  */
#include "netmsg/mount_circle.h"

#include "netmsg/root.h"
#include "tests/node/new_port.h"
#include "tests/node/posix/check.h"

#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { EXT2FS_PID = 5, EXT2FS_ROOT = 2 };

__typeof__ (io_stat) __real_io_stat, __wrap_io_stat;
__typeof__ (dir_lookup) __real_dir_lookup, __wrap_dir_lookup;

static mach_port_t top;
static uint64_t file_system; /* 0: the real servers answer */
static io_statbuf_t tmpfs;   /* of the root directory */

mach_port_t
root_file_identity (mach_port_t file)
{
  mach_port_mod_refs (mach_task_self (), file, MACH_PORT_RIGHT_SEND, 1);
  return file;
}

mach_port_t
root_path_identity (const char *path)
{
  return MACH_PORT_NULL;
}

kern_return_t
__wrap_dir_lookup (mach_port_t directory, const char *path, int flags, mode_t mode,
                   retry_type *retry, char *rest, mach_port_t *found)
{
  const char *slash = strchr (path, '/');

  if (file_system == 0)
    return __real_dir_lookup (directory, path, flags, mode, retry, rest, found);
  strcpy (rest, slash != NULL ? slash + 1 : "");
  *retry = directory == top ? FS_RETRY_NORMAL : FS_RETRY_REAUTH;
  *found = root_file_identity (top);
  return KERN_SUCCESS;
}

kern_return_t
__wrap_io_stat (mach_port_t file, io_statbuf_t *status)
{
  if (file_system == 0)
    {
      kern_return_t result = __real_io_stat (file, status);

      if (status->st_fsid != tmpfs.st_fsid)
        status->st_fsid = EXT2FS_PID;
      return result;
    }
  *status = (io_statbuf_t){ .st_fsid = file_system, .st_ino = EXT2FS_ROOT };
  return KERN_SUCCESS;
}

static bool
finds_circle (uint64_t number)
{
  file_system = number;
  return ascend (new_port (), new_port ()).has_root;
}

/* Returns the error of a lookup through five mounts, or 0.  */
static int
descend (uint64_t number)
{
  int fd = openport (root_file_identity (top), O_RDONLY);

  file_system = number;
  return openat (fd, "1/2/3/4/5/file", O_PATH) < 0 ? errno : 0;
}

/* Tells whether getcwd finds PATH.  fchdir leaves it no hint.  */
static bool
knows_way_to (const char *path)
{
  char found[64];

  return fchdir (open (path, O_RDONLY)) == 0 && getcwd (found, sizeof found) != NULL
         && strcmp (found, path) == 0;
}

static void
test_neighbours (void)
{
  file_system = 0;
  system ("for d in /tmp/twins/a /tmp/twins/b; do mkdir -p $d; settrans -a $d /hurd/tmpfs; done");
  check (knows_way_to ("/tmp/twins/a") && knows_way_to ("/tmp/twins/b"),
         "getcwd tells two machines' disks apart", "it names the other mount");
  chdir ("/");
  system ("settrans -fg /tmp/twins/a; settrans -fg /tmp/twins/b; rm -r /tmp/twins");
}

int
main (void)
{
  top = new_port ();
  __real_io_stat (getcrdir (), &tmpfs);
  check (finds_circle (tmpfs.st_fsid), "the status of tmpfs shows a circle", "it does not");
  check (!finds_circle (EXT2FS_PID), "two machines' disks are no circle", "the mount is hidden");
  check (descend (tmpfs.st_fsid) == ELOOP, "a lookup ends a circle of tmpfs", "%m");
  check (descend (EXT2FS_PID) == 0, "... but passes several machines' disks", "%m");
  test_neighbours ();
  return check_result ("netmsg-circle");
}
