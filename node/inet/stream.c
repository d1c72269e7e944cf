/* SPDX-License-Identifier: GPL-2.0-or-later */
/* TCP sockets, built on lwIP's raw interface.  */
#include "port.h"
#include "socket.h"
#include <assert.h>
#include <hurd_abi.h>
#include <lwip/priv/tcp_priv.h>

enum {
  stream_piece_bytes_max = 32 << 10, /* tcp_write takes at most 64 KiB */
  stream_poll_interval = 5,          /* of lwIP's coarse timer: 1 s */
  /* The segments of one piece: as a rule, while memory is scarce, and while it is reserved.  */
  stream_piece_segments_max = (TCP_SND_QUEUELEN - TCP_SNDQUEUELOWAT) / 2,
  stream_scarce_segments_max = 8,
  stream_reserved_segments_max = 2,
};

/* If its pool of connections is empty, lwIP ends one with a lower priority than the new one has.  A
   half-open connection has the priority of its listener.  */
enum {
  priority_restricted_orphan = TCP_PRIO_MIN,
  priority_restricted_listener,
  priority_orphan,
  priority_listener,
  priority_socket = TCP_PRIO_NORMAL,
};

/* An orphan is a connection that lwIP finishes without a socket.  The argument of its callbacks is
   the tick at which the peer last took data.  */
static err_t
orphan_progressed (void *argument, struct tcp_pcb *orphan, u16_t length)
{
  tcp_arg (orphan, (void *)(uintptr_t)tcp_ticks);
  return ERR_OK;
}

/* lwIP would keep an orphan's data for as long as the peer answers window probes.  */
static err_t
orphan_polled (void *argument, struct tcp_pcb *orphan)
{
  u32_t idle_ticks = tcp_ticks - (u32_t)(uintptr_t)argument;
  /* While memory is scarce, a local reader gets no data until it has nearly emptied its socket.  */
  bool is_hurried = port_memory_is_scarce () && !socket_address_is_ours (orphan->remote_ip.addr);
  u32_t limit_ms = is_hurried ? socket_orphan_scarce_ms : socket_orphan_ms;
  bool may_stay = idle_ticks <= limit_ms / TCP_SLOW_INTERVAL && !port_memory_is_exhausted ();
  if (orphan->state == LAST_ACK) /* lwIP would drop the data after 30 s of silence */
    orphan->tmr = tcp_ticks - 1;
  if (may_stay || !tcp_sndqueuelen (orphan))
    return ERR_OK;
  tcp_abort (orphan);
  return ERR_ABRT;
}

/* Makes the socket's connection an orphan, because the program or both sides have ended it.  lwIP
   sends what is left, and frees it some time later without a word.  */
static void
let_go (struct socket *socket)
{
  struct tcp_pcb *tcp = socket->tcp;
  socket->tcp = NULL;
  tcp_arg (tcp, NULL);
  if (tcp->state == LISTEN)
    return;
  tcp_setprio (tcp, socket->restricted ? priority_restricted_orphan : priority_orphan);
  orphan_progressed (NULL, tcp, 0);
  tcp_recv (tcp, NULL);
  tcp_sent (tcp, orphan_progressed);
  tcp_poll (tcp, orphan_polled, stream_poll_interval);
  tcp_err (tcp, NULL);
}

bool
stream_is_full (const struct socket *socket)
{
  size_t waiting
      = socket->input.bytes + (size_t)socket->input.count * socket_datagram_overhead_bytes;
  /* An empty socket always takes data.  Otherwise full send queues could never drain.  */
  return (waiting > socket_scarce_bytes_max && port_memory_is_scarce ())
         || (waiting > 0 && socket->restricted && port_memory_is_reserved ())
         || socket->input.count >= socket_segments_unread_max;
}

/* Adds DATA to the socket's input.  False: there is no memory, and DATA stays the caller's.  lwIP
   cuts repeated bytes off a segment without freeing them, and stream_is_full does not count those.
   So the socket keeps a copy while memory is scarce.  */
static bool
keep_input (struct socket *socket, struct pbuf *data)
{
  struct pbuf *copy
      = port_memory_is_scarce () ? pbuf_alloc (PBUF_RAW, data->tot_len, PBUF_RAM) : NULL;
  if (!copy)
    return packet_queue_add (&socket->input, (struct packet){ .pbuf = data });
  pbuf_copy_partial (data, copy->payload, data->tot_len, 0);
  bool added = packet_queue_add (&socket->input, (struct packet){ .pbuf = copy });
  pbuf_free (added ? data : copy);
  return added;
}

static err_t
received (void *argument, struct tcp_pcb *connection, struct pbuf *data, err_t error)
{
  struct socket *socket = argument;
  if (!data)
    {
      socket->end_of_input = true;
      edges_renew (&socket->edges, HURD_SELECT_READ);
      if (socket->output_shut)
        let_go (socket);
      socket_wake_later (socket);
      return ERR_OK;
    }
  if (socket->input_shut)
    {
      tcp_recved (connection, data->tot_len);
      pbuf_free (data);
      return ERR_OK;
    }
  /* After the peer's FIN, lwIP may end the connection without offering refused data again.  */
  bool last = connection->state >= CLOSE_WAIT;
  if ((!last && stream_is_full (socket)) || !keep_input (socket, data))
    {
      if (!last)
        return ERR_MEM; /* lwIP keeps the data and offers it again */
      /* The reader gets an error in place of the rest.  */
      pbuf_free (data);
      socket->input_shut = true;
      socket->error = HURD_ENOBUFS;
    }
  edges_renew (&socket->edges, HURD_SELECT_READ);
  socket_wake_later (socket);
  return ERR_OK;
}

static err_t
acknowledged (void *argument, struct tcp_pcb *connection, u16_t length)
{
  struct socket *socket = argument;
  if (socket->waiting)
    socket_wake_later (socket);
  return ERR_OK;
}

/* Tries sends again that failed for lack of memory.  */
static err_t
polled (void *argument, struct tcp_pcb *connection)
{
  return acknowledged (argument, connection, 0);
}

/* Handles the end of a connection, which lwIP has freed.  */
static void
failed (void *argument, err_t error)
{
  struct socket *socket = argument;
  bool connecting = socket->state == socket_connecting, ended = socket->end_of_input;
  socket->tcp = NULL;
  socket->state = socket_ended;
  socket->end_of_input = true;
  if (error == ERR_RST && connecting)
    socket->error = HURD_ECONNREFUSED;
  else if (error == ERR_RST && ended)
    socket->error = HURD_EPIPE; /* the peer has closed the connection, and we have written */
  else if (error != ERR_CLSD)
    socket->error = error_of (error);
  socket_wake_later (socket);
}

static void
remember_places (struct socket *socket)
{
  struct tcp_pcb *tcp = socket->tcp;
  socket->local = (struct place){ ip_2_ip4 (&tcp->local_ip)->addr, lwip_htons (tcp->local_port) };
  socket->remote
      = (struct place){ ip_2_ip4 (&tcp->remote_ip)->addr, lwip_htons (tcp->remote_port) };
}

static err_t
connected (void *argument, struct tcp_pcb *connection, err_t error)
{
  struct socket *socket = argument;
  connection->nrtx = 0; /* lwIP would count the repeated SYNs against the connection */
  socket->state = socket_connected;
  remember_places (socket);
  socket_wake_later (socket);
  return ERR_OK;
}

static void
take_callbacks (struct socket *socket)
{
  tcp_setprio (socket->tcp, priority_socket);
  tcp_arg (socket->tcp, socket);
  tcp_recv (socket->tcp, received);
  tcp_sent (socket->tcp, acknowledged);
  tcp_poll (socket->tcp, polled, stream_poll_interval);
  tcp_err (socket->tcp, failed);
}

void
stream_apply_options (struct socket *socket)
{
  const struct stream_options *options = &socket->stream_options;
  struct tcp_pcb *tcp = socket->tcp;
  if (!tcp || tcp->state == LISTEN)
    return;
  if (options->no_delay)
    tcp_nagle_disable (tcp);
  else
    tcp_nagle_enable (tcp);
  tcp->keep_idle = options->keep_idle_ms;
  tcp->keep_intvl = options->keep_interval_ms;
  tcp->keep_cnt = options->keep_count;
}

kern_return_t
stream_open (struct socket *socket)
{
  socket->tcp = tcp_new ();
  if (!socket->tcp)
    return HURD_ENOBUFS;
  take_callbacks (socket);
  stream_apply_options (socket);
  return KERN_SUCCESS;
}

void
stream_adopt (struct socket *socket, struct tcp_pcb *connection, const struct socket *listener)
{
  socket->tcp = connection;
  socket->state = socket_connected;
  socket->told = true;
  socket->stream_options = listener->stream_options;
  socket->receive_timeout_ms = listener->receive_timeout_ms;
  socket->send_timeout_ms = listener->send_timeout_ms;
  socket->reset_on_close = listener->reset_on_close;
  connection->ttl = listener->tcp->ttl;
  connection->tos = listener->tcp->tos;
  stream_apply_options (socket);
  take_callbacks (socket);
  remember_places (socket);
}

/* lwIP frees a half-closed connection some time after its last packet.  The program may have been
   silent for longer before it closed its side.  */
static void
grant_time (struct tcp_pcb *tcp)
{
  if (tcp->state != LISTEN)
    tcp->tmr = tcp_ticks;
}

void
stream_close (struct socket *socket)
{
  struct tcp_pcb *tcp = socket->tcp;
  if (!tcp)
    return;
  let_go (socket);
  /* tcp_close resets a connection with unread data, as other systems do.  A listening socket cannot
     be reset: lwIP would stop the program.  */
  bool resets = socket->reset_on_close && tcp->state != LISTEN;
  bool ended = tcp->state != LISTEN && socket->end_of_input && !socket->input.bytes;
  grant_time (tcp);
  /* After tcp_close, acknowledgements do not renew the timer, and what is left may be lost.  */
  if (resets || (ended ? tcp_shutdown (tcp, 0, 1) : tcp_close (tcp)) != ERR_OK)
    tcp_abort (tcp);
}

static err_t
accepted (void *argument, struct tcp_pcb *connection, err_t error)
{
  struct socket *listener = argument;
  if (error != ERR_OK || !connection)
    return ERR_VAL;
  /* lwIP's backlog no longer counts a connection that was reset, but its socket still waits.  */
  bool has_room = listener && listener->ready_count < socket_backlog_max;
  struct socket *socket = has_room ? socket_of_connection (connection, listener) : NULL;
  if (!socket)
    {
      tcp_abort (connection);
      return ERR_ABRT;
    }
  /* The connection counts against the backlog until a program accepts it.  */
  tcp_backlog_delayed (connection);
  *listener->ready_end = socket;
  listener->ready_end = &socket->next_ready;
  listener->ready_count++;
  edges_renew (&listener->edges, HURD_SELECT_READ);
  socket_wake_later (listener);
  return ERR_OK;
}

kern_return_t
stream_listen (struct socket *socket, int backlog)
{
  if (backlog < 1)
    backlog = 1;
  if (backlog > socket_backlog_max)
    backlog = socket_backlog_max;
  if (socket->state == socket_listening)
    {
      tcp_backlog_set (socket->tcp, (u8_t)backlog);
      return KERN_SUCCESS;
    }
  if (socket->state != socket_unconnected)
    return HURD_EINVAL;
  if (socket_place_is_taken (socket, socket_local (socket)))
    return HURD_EADDRINUSE;
  if (!socket->tcp->local_port)
    {
      err_t error = tcp_bind (socket->tcp, IP_ADDR_ANY, 0);
      if (error != ERR_OK)
        return error_of (error);
    }
  err_t error;
  struct tcp_pcb *listener = tcp_listen_with_backlog_and_err (socket->tcp, (u8_t)backlog, &error);
  if (!listener)
    return error_of (error);
  socket->tcp = listener;
  socket->state = socket_listening;
  tcp_setprio (listener, socket->restricted ? priority_restricted_listener : priority_listener);
  tcp_arg (listener, socket);
  tcp_accept (listener, accepted);
  return KERN_SUCCESS;
}

kern_return_t
stream_connect (struct socket *socket, struct place place)
{
  switch (socket->state)
    {
    case socket_connecting:
      return socket->nonblocking ? HURD_EALREADY : KERN_SUCCESS; /* the caller waits again */
    case socket_connected:
      return socket->told ? HURD_EISCONN : KERN_SUCCESS; /* a signal ended the first call */
    case socket_listening:
      return HURD_EOPNOTSUPP;
    case socket_ended:
      if (socket->error)
        return socket_take_error (socket);
      if (!place_is_none (socket->remote))
        return HURD_EINVAL; /* it was connected */
      {
        kern_return_t failure = stream_open (socket);
        if (failure)
          return failure;
      }
      socket->state = socket_unconnected;
      socket->end_of_input = socket->input_shut = socket->output_shut = false;
      break;
    default:
      break;
    }
  if (!place.port)
    return HURD_EADDRNOTAVAIL;
  /* The address 0.0.0.0 means this machine.  */
  ip_addr_t ip = IPADDR4_INIT (place_destination (place));
  err_t error = tcp_connect (socket->tcp, &ip, lwip_ntohs (place.port), connected);
  if (error == ERR_OK)
    socket->state = socket_connecting;
  return error_of (error);
}

kern_return_t
stream_shutdown (struct socket *socket)
{
  if (socket->state == socket_ended)
    return KERN_SUCCESS;
  if (socket->state != socket_connected)
    return HURD_ENOTCONN;
  grant_time (socket->tcp);
  err_t error = tcp_shutdown (socket->tcp, 0, 1);
  if (error == ERR_OK && socket->end_of_input)
    let_go (socket);
  return error_of (error);
}

/* While memory is scarce, a connection gets more only when its queue is empty.  */
static bool
takes_more (const struct socket *socket)
{
  if (socket->restricted ? port_memory_is_reserved () : port_memory_is_exhausted ())
    return false;
  return !tcp_sndqueuelen (socket->tcp) || !port_memory_is_scarce ();
}

/* The peer chooses the size of the segments.  tcp_write also cuts them to half of the peer's
   largest window, and takes nothing of a piece that needs too many.  */
static size_t
piece_bytes_max (const struct tcp_pcb *tcp)
{
  size_t segment_bytes = LWIP_MIN (tcp->mss, tcp->snd_wnd_max / 2);
  size_t segments = port_memory_is_reserved () ? stream_reserved_segments_max
                    : port_memory_is_scarce () ? stream_scarce_segments_max
                                               : stream_piece_segments_max;
  return LWIP_MIN (segments * (segment_bytes ? segment_bytes : tcp->mss), stream_piece_bytes_max);
}

/* Gives lwIP the next piece of the data.  False: there is no room now.  */
static bool
give_piece (struct socket *socket, struct operation *operation)
{
  struct tcp_pcb *tcp = socket->tcp;
  if (!takes_more (socket))
    return false;
  size_t left = operation->length - operation->done, most = piece_bytes_max (tcp);
  size_t room = LWIP_MIN (tcp_sndbuf (tcp), most), piece = LWIP_MIN (left, room);
  u8_t more = piece < left ? TCP_WRITE_FLAG_MORE : 0;
  if (!piece
      || tcp_write (tcp, operation->data, (u16_t)piece, TCP_WRITE_FLAG_COPY | more) != ERR_OK)
    return false;
  operation->data += piece;
  operation->done += piece;
  return true;
}

kern_return_t
stream_try_send (struct socket *socket, struct operation *operation)
{
  if (socket->error)
    return socket_take_error (socket);
  if (socket->output_shut || socket->state == socket_ended)
    return HURD_EPIPE;
  if (socket->state == socket_connecting)
    return operation_waits;
  if (socket->state != socket_connected)
    return HURD_EPIPE;
  size_t before = operation->done;
  while (operation->done < operation->length && give_piece (socket, operation))
    ;
  if (operation->done > before)
    tcp_output (socket->tcp);
  return operation->done == operation->length ? KERN_SUCCESS : operation_waits;
}

void
stream_taken (struct socket *socket, size_t bytes)
{
  enum { tcp_recved_bytes_max = 0xffff };
  while (bytes && socket->tcp && socket->state == socket_connected)
    {
      size_t part = bytes < tcp_recved_bytes_max ? bytes : tcp_recved_bytes_max;
      tcp_recved (socket->tcp, (u16_t)part);
      bytes -= part;
    }
}

bool
stream_writable (const struct socket *socket)
{
  if (socket->state == socket_connected)
    return takes_more (socket) && tcp_sndbuf (socket->tcp) > TCP_SNDLOWAT
           && tcp_sndqueuelen (socket->tcp) < TCP_SNDQUEUELOWAT;
  return socket->state == socket_ended || socket->state == socket_unconnected;
}
