/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "socket.h"

#include <assert.h>
#include <stdlib.h>
#include <hurd_abi.h>

#include "abstract.h"
#include "fifo.h"
#include "limits.h"
#include "node/heap/heap.h"
#include "node/heap/rights.h"
#include "parked.h"
#include "travel.h"

void
cargo_drop (struct cargo *cargo)
{
  travel_drop (cargo);
  free (cargo->rights);
  free (cargo->control);
  if (cargo->sender)
    address_drop (cargo->sender);
  *cargo = (struct cargo){};
}

/* Each name that a program binds costs memory until its file is removed.  */
static uint64_t addresses;

bool
address_names_are_full (void)
{
  return addresses >= heap.max / 4 / PFLOCAL_PORT_BYTES;
}

error_t
address_make (bool restricted, struct address **made)
{
  struct address *address = calloc (1, sizeof (*address));
  if (!address)
    return HURD_ENOMEM;
  error_t error = object_make (&address->object, OBJECT_ADDRESS, restricted);
  if (error)
    {
      free (address);
      return error;
    }
  address->references = 1;
  addresses++;
  *made = address;
  return 0;
}

struct address *
address_ref (struct address *address)
{
  address->references++;
  return address;
}

void
address_drop (struct address *address)
{
  assert (address->references);
  if (--address->references)
    return;
  if (address->bound)
    address->bound->name = NULL;
  if (address->fifo)
    fifo_drop (address->fifo);
  addresses--;
  object_destroy (&address->object);
  free (address->name);
  free (address);
}

error_t
socket_get_name (struct socket *socket, struct address **name)
{
  if (!socket->name)
    {
      error_t error = address_make (socket->restricted, &socket->name);
      if (error)
        return error;
      socket->name->bound = socket;
      socket->name->taken = true;
    }
  *name = socket->name;
  return 0;
}

void
socket_forget_name (struct socket *socket)
{
  if (!socket->name)
    return;
  if (socket->name->bound == socket)
    {
      abstract_remove (socket->name);
      socket->name->bound = NULL;
    }
  address_drop (socket->name);
  socket->name = NULL;
}

static uint64_t restricted_bytes; /* claimed for restricted sockets */

bool
socket_claim (bool restricted, size_t bytes)
{
  if ((restricted && restricted_bytes + bytes > heap.max / 2) || !heap_claim (bytes))
    return false;
  restricted_bytes += restricted ? bytes : 0;
  return true;
}

void
socket_release (bool restricted, size_t bytes)
{
  heap_release (bytes);
  restricted_bytes -= restricted ? bytes : 0;
}

struct channel_pool *
socket_pool (bool restricted)
{
  static struct channel_pool pools[2];

  pools[restricted].plenty_bytes = heap.max * PFLOCAL_MEMORY_PART / PFLOCAL_PLENTY_PART;
  return &pools[restricted];
}

struct channel *
socket_channel_make (bool packets, bool restricted)
{
  return channel_make (socket_pool (restricted), packets, cargo_drop);
}

struct socket *
socket_make (enum socket_type type, bool restricted)
{
  /* Claims memory for the buffer now.  So a write never lacks memory because other programs have
     many sockets.  A crowded pool can still refuse a long message.  */
  if (!socket_claim (restricted, PFLOCAL_SOCKET_BYTES))
    return NULL;
  struct socket *socket = calloc (1, sizeof (*socket));
  if (!socket)
    {
      socket_release (restricted, PFLOCAL_SOCKET_BYTES);
      return NULL;
    }
  socket->references = 1;
  socket->restricted = restricted;
  socket->type = type;
  socket->attributes.mode = 0777;
  if (type == TYPE_DATAGRAM)
    {
      socket->in = socket_channel_make (true, restricted);
      if (!socket->in)
        {
          socket_release (restricted, PFLOCAL_SOCKET_BYTES);
          free (socket);
          return NULL;
        }
    }
  return socket;
}

struct socket *
socket_ref (struct socket *socket)
{
  socket->references++;
  return socket;
}

/* Makes the peer of SOCKET, which is about to be closed, fail with ECONNRESET.  */
static void
reset_peer (struct socket *socket)
{
  if (socket->out && socket->type != TYPE_DATAGRAM && !socket->is_pipe)
    socket->out->reset = true;
}

static void
hang_up (struct socket *socket)
{
  if (socket->in && socket->in->first)
    reset_peer (socket);
  if (socket->in)
    {
      socket->in->is_closed = socket->in->reader_gone = socket->in->touched = true;
      socket->in->only_from = NULL;
      channel_empty (socket->in); /* rights in it would stay as long as the other side */
      channel_drop (socket->in);
    }
  if (socket->out)
    {
      /* A datagram socket writes to the other socket's input, which has other writers, too.  */
      if (socket->type != TYPE_DATAGRAM)
        socket->out->writer_gone = true;
      socket->out->touched = true;
      channel_drop (socket->out);
    }
}

static void
forget_peer (struct socket *socket)
{
  if (socket->peer_name)
    address_drop (socket->peer_name);
  if (socket->far_peer)
    mach_port_deallocate (mach_task_self (), socket->far_peer);
  socket->peer_name = NULL;
  socket->far_peer = MACH_PORT_NULL;
}

void
socket_drop (struct socket *socket)
{
  assert (socket->references);
  if (--socket->references)
    return;
  if (socket->end)
    fifo_end_free (socket);
  else
    hang_up (socket);
  for (unsigned i = 0; i < socket->backlog_count; i++)
    {
      reset_peer (socket->backlog[i]);
      socket_drop (socket->backlog[i]);
    }
  free (socket->backlog);
  free (socket->counter);
  socket_forget_name (socket);
  forget_peer (socket);
  socket_release (socket->restricted, PFLOCAL_SOCKET_BYTES);
  free (socket);
}

error_t
user_make (struct socket *socket, bool restricted, struct user **made)
{
  struct user *user = calloc (1, sizeof (*user));
  if (!user)
    return HURD_ENOMEM;
  error_t error = object_make (&user->object, OBJECT_USER, restricted);
  if (error)
    {
      free (user);
      return error;
    }
  user->socket = socket_ref (socket);
  object_hand_out (&user->object);
  *made = user;
  return 0;
}

int *
user_modes (struct user *user)
{
  return user->is_reopened ? &user->modes : &user->socket->modes;
}

void
user_close (struct user *user)
{
  parked_end_of (user, 0, HURD_EBADF);
  object_destroy (&user->object);
  socket_drop (user->socket);
  free (user);
}

error_t
socket_pair (struct socket *one, struct socket *other)
{
  if (one->type != other->type)
    return HURD_EPROTOTYPE;
  if (one->counter)
    return HURD_EOPNOTSUPP;
  if (one->connected || other->connected || one->listening || other->listening)
    return HURD_EISCONN;
  if (one->type == TYPE_DATAGRAM)
    {
      one->out = channel_ref (other->in);
      other->out = channel_ref (one->in);
      one->in->only_from = other->in;
      other->in->only_from = one->in;
    }
  else
    {
      bool packets = one->type == TYPE_PACKETS;
      bool restricted = one->restricted || other->restricted;
      struct channel *there = socket_channel_make (packets, restricted),
                     *back = socket_channel_make (packets, restricted);
      if (!there || !back)
        {
          channel_drop (there);
          channel_drop (back);
          return HURD_ENOMEM;
        }
      one->out = there;
      other->in = channel_ref (there);
      other->out = back;
      one->in = channel_ref (back);
    }
  one->in->from_restricted |= other->restricted;
  other->in->from_restricted |= one->restricted;
  one->peer_process = other->process;
  other->peer_process = one->process;
  one->connected = other->connected = true;
  socket_renew (one, EDGES_ALL);
  socket_renew (other, EDGES_ALL);
  return 0;
}

/* Makes the datagram socket CLIENT write to OUT, and takes the reference over.  CLIENT then takes
   datagrams only from the socket that reads OUT.  A peer that IS_FAR sends through a new socket
   each time, so CLIENT must take all.  */
static void
redirect (struct socket *client, struct channel *out, bool is_far)
{
  channel_drop (client->out);
  client->out = out;
  client->in->only_from = is_far ? NULL : out;
  client->in->touched = true;
  forget_peer (client);
  client->connected = true;
  socket_renew (client, HURD_SELECT_WRITE);
}

static error_t
disconnect (struct socket *client)
{
  if (client->type != TYPE_DATAGRAM)
    return HURD_EAFNOSUPPORT;
  redirect (client, NULL, false);
  client->connected = false;
  return 0;
}

bool
socket_may_send (const struct socket *sender, const struct channel *to)
{
  return !to->only_from || to->only_from == sender->in;
}

static error_t
connect_datagram (struct socket *client, struct address *address)
{
  if (address->bound->type != TYPE_DATAGRAM)
    return HURD_EPROTOTYPE;
  if (!socket_may_send (client, address->bound->in))
    return HURD_EPERM;
  redirect (client, channel_ref (address->bound->in), false);
  client->peer_name = address_ref (address);
  return 0;
}

error_t
socket_connect_far (struct socket *client, mach_port_t address)
{
  /* A right to one of this server's own sockets could keep that socket alive for ever.  */
  if (client->type != TYPE_DATAGRAM || !MACH_PORT_VALID (address) || object_find (address))
    return HURD_EOPNOTSUPP;
  if (!rights_may_be_kept (&address, 1))
    return HURD_ETOOMANYREFS;
  /* Never written to; other code expects OUT in a connected socket.  */
  struct channel *unused = socket_channel_make (true, client->restricted);
  if (!unused)
    return HURD_ENOMEM;
  redirect (client, unused, true);
  client->far_peer = address;
  return 0;
}

error_t
socket_check_connectable (const struct socket *client)
{
  if (client->connected && client->type != TYPE_DATAGRAM)
    return HURD_EISCONN;
  return client->listening ? HURD_EOPNOTSUPP : 0;
}

error_t
socket_connect_to (struct socket *client, struct address *address)
{
  struct socket *listener = address->bound, *server;
  struct address *client_name;
  if (address->is_none)
    return disconnect (client);
  if (!listener)
    return HURD_ECONNREFUSED;
  if (client->type == TYPE_DATAGRAM)
    return connect_datagram (client, address);
  error_t error = socket_check_connectable (client);
  if (error)
    return error;
  if (listener->type != client->type)
    return HURD_EPROTOTYPE;
  if (!listener->listening)
    return HURD_ECONNREFUSED;
  if (listener->backlog_count >= listener->backlog_limit)
    return HURD_EAGAIN;
  error = socket_get_name (client, &client_name);
  if (error)
    return error;
  server = socket_make (client->type, client->restricted);
  if (!server)
    return HURD_ENOMEM;
  server->process = listener->process;
  error = socket_pair (client, server);
  if (error)
    {
      socket_drop (server);
      return error;
    }
  client->in->from_restricted = listener->restricted; /* SERVER only counts as the client's */
  client->peer_name = address_ref (address);
  server->name = address_ref (address);
  server->peer_name = address_ref (client_name);
  listener->backlog[listener->backlog_count++] = server;
  socket_renew (listener, HURD_SELECT_READ);
  return 0;
}

error_t
socket_listen_with (struct socket *socket, unsigned backlog)
{
  if (socket->type == TYPE_DATAGRAM || socket->counter)
    return HURD_EOPNOTSUPP;
  if (socket->connected)
    return HURD_EINVAL;
  if (backlog < 1)
    backlog = 1;
  if (backlog > PFLOCAL_BACKLOG_MAX)
    backlog = PFLOCAL_BACKLOG_MAX;
  if (!socket->backlog)
    {
      socket->backlog = calloc (PFLOCAL_BACKLOG_MAX, sizeof (*socket->backlog));
      if (!socket->backlog)
        return HURD_ENOMEM;
    }
  socket->backlog_limit = backlog;
  socket->listening = socket->touched = true;
  return 0;
}

struct socket *
socket_next_connection (struct socket *listener)
{
  if (!listener->backlog_count)
    return NULL;
  struct socket *connection = listener->backlog[0];
  listener->backlog_count--;
  for (unsigned i = 0; i < listener->backlog_count; i++)
    listener->backlog[i] = listener->backlog[i + 1];
  listener->touched = true;
  return connection;
}

error_t
socket_shut (struct socket *socket, int direction)
{
  bool pipe = direction & HURD_SHUT_PIPE;
  direction &= ~HURD_SHUT_PIPE;
  if (direction < SHUT_READING || direction > SHUT_BOTH || (pipe && socket->type != TYPE_STREAM))
    return HURD_EINVAL;
  if (socket->listening)
    {
      /* Threads that wait for a connection get EINVAL.  */
      if (direction != SHUT_WRITING)
        socket->listening = false, socket->touched = true;
      return 0;
    }
  if (!socket->connected && socket->type != TYPE_DATAGRAM)
    return HURD_ENOTCONN;
  socket->is_pipe = pipe;
  if (direction != SHUT_WRITING && socket->in)
    socket->in->reader_gone = socket->in->touched = true;
  if (direction != SHUT_READING && socket->type == TYPE_DATAGRAM)
    socket->is_muted = socket->touched = true; /* others may write to the same channel */
  else if (direction != SHUT_READING && socket->out)
    socket->out->writer_gone = socket->out->touched = true;
  if (pipe)
    socket_attributes (socket)->mode = 0600;
  return 0;
}
