/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One try of each kind of request that may have to wait.  */
#include "socket.h"
#include <assert.h>
#include <string.h>
#include <hurd_abi.h>
#include "address.h"
#include "mach/datagram_records.h"

static size_t
smaller (size_t a, size_t b)
{
  return a < b ? a : b;
}

/* Adds room for AMOUNT bytes of data to the reply, and returns it.  NULL: no memory.  */
static char *
put_room (const struct operation *operation, struct reply *reply, size_t amount)
{
  size_t inline_bytes
      = operation->flags & HURD_MSG_INLINE ? message_inline_bytes_max : message_stub_bytes_max;
  if (amount <= inline_bytes)
    return reply_inline (reply, amount);
  vm_address_t memory = 0;
  if (vm_allocate (mach_task_self (), &memory, amount, TRUE))
    return NULL;
  reply_out_of_line (reply, (void *)memory, amount);
  return (char *)memory;
}

/* Adds the first AMOUNT bytes of the queue to the reply.  */
static kern_return_t
put_data (struct socket *socket, const struct operation *operation, struct reply *reply,
          size_t amount)
{
  char *room = put_room (operation, reply, amount);
  if (!room)
    return HURD_ENOMEM;
  packet_queue_copy (&socket->input, room, amount);
  return KERN_SUCCESS;
}

/* Adds the sender's address, which comes before the data in the reply to socket_recv.  The reply to
   io_read has only the data.  */
static void
begin_received (struct operation *operation, struct reply *reply, struct place from)
{
  if (operation->kind != operation_receive)
    return;
  struct address *address = place_is_none (from) ? NULL : address_of (from.ip, from.port);
  if (address)
    reply_port (reply, address->object.port, MACH_MSG_TYPE_MAKE_SEND);
  else
    reply_port (reply, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND);
}

static void
end_received (struct operation *operation, struct reply *reply)
{
  if (operation->kind != operation_receive)
    return;
  reply_no_ports (reply);
  reply_inline (reply, 0);
  reply_int (reply, 0);
}

static kern_return_t
nothing_received (struct operation *operation, struct reply *reply)
{
  begin_received (operation, reply, (struct place){});
  reply_inline (reply, 0);
  end_received (operation, reply);
  return KERN_SUCCESS;
}

/* For MSG_WAITALL, the C library asks again until it has all data.  It cannot do that for a peek,
   so a peek waits here, for as much as the socket can hold.  */
static bool
enough (const struct socket *socket, const struct operation *operation)
{
  bool peeks_at_all = operation->flags & HURD_MSG_WAITALL && operation->flags & HURD_MSG_PEEK;
  if (!peeks_at_all || stream_is_full (socket))
    return socket->input.bytes > 0 || !operation->amount;
  return socket->input.bytes >= smaller (operation->amount, socket_waitall_bytes_max);
}

static kern_return_t
try_stream_receive (struct socket *socket, struct operation *operation, struct reply *reply)
{
  bool over = socket->end_of_input || socket->input_shut || socket->error;
  if (!enough (socket, operation) && !(over && socket->input.bytes))
    {
      /* A write reports EPIPE.  */
      if (socket->error && socket->error != HURD_EPIPE && !(operation->flags & HURD_MSG_REST))
        return socket_take_error (socket);
      if (over)
        return nothing_received (operation, reply);
      if (socket->state == socket_connected || socket->state == socket_connecting)
        return operation_waits;
      return HURD_ENOTCONN;
    }
  size_t amount = smaller (smaller (operation->amount, socket->input.bytes), socket_read_bytes_max);
  begin_received (operation, reply, (struct place){});
  kern_return_t error = put_data (socket, operation, reply, amount);
  if (error)
    return error;
  end_received (operation, reply);
  operation->take_bytes = operation->flags & HURD_MSG_PEEK ? 0 : amount;
  return KERN_SUCCESS;
}

/* Returns how many datagrams one receive returns.  They have the same sender and size, only the
   last one may be shorter, and all fit into ROOM bytes.  */
static unsigned
count_alike (const struct socket *socket, size_t room)
{
  const struct packet *first = packet_queue_first (&socket->input), *next;
  size_t size = first->pbuf->tot_len, total = size;
  unsigned count = 1;
  if (!socket->coalesce || !size)
    return 1;
  while (count < socket_segments_max && (next = packet_queue_at (&socket->input, count))
         && next->ip == first->ip && next->port == first->port && next->pbuf->tot_len
         && next->pbuf->tot_len <= size && total + next->pbuf->tot_len <= room)
    {
      total += next->pbuf->tot_len;
      count++;
      if (next->pbuf->tot_len < size)
        break;
    }
  return count;
}

/* Adds a control message in the Hurd's layout, with the size of the datagrams that were put
   together.  */
static void
put_segment_size (struct reply *reply, size_t size)
{
  const struct hurd_control_number control
      = { HURD_CONTROL_NUMBER_LENGTH, IP_PROTO_UDP, udp_coalesce, 0, (int32_t)size, 0 };
  memcpy (reply_inline (reply, sizeof control), &control, sizeof control);
}

/* Returns as many datagrams as fit, each behind its record.  */
static kern_return_t
receive_records (struct socket *socket, struct operation *operation, struct reply *reply)
{
  const struct packet *packet;
  struct datagram_record record;
  unsigned count = 0;
  size_t length = 0;
  for (; (packet = packet_queue_at (&socket->input, count))
         && length + sizeof record + packet->pbuf->tot_len <= UDP_RECORDS_BYTES;
       count++)
    length += sizeof record + packet->pbuf->tot_len;
  begin_received (operation, reply, (struct place){});
  char *at = put_room (operation, reply, length);
  if (!at)
    return HURD_ENOMEM;
  for (unsigned i = 0; i < count; i++)
    {
      packet = packet_queue_at (&socket->input, i);
      record = (struct datagram_record){ packet->ip, packet->port, packet->pbuf->tot_len };
      memcpy (at, &record, sizeof record);
      at += sizeof record + pbuf_copy_partial (packet->pbuf, at + sizeof record, record.bytes, 0);
    }
  end_received (operation, reply);
  operation->take_packets = operation->flags & HURD_MSG_PEEK ? 0 : count;
  return KERN_SUCCESS;
}

static kern_return_t
try_datagram_receive (struct socket *socket, struct operation *operation, struct reply *reply)
{
  const struct packet *packet = packet_queue_first (&socket->input);
  if (socket->records && operation->amount < UDP_RECORDS_BYTES)
    return HURD_EINVAL;
  if (!packet)
    {
      if (socket->error)
        return socket_take_error (socket);
      return socket->input_shut ? nothing_received (operation, reply) : operation_waits;
    }
  if (socket->records)
    return receive_records (socket, operation, reply);
  size_t length = 0, first = packet->pbuf->tot_len;
  unsigned count = count_alike (socket, operation->amount);
  for (unsigned i = 0; i < count; i++)
    length += packet_queue_at (&socket->input, i)->pbuf->tot_len;
  size_t amount = smaller (operation->amount, length);
  begin_received (operation, reply, (struct place){ packet->ip, packet->port });
  kern_return_t error = put_data (socket, operation, reply, amount);
  if (error)
    return error;
  if (operation->kind == operation_receive)
    {
      reply_no_ports (reply);
      if (count > 1)
        put_segment_size (reply, first);
      else
        reply_inline (reply, 0);
      reply_int (reply, amount < length ? HURD_MSG_TRUNCATED (length) : 0);
    }
  operation->take_packets = operation->flags & HURD_MSG_PEEK ? 0 : count;
  return KERN_SUCCESS;
}

static kern_return_t
try_send (struct socket *socket, struct operation *operation, struct reply *reply)
{
  kern_return_t error = socket->type == socket_stream ? stream_try_send (socket, operation)
                                                      : datagram_send (socket, operation);
  /* If a part was sent, the call succeeds, and the next call reports the error.  */
  if (error && error != operation_waits && operation->done && socket->type == socket_stream)
    {
      socket->error = error == HURD_EPIPE ? KERN_SUCCESS : error;
      error = KERN_SUCCESS;
    }
  if (!error)
    reply_u64 (reply, operation->done);
  return error;
}

static kern_return_t
try_select (struct socket *socket, struct operation *operation, struct reply *reply)
{
  int ready = socket_select (socket, operation->flags);
  if (!ready)
    return operation_waits;
  reply_int (reply, ready);
  return KERN_SUCCESS;
}

static kern_return_t
try_accept (struct socket *socket, struct operation *operation, struct reply *reply)
{
  if (socket->state != socket_listening)
    return HURD_EINVAL;
  struct socket *connection = socket->ready;
  if (!connection)
    return operation_waits;
  struct address *address = address_of (connection->remote.ip, connection->remote.port);
  struct user *user;
  kern_return_t error = address ? user_create (connection, &user) : HURD_ENOBUFS;
  if (error)
    return error;
  reply_port (reply, user->object.port, MACH_MSG_TYPE_MAKE_SEND);
  reply_port (reply, address->object.port, MACH_MSG_TYPE_MAKE_SEND);
  socket->ready = connection->next_ready;
  if (!socket->ready)
    socket->ready_end = &socket->ready;
  socket->ready_count--;
  connection->next_ready = NULL;
  if (connection->tcp)
    tcp_backlog_accepted (connection->tcp);
  operation->new_user = user;
  return KERN_SUCCESS;
}

static kern_return_t
try_connect (struct socket *socket)
{
  if (socket->state == socket_connecting)
    return operation_waits;
  if (socket->state == socket_connected)
    {
      socket->told = true;
      return KERN_SUCCESS;
    }
  return socket->error ? socket_take_error (socket) : HURD_ECONNABORTED;
}

kern_return_t
operation_try (struct socket *socket, struct operation *operation, struct reply *reply)
{
  switch (operation->kind)
    {
    case operation_receive:
    case operation_read:
      /* Unlike a receive, a read of no bytes waits for no datagram, and takes none.  */
      if (operation->kind == operation_read && !operation->amount)
        return nothing_received (operation, reply);
      return socket->type == socket_stream ? try_stream_receive (socket, operation, reply)
                                           : try_datagram_receive (socket, operation, reply);
    case operation_send:
      return try_send (socket, operation, reply);
    case operation_select:
      return try_select (socket, operation, reply);
    case operation_accept:
      return try_accept (socket, operation, reply);
    case operation_connect:
      return try_connect (socket);
    }
  assert (0);
}

/* Removes the contents of a reply from the socket, after the reply was sent.  */
void
operation_commit (struct socket *socket, struct operation *operation)
{
  /* One reply may be too short for all input.  Programs take a short read for its end.  */
  if (operation->take_packets || operation->take_bytes)
    edges_renew (&socket->edges, HURD_SELECT_READ);
  for (unsigned i = 0; i < operation->take_packets; i++)
    packet_queue_drop_first (&socket->input);
  if (operation->take_bytes)
    {
      packet_queue_take (&socket->input, operation->take_bytes);
      stream_taken (socket, operation->take_bytes);
    }
}
