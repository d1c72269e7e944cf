/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests of socket.defs.  */
#include <stdlib.h>
#include <string.h>
#include <hurd_abi.h>

#include "abstract.h"
#include "limits.h"
#include "lookups.h"
#include "node/heap/rights.h"
#include "parked.h"
#include "socket_S.h"
#include "travel.h"

static kern_return_t
hand_out_user (struct socket *socket, mach_port_t *port, mach_msg_type_name_t *type)
{
  struct user *user;
  error_t error = user_make (socket, socket->restricted, &user);
  if (error)
    return error;
  *port = user->object.port;
  *type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

/* Checks that USER, which may be NULL, is a socket.  Pipes and counters give ENOTSOCK, although
   they are made of sockets: programs learn by that error what a descriptor is.  */
static error_t
check_socket (const struct user *user)
{
  if (!user)
    return HURD_EOPNOTSUPP;
  return user->socket->is_pipe || user->socket->end || user->socket->counter ? HURD_ENOTSOCK : 0;
}

kern_return_t
S_socket_create (mach_port_t family, mach_port_t reply, mach_msg_type_name_t reply_type, int type,
                 int protocol, mach_port_t *port, mach_msg_type_name_t *port_type)
{
  /* A client on another node may know only an address of this server.  So an address can be used in
     place of the server's port.  */
  if (!is_family (family) && !address_of (family))
    return HURD_EOPNOTSUPP;
  if (protocol && type != TYPE_COUNTER)
    return HURD_EPROTONOSUPPORT;
  if (type != TYPE_STREAM && type != TYPE_DATAGRAM && type != TYPE_PACKETS && type != TYPE_COUNTER)
    return HURD_ESOCKTNOSUPPORT;
  struct socket *socket = socket_make ((enum socket_type)type, is_restricted (family));
  if (!socket)
    return HURD_ENOMEM;
  if (type == TYPE_COUNTER)
    socket->counter = counter_make (protocol);
  error_t error = type == TYPE_COUNTER && !socket->counter
                      ? HURD_EPROTONOSUPPORT
                      : hand_out_user (socket, port, port_type);
  socket_drop (socket);
  return error;
}

kern_return_t
S_socket_connect2 (mach_port_t one, mach_port_t reply, mach_msg_type_name_t reply_type,
                   mach_port_t other)
{
  struct user *first = user_of (one), *second = user_of (other);
  if (first && !second)
    return socket_connect_far (first->socket, other);
  if (!first || second->socket->end) /* a named pipe's end has its channel already */
    return HURD_EOPNOTSUPP;
  if (first->socket == second->socket)
    return HURD_EINVAL;
  error_t error = socket_pair (first->socket, second->socket);
  if (!error)
    mach_port_deallocate (mach_task_self (), other); /* the right came with the request */
  return error;
}

kern_return_t
S_socket_listen (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, int backlog)
{
  struct user *user = user_of (port);
  error_t error = check_socket (user);
  return error ? error : socket_listen_with (user->socket, backlog < 0 ? 0 : (unsigned)backlog);
}

kern_return_t
S_socket_accept (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                 mach_port_t *connection, mach_msg_type_name_t *connection_type, mach_port_t *peer,
                 mach_msg_type_name_t *peer_type)
{
  struct user *user = user_of (port);
  error_t error = check_socket (user);
  if (error)
    return error;
  struct parked request = parked_request (user, WAIT_ACCEPT, reply, reply_type);
  return parked_start (&request);
}

kern_return_t
S_socket_connect (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                  mach_port_t to)
{
  struct user *user = user_of (port);
  struct address *address = address_of (to);
  error_t error = check_socket (user);
  if (error)
    return error;
  if (!address)
    {
      /* After EADDRNOTAVAIL, the C library replaces the socket by one of the address's server.  */
      error = socket_check_connectable (user->socket);
      return error ? error : HURD_EADDRNOTAVAIL;
    }
  struct parked request = parked_request (user, WAIT_CONNECT, reply, reply_type);
  request.to = address_ref (abstract_resolve (user->socket, address));
  mach_port_deallocate (mach_task_self (), to);
  return parked_start (&request);
}

kern_return_t
S_socket_bind (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, mach_port_t to)
{
  struct user *user = user_of (port);
  struct address *address = address_of (to);
  error_t error = check_socket (user);
  if (error)
    return error;
  if (!address)
    return HURD_EADDRNOTAVAIL;
  if (address->is_none)
    return HURD_EAFNOSUPPORT;
  if (address->taken)
    return HURD_EADDRINUSE;
  /* An accepted socket has its listener's name, even if that is nameless.  */
  if (user->socket->name && (user->socket->name->name || user->socket->name->bound != user->socket))
    return HURD_EINVAL;
  error = abstract_add (user->socket, address);
  if (error)
    return error;
  socket_forget_name (user->socket); /* made for somebody who asked for the name before */
  address->bound = user->socket;
  address->taken = true;
  user->socket->name = address_ref (address);
  user->socket->touched = true;
  mach_port_deallocate (mach_task_self (), to);
  return 0;
}

kern_return_t
S_socket_name (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
               mach_port_t *name, mach_msg_type_name_t *name_type)
{
  struct user *user = user_of (port);
  struct address *address;
  error_t error = check_socket (user);
  if (error)
    return error;
  error = socket_get_name (user->socket, &address);
  if (error)
    return error;
  *name = address_hand_out (address);
  *name_type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

kern_return_t
S_socket_peername (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                   mach_port_t *name, mach_msg_type_name_t *name_type)
{
  struct user *user = user_of (port);
  error_t error = check_socket (user);
  if (error)
    return error;
  if (!user->socket->connected)
    return HURD_ENOTCONN;
  if (user->socket->far_peer)
    {
      *name = user->socket->far_peer;
      *name_type = MACH_MSG_TYPE_COPY_SEND;
      return 0;
    }
  if (!user->socket->peer_name)
    {
      /* The other socket of a pair never had a name.  */
      error = address_make (user->socket->restricted, &user->socket->peer_name);
      if (error)
        return error;
    }
  *name = address_hand_out (user->socket->peer_name);
  *name_type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

/* Makes an address port for a local socket.  The socket's name is a file, and the file's server
   keeps the port.  NAME, of NAME_BYTES, is only what others are told, unless it is abstract.  There
   may be none.  */
static kern_return_t
make_named (mach_port_t server, int type, const char *name, size_t name_bytes, mach_port_t *port,
            mach_msg_type_name_t *port_type)
{
  const struct user *user = user_of (server);
  struct address *address;
  if (!is_family (server) && !user)
    return HURD_EOPNOTSUPP;
  if (type != HURD_AF_LOCAL)
    return HURD_EAFNOSUPPORT;
  if (name_bytes > PFLOCAL_NAME_BYTES_MAX)
    return HURD_EINVAL;
  if (address_names_are_full ())
    return HURD_ENOSPC;
  error_t error = address_make (user ? user->socket->restricted : is_restricted (server), &address);
  if (error)
    return error;
  if (name_bytes)
    {
      address->name = malloc (name_bytes);
      if (!address->name)
        {
          address_drop (address);
          return HURD_ENOMEM;
        }
      memcpy (address->name, name, name_bytes);
      address->name_bytes = name_bytes;
    }
  *port = address_hand_out (address);
  *port_type = MACH_MSG_TYPE_MAKE_SEND;
  address_drop (address); /* the address port has a reference of its own */
  return 0;
}

kern_return_t
S_socket_create_address (mach_port_t server, mach_port_t reply, mach_msg_type_name_t reply_type,
                         int type, const_data_t name, mach_msg_type_number_t name_count,
                         mach_port_t *address, mach_msg_type_name_t *address_type)
{
  if (type != HURD_AF_UNSPEC)
    return make_named (server, type, name, name_count, address, address_type);
  error_t error = make_named (server, HURD_AF_LOCAL, NULL, 0, address, address_type);
  if (!error)
    address_of (*address)->is_none = true;
  return error;
}

/* Makes the address of a named pipe.  A file server that runs as root must not pass it on to
   users.  */
kern_return_t
S_socket_fabricate_address (mach_port_t server, mach_port_t reply, mach_msg_type_name_t reply_type,
                            int type, mach_port_t *port, mach_msg_type_name_t *port_type)
{
  error_t error = make_named (server, type, NULL, 0, port, port_type);
  if (!error)
    address_of (*port)->trusted = !is_restricted (server);
  return error;
}

kern_return_t
S_socket_whatis_address (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                         int *type, data_t *name, mach_msg_type_number_t *name_count)
{
  /* The address on the wire: a length byte and a family byte.  An empty path would look like one of
     Linux's abstract names.  */
  static const char nameless[] = { 2, HURD_AF_LOCAL };
  const struct address *address = address_of (port);
  if (!address)
    return HURD_EOPNOTSUPP;
  *type = HURD_AF_LOCAL;
  *name_count = address->name ? address->name_bytes : sizeof (nameless);
  memcpy (*name, address->name ? address->name : nameless, *name_count);
  return 0;
}

kern_return_t
S_socket_shutdown (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                   int direction)
{
  struct user *user = user_of (port);
  error_t error = check_socket (user);
  return error ? error : socket_shut (user->socket, direction);
}

static error_t
put_time (data_t value, mach_msg_type_number_t *count, int64_t ns)
{
  const struct hurd_timeval time = { ns / 1000000000, ns % 1000000000 / 1000 };
  memcpy (value, &time, sizeof (time));
  *count = sizeof (time);
  return 0;
}

static error_t
put_credentials (data_t value, mach_msg_type_number_t *count, const struct socket *socket)
{
  const struct hurd_credentials other
      = { socket->peer_process, socket->in && socket->in->from_restricted ? HURD_UID_NOBODY : 0 };
  memcpy (value, &other, sizeof (other));
  *count = sizeof (other);
  return 0;
}

kern_return_t
S_socket_getopt (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, int level,
                 int option, data_t *value, mach_msg_type_number_t *count)
{
  struct user *user = user_of (port);
  int number = 0;
  if (!user)
    return HURD_EOPNOTSUPP;
  if (level == HURD_SOL_SOCKET && option == HURD_SO_TIMER && user->socket->counter)
    {
      struct hurd_timer timer = counter_timer (user->socket->counter);
      memcpy (*value, &timer, sizeof (timer));
      *count = sizeof (timer);
      return 0;
    }
  error_t error = check_socket (user);
  if (error)
    return error;
  if (level != HURD_SOL_SOCKET)
    return HURD_ENOPROTOOPT;
  switch (option)
    {
    case HURD_SO_TYPE:
      number = user->socket->type;
      break;
    case HURD_SO_ACCEPTCONN:
      number = user->socket->listening;
      break;
    case HURD_SO_SNDBUF:
    case HURD_SO_RCVBUF:
      number = PFLOCAL_BUFFER_BYTES;
      break;
    case HURD_SO_PEERCRED:
      return put_credentials (*value, count, user->socket);
    case HURD_SO_RCVTIMEO:
      return put_time (*value, count, user->socket->read_timeout_ns);
    case HURD_SO_SNDTIMEO:
      return put_time (*value, count, user->socket->write_timeout_ns);
    case HURD_SO_ERROR:
      if (user->socket->in && user->socket->in->reset)
        {
          number = HURD_ECONNRESET;
          user->socket->in->reset = false;
        }
      break;
    default:
      return HURD_ENOPROTOOPT;
    }
  memcpy (*value, &number, sizeof (number));
  *count = sizeof (number);
  return 0;
}

kern_return_t
S_socket_setopt (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, int level,
                 int option, const_data_t value, mach_msg_type_number_t count)
{
  struct user *user = user_of (port);
  struct hurd_timeval time;
  struct hurd_timer timer;
  if (!user)
    return HURD_EOPNOTSUPP;
  if (level == HURD_SOL_SOCKET && option == HURD_SO_TIMER && user->socket->counter
      && count == sizeof (timer))
    {
      memcpy (&timer, value, sizeof (timer));
      socket_renew (user->socket, HURD_SELECT_READ);
      return hurd_from_errno (counter_set_timer (user->socket->counter, &timer));
    }
  error_t error = check_socket (user);
  if (error)
    return error;
  if (level != HURD_SOL_SOCKET)
    return HURD_ENOPROTOOPT;
  switch (option)
    {
    case HURD_SO_RCVTIMEO:
    case HURD_SO_SNDTIMEO:
      if (count < sizeof (time))
        return HURD_EINVAL;
      memcpy (&time, value, sizeof (time));
      if (time.seconds < 0 || time.seconds > PFLOCAL_TIMEOUT_SECONDS_MAX || time.microseconds < 0
          || time.microseconds >= 1000000)
        return HURD_EDOM;
      *(option == HURD_SO_RCVTIMEO ? &user->socket->read_timeout_ns
                                   : &user->socket->write_timeout_ns)
          = time.seconds * 1000000000 + time.microseconds * 1000;
      return 0;
    case HURD_SO_PEERCRED:
      if (count != sizeof (user->socket->process))
        return HURD_EINVAL;
      memcpy (&user->socket->process, value, count);
      return 0;
    /* Buffers have a fixed size, and the others mean nothing here.  Programs may ask for them
       without an error.  */
    case HURD_SO_SNDBUF:
    case HURD_SO_RCVBUF:
    case HURD_SO_REUSEADDR:
    case HURD_SO_REUSEPORT:
    case HURD_SO_KEEPALIVE:
    case HURD_SO_BROADCAST:
    case HURD_SO_LINGER:
      return 0;
    default:
      return HURD_ENOPROTOOPT;
    }
}

static error_t
load_cargo (struct cargo *cargo, const_portarray_t ports, unsigned port_count, const_data_t control,
            size_t control_bytes)
{
  if (port_count > PFLOCAL_PORTS_MAX || control_bytes > PFLOCAL_CONTROL_BYTES_MAX)
    return HURD_EMSGSIZE;
  if (!travel_has_room (cargo->restricted, port_count) || !rights_may_be_kept (ports, port_count))
    return HURD_ETOOMANYREFS;
  if (port_count && !(cargo->rights = malloc (port_count * sizeof (*cargo->rights))))
    return HURD_ENOMEM;
  if (control_bytes && !(cargo->control = malloc (control_bytes)))
    {
      free (cargo->rights);
      return HURD_ENOMEM;
    }
  if (port_count)
    memcpy (cargo->rights, ports, port_count * sizeof (*ports));
  if (control_bytes)
    memcpy (cargo->control, control, control_bytes);
  cargo->right_count = port_count;
  cargo->control_bytes = control_bytes;
  return 0;
}

kern_return_t
S_socket_send (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, mach_port_t to,
               int flags, const_data_t data, mach_msg_type_number_t data_count,
               const_portarray_t ports, mach_msg_type_number_t port_count, const_data_t control,
               mach_msg_type_number_t control_count, vm_size_t *amount)
{
  struct user *user = user_of (port);
  struct address *address = address_of (to);
  struct cargo cargo = {};
  error_t error = check_socket (user);
  if (error)
    return error;
  /* The socket does not learn when this receiver has room, so its program must try again.  */
  if (MACH_PORT_VALID (to))
    socket_renew (user->socket, HURD_SELECT_WRITE);
  if (MACH_PORT_VALID (to) && !address)
    return user->socket->is_muted ? HURD_EPIPE : HURD_EADDRNOTAVAIL;
  if (flags & HURD_MSG_OOB)
    return HURD_EOPNOTSUPP;
  cargo.restricted = user->socket->restricted;
  error = load_cargo (&cargo, ports, port_count, control, control_count);
  if (error)
    return error;
  /* From here on this function owns the request's rights.  */
  travel_begin (&cargo);
  struct parked request = parked_request (user, WAIT_SEND, reply, reply_type);
  request.never_waits = request.never_waits || (flags & HURD_MSG_DONTWAIT);
  request.data = (char *)data;
  request.bytes = data_count;
  if (user->socket->type == TYPE_STREAM && request.bytes > PFLOCAL_WRITE_BYTES_MAX)
    request.bytes = PFLOCAL_WRITE_BYTES_MAX;
  request.cargo = cargo;
  if (address)
    {
      request.to = address_ref (abstract_resolve (user->socket, address));
      mach_port_deallocate (mach_task_self (), to);
    }
  return parked_start (&request);
}

kern_return_t
S_socket_recv (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
               mach_port_t *from, mach_msg_type_name_t *from_type, int flags, data_t *data,
               mach_msg_type_number_t *data_count, portarray_t *ports,
               mach_msg_type_name_t *ports_type, mach_msg_type_number_t *port_count,
               data_t *control, mach_msg_type_number_t *control_count, int *out_flags,
               vm_size_t amount)
{
  struct user *user = user_of (port);
  error_t error = check_socket (user);
  if (error)
    return error;
  if (flags & HURD_MSG_OOB)
    return HURD_EOPNOTSUPP;
  struct parked request = parked_request (user, WAIT_RECEIVE, reply, reply_type);
  request.never_waits = request.never_waits || (flags & HURD_MSG_DONTWAIT);
  request.flags = flags;
  request.bytes = amount;
  return parked_start (&request);
}
