/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "socket.h"
#include <assert.h>
#include <stdlib.h>
#include <hurd_abi.h>
#include <lwip/netif.h>
#include <lwip/priv/tcp_priv.h>

/* No user can empty a pool while sockets are left.  datagram_prepare takes one raw socket.  */
static_assert (MEMP_NUM_UDP_PCB >= sockets_max && MEMP_NUM_RAW_PCB > sockets_max
                   && MEMP_NUM_TCP_PCB_LISTEN >= sockets_max && MEMP_NUM_TCP_PCB > sockets_max,
               "lwIP's pools have room for all sockets");

static struct
{
  struct socket *first;
  unsigned count, restricted;
} sockets;

struct socket *
sockets_first (void)
{
  return sockets.first;
}

unsigned
sockets_count (void)
{
  return sockets.count;
}

kern_return_t
error_of (err_t error)
{
  switch (error)
    {
    case ERR_OK:
      return KERN_SUCCESS;
    case ERR_MEM:
    case ERR_BUF:
      return HURD_ENOBUFS;
    case ERR_TIMEOUT:
      return HURD_ETIMEDOUT;
    case ERR_RTE:
      return HURD_ENETUNREACH;
    case ERR_INPROGRESS:
      return HURD_EINPROGRESS;
    case ERR_WOULDBLOCK:
      return HURD_EWOULDBLOCK;
    case ERR_USE:
      return HURD_EADDRINUSE;
    case ERR_ALREADY:
      return HURD_EALREADY;
    case ERR_ISCONN:
      return HURD_EISCONN;
    case ERR_CONN:
      return HURD_ENOTCONN;
    case ERR_ABRT:
      return HURD_ETIMEDOUT;
    case ERR_RST:
      return HURD_ECONNRESET;
    case ERR_CLSD:
      return HURD_ENOTCONN;
    case ERR_IF:
      return HURD_ENETDOWN;
    default:
      return HURD_EINVAL;
    }
}

static struct socket *
allocate (enum socket_type type, int protocol, bool restricted)
{
  bool room
      = sockets.count < sockets_max && (!restricted || sockets.restricted < sockets_restricted_max);
  struct socket *socket = room ? calloc (1, sizeof *socket) : NULL;
  if (!socket)
    return NULL;
  socket->type = type;
  socket->protocol = protocol;
  socket->receive_limit = socket_receive_limit_bytes;
  socket->stream_options = (struct stream_options){
    .keep_idle_ms = TCP_KEEPIDLE_DEFAULT,
    .keep_interval_ms = TCP_KEEPINTVL_DEFAULT,
    .keep_count = TCP_KEEPCNT_DEFAULT,
  };
  socket->waiting_end = &socket->waiting;
  socket->ready_end = &socket->ready;
  socket->next = sockets.first;
  socket->link = &sockets.first;
  if (socket->next)
    socket->next->link = &socket->next;
  sockets.first = socket;
  sockets.count++;
  socket->restricted = restricted;
  sockets.restricted += restricted;
  return socket;
}

static void
forget (struct socket *socket)
{
  socket_wake_forget (socket);
  *socket->link = socket->next;
  if (socket->next)
    socket->next->link = socket->link;
  sockets.count--;
  sockets.restricted -= socket->restricted;
  free (socket);
}

static bool
protocol_fits (int type, int protocol)
{
  switch (type)
    {
    case socket_stream:
      return protocol == 0 || protocol == IP_PROTO_TCP;
    case socket_datagram:
      return protocol == 0 || protocol == IP_PROTO_UDP;
    default:
      return protocol > 0 && protocol <= 255;
    }
}

kern_return_t
socket_make (int type, int protocol, bool restricted, struct socket **result)
{
  if (type != socket_stream && type != socket_datagram && type != socket_raw)
    return HURD_ESOCKTNOSUPPORT;
  if (!protocol_fits (type, protocol))
    return HURD_EPROTONOSUPPORT;
  /* A raw socket receives the packets of all programs.  datagram.c limits one of ICMP to ping.  */
  if (restricted && type == socket_raw && protocol != IP_PROTO_ICMP)
    return HURD_EPERM;
  struct socket *socket = allocate (type, protocol, restricted);
  if (!socket)
    return HURD_ENOBUFS;
  kern_return_t error = type == socket_stream ? stream_open (socket) : datagram_open (socket);
  if (error)
    forget (socket);
  else
    *result = socket;
  return error;
}

struct socket *
socket_of_connection (struct tcp_pcb *connection, const struct socket *listener)
{
  struct socket *socket = allocate (socket_stream, IP_PROTO_TCP, listener->restricted);
  if (socket)
    stream_adopt (socket, connection, listener);
  return socket;
}

kern_return_t
user_create (struct socket *socket, struct user **result)
{
  struct user *user = calloc (1, sizeof *user);
  if (!user || object_open (&user->object, object_socket))
    {
      free (user);
      return HURD_ENOBUFS;
    }
  /* The notification waits for the one send right that the coming reply makes.  */
  object_notify_no_senders (&user->object, 1);
  user->socket = socket;
  socket->users++;
  *result = user;
  return KERN_SUCCESS;
}

void
user_release (struct user *user)
{
  struct socket *socket = user->socket;
  operations_cancel (socket, user, HURD_EINTR);
  object_close (&user->object);
  free (user);
  if (!--socket->users)
    socket_destroy (socket);
}

void
socket_destroy (struct socket *socket)
{
  assert (!socket->users);
  operations_cancel (socket, NULL, HURD_EINTR);
  for (struct socket *next; socket->ready; socket->ready = next)
    {
      next = socket->ready->next_ready;
      socket->ready->reset_on_close = true;
      socket_destroy (socket->ready);
    }
  if (socket->type == socket_stream)
    stream_close (socket);
  else
    datagram_close (socket);
  packet_queue_clear (&socket->input);
  forget (socket);
}

kern_return_t
socket_take_error (struct socket *socket)
{
  kern_return_t error = socket->error;
  socket->error = KERN_SUCCESS;
  if (error)
    edges_renew (&socket->edges, HURD_SELECT_ERROR);
  return error;
}

bool
socket_address_is_ours (uint32_t ip)
{
  struct netif *netif;
  if (ip == IPADDR_ANY || (lwip_ntohl (ip) >> 24) == IP_LOOPBACKNET)
    return true;
  NETIF_FOREACH (netif)
    if (netif_ip4_addr (netif)->addr == ip)
      return true;
  return false;
}

enum { first_port_of_users = 1024 };

bool
socket_place_is_taken (const struct socket *socket, struct place place)
{
  for (const struct socket *other = sockets.first; place.port && other; other = other->next)
    {
      if (other->type != socket->type || (other->type == socket_stream && !other->tcp))
        continue;
      struct place held = socket_local (other);
      bool listens_there
          = other->state == socket_listening && (!held.ip || !place.ip || held.ip == place.ip);
      if (held.port == place.port && (listens_there || other->restricted != socket->restricted))
        return true;
    }
  return false;
}

kern_return_t
socket_bind_place (struct socket *socket, struct place place)
{
  ip_addr_t ip = IPADDR4_INIT (place.ip);
  if (!socket_address_is_ours (place.ip))
    return HURD_EADDRNOTAVAIL;
  if (socket->restricted && place.port != 0 && lwip_ntohs (place.port) < first_port_of_users)
    return HURD_EACCES;
  switch (socket->type)
    {
    case socket_datagram:
      if (socket->udp->local_port)
        return HURD_EINVAL;
      if (socket_place_is_taken (socket, place))
        return HURD_EADDRINUSE;
      return error_of (udp_bind (socket->udp, &ip, lwip_ntohs (place.port)));
    case socket_raw:
      return error_of (raw_bind (socket->raw, &ip));
    default:
      if (socket->state != socket_unconnected || !socket->tcp || socket->tcp->local_port)
        return HURD_EINVAL;
      if (socket_place_is_taken (socket, place))
        return HURD_EADDRINUSE;
      return error_of (tcp_bind (socket->tcp, &ip, lwip_ntohs (place.port)));
    }
}

kern_return_t
socket_connect_place (struct socket *socket, struct place place)
{
  ip_addr_t ip = IPADDR4_INIT (place_destination (place));
  if (socket->type == socket_stream)
    return stream_connect (socket, place);
  if (place_is_none (place))
    {
      if (socket->type == socket_datagram)
        udp_disconnect (socket->udp);
      else
        raw_disconnect (socket->raw);
      socket->state = socket_unconnected;
      return KERN_SUCCESS;
    }
  err_t error = socket->type == socket_datagram
                    ? udp_connect (socket->udp, &ip, lwip_ntohs (place.port))
                    : raw_connect (socket->raw, &ip);
  if (error == ERR_OK)
    socket->state = socket_connected;
  return error_of (error);
}

/* Returns the address from which a connected datagram socket sends.  */
static uint32_t
source_of (const struct udp_pcb *udp)
{
  const ip4_addr_t *local = ip_2_ip4 (&udp->local_ip), *remote = ip_2_ip4 (&udp->remote_ip);
  struct netif *interface = ip4_addr_isany_val (*local) ? ip4_route (remote) : NULL;
  return interface ? netif_ip4_addr (interface)->addr : local->addr;
}

struct place
socket_local (const struct socket *socket)
{
  switch (socket->type)
    {
    case socket_datagram:
      return (struct place){ socket->state == socket_connected
                                 ? source_of (socket->udp)
                                 : ip_2_ip4 (&socket->udp->local_ip)->addr,
                             lwip_htons (socket->udp->local_port) };
    case socket_raw:
      return (struct place){ ip_2_ip4 (&socket->raw->local_ip)->addr, 0 };
    default:
      if (!socket->tcp || socket->state == socket_connected)
        return socket->local;
      return (struct place){ ip_2_ip4 (&socket->tcp->local_ip)->addr,
                             lwip_htons (socket->tcp->local_port) };
    }
}

bool
socket_remote (const struct socket *socket, struct place *place)
{
  if (socket->state != socket_connected)
    return false;
  switch (socket->type)
    {
    case socket_datagram:
      *place = (struct place){ ip_2_ip4 (&socket->udp->remote_ip)->addr,
                               lwip_htons (socket->udp->remote_port) };
      return true;
    case socket_raw:
      *place = (struct place){ ip_2_ip4 (&socket->raw->remote_ip)->addr, 0 };
      return true;
    default:
      *place = socket->remote;
      return true;
    }
}

static bool
readable (const struct socket *socket)
{
  if (socket->input.count || socket->error || socket->input_shut)
    return true;
  if (socket->type != socket_stream)
    return false;
  if (socket->state == socket_listening)
    return socket->ready != NULL;
  /* A read returns at once if no input can come: it reports the end or an error.  */
  return socket->end_of_input || socket->state == socket_unconnected
         || socket->state == socket_ended;
}

static bool
writable (const struct socket *socket)
{
  if (socket->type != socket_stream || socket->error || socket->output_shut)
    return true;
  return stream_writable (socket);
}

int
socket_select (struct socket *socket, int request)
{
  bool ended = socket->state == socket_ended
               || (socket->type == socket_stream && socket->end_of_input && socket->output_shut);
  int types = (readable (socket) ? HURD_SELECT_READ : 0)
              | (writable (socket) ? HURD_SELECT_WRITE : 0) | (ended ? HURD_SELECT_HANGUP : 0)
              | (socket->error ? HURD_SELECT_ERROR : 0);
  if (ended || socket->end_of_input || socket->input_shut)
    types |= HURD_SELECT_INPUT_ENDED;
  if (socket->state != socket->state_seen)
    edges_renew (&socket->edges, EDGES_ALL);
  socket->state_seen = socket->state;
  return edges_answer (&socket->edges, request, types);
}
