/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries the descriptor table through fork, vfork and exec.  */
#define _GNU_SOURCE
#include "fd_table.h"
#include "epoll.h"
#include <string.h>
#include <sys/param.h>

/* ---- fork */

void
fd_table_lock (void)
{
  posix_lock (&fd_table.lock);
  for (int i = 0; i < fd_table.open_ports_end; i++)
    fd_table.open_ports[i].is_unshared = false;
}

void
fd_table_unlock (void)
{
  posix_unlock (&fd_table.lock);
}

/* Counts only the descriptors' references.  A count is negative afterwards if it has none.  */
static void
count_descriptors (void)
{
  for (int i = 0; i < fd_table.open_ports_end; i++)
    fd_table.open_ports[i].references *= -1; /* negative: no descriptor has been found yet */
  for (int fd = 0; fd < fd_table.fds_end; fd++)
    {
      struct open_port *port = fd_table.fds[fd].open_port;

      if (port)
        port->references = port->references < 0 ? 1 : port->references + 1;
    }
}

void
fd_after_fork (void)
{
  fd_table.reserved = posix_self ()->has_reserved_fd;
  /* The calls of other threads held references, and these threads do not exist here.  But a handler
     may have forked in the middle of this thread's call, which still needs its own.  */
  if (!posix_self ()->late.frame)
    count_descriptors ();
  for (int i = 0; i < fd_table.open_ports_end; i++)
    {
      struct open_port *each = &fd_table.open_ports[i];

      each->may_be_gathered = each->was_mapped_to_write = false;
      each->locked_inode = 0; /* the locks stay the parent's */
      each->has_write_lock &= each->has_own_ranges;
      drop_port (each->lock_owner);
      drop_port (each->writer);
      each->lock_owner = each->writer = MACH_PORT_NULL;
      if (each->epoll)
        epoll_after_fork (each->epoll);
      if (each->references >= 0)
        continue;
      drop_port (each->port);
      drop_port (each->former);
      memset (each, 0, sizeof *each);
    }
}

/* ---- vfork */

static struct
{
  int end;
  struct descriptor fds[FD_MAX];
} kept;

void
fd_table_keep (void)
{
  kept.end = fd_table.fds_end;
  for (int fd = 0; fd < kept.end; fd++)
    {
      kept.fds[fd] = fd_table.fds[fd];
      if (kept.fds[fd].open_port)
        kept.fds[fd].open_port->references++;
    }
}

void
fd_table_return (void)
{
  fd_table.reserved = posix_self ()->has_reserved_fd;
  for (int fd = 0; fd < fd_table.fds_end; fd++)
    {
      struct open_port *open_port = fd_table.fds[fd].open_port;

      fd_table.fds[fd] = fd < kept.end ? kept.fds[fd] : (struct descriptor){ NULL, false };
      if (open_port)
        open_port_put (open_port);
    }
}

/* ---- exec */

mach_port_t *
fd_table_for_exec (unsigned *count, bool refers)
{
  bool has_locks = fd_may_have_locked (INODE_UNKNOWN);
  vm_address_t memory = 0;
  mach_port_t *ports = NULL;
  unsigned closed_end = FD_MAX;

  *count = 0;
  if (vm_allocate (mach_task_self (), &memory, EXEC_PORTS_MAX * sizeof *ports, TRUE)
      != KERN_SUCCESS)
    return NULL;
  ports = (mach_port_t *)memory;
  posix_lock (&fd_table.lock);
  for (int fd = 0; fd < fd_table.fds_end; fd++)
    if (fd_table.fds[fd].open_port && !fd_table.fds[fd].close_on_exec)
      {
        fd_table.fds[fd].open_port->is_unshared = false; /* the parent of a vfork goes on */
        ports[fd] = fd_table.fds[fd].open_port->port;
        *count = fd + 1;
      }
    else if (fd_table.fds[fd].open_port && has_locks)
      ports[closed_end++] = fd_table.fds[fd].open_port->port;
  if (closed_end > FD_MAX)
    *count = closed_end;
  for (unsigned i = 0; refers && i < *count; i++)
    if (MACH_PORT_VALID (ports[i]))
      refer_port (ports[i]);
  posix_unlock (&fd_table.lock);
  return ports;
}

struct fd_bits
fd_naming_only (void)
{
  struct fd_bits fds = {};

  posix_lock (&fd_table.lock);
  for (int fd = 0; fd < fd_table.fds_end; fd++)
    if (fd_table.fds[fd].open_port && fd_table.fds[fd].open_port->names_only)
      setbit (fds.bytes, fd);
  posix_unlock (&fd_table.lock);
  return fds;
}

void
fd_set_naming_only (const struct fd_bits *fds)
{
  for (int fd = 0; fd < fd_table.fds_end; fd++)
    if (fd_table.fds[fd].open_port && isset (fds->bytes, fd))
      fd_table.fds[fd].open_port->names_only = true;
}

void
fd_end_closed_locks (const mach_port_t *ports, unsigned count)
{
  for (int i = 0; record_locks_owner () != MACH_PORT_NULL && i < fd_table.open_ports_end; i++)
    fd_table.open_ports[i].locked_inode = INODE_UNKNOWN;
  for (unsigned i = FD_MAX; i < count; i++)
    {
      if (MACH_PORT_VALID (ports[i]))
        record_locks_close (&(struct open_port){ .port = ports[i], .locked_inode = INODE_UNKNOWN });
      drop_port (ports[i]);
    }
}

void
fd_table_start (const mach_port_t *ports, unsigned count)
{
  for (unsigned fd = 0; fd < count && fd < FD_MAX; fd++)
    {
      struct open_port *open_port;
      mach_port_t port = ports[fd];

      if (!MACH_PORT_VALID (port))
        continue;
      open_port = fd_table_add_port (port);
      open_port->may_be_terminal = true;
      fd_table_set (fd, open_port, false);
    }
}
