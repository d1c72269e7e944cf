/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks file servers to store what they have.  */
#include "files.h"
#include "prototypes.h"
#include <hurd/fs.h>

static long
sync_fd (int fd, bool data_only)
{
  struct open_port *open_port = fd_get (fd);
  int error;

  if (!open_port)
    return -EBADF;
  error = INTERRUPTIBLE (file_sync (open_port->port, 1, data_only));
  open_port_put (open_port);
  return error == HURD_EOPNOTSUPP || error == MIG_BAD_ID ? -EINVAL : posix_error (error);
}

long
sys_fsync (int fd)
{
  return sync_fd (fd, false);
}

long
sys_fdatasync (int fd)
{
  return sync_fd (fd, true);
}

long
sys_sync (void)
{
  mach_port_t root = root_directory ();

  if (MACH_PORT_VALID (root))
    PERSISTENT (file_syncfs (root, 1, 1));
  drop_port (root);
  return 0;
}

long
sys_syncfs (int fd)
{
  struct open_port *open_port = fd_get (fd);
  int error;

  if (!open_port)
    return -EBADF;
  error = INTERRUPTIBLE (file_syncfs (open_port->port, 1, 0));
  open_port_put (open_port);
  return error == HURD_EOPNOTSUPP || error == MIG_BAD_ID ? 0 : posix_error (error);
}
