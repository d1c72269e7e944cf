/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes, binds and connects sockets.  Each domain has a server, /servers/socket/DOMAIN.  */
#define _GNU_SOURCE
#include "sockets.h"
#include "prototypes.h"
#include "signals.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/socket.h>

#define SOCKET_SERVERS "/servers/socket/"

/* Converts the error of a port that is not a socket, and so does not know the request.  */
static int
socket_error (int error)
{
  return error == MIG_BAD_ID || error == HURD_EOPNOTSUPP ? HURD_ENOTSOCK : error;
}

/* Like socket_error, for requests that real sockets may refuse with EOPNOTSUPP.  */
static long
refused (int error)
{
  return error == MIG_BAD_ID ? -ENOTSOCK : posix_error (error);
}

static int
domain_server (int domain, mach_port_t *server)
{
  char path[sizeof SOCKET_SERVERS + 12];

  snprintf (path, sizeof path, SOCKET_SERVERS "%d", domain == AF_INET6 ? HURD_AF_INET6 : domain);
  int error = machine_lookup (path, server);
  return error == 0 || error == HURD_EINTR ? error : HURD_EAFNOSUPPORT;
}

/* Makes a descriptor for SOCKET and takes SOCKET over.  */
static long
install (mach_port_t socket, int type, struct port_server server)
{
  if (type & SOCK_NONBLOCK)
    {
      int error = io_set_some_openmodes (socket, HURD_O_NONBLOCK);

      if (error)
        {
          drop_port (socket);
          return posix_error (error);
        }
    }
  return fd_install_socket (socket, type & SOCK_CLOEXEC, server);
}

int
socket_make (int domain, int type, int protocol, mach_port_t *socket)
{
  mach_port_t server;
  int error = domain_server (domain, &server);

  if (error)
    return error;
  error = socket_create (server, type, protocol, socket);
  drop_port (server);
  return error;
}

long
sys_socket (int domain, int type, int protocol)
{
  mach_port_t socket;
  int error = socket_make (domain, type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC), protocol, &socket);

  return error ? posix_error (error)
               : install (socket, type, (struct port_server){ SERVER_NEAR, domain });
}

/* Tells the server that this process uses the local socket SOCKET, for the other side's
   SO_PEERCRED.  Other servers refuse the request.  */
static void
tell_process (mach_port_t socket)
{
  int pid = sys_getpid ();

  socket_setopt (socket, HURD_SOL_SOCKET, HURD_SO_PEERCRED, (char *)&pid, sizeof pid);
}

/* Makes two sockets that are connected to each other.  */
static int
create_pair (int domain, int type, int protocol, bool is_pipe, mach_port_t pair[2])
{
  mach_port_t server;
  int error = domain_server (domain, &server);

  if (error)
    return error;
  error = socket_create (server, type, protocol, &pair[0]);
  if (error == 0)
    {
      error = socket_create (server, type, protocol, &pair[1]);
      for (int i = 0; i < 2 && !is_pipe && error == 0; i++)
        tell_process (pair[i]);
      if (error == 0)
        error = socket_connect2 (pair[0], pair[1]);
      else
        pair[1] = MACH_PORT_NULL;
      if (error)
        {
          drop_port (pair[0]);
          drop_port (pair[1]);
        }
    }
  drop_port (server);
  return error;
}

static long
install_pair (mach_port_t pair[2], int domain, int type, int *fds)
{
  const struct port_server server = { SERVER_NEAR, domain };
  long first = install (pair[0], type, server), second;

  if (first < 0)
    {
      drop_port (pair[1]);
      return first;
    }
  second = install (pair[1], type, server);
  if (second < 0)
    {
      sys_close (first);
      return second;
    }
  fds[0] = first;
  fds[1] = second;
  return 0;
}

long
sys_socketpair (int domain, int type, int protocol, int *fds)
{
  mach_port_t pair[2];
  int error = create_pair (domain, type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC), protocol, false, pair);

  return error ? posix_error (error) : install_pair (pair, domain, type, fds);
}

/* A pipe is a pair of local sockets, each shut down one way. */
long
sys_pipe2 (int *fds, int flags)
{
  int type = (flags & O_CLOEXEC ? SOCK_CLOEXEC : 0) | (flags & O_NONBLOCK ? SOCK_NONBLOCK : 0);
  mach_port_t pair[2];
  int error;

  if (flags & ~(O_CLOEXEC | O_NONBLOCK))
    return -EINVAL;
  error = create_pair (AF_UNIX, SOCK_STREAM, 0, true, pair);
  if (error)
    return posix_error (error);
  error = socket_shutdown (pair[0], SHUT_WR | HURD_SHUT_PIPE);
  if (error == 0)
    error = socket_shutdown (pair[1], SHUT_RD | HURD_SHUT_PIPE);
  if (error)
    {
      drop_port (pair[0]);
      drop_port (pair[1]);
      return posix_error (error);
    }
  return install_pair (pair, AF_UNIX, type, fds);
}

long
sys_pipe (int *fds)
{
  return sys_pipe2 (fds, 0);
}

/* ---- naming */

static int
bind_abstract (mach_port_t socket, const struct sockaddr_un *name, socklen_t size)
{
  mach_port_t address;
  int error = address_make_local (socket, name, size, &address);

  if (error)
    return error;
  error = socket_bind (socket, address);
  drop_port (address);
  return error;
}

/* Chooses an abstract name of five hexadecimal digits, as Linux does.  */
static int
bind_to_any_name (mach_port_t socket)
{
  struct sockaddr_un name = { .sun_family = AF_UNIX };
  unsigned number = 0;
  int error;

  sys_getrandom (&number, sizeof number, GRND_NONBLOCK);
  do
    {
      int digits = sprintf (name.sun_path + 1, "%05x", number++ & 0xfffff);

      error = bind_abstract (socket, &name, offsetof (struct sockaddr_un, sun_path) + 1 + digits);
    }
  while (error == HURD_EADDRINUSE);
  return error;
}

/* Makes the file that names a local socket.  The file server stores the socket's address port.
   That port belongs to this node's socket server, so programs of this node connect here, wherever
   the file is.  */
static int
bind_local (struct open_port *socket, const struct sockaddr_un *name, socklen_t size)
{
  char path[sizeof name->sun_path + 1] = "";
  size_t length = size - offsetof (struct sockaddr_un, sun_path);
  io_statbuf_t status;
  mach_port_t address;
  int error;

  if (length > sizeof name->sun_path)
    return HURD_EINVAL;
  if (length == 0)
    return bind_to_any_name (socket->port);
  memcpy (path, name->sun_path, length);
  if (path[0] == '\0')
    return bind_abstract (socket->port, name, size);
  /* A program can restrict the file by fchmod before bind.  */
  error = io_stat (socket->port, &status);
  if (error == 0)
    error = address_make_local (socket->port, name, size, &address);
  if (error)
    return error;
  error = path_make_translated (AT_FDCWD, path, status.st_mode & 0777 & ~current_umask (),
                                HURD_IFSOCK_TRANSLATOR, sizeof HURD_IFSOCK_TRANSLATOR, address);
  if (error == HURD_EEXIST)
    error = HURD_EADDRINUSE;
  if (error == 0)
    {
      /* The socket is bound last: if its name is in use, the program may bind it to another
         one.  */
      error = socket_bind (socket->port, address);
      if (error)
        sys_unlink (path);
      else
        address_remember (socket, address, name, size);
    }
  drop_port (address);
  return error;
}

long
sys_bind (int fd, const struct sockaddr *name, socklen_t size)
{
  struct open_port *socket = fd_get (fd);
  mach_port_t address;
  int error;

  if (!socket)
    return -EBADF;
  if (name && size >= sizeof (sa_family_t) && name->sa_family == AF_UNIX)
    {
      error = bind_local (socket, (const struct sockaddr_un *)name, size);
    }
  else
    {
      error = address_port (socket, name, size, &address);
      if (error == 0)
        {
          error = socket_bind (socket->port, address);
          drop_port (address);
        }
    }
  open_port_put (socket);
  return refused (error);
}

/* Connects to ADDRESS, which belongs to another node's server.  A stand-in replaces the
   descriptor's socket.  A named datagram socket stays, and only records ADDRESS.  An earlier
   stand-in never stays: its server could claim a name in order to get ADDRESS.  */
static int
connect_elsewhere (struct open_port *socket, mach_port_t address)
{
  struct stand_in there;
  /* netmsg may have refused ADDRESS, and it does not know whether the socket is connected.  */
  int error = INTERRUPTIBLE (socket_connect (socket->port, MACH_PORT_NULL));

  if (error == HURD_EADDRNOTAVAIL)
    error = socket_make_stand_in (socket->port, address, &there);
  else if (error == 0)
    error = HURD_EIO;
  if (error)
    return error;
  tell_process (there.port);
  error = INTERRUPTIBLE (socket_connect (there.port, address));
  if (error || (there.only_sends && socket->former == MACH_PORT_NULL))
    {
      drop_port (there.port);
      return error ? error : socket_connect2 (socket->port, address);
    }
  open_port_replace (socket, there.port);
  return 0;
}

long
sys_connect (int fd, const struct sockaddr *name, socklen_t size)
{
  struct open_port *socket = fd_get (fd);
  mach_port_t address = MACH_PORT_NULL;
  int error = 0;

  if (!socket)
    return -EBADF;
  if (name && size >= sizeof (sa_family_t))
    error = address_port (socket, name, size, &address);
  if (error == 0)
    {
      if (address != MACH_PORT_NULL && name->sa_family == AF_UNIX)
        tell_process (socket->port);
      error = INTERRUPTIBLE (socket_connect (socket->port, address));
      if (error == HURD_EADDRNOTAVAIL && name && name->sa_family == AF_UNIX)
        error = connect_elsewhere (socket, address);
      drop_port (address);
    }
  open_port_put (socket);
  return refused (error);
}

long
sys_listen (int fd, int backlog)
{
  struct open_port *socket = fd_get (fd);
  int error;

  if (!socket)
    return -EBADF;
  tell_process (socket->port);
  error = socket_listen (socket->port, backlog);
  open_port_put (socket);
  return refused (error);
}

/* Makes a descriptor for CONNECTION.  Its own server, not that of LISTENER, knows the peer's
   name.  */
static long
accepted (mach_port_t connection, mach_port_t peer, struct sockaddr *name, socklen_t *size,
          int flags, const struct open_port *listener)
{
  long fd = install (connection, flags, listener->server);
  struct open_port *socket = fd >= 0 ? fd_get (fd) : NULL;
  bool is_told = address_tell (socket, peer, name, size);

  if (socket)
    {
      socket->passes_credentials = listener->passes_credentials;
      open_port_put (socket);
    }
  if (is_told)
    return fd;
  sys_close (fd);
  return -EFAULT;
}

long
sys_accept4 (int fd, struct sockaddr *name, socklen_t *size, int flags)
{
  struct open_port *socket = fd_get (fd);
  mach_port_t connection, peer = MACH_PORT_NULL;
  long result;
  int error;

  if (!socket)
    return -EBADF;
  error = fd_reserve () ? INTERRUPTIBLE (TAKING (socket->port,
                                                 socket_accept (socket->port, &connection, &peer)))
                        : HURD_EMFILE;
  result = error ? refused (error) : accepted (connection, peer, name, size, flags, socket);
  open_port_put (socket);
  fd_end_reservation ();
  return result;
}

long
sys_accept (int fd, struct sockaddr *name, socklen_t *size)
{
  return sys_accept4 (fd, name, size, 0);
}

static long
name_call (int fd, struct sockaddr *name, socklen_t *size,
           kern_return_t (*ask) (mach_port_t, mach_port_t *))
{
  struct open_port *socket = fd_get (fd);
  mach_port_t address;
  int error;

  if (!socket)
    return -EBADF;
  error = ask (socket->port, &address);
  if (error == 0)
    error = address_name (socket, address, name, size);
  open_port_put (socket);
  return refused (error);
}

long
sys_getsockname (int fd, struct sockaddr *name, socklen_t *size)
{
  return name_call (fd, name, size, socket_name);
}

long
sys_getpeername (int fd, struct sockaddr *name, socklen_t *size)
{
  return name_call (fd, name, size, socket_peername);
}

long
sys_shutdown (int fd, int how)
{
  struct open_port *socket = fd_get (fd);
  int error;

  if (!socket)
    return -EBADF;
  error = socket_shutdown (socket->port, how);
  open_port_put (socket);
  return posix_error (socket_error (error));
}
