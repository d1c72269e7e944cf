/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The descriptor table.  Nothing here allocates memory: a signal handler may call open() while
   malloc is interrupted.  */
#define _GNU_SOURCE
#include "fd_table.h"
#include "epoll.h"
#include "queues.h"
#include "resources.h"
#include "prototypes.h"
#include "signalfd.h"
#include "sockets.h"
#include <fcntl.h>
#include <hurd/io.h>
#include <string.h>

/* Linux's flags of close_range, which musl's headers lack.  */
enum { CLOSE_RANGE_UNSHARE = 2, CLOSE_RANGE_CLOEXEC = 4 };

struct fd_table fd_table;

void
fd_table_set (int fd, struct open_port *open_port, bool close_on_exec)
{
  fd_table.fds[fd] = (struct descriptor){ open_port, close_on_exec };
  if (fd >= fd_table.fds_end)
    fd_table.fds_end = fd + 1;
}

static bool
is_open (int fd)
{
  return fd >= 0 && fd < fd_table.fds_end && fd_table.fds[fd].open_port;
}

struct open_port *
fd_get_named (int fd)
{
  struct open_port *found = NULL;

  posix_lock (&fd_table.lock);
  if (is_open (fd))
    {
      found = fd_table.fds[fd].open_port;
      found->references++;
    }
  posix_unlock (&fd_table.lock);
  if (!posix_self ()->in_use)
    posix_self ()->in_use = found;
  return found;
}

struct open_port *
fd_get (int fd)
{
  struct open_port *found = fd_get_named (fd);

  if (!found || !found->names_only)
    return found;
  open_port_put (found);
  return NULL;
}

void
open_port_put (struct open_port *open_port)
{
  struct open_port closed;

  if (posix_self ()->in_use == open_port)
    posix_self ()->in_use = NULL;
  posix_lock (&fd_table.lock);
  if (--open_port->references > 0)
    {
      posix_unlock (&fd_table.lock);
      return;
    }
  closed = *open_port;
  memset (open_port, 0, sizeof *open_port);
  posix_unlock (&fd_table.lock);
  open_file_locks_end (&closed);
  if (closed.addresses)
    address_cache_free (closed.addresses);
  if (closed.batch)
    socket_batch_free (closed.batch);
  if (closed.queue)
    queue_leave (closed.queue);
  if (closed.epoll)
    epoll_free (closed.epoll);
  if (closed.signals)
    signalfd_free (closed.signals);
  drop_port (closed.port);
  drop_port (closed.former);
  drop_port (closed.lock_owner);
  drop_port (closed.writer);
}

bool
fd_stands_for (int fd, const struct open_port *open_port)
{
  struct open_port *found = fd_get (fd);

  if (found)
    open_port_put (found);
  return found == open_port;
}

mach_port_t
fd_share (int fd)
{
  mach_port_t port = MACH_PORT_NULL;

  posix_lock (&fd_table.lock);
  if (is_open (fd))
    {
      fd_table.fds[fd].open_port->is_unshared = false;
      refer_port (port = fd_table.fds[fd].open_port->port);
    }
  posix_unlock (&fd_table.lock);
  return port;
}

/* Makes all threads in epoll_wait read their lists again.  */
static void
wake_epolls (void)
{
  posix_lock (&fd_table.lock);
  for (int i = 0; i < fd_table.open_ports_end; i++)
    {
      struct open_port *each = &fd_table.open_ports[i];

      if (!each->epoll || !epoll_is_awaited (each->epoll))
        continue;
      each->references++;
      posix_unlock (&fd_table.lock);
      epoll_wake (each->port);
      open_port_put (each);
      posix_lock (&fd_table.lock);
    }
  posix_unlock (&fd_table.lock);
}

void
open_port_replace (struct open_port *open_port, mach_port_t port)
{
  mach_port_t former;

  posix_lock (&fd_table.lock);
  former = open_port->former;
  open_port->former = open_port->port;
  open_port->port = port;
  open_port->server = (struct port_server){ SERVER_UNKNOWN };
  posix_unlock (&fd_table.lock);
  drop_port (former);
  if (open_port->was_watched)
    wake_epolls ();
}

struct open_port *
fd_table_add_port (mach_port_t port)
{
  for (int i = 0; i < FD_MAX + OPEN_PORTS_SPARE; i++)
    {
      struct open_port *candidate = &fd_table.open_ports[i];

      if (candidate->references == 0)
        {
          *candidate
              = (struct open_port){ .port = port, .references = 1, .serial = ++fd_table.serial };
          if (i >= fd_table.open_ports_end)
            fd_table.open_ports_end = i + 1;
          return candidate;
        }
    }
  return NULL;
}

/* Tells whether more descriptors are free than reserved.  */
static bool
has_room (void)
{
  int found = 0;

  for (int fd = 0; fd < limits_descriptors () && found <= fd_table.reserved; fd++)
    found += !fd_table.fds[fd].open_port;
  return found > fd_table.reserved;
}

static int
lowest_free (int from)
{
  if (fd_table.reserved && !has_room ())
    return -1;
  for (int fd = from; fd < limits_descriptors (); fd++)
    if (!fd_table.fds[fd].open_port)
      return fd;
  return -1;
}

/* The caller holds the table's lock.  A thread has one reservation at most, so signal handlers that
   jump out of open cannot use up the table.  */
static void
set_reserved (bool reserves)
{
  struct posix_thread *self = posix_self ();

  fd_table.reserved += reserves - self->has_reserved_fd;
  self->has_reserved_fd = reserves;
}

bool
fd_reserve (void)
{
  posix_lock (&fd_table.lock);
  set_reserved (false);
  set_reserved (has_room ());
  posix_unlock (&fd_table.lock);
  return posix_self ()->has_reserved_fd;
}

void
fd_end_reservation (void)
{
  if (!posix_self ()->has_reserved_fd)
    return;
  posix_lock (&fd_table.lock);
  set_reserved (false);
  posix_unlock (&fd_table.lock);
}

static long
install (mach_port_t port, bool close_on_exec, int lowest, bool is_unshared,
         struct port_server server)
{
  struct open_port *open_port = NULL;
  int fd;

  posix_keep_dead_file (&port);
  posix_lock (&fd_table.lock);
  set_reserved (false);
  fd = lowest_free (lowest);
  if (fd >= 0)
    open_port = fd_table_add_port (port);
  if (open_port)
    {
      open_port->is_unshared = is_unshared;
      open_port->server = server;
      fd_table_set (fd, open_port, close_on_exec);
    }
  posix_unlock (&fd_table.lock);
  if (open_port)
    return fd;
  drop_port (port);
  return -EMFILE;
}

long
fd_install (mach_port_t port, bool close_on_exec, int lowest)
{
  return install (port, close_on_exec, lowest, false, (struct port_server){ SERVER_UNKNOWN });
}

long
fd_install_opened (mach_port_t port, bool close_on_exec)
{
  return install (port, close_on_exec, 0, true, (struct port_server){ SERVER_UNKNOWN });
}

long
fd_install_socket (mach_port_t port, bool close_on_exec, struct port_server server)
{
  return install (port, close_on_exec, 0, false, server);
}

/* Frees FD, and returns its reference.  NULL: FD is not open.  */
static struct open_port *
take_descriptor (int fd)
{
  struct open_port *open_port = NULL;

  posix_lock (&fd_table.lock);
  if (is_open (fd))
    {
      open_port = fd_table.fds[fd].open_port;
      fd_table.fds[fd].open_port = NULL;
    }
  posix_unlock (&fd_table.lock);
  return open_port;
}

void
fd_drop (int fd)
{
  struct open_port *open_port = take_descriptor (fd);

  if (open_port)
    open_port_put (open_port);
}

void
fd_drop_all (void)
{
  for (int fd = 0; fd < fd_table.fds_end; fd++)
    fd_drop (fd);
}

/* Gives back the reference of a descriptor that was closed.  A thread in epoll_wait has one too,
   and would keep the file open.  Returns the error of gathered writes if REPORTS, or else 0.  */
static long
finish_close (struct open_port *open_port, bool reports)
{
  long result = 0;

  if (open_port->queue)
    notice_end (open_port->queue);
  record_locks_close (open_port);
  if (open_port->was_watched)
    wake_epolls ();
  /* A shell closes a duplicate after each redirection, which must not cost a round trip.  */
  if (reports && open_port->references == 1)
    result = sync_gathered_writes (open_port);
  open_port_put (open_port);
  return result;
}

long
sys_close (int fd)
{
  struct open_port *open_port = take_descriptor (fd);

  return open_port ? finish_close (open_port, true) : -EBADF;
}

long
sys_close_range (unsigned first, unsigned last, int flags)
{
  if (first > last || flags & ~(CLOSE_RANGE_UNSHARE | CLOSE_RANGE_CLOEXEC))
    return -EINVAL;
  for (unsigned fd = first; fd <= last && fd < FD_MAX; fd++)
    if (flags & CLOSE_RANGE_CLOEXEC)
      fd_close_on_exec (fd, 1);
    else
      sys_close (fd);
  return 0;
}

/* Makes NEW_FD stand for FD's open port.  If NEW_FD is negative, the lowest free descriptor from
   LOWEST on is used.  */
static long
duplicate (int fd, int new_fd, int lowest, bool close_on_exec)
{
  struct open_port *old = NULL;
  long result = -EBADF;

  posix_lock (&fd_table.lock);
  if (is_open (fd))
    {
      if (new_fd < 0)
        new_fd = lowest_free (lowest);
      result = new_fd < 0 ? -EMFILE : new_fd;
      if (result >= 0 && fd_table.reserved && !is_open (new_fd) && !has_room ())
        result = -EMFILE; /* after Linux's EBUSY, musl would try again without a pause */
    }
  if (result >= 0)
    {
      old = fd_table.fds[new_fd].open_port;
      fd_table.fds[fd].open_port->references++;
      fd_table_set (new_fd, fd_table.fds[fd].open_port, close_on_exec);
    }
  posix_unlock (&fd_table.lock);
  if (old)
    finish_close (old, false);
  return result;
}

long
sys_dup (int fd)
{
  return duplicate (fd, -1, 0, false);
}

long
sys_dup2 (int fd, int new_fd)
{
  if (fd == new_fd)
    {
      struct open_port *open_port = fd_get_named (fd);

      if (!open_port)
        return -EBADF;
      open_port_put (open_port);
      return fd;
    }
  return sys_dup3 (fd, new_fd, 0);
}

long
sys_dup3 (int fd, int new_fd, int flags)
{
  if (flags & ~O_CLOEXEC || fd == new_fd)
    return -EINVAL;
  if (new_fd < 0 || new_fd >= limits_descriptors ())
    return -EBADF;
  return duplicate (fd, new_fd, 0, flags & O_CLOEXEC);
}

long
fd_duplicate_from (int fd, int lowest, bool close_on_exec)
{
  if (lowest < 0 || lowest >= limits_descriptors ())
    return -EINVAL;
  return duplicate (fd, -1, lowest, close_on_exec);
}

long
fd_close_on_exec (int fd, int set)
{
  long result = -EBADF;

  posix_lock (&fd_table.lock);
  if (is_open (fd))
    {
      if (set >= 0)
        fd_table.fds[fd].close_on_exec = set;
      result = fd_table.fds[fd].close_on_exec;
    }
  posix_unlock (&fd_table.lock);
  return result;
}

bool
fd_may_have_locked (uint64_t inode)
{
  bool found = false;

  if (record_locks_owner () == MACH_PORT_NULL)
    return false;
  posix_lock (&fd_table.lock);
  for (int i = 0; i < fd_table.open_ports_end && !found; i++)
    {
      uint64_t locked = fd_table.open_ports[i].locked_inode;

      found = locked && (locked == inode || locked == INODE_UNKNOWN || inode == INODE_UNKNOWN);
    }
  posix_unlock (&fd_table.lock);
  return found;
}

void
fd_suspect_terminal (int fd)
{
  struct open_port *open_port = fd_get (fd);

  if (!open_port)
    return;
  open_port->may_be_terminal = true;
  open_port_put (open_port);
}

void
fd_forget_terminals (void)
{
  posix_lock (&fd_table.lock);
  for (int i = 0; i < fd_table.open_ports_end; i++)
    {
      fd_table.open_ports[i].may_be_terminal = true;
      fd_table.open_ports[i].is_controlling = false;
    }
  posix_unlock (&fd_table.lock);
}
