/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opening files.  */
#define _GNU_SOURCE
#include "fd_paths.h"
#include "files.h"
#include "process.h"
#include "prototypes.h"
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <hurd/fs.h>
#include <hurd/io.h>

/* Tells whether PATH, which begins with "/dev/", may become the controlling terminal.  Its server
   then gets the session leader's identity.  Any server can be behind other paths, as in /dev/shm or
   /dev/stdin.  */
static bool
may_control (const char *path)
{
  const char *name = strrchr (path, '/') + 1, *rest;

  /* The folder is /dev or /dev/pts.  */
  return strncmp (path, "/dev/pts/", name - path) == 0 && fd_of_path (AT_FDCWD, path, &rest) < 0;
}

/* Checks O_DIRECTORY and O_NOFOLLOW, which the server may have ignored.  */
static int
check_opened (mach_port_t port, int flags)
{
  io_statbuf_t status;
  int error;

  if (!(flags & (O_DIRECTORY | O_NOFOLLOW)))
    return 0;
  /* Only the open of a directory has surely changed nothing, and so can begin again.  */
  error = flags & O_DIRECTORY ? FORSAKABLE (io_stat (port, &status))
                              : PERSISTENT (io_stat (port, &status));
  if (error)
    return error;
  if (flags & O_NOFOLLOW && !(flags & O_PATH) && S_ISLNK (status.st_mode))
    return HURD_ELOOP;
  return flags & O_DIRECTORY && !S_ISDIR (status.st_mode) ? HURD_ENOTDIR : 0;
}

/* Makes a file without a name in the directory PATH.  linkat can name it later.  */
static int
open_nameless (int dirfd, const char *path, int flags, unsigned mode, mach_port_t *file)
{
  mach_port_t directory;
  int error
      = (flags & O_ACCMODE) == O_RDONLY ? HURD_EINVAL : path_lookup (dirfd, path, 0, 0, &directory);

  if (error)
    return error;
  error = PERSISTENT (
      dir_mkfile (directory, hurd_open_flags (flags & ~O_TMPFILE), mode & ~current_umask (), file));
  drop_port (directory);
  return error;
}

static long
open_reserved (int dirfd, const char *path, int flags, unsigned mode)
{
  int hurd_flags = hurd_open_flags (flags), error;
  mach_port_t port;
  long fd;

  if (flags & O_NOFOLLOW)
    hurd_flags |= HURD_O_NOLINK;
  if ((flags & O_TMPFILE) == O_TMPFILE)
    {
      error = open_nameless (dirfd, path, flags, mode, &port);
      return error ? posix_error (error) : fd_install_opened (port, flags & O_CLOEXEC);
    }
  error = path_lookup (dirfd, path, hurd_flags, mode, &port);
  if (error)
    return posix_error (error);
  error = check_opened (port, flags);
  if (error)
    {
      drop_port (port);
      return posix_error (error);
    }
  bool lists = path_is_fd_folder (dirfd, path);
  fd = fd_install_opened (port, flags & O_CLOEXEC);
  bool device = strncmp (path, "/dev/", 5) == 0;
  if (fd >= 0 && (flags & (O_DIRECTORY | O_PATH) || device || lists))
    {
      struct open_port *open_port = fd_get (fd);

      if (open_port)
        {
          open_port->is_directory = flags & O_DIRECTORY || lists;
          open_port->lists_descriptors = lists;
          open_port->names_only = flags & O_PATH;
          open_port->may_be_terminal = device;
          if (device && !(flags & (O_NOCTTY | O_PATH | O_DIRECTORY)) && may_control (path))
            controlling_claim (open_port->port);
          open_port_put (open_port);
        }
    }
  return fd;
}

long
sys_openat (int dirfd, const char *path, int flags, unsigned mode)
{
  long result;

  if (flags & O_PATH)
    flags &= O_PATH | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW;
  if (flags & O_CREAT && flags & O_DIRECTORY)
    return -EINVAL;
  if (flags & O_CREAT && path && path[0] && path[strlen (path) - 1] == '/')
    return -EISDIR;
  result = fd_reserve () ? open_reserved (dirfd, path, flags, mode) : -EMFILE;
  fd_end_reservation ();
  return result;
}

long
sys_open (const char *path, int flags, unsigned mode)
{
  return sys_openat (AT_FDCWD, path, flags, mode);
}

long
sys_creat (const char *path, unsigned mode)
{
  return sys_openat (AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC, mode);
}

/* The file lies on the machine where the program runs.  NAME is not kept.  MFD_ALLOW_SEALING is
   accepted, because programs go on when fcntl refuses their seals.  */
long
sys_memfd_create (const char *name, unsigned flags)
{
  mach_port_t folder, file;
  int error = flags & ~(MFD_CLOEXEC | MFD_ALLOW_SEALING) ? HURD_EINVAL
                                                         : machine_lookup ("/dev/shm", &folder);

  if (error)
    return posix_error (error);
  error = PERSISTENT (dir_mkfile (folder, HURD_O_READ | HURD_O_WRITE, 0777, &file));
  drop_port (folder);
  return error ? posix_error (error) : fd_install (file, flags & MFD_CLOEXEC, 0);
}
