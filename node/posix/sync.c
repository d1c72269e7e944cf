/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks file servers to store what they have.  */
#include "files.h"
#include "prototypes.h"
#include "request_limit.h"
#include <hurd/fs.h>

void
sync_note_write (struct open_port *open_port)
{
  const bool is_socket = open_port->server.domain != 0;

  if (open_port->is_unshared && open_port->first_writes < HURD_WRITES_UNGATHERED)
    open_port->first_writes++;
  else if (!is_socket)
    open_port->may_be_gathered = true;
}

void
sync_note_mapping (int fd)
{
  struct open_port *open_port = fd_get (fd);

  if (!open_port)
    return;
  open_port->was_mapped_to_write = true;
  open_port_put (open_port);
}

/* The first question has a time limit, because a silent local server must not hold up close.  */
long
sync_gathered_writes (struct open_port *closed)
{
  struct posix_thread *self = posix_self ();
  const unsigned before_ms = self->request_limit_ms;
  int error;

  if (!closed->may_be_gathered && !closed->was_mapped_to_write)
    return 0;
  posix_limit_requests (CLOSE_LIMIT_MS);
  error = file_sync (closed->port, 0, HURD_SYNC_GATHERED);
  posix_limit_requests (before_ms);
  if (error == MACH_SEND_INVALID_DEST || error == MIG_SERVER_DIED)
    return -EIO;
  if (error != HURD_EINPROGRESS)
    return 0;
  self->in_use = closed;
  return posix_error (INTERRUPTIBLE_UNLESS (true, file_sync (closed->port, 1, HURD_SYNC_GATHERED)));
}

static long
sync_fd (int fd, bool data_only)
{
  struct open_port *open_port = fd_get (fd);
  int error;

  if (!open_port)
    return -EBADF;
  bool was_unsure = __atomic_exchange_n (&open_port->may_be_gathered, false, __ATOMIC_SEQ_CST);
  error = INTERRUPTIBLE (file_sync (open_port->port, 1, data_only));
  if (error && was_unsure)
    open_port->may_be_gathered = true;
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
