/* SPDX-License-Identifier: GPL-2.0-or-later */
/* UDP and raw sockets, built on lwIP's raw interface.  */
#include "port.h"
#include "socket.h"
#include <hurd_abi.h>
#include <lwip/icmp.h>
#include <lwip/prot/ip4.h>
#include <lwip/prot/udp.h>

/* During a flood, the oldest datagram is nearly always the flooder's.  Others get extra room.  */
static size_t
limit_for (struct socket *socket, const struct packet *packet)
{
  const struct packet *oldest = packet_queue_first (&socket->input);
  return socket->receive_limit
         + (oldest && oldest->ip != packet->ip ? socket->receive_limit / socket_others_part : 0);
}

static void
arrived (struct socket *socket, struct pbuf *data, const ip_addr_t *from, u16_t port)
{
  size_t waiting
      = socket->input.bytes + (size_t)socket->input.count * socket_datagram_overhead_bytes;
  struct packet packet = { .pbuf = data, .ip = ip_2_ip4 (from)->addr, .port = lwip_htons (port) };
  if (socket->input_shut || (waiting > socket_scarce_bytes_max && port_memory_is_scarce ())
      || (socket->restricted && port_memory_is_reserved ())
      || waiting + data->tot_len + socket_datagram_overhead_bytes > limit_for (socket, &packet)
      || !packet_queue_add (&socket->input, packet))
    {
      socket->drops++;
      pbuf_free (data);
      return;
    }
  edges_renew (&socket->edges, HURD_SELECT_READ);
  if (socket->waiting)
    socket_wake_later (socket);
}

/* As on Linux, a broadcast reaches each socket of LOCAL_PORT that has neither an address nor a
   peer.  lwIP chooses a single socket, even one that is bound to 127.0.0.1.  */
static void
broadcast_arrived (u16_t local_port, struct pbuf *data, const ip_addr_t *from, u16_t port)
{
  for (struct socket *socket = sockets_first (); socket; socket = socket->next)
    if (socket->type == socket_datagram && socket->state != socket_connected
        && socket->udp->local_port == local_port && ip_addr_isany_val (socket->udp->local_ip))
      {
        struct pbuf *copy = pbuf_clone (PBUF_RAW, PBUF_RAM, data);
        if (copy)
          arrived (socket, copy, from, port);
      }
  pbuf_free (data);
}

static void
udp_arrived (void *argument, struct udp_pcb *udp, struct pbuf *data, const ip_addr_t *from,
             u16_t port)
{
  if (ip_addr_isbroadcast (ip_current_dest_addr (), ip_current_netif ()))
    broadcast_arrived (udp->local_port, data, from, port);
  else
    arrived (argument, data, from, port);
}

/* Takes a copy, and returns 0 so that lwIP's own protocols get the packet too.  A restricted socket
   gets only answers to ping, because other ICMP messages quote the packets of all programs.  */
static u8_t
raw_arrived (void *argument, struct raw_pcb *raw, struct pbuf *data, const ip_addr_t *from)
{
  struct socket *socket = argument;
  if (socket->restricted
      && pbuf_try_get_at (data, IPH_HL_BYTES ((struct ip_hdr *)data->payload)) != ICMP_ER)
    return 0;
  struct pbuf *copy = pbuf_clone (PBUF_RAW, PBUF_RAM, data);
  if (copy)
    arrived (socket, copy, from, 0);
  return 0;
}

/* The part of a refusal behind its IP header: the header of the datagram that had no receiver.  */
struct refusal
{
  struct icmp_hdr icmp;
  struct ip_hdr ip;
  struct udp_hdr udp;
};

/* Hears every ICMP message.  If nobody receives at a connected socket's peer, the socket gets an
   error.  */
static u8_t
icmp_arrived (void *argument, struct raw_pcb *raw, struct pbuf *data, const ip_addr_t *from)
{
  struct refusal refusal;
  if (pbuf_copy_partial (data, &refusal, sizeof refusal,
                         IPH_HL_BYTES ((struct ip_hdr *)data->payload))
          != sizeof refusal
      || refusal.icmp.type != ICMP_DUR || refusal.icmp.code != ICMP_DUR_PORT
      || IPH_PROTO (&refusal.ip) != IP_PROTO_UDP || IPH_HL_BYTES (&refusal.ip) != IP_HLEN)
    return 0;
  for (struct socket *socket = sockets_first (); socket; socket = socket->next)
    if (socket->type == socket_datagram && socket->state == socket_connected
        && socket->udp->local_port == lwip_ntohs (refusal.udp.src)
        && socket->udp->remote_port == lwip_ntohs (refusal.udp.dest)
        && ip_2_ip4 (&socket->udp->remote_ip)->addr == refusal.ip.dest.addr)
      {
        socket->error = HURD_ECONNREFUSED;
        socket_wake_later (socket);
      }
  return 0;
}

bool
datagram_prepare (void)
{
  struct raw_pcb *raw = raw_new (IP_PROTO_ICMP);
  if (raw)
    raw_recv (raw, icmp_arrived, NULL);
  return raw;
}

kern_return_t
datagram_open (struct socket *socket)
{
  if (socket->type == socket_datagram)
    {
      if (!(socket->udp = udp_new ()))
        return HURD_ENOBUFS;
      udp_recv (socket->udp, udp_arrived, socket);
      return KERN_SUCCESS;
    }
  if (!(socket->raw = raw_new ((u8_t)socket->protocol)))
    return HURD_ENOBUFS;
  raw_recv (socket->raw, raw_arrived, socket);
  return KERN_SUCCESS;
}

void
datagram_close (struct socket *socket)
{
  if (socket->type == socket_datagram)
    udp_remove (socket->udp);
  else
    raw_remove (socket->raw);
}

static err_t
send_udp (struct udp_pcb *udp, struct pbuf *packet, const ip_addr_t *ip, u16_t port)
{
  /* udp_sendto would refuse all senders in 127/8 but 127.0.0.1.  */
  if (ip_addr_isloopback (&udp->local_ip) && ip_addr_isloopback (ip))
    return udp_sendto_if_src (udp, packet, ip, port, ip4_route (ip), &udp->local_ip);
  return udp_sendto (udp, packet, ip, port);
}

static err_t
send_packet (struct socket *socket, struct operation *operation, struct pbuf *packet)
{
  ip_addr_t ip = IPADDR4_INIT (place_destination (operation->to));
  if (socket->type == socket_datagram)
    return operation->has_to
               ? send_udp (socket->udp, packet, &ip, lwip_ntohs (operation->to.port))
               : send_udp (socket->udp, packet, &socket->udp->remote_ip, socket->udp->remote_port);
  return operation->has_to ? raw_sendto (socket->raw, packet, &ip) : raw_send (socket->raw, packet);
}

/* Returns whether lwIP would cut a datagram of this size into fragments.  lwIP cannot forbid
   routers to do so, but a bare node's network has none.  */
static bool
too_large (const struct operation *operation, const struct socket *socket, size_t length)
{
  ip_addr_t ip = IPADDR4_INIT (operation->to.ip);
  const struct netif *netif
      = ip_route (&socket->udp->local_ip, operation->has_to ? &ip : &socket->udp->remote_ip);
  return netif && netif->mtu && length + UDP_HLEN + IP_HLEN > netif->mtu;
}

/* Sends one datagram.  lwIP uses the data in place.  When it returns, the data was sent or
   copied.  */
static kern_return_t
send_one (struct socket *socket, struct operation *operation, size_t length)
{
  if (socket->never_fragment && too_large (operation, socket, length))
    return HURD_EMSGSIZE;
  struct pbuf *packet = pbuf_alloc (PBUF_TRANSPORT, (u16_t)length, PBUF_REF);
  if (!packet)
    return HURD_ENOBUFS;
  packet->payload = (void *)operation->data;
  err_t error = send_packet (socket, operation, packet);
  pbuf_free (packet);
  operation->data += length;
  operation->done += length;
  return error_of (error);
}

/* A user's other ICMP messages could end the connections of all programs.  */
static bool
is_forbidden (const struct socket *socket, const struct operation *operation)
{
  return socket->type == socket_raw && socket->restricted
         && (operation->length == 0 || operation->data[0] != ICMP_ECHO);
}

kern_return_t
datagram_send (struct socket *socket, struct operation *operation)
{
  if (socket->output_shut)
    return HURD_EPIPE;
  if (socket->error)
    return socket_take_error (socket);
  if (!operation->has_to && socket->state != socket_connected)
    return HURD_EDESTADDRREQ;
  if (is_forbidden (socket, operation))
    return HURD_EPERM;
  size_t segment = socket->segment_bytes ? socket->segment_bytes : socket_datagram_bytes_max;
  if (operation->length > socket_datagram_bytes_max
      || operation->length > segment * socket_segments_max)
    return HURD_EMSGSIZE;
  kern_return_t error;
  do
    {
      size_t left = operation->length - operation->done;
      error = send_one (socket, operation, left < segment ? left : segment);
    }
  while (!error && operation->done < operation->length);
  return error;
}
