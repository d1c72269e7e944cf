/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stat, statfs and access.  */
#define _GNU_SOURCE
#include "files.h"
#include "prototypes.h"
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>
#include <hurd/fs.h>
#include <hurd/io.h>

/* On x86-64 musl's struct stat is laid out like the kernel's, so sys_stat fills it directly.  */
static void
convert (const io_statbuf_t *from, struct stat *to)
{
  *to = (struct stat){
    .st_dev = from->st_fsid,
    .st_ino = from->st_ino,
    .st_nlink = from->st_nlink,
    .st_mode = from->st_mode & HURD_S_TYPE_AND_PERMISSIONS,
    .st_uid = from->st_uid,
    .st_gid = from->st_gid,
    .st_rdev = from->st_rdev,
    .st_size = from->st_size,
    .st_blksize = from->st_blksize,
    .st_blocks = from->st_blocks,
    .st_atim = from->st_atim,
    .st_mtim = from->st_mtim,
    .st_ctim = from->st_ctim,
  };
}

static int
stat_port (mach_port_t port, struct stat *result)
{
  io_statbuf_t status;
  int error = FORSAKABLE (io_stat (port, &status));

  if (error == 0)
    convert (&status, result);
  return error;
}

long
sys_fstat (int fd, struct stat *result)
{
  struct open_port *open_port = fd_get_named (fd);
  int error;

  if (!open_port)
    return -EBADF;
  error = stat_port (open_port->port, result);
  open_port_put (open_port);
  return posix_error (error);
}

long
sys_newfstatat (int dirfd, const char *path, struct stat *result, int flags)
{
  mach_port_t port;
  int error;

  if (flags & ~(AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | AT_NO_AUTOMOUNT | AT_STATX_SYNC_TYPE))
    return -EINVAL;
  if (flags & AT_EMPTY_PATH && path && path[0] == '\0')
    {
      if (dirfd != AT_FDCWD)
        return sys_fstat (dirfd, result);
      path = ".";
    }
  error = path_lookup_at (dirfd, path, flags, 0, &port);
  if (error)
    return posix_error (error);
  error = stat_port (port, result);
  drop_port (port);
  return posix_error (error);
}

long
sys_stat (const char *path, struct stat *result)
{
  return sys_newfstatat (AT_FDCWD, path, result, 0);
}

long
sys_lstat (const char *path, struct stat *result)
{
  return sys_newfstatat (AT_FDCWD, path, result, AT_SYMLINK_NOFOLLOW);
}

static bool
stat_channel (mach_port_t port, struct stat *status)
{
  return PATIENTLY (stat_port (port, status)) == 0
         && (S_ISFIFO (status->st_mode) || S_ISSOCK (status->st_mode));
}

/* Describes the file system of a server that stores no files, such as a terminal's.  As on Linux,
   it has no blocks.  Only those of pipes and sockets have a type.  */
static int
statfs_without_files (mach_port_t port, struct statfs *to)
{
  enum { PIPE_FS = 0x50495045, SOCKET_FS = 0x534f434b };
  struct stat status;

  *to = (struct statfs){ .f_bsize = POSIX_PAGE_SIZE,
                         .f_frsize = POSIX_PAGE_SIZE,
                         .f_namelen = NAME_MAX };
  if (stat_channel (port, &status))
    to->f_type = S_ISFIFO (status.st_mode) ? PIPE_FS : SOCKET_FS;
  return 0;
}

static int
statfs_port (mach_port_t port, struct statfs *to)
{
  fsys_statfsbuf_t from;
  int error = FORSAKABLE (file_statfs (port, &from));

  if (error)
    return error == HURD_EOPNOTSUPP || error == MIG_BAD_ID ? statfs_without_files (port, to)
                                                           : error;
  *to = (struct statfs){
    .f_type = from.f_type,
    .f_bsize = from.f_bsize,
    .f_blocks = from.f_blocks,
    .f_bfree = from.f_bfree,
    .f_bavail = from.f_bavail,
    .f_files = from.f_files,
    .f_ffree = from.f_ffree,
    .f_namelen = from.f_namelen,
    .f_frsize = from.f_frsize,
    .f_flags = from.f_flag,
  };
  memcpy (&to->f_fsid, &from.f_fsid, sizeof to->f_fsid);
  return 0;
}

long
sys_fstatfs (int fd, struct statfs *result)
{
  struct open_port *open_port = fd_get_named (fd);
  int error;

  if (!open_port)
    return -EBADF;
  error = statfs_port (open_port->port, result);
  open_port_put (open_port);
  return posix_error (error);
}

long
sys_statfs (const char *path, struct statfs *result)
{
  mach_port_t port;
  int error = path_lookup (AT_FDCWD, path, 0, 0, &port);

  if (error)
    return posix_error (error);
  error = statfs_port (port, result);
  drop_port (port);
  return posix_error (error);
}

/* Some servers do not know the request, such as those of pipes and sockets.  They check no
   permissions when they are opened for reading and writing.  */
static int
check_access (mach_port_t port, int *allowed)
{
  int error = FORSAKABLE (file_check_access (port, allowed));

  if (error != HURD_EOPNOTSUPP && error != MIG_BAD_ID)
    return error;
  *allowed = HURD_O_READ | HURD_O_WRITE;
  return 0;
}

/* Returns EROFS if PORT lies on a read-only mount, EINTR if a signal has ended the question, and
   otherwise 0.  */
static int
check_read_only_mount (mach_port_t port)
{
  struct statfs space;
  int error = statfs_port (port, &space);

  if (error)
    return error == HURD_EINTR ? error : 0;
  return space.f_flags & ST_RDONLY ? HURD_EROFS : 0;
}

/* File servers know only one identity of a process, so AT_EACCESS changes nothing.  */
long
sys_faccessat2 (int dirfd, const char *path, int mode, int flags)
{
  mach_port_t port;
  int allowed = 0, error;

  if (mode & ~(R_OK | W_OK | X_OK) || flags & ~(AT_EACCESS | AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH))
    return -EINVAL;
  error = path_lookup_at (dirfd, path, flags, 0, &port);
  if (error)
    return posix_error (error);
  error = check_access (port, &allowed);
  if (!error && mode & W_OK && !(allowed & HURD_O_WRITE))
    error = check_read_only_mount (port);
  drop_port (port);
  if (error)
    return posix_error (error);
  if ((mode & R_OK && !(allowed & HURD_O_READ)) || (mode & W_OK && !(allowed & HURD_O_WRITE))
      || (mode & X_OK && !(allowed & HURD_O_EXEC)))
    return -EACCES;
  return 0;
}

long
sys_faccessat (int dirfd, const char *path, int mode)
{
  return sys_faccessat2 (dirfd, path, mode, 0);
}

long
sys_access (const char *path, int mode)
{
  return sys_faccessat2 (AT_FDCWD, path, mode, 0);
}
