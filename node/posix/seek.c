/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The position and the size of a file.  */
#define _GNU_SOURCE
#include "files.h"
#include "prototypes.h"
#include "resources.h"
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>
#include <hurd/fs.h>
#include <hurd/io.h>

/* Answers SEEK_DATA and SEEK_HOLE for a regular file.  File servers do not tell where its holes
   are, so all of it counts as data.  */
static long
seek_data (int fd, long offset, int whence)
{
  struct stat status;
  long result = sys_fstat (fd, &status);

  if (result < 0)
    return result;
  if (!S_ISREG (status.st_mode))
    return -EINVAL;
  if (offset < 0 || offset >= status.st_size)
    return -ENXIO;
  return sys_lseek (fd, whence == SEEK_DATA ? offset : status.st_size, SEEK_SET);
}

long
sys_lseek (int fd, long offset, int whence)
{
  struct open_port *open_port = fd_get (fd);
  loff_t position = 0;
  long result;

  if (!open_port)
    return -EBADF;
  if (whence == SEEK_DATA || whence == SEEK_HOLE)
    {
      open_port_put (open_port);
      return seek_data (fd, offset, whence);
    }
  if (open_port->is_directory && whence == SEEK_SET && offset >= 0 && offset <= INT_MAX)
    {
      open_port->directory_entry = offset;
      open_port->listing_end.is_reached = false;
      position = offset;
      result = 0;
    }
  else if (open_port->is_directory && whence == SEEK_CUR && offset == 0)
    {
      position = open_port->directory_entry;
      result = 0;
    }
  else
    {
      result = posix_error (PERSISTENT (io_seek (open_port->port, offset, whence, &position)));
    }
  open_port_put (open_port);
  return result < 0 ? result : position;
}

/* A file without a size, such as a pipe, does not know the request.  Or it takes only the size 0,
   for glibc's O_TRUNC.  */
static long
set_size (mach_port_t port, long size)
{
  io_statbuf_t status;
  int error;

  if (limits_file_size (port, size))
    return -EFBIG;
  while ((error = PERSISTENT (file_set_size (port, size))) == HURD_EINTR)
    continue;
  if (error == 0 && size == 0 && PERSISTENT (io_stat (port, &status)) == 0
      && !S_ISREG (status.st_mode))
    return -EINVAL;
  return error == HURD_EOPNOTSUPP || error == MIG_BAD_ID ? -EINVAL : posix_error (error);
}

long
sys_ftruncate (int fd, long size)
{
  struct open_port *open_port = fd_get (fd);
  long result;

  if (!open_port)
    return -EBADF;
  result
      = size < 0 || open_port->queue ? -EINVAL : set_size (record_locks_writer (open_port), size);
  open_port_put (open_port);
  return result;
}

long
sys_truncate (const char *path, long size)
{
  struct stat status;
  mach_port_t port;
  long result = size < 0 ? -EINVAL : sys_stat (path, &status);
  int error;

  if (result < 0)
    return result;
  if (S_ISFIFO (status.st_mode)) /* an open and a close would end its reader's input */
    return -EINVAL;
  /* PATH may just have become a named pipe, so the lookup must not wait for a reader.  */
  error = path_lookup (AT_FDCWD, path, HURD_O_WRITE | HURD_O_NONBLOCK, 0, &port);
  if (error)
    return error == HURD_ENXIO ? -EINVAL : posix_error (error);
  result = set_size (port, size);
  drop_port (port);
  return result;
}
