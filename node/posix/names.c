/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes, moves and removes names of files.  */
#define _GNU_SOURCE
#include "guard.h"
#include "fd_paths.h"
#include "files.h"
#include "proc_files.h"
#include "prototypes.h"
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/term.h>

/* Tells whether LAST is ".", ".." or the root.  Those always exist, and can only be renamed or
   removed under another name.  */
static bool
is_fixed (const struct last_name *last)
{
  return last->name[0] == '\0' || strcmp (last->name, ".") == 0 || strcmp (last->name, "..") == 0;
}

/* Works like lstat.  FLAGS are added to those of the lookup.  */
static int
status_of_name (const struct last_name *last, int flags, io_statbuf_t *status)
{
  mach_port_t port;
  int error = lookup_from (last->directory, last->name, HURD_O_NOLINK | flags, 0, &port);

  if (error)
    return error;
  error = FORSAKABLE (io_stat (port, status));
  drop_port (port);
  return error;
}

/* Checks a name that a slash follows: it must be a directory.  */
static int
check_directory_name (const struct last_name *last)
{
  io_statbuf_t status;
  int error = status_of_name (last, 0, &status);

  return error ? error : S_ISDIR (status.st_mode) ? 0 : HURD_ENOTDIR;
}

/* Like path_lookup_last, but EEXIST if the C library itself makes the file PATH.  No server knows
   such a name, so a server would make a second file that nobody can reach.  */
static int
lookup_for_creation (int dirfd, const char *path, struct last_name *last)
{
  const char *rest;
  mach_port_t port;

  if (path
      && (strncmp (path, "/proc/", 6) == 0 || path_is_fd_folder (dirfd, path)
          || fd_of_path (dirfd, path, &rest) >= 0))
    {
      int error = path_lookup (dirfd, path, HURD_O_NOLINK | HURD_O_NOTRANS, 0, &port);

      if (error == 0)
        drop_port (port);
      if (error == 0 || error == HURD_EINTR)
        return error ? error : HURD_EEXIST;
    }
  return path_lookup_last (dirfd, path, last);
}

int
path_lookup_new (int dirfd, const char *path, struct last_name *last)
{
  int error = lookup_for_creation (dirfd, path, last);

  if (error)
    return error;
  if (is_fixed (last))
    error = HURD_EEXIST;
  else if (last->slash)
    {
      error = check_directory_name (last);
      if (error == 0 || error == HURD_ENOTDIR)
        error = HURD_EEXIST;
    }
  if (error)
    drop_port (last->directory);
  return error;
}

/* Returns the error for a name LAST that could not be made.  A server or netmsg may say EROFS
   without a look at the name.  But `mkdir -p' and others rely on EEXIST for a name that exists.  */
static int
creation_error (const struct last_name *last, int error)
{
  mach_port_t port;

  if (error != HURD_EROFS)
    return error;
  error = lookup_from (last->directory, last->name, HURD_O_NOLINK | HURD_O_NOTRANS, 0, &port);
  if (error)
    return error == HURD_EINTR ? error : HURD_EROFS;
  drop_port (port);
  return HURD_EEXIST;
}

long
sys_mkdirat (int dirfd, const char *path, unsigned mode)
{
  struct last_name last;
  int error = lookup_for_creation (dirfd, path, &last);

  if (error)
    return posix_error (error);
  error
      = is_fixed (&last)
            ? HURD_EEXIST
            : PERSISTENT (dir_mkdir (last.directory, last.name, mode & 07777 & ~current_umask ()));
  error = creation_error (&last, error);
  drop_port (last.directory);
  return posix_error (error);
}

long
sys_mkdir (const char *path, unsigned mode)
{
  return sys_mkdirat (AT_FDCWD, path, mode);
}

static int
remove_directory (const struct last_name *last)
{
  if (last->name[0] == '\0')
    return HURD_EBUSY;
  if (is_fixed (last))
    return last->name[1] == '.' ? HURD_ENOTEMPTY : HURD_EINVAL;
  return PERSISTENT (dir_rmdir (last->directory, last->name));
}

static int
remove_file (const struct last_name *last)
{
  io_statbuf_t status;
  int error = is_fixed (last) ? HURD_EISDIR : last->slash ? check_directory_name (last) : 0;

  if (error == 0 && last->slash)
    error = HURD_EISDIR;
  if (error == 0)
    error = PERSISTENT (dir_unlink (last->directory, last->name));
  /* The Hurd's servers say EPERM for a directory, but musl's remove needs Linux's error.  */
  if (error == HURD_EPERM && status_of_name (last, HURD_O_NOTRANS, &status) == 0
      && S_ISDIR (status.st_mode))
    return HURD_EISDIR;
  return error;
}

long
sys_unlinkat (int dirfd, const char *path, int flags)
{
  struct last_name last;
  int error = flags & ~AT_REMOVEDIR ? HURD_EINVAL : path_lookup_last (dirfd, path, &last);

  if (error)
    return posix_error (error);
  error = flags & AT_REMOVEDIR ? remove_directory (&last) : remove_file (&last);
  drop_port (last.directory);
  return posix_error (error);
}

long
sys_unlink (const char *path)
{
  return sys_unlinkat (AT_FDCWD, path, 0);
}
long
sys_rmdir (const char *path)
{
  return sys_unlinkat (AT_FDCWD, path, AT_REMOVEDIR);
}

/* Returns the result of a rename that the server has refused with EXDEV.  The names can lead to one
   file by two routes.  After EXDEV, mv would remove the target, and so the only copy.  */
static int
rename_across (const struct last_name *old, const struct last_name *new, int exclusive)
{
  io_statbuf_t one, other;
  int error
      = status_of_name (new, HURD_O_NOTRANS, &other) ?: status_of_name (old, HURD_O_NOTRANS, &one);

  if (error && error != HURD_ENOENT)
    return error;
  if (error || one.st_fsid != other.st_fsid || one.st_ino != other.st_ino)
    return HURD_EXDEV;
  return exclusive && exclusive != HURD_RENAME_EXCHANGE ? HURD_EEXIST : 0;
}

/* A slash at the end of either path demands that a rename moves a directory.  In an exchange, each
   slash speaks of its own file.  */
static int
check_slashes (const struct last_name *old, const struct last_name *new, int exclusive)
{
  int error = old->slash ? check_directory_name (old) : 0;

  if (error == 0 && new->slash)
    error = check_directory_name (exclusive == HURD_RENAME_EXCHANGE ? new : old);
  return error;
}

static long
rename_between (int old_dirfd, const char *old_path, int new_dirfd, const char *new_path,
                int exclusive)
{
  struct last_name old, new;
  int error = path_lookup_last (old_dirfd, old_path, &old);

  if (error)
    return posix_error (error);
  error = path_lookup_last (new_dirfd, new_path, &new);
  if (error == 0)
    {
      error
          = is_fixed (&old) || is_fixed (&new) ? HURD_EBUSY : check_slashes (&old, &new, exclusive);
      if (error == 0)
        error
            = PERSISTENT (dir_rename (old.directory, old.name, new.directory, new.name, exclusive));
      if (error == HURD_EXDEV)
        error = rename_across (&old, &new, exclusive);
      drop_port (new.directory);
    }
  drop_port (old.directory);
  return posix_error (error);
}

/* Linux's numbers.  This version of musl does not define them.  */
#ifndef RENAME_NOREPLACE
#define RENAME_NOREPLACE 1u
#define RENAME_EXCHANGE 2u
#endif

long
sys_renameat2 (int old_dirfd, const char *old_path, int new_dirfd, const char *new_path,
               unsigned flags)
{
  if (flags > RENAME_EXCHANGE)
    return -EINVAL;
  return rename_between (old_dirfd, old_path, new_dirfd, new_path,
                         flags == RENAME_EXCHANGE ? HURD_RENAME_EXCHANGE : (int)flags);
}

long
sys_renameat (int old_dirfd, const char *old_path, int new_dirfd, const char *new_path)
{
  return rename_between (old_dirfd, old_path, new_dirfd, new_path, 0);
}

long
sys_rename (const char *old_path, const char *new_path)
{
  return rename_between (AT_FDCWD, old_path, AT_FDCWD, new_path, 0);
}

/* Makes PATH one more name of the file NODE.  */
static int
link_node (mach_port_t node, int dirfd, const char *path)
{
  struct last_name last;
  int error = path_lookup_new (dirfd, path, &last);

  if (error)
    return error;
  error = creation_error (&last, PERSISTENT (dir_link (last.directory, node, last.name, 1)));
  drop_port (last.directory);
  return error;
}

long
sys_linkat (int old_dirfd, const char *old_path, int new_dirfd, const char *new_path, int flags)
{
  mach_port_t file, node;
  int lookup_flags = LOOKUP_TO_SEND | (flags & AT_SYMLINK_FOLLOW ? 0 : HURD_O_NOLINK);
  int error = flags & ~(AT_SYMLINK_FOLLOW | AT_EMPTY_PATH)
                  ? HURD_EINVAL
                  : path_lookup_at (old_dirfd, old_path, flags, lookup_flags, &file);

  if (error)
    return posix_error (error);
  error = PERSISTENT (file_getlinknode (file, &node));
  if (error == 0)
    {
      error = link_node (node, new_dirfd, new_path);
      drop_port (node);
    }
  else if (error == HURD_EROFS) /* a confined ro mount; dir_link knows the right error, as EXDEV */
    error = link_node (file, new_dirfd, new_path);
  drop_port (file);
  return posix_error (error);
}

long
sys_link (const char *old_path, const char *new_path)
{
  return sys_linkat (AT_FDCWD, old_path, AT_FDCWD, new_path, 0);
}

int
path_make_translated (int dirfd, const char *path, unsigned mode, const char *translator,
                      size_t size, mach_port_t active)
{
  struct last_name last;
  mach_port_t node;
  int error = path_lookup_new (dirfd, path, &last);

  if (error)
    return error;
  error = PERSISTENT (dir_mkfile (last.directory, HURD_O_WRITE, mode, &node));
  if (error == 0)
    {
      error = PERSISTENT (file_set_translator (node, FS_TRANS_EXCL | FS_TRANS_SET,
                                               FS_TRANS_EXCL | FS_TRANS_SET, 0, translator, size,
                                               active, MACH_MSG_TYPE_COPY_SEND));
      if (error == 0)
        error = PERSISTENT (dir_link (last.directory, node, last.name, 1));
      drop_port (node);
    }
  error = creation_error (&last, error);
  drop_port (last.directory);
  return error;
}

long
sys_symlinkat (const char *target, int dirfd, const char *path)
{
  char translator[sizeof HURD_SYMLINK_TRANSLATOR + PATH_MAX];
  size_t length = target ? strnlen (target, PATH_MAX) : 0;

  if (!target)
    return -EFAULT;
  if (length == 0)
    return -ENOENT;
  if (length == PATH_MAX)
    return -ENAMETOOLONG;
  memcpy (translator, HURD_SYMLINK_TRANSLATOR, sizeof HURD_SYMLINK_TRANSLATOR);
  memcpy (translator + sizeof HURD_SYMLINK_TRANSLATOR, target, length + 1);
  return posix_error (path_make_translated (
      dirfd, path, 0777, translator, sizeof HURD_SYMLINK_TRANSLATOR + length + 1, MACH_PORT_NULL));
}

long
sys_symlink (const char *target, const char *path)
{
  return sys_symlinkat (target, AT_FDCWD, path);
}

static int
create_empty (int dirfd, const char *path, unsigned mode)
{
  mach_port_t port;
  int error = path_lookup (dirfd, path, HURD_O_WRITE | HURD_O_CREAT | HURD_O_EXCL, mode, &port);

  if (error == 0)
    drop_port (port);
  return error;
}

/* Makes a device file.  Its passive translator is PROGRAM, with the major and minor numbers of
   DEVICE as arguments.  */
static int
make_device (int dirfd, const char *path, unsigned mode, const char *program, unsigned long device)
{
  char translator[64];
  int size = snprintf (translator, sizeof translator, "%s%c%u%c%u", program, 0, major (device), 0,
                       minor (device));

  return path_make_translated (dirfd, path, mode, translator, size + 1, MACH_PORT_NULL);
}

long
sys_mknodat (int dirfd, const char *path, unsigned mode, unsigned long device)
{
  unsigned permissions = mode & 07777 & ~current_umask ();

  switch (mode & S_IFMT)
    {
    case 0:
    case S_IFREG:
      return posix_error (create_empty (dirfd, path, mode & 07777));
    case S_IFIFO:
      return posix_error (path_make_translated (dirfd, path, permissions, HURD_FIFO_TRANSLATOR,
                                                sizeof HURD_FIFO_TRANSLATOR, MACH_PORT_NULL));
    case S_IFSOCK:
      return posix_error (path_make_translated (dirfd, path, permissions, HURD_IFSOCK_TRANSLATOR,
                                                sizeof HURD_IFSOCK_TRANSLATOR, MACH_PORT_NULL));
    case S_IFCHR:
      return posix_error (make_device (dirfd, path, permissions, HURD_CHRDEV_TRANSLATOR, device));
    case S_IFBLK:
      return posix_error (make_device (dirfd, path, permissions, HURD_BLKDEV_TRANSLATOR, device));
    default:
      return mode & S_IFMT & ~S_IFDIR ? -EINVAL : -EPERM;
    }
}

long
sys_mknod (const char *path, unsigned mode, unsigned long device)
{
  return sys_mknodat (AT_FDCWD, path, mode, device);
}

static int
check_link (mach_port_t port, io_statbuf_t *status)
{
  int error = FORSAKABLE (io_stat (port, status));

  return error ? error : S_ISLNK (status->st_mode) ? 0 : HURD_EINVAL;
}

int
read_link_port (mach_port_t port, char *buffer, size_t size, long *length)
{
  data_t data = buffer;
  mach_msg_type_number_t got = size;
  io_statbuf_t status;
  int error = check_link (port, &status);

  if (error)
    return error;
  if (!posix_guarded_write_all (buffer, MIN (size, (size_t)status.st_size)))
    return HURD_EFAULT; /* MIG's stub would copy without a guard */
  error = FORSAKABLE (io_read (port, &data, &got, 0, size));
  if (error)
    return error;
  if (!posix_take_answer (buffer, size, data, &got))
    return HURD_EIO;
  *length = got;
  return 0;
}

/* Only a link is opened for reading.  A named pipe would wait, and other files may refuse.  */
int
read_link (int dirfd, const char *path, char *buffer, size_t size, long *length)
{
  io_statbuf_t status;
  mach_port_t port;
  int error = path_lookup (dirfd, path, HURD_O_NOLINK, 0, &port);

  if (error)
    return error;
  error = check_link (port, &status);
  drop_port (port);
  if (error == 0) /* PATH may name another file by now */
    error = path_lookup (dirfd, path, HURD_O_READ | HURD_O_NOLINK | HURD_O_NONBLOCK, 0, &port);
  if (error)
    return error;
  error = read_link_port (port, buffer, size, length);
  drop_port (port);
  return error;
}

/* Reads the link that FD names.  Such a descriptor has O_PATH, so the link is opened again.  */
static int
read_link_of_fd (int fd, char *buffer, size_t size, long *length)
{
  io_statbuf_t status;
  mach_port_t named, port;
  int error = path_lookup_at (fd, "", AT_EMPTY_PATH, 0, &named);

  if (error)
    return error;
  error = check_link (named, &status);
  if (error == 0)
    error = lookup_from (named, "", HURD_O_READ | HURD_O_NOLINK, 0, &port);
  drop_port (named);
  if (error)
    return error == HURD_EINVAL ? HURD_ENOENT : error;
  error = read_link_port (port, buffer, size, length);
  drop_port (port);
  return error;
}

long
sys_readlinkat (int dirfd, const char *path, char *buffer, size_t size)
{
  mach_port_t port;
  const char *rest;
  long length = 0;
  int error;

  if (size == 0)
    return -EINVAL;
  /* ttyname asks for the name of a descriptor.  Only terminals have one.  */
  if (path && !proc_below_cwd (path) && fd_of_path (dirfd, path, &rest) >= 0 && rest[0] == '\0')
    {
      string_t name = "";

      error = path_lookup (dirfd, path, 0, 0, &port);
      if (error)
        return posix_error (error);
      error = term_get_nodename (port, name);
      drop_port (port);
      length = strnlen (name, size < sizeof name ? size : sizeof name);
      return error ? -EINVAL : posix_guarded_result (buffer, name, length);
    }
  string_t program;
  if (path && proc_program_path (path, program) == 0)
    return posix_guarded_result (buffer, program, strnlen (program, size));
  error = path && path[0] == '\0' ? read_link_of_fd (dirfd, buffer, size, &length)
                                  : read_link (dirfd, path, buffer, size, &length);
  return error ? posix_error (error) : length;
}

long
sys_readlink (const char *path, char *buffer, size_t size)
{
  return sys_readlinkat (AT_FDCWD, path, buffer, size);
}
