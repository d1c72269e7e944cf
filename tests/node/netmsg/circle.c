/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A mount's search for a circle, with the numbers of a GNU/Hurd's file systems.  This program
   stands for the file servers.  The mount's parent lies below the top of another file system.  That
   top and the mount's root have the same status, but different identity ports.  The C library's
   lookup gets such a root for each name of a path.  Each status comes from one machine, or from
   another one each time.  */
#include "netmsg/mount_circle.h"

#include "netmsg/device_numbers.h"
#include "netmsg/file_messages.h"
#include "netmsg/root.h"
#include "tests/node/new_port.h"
#include "tests/node/posix/check.h"

#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <string.h>

enum { EXT2FS_PID = 5, EXT2FS_ROOT = 2 };

typeof (io_stat) __real_io_stat, __wrap_io_stat;
typeof (dir_lookup) __wrap_dir_lookup;

static mach_port_t top;
static uint64_t file_system;
static uint32_t machine, next_machine; /* stands for a key; its step from one status to the next */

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

  strcpy (rest, slash != NULL ? slash + 1 : "");
  *retry = directory == top ? FS_RETRY_NORMAL : FS_RETRY_REAUTH;
  *found = root_file_identity (top);
  return KERN_SUCCESS;
}

kern_return_t
__wrap_io_stat (mach_port_t file, io_statbuf_t *status)
{
  const uint32_t own = 0;
  struct
  {
    mach_msg_header_t header;
    struct int_item result;
    mach_msg_type_t type;
    io_statbuf_t status;
  } reply = { { .msgh_size = sizeof reply, .msgh_id = IO_STAT + REPLY_OFFSET },
              int_item (0),
              ITEM_TYPE (MACH_MSG_TYPE_INTEGER_64, 64, sizeof *status / 8),
              { .st_fsid = file_system, .st_ino = EXT2FS_ROOT } };

  machine += next_machine;
  device_numbers_translate (&reply.header, (uint8_t *)&machine, (const uint8_t *)&own);
  *status = reply.status;
  return KERN_SUCCESS;
}

static bool
finds_circle (uint64_t number)
{
  file_system = number;
  return ascend (new_port (), false, new_port ()).has_root;
}

/* Returns the error of a lookup through five mounts, or 0.  */
static int
descend (uint64_t number)
{
  int fd = openport (root_file_identity (top), O_RDONLY);

  file_system = number;
  return openat (fd, "1/2/3/4/5/file", O_PATH) < 0 ? errno : 0;
}

int
main (void)
{
  io_statbuf_t tmpfs = {};

  top = new_port ();
  __real_io_stat (getcrdir (), &tmpfs);
  next_machine = 1;
  check (finds_circle (tmpfs.st_fsid), "the status of tmpfs shows a circle", "it does not");
  check (!finds_circle (EXT2FS_PID), "two machines' disks are no circle", "the mount is hidden");
  check (descend (tmpfs.st_fsid) == ELOOP, "a lookup ends a circle of tmpfs", "%m");
  check (descend (EXT2FS_PID) == 0, "... but passes several machines' disks", "%m");
  next_machine = 0;
  check (finds_circle (EXT2FS_PID), "one machine's disk shows a circle", "it does not");
  check (descend (EXT2FS_PID) == ELOOP, "... which a lookup ends", "%m");
  return check_result ("netmsg-circle");
}
