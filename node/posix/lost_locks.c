/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lost_locks.h"
#include "fd_table.h"
#include <hurd/io.h>

enum { ANY_FILESYSTEM = 0 };

static bool
has_lost_lock (uint64_t filesystem)
{
  bool found = false;

  posix_lock (&fd_table.lock);
  for (int i = 0; i < fd_table.open_ports_end && !found; i++)
    {
      const struct open_port *each = &fd_table.open_ports[i];

      found = (each->has_write_lock || each->has_write_flock)
              && (filesystem == ANY_FILESYSTEM || each->filesystem == ANY_FILESYSTEM
                  || each->filesystem == filesystem)
              && port_is_dead (each->port);
    }
  posix_unlock (&fd_table.lock);
  return found;
}

int
lost_locks_check (mach_port_t directory)
{
  io_statbuf_t status;
  int error;

  if (!has_lost_lock (ANY_FILESYSTEM))
    return 0;
  error = FORSAKABLE (io_stat (directory, &status));
  if (error)
    return error;
  return status.st_fsid != ANY_FILESYSTEM && has_lost_lock (status.st_fsid) ? HURD_EIO : 0;
}
