/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One try of each kind of request that may have to wait.  */
#include "attempt.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <hurd_abi.h>

#include "fifo.h"
#include "fs_reply.h"
#include "io_reply.h"
#include "limits.h"
#include "socket_reply.h"
#include "travel.h"

enum { STUB_INLINE_BYTES = 2048 }; /* the stubs send longer data out of line */

/* ---- answers.  Each consumes the reply right.  */

void
give_up_reply (struct parked *request)
{
  if (MACH_PORT_VALID (request->reply))
    mach_port_deallocate (mach_task_self (), request->reply);
}

/* Makes and drops a send right to PORT.  The reply that carried the first one was not delivered,
   and this way the no-senders notification still comes.  */
static void
never_arrived (mach_port_t port)
{
  if (mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND)
      == KERN_SUCCESS)
    mach_port_deallocate (mach_task_self (), port);
}

void
answer_error (struct parked *request, error_t error)
{
  mig_reply_header_t reply = {
    .Head = { .msgh_bits = MACH_MSGH_BITS (request->reply_type, 0),
              .msgh_size = sizeof (reply),
              .msgh_id = request->request_id + 100 },
    .RetCodeType = { .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                     .msgt_size = 32,
                     .msgt_number = 1,
                     .msgt_inline = TRUE },
    .RetCode = error,
  };
  reply.Head.msgh_remote_port = request->reply;
  if (!MACH_PORT_VALID (request->reply))
    return;
  if (mach_msg (&reply.Head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof (reply), 0, MACH_PORT_NULL,
                0, MACH_PORT_NULL))
    mach_msg_destroy (&reply.Head); /* the right may have come back under another name */
}

/* Returns the error for reading or writing if SOCKET has no channel.  */
static error_t
no_channel (const struct socket *socket)
{
  return socket->end ? HURD_EBADF : HURD_ENOTCONN;
}

/* Sets *TIME to now.  The file server knows a new use of a named pipe by a new time, so *TIME also
   changes within one tick of the clock.  */
static void
stamp (struct timespec *time)
{
  struct timespec now;
  clock_gettime (CLOCK_REALTIME, &now);
  if (now.tv_sec == time->tv_sec && now.tv_nsec <= time->tv_nsec && time->tv_nsec < 999999999)
    time->tv_nsec++;
  else
    *time = now;
}

/* ---- attempts: 0 if the request was answered, HURD_EAGAIN if it must wait, or an error.  */

static error_t
try_write (struct parked *request, struct channel *out)
{
  size_t taken;
  if (!out)
    return no_channel (request->socket);
  if (request->socket->is_muted)
    return HURD_EPIPE;
  if (!socket_may_send (request->socket, out))
    return HURD_EPERM;
  if (request->socket->far_peer && !request->to)
    {
      socket_renew (request->socket, HURD_SELECT_WRITE); /* as in S_socket_send */
      return HURD_EADDRNOTAVAIL;
    }
  if (request->socket->type == TYPE_DATAGRAM)
    out->from_restricted |= request->socket->restricted;
  if (request->socket->type == TYPE_DATAGRAM && request->socket->name && !request->cargo.sender)
    request->cargo.sender = address_ref (request->socket->name);
  do
    {
      const char *rest
          = request->data ? request->data + request->done : NULL; /* null if there is no data */
      size_t bytes = request->bytes - request->done;
      /* The rights come with the first bytes of a stream.  Without bytes they cannot be
         received.  */
      if (request->socket->type == TYPE_STREAM && bytes == 0)
        return 0;
      if (request->socket->type == TYPE_STREAM && request->cargo.right_count > 0
          && bytes > PFLOCAL_ATOMIC_BYTES)
        bytes = PFLOCAL_ATOMIC_BYTES;
      error_t error = hurd_from_errno (channel_write (out, rest, bytes, &request->cargo, &taken));
      request->done += taken;
      if (taken && request->socket->end)
        stamp (&request->socket->end->fifo->written);
      /* A crowded pool can take the room away and give it back, without any read.  */
      if (error == HURD_EAGAIN)
        edges_renew (&request->socket->edges, HURD_SELECT_WRITE);
      /* If some bytes were written before the error, the answer is their number.  */
      if (error == HURD_EAGAIN && !(request->never_waits && request->done))
        return error;
      if (error == HURD_EPIPE && request->socket->type == TYPE_DATAGRAM && out->is_closed)
        return HURD_ECONNREFUSED;
      if (error && !request->done)
        return error;
      if (error)
        break;
    }
  while (request->done < request->bytes);
  return 0;
}

/* Reads or writes a counter, as one number of 8 bytes.  */
static error_t
attempt_count (struct parked *request)
{
  struct counter *counter = request->socket->counter;
  uint64_t number;
  kern_return_t failed;
  /* After a short count, the C library would send the rest of a long write, number by number.  */
  if (request->bytes < sizeof (number)
      || (request->kind == WAIT_WRITE && request->bytes > sizeof (number)))
    return HURD_EINVAL;
  if (request->kind == WAIT_WRITE)
    {
      memcpy (&number, request->data, sizeof (number));
      error_t error = hurd_from_errno (counter_add (counter, number));
      if (error)
        return error;
      failed = io_write_reply (request->reply, request->reply_type, 0, sizeof (number));
    }
  else
    {
      if (!counter_is_readable (counter))
        return HURD_EAGAIN;
      number = counter_take (counter);
      failed = io_read_reply (request->reply, request->reply_type, 0, (char *)&number,
                              sizeof (number));
    }
  /* A timer that was read has its next edge when it rings.  */
  socket_renew (request->socket, request->kind == WAIT_WRITE || counter->is_timer
                                     ? HURD_SELECT_READ
                                     : HURD_SELECT_WRITE);
  if (failed)
    give_up_reply (request);
  return 0;
}

static error_t
attempt_write (struct parked *request)
{
  if (request->socket->counter)
    return attempt_count (request);
  if (request->socket->is_pipe && request->socket->out->writer_gone)
    return HURD_EBADF; /* the reading end */
  error_t error = try_write (request, request->socket->out);
  if (!error && io_write_reply (request->reply, request->reply_type, 0, request->done))
    give_up_reply (request);
  return error;
}

static error_t
attempt_send (struct parked *request)
{
  struct channel *out = request->socket->out;
  if (request->to)
    {
      if (request->socket->type != TYPE_DATAGRAM)
        return HURD_EISCONN;
      if (!request->to->bound || request->to->bound->type != TYPE_DATAGRAM)
        return HURD_ECONNREFUSED;
      out = request->to->bound->in;
    }
  else if (request->socket->type == TYPE_DATAGRAM && !out)
    {
      return HURD_EDESTADDRREQ;
    }
  error_t error = try_write (request, out);
  if (!error && socket_send_reply (request->reply, request->reply_type, 0, request->done))
    give_up_reply (request);
  return error;
}

/* Returns memory for BYTES of an answer, or NULL.  The client sees whole pages around out-of-line
   data, so that cannot lie in the heap beside the data of other sockets.  */
static char *
outgoing_make (size_t bytes)
{
  vm_address_t pages = 0;
  if (bytes <= STUB_INLINE_BYTES)
    return malloc (bytes ? bytes : 1);
  return vm_allocate (mach_task_self (), &pages, bytes, TRUE) ? NULL : (char *)pages;
}

static void
outgoing_free (char *memory, size_t bytes)
{
  if (bytes <= STUB_INLINE_BYTES)
    free (memory);
  else
    vm_deallocate (mach_task_self (), (vm_address_t)memory, bytes);
}

/* Returns the control data of CARGO for an answer.  Long data moves to a page of its own, for the
   same reason.  The cargo has left its channel, so this must not fail.  */
static const char *
outgoing_control (const struct cargo *cargo)
{
  static alignas (PFLOCAL_CONTROL_BYTES_MAX) char page[PFLOCAL_CONTROL_BYTES_MAX];
  if (cargo->control_bytes <= STUB_INLINE_BYTES)
    return cargo->control;
  memset (page, 0, sizeof (page));
  return memcpy (page, cargo->control, cargo->control_bytes);
}

/* Returns a buffer for the data that can be read, at most the requested bytes.  */
static char *
read_buffer (struct parked *request, size_t *room)
{
  struct channel *in = request->socket->in;
  *room = channel_readable (in);
  if (*room > request->bytes)
    *room = request->bytes;
  return outgoing_make (*room);
}

static error_t
attempt_read (struct parked *request)
{
  struct channel *in = request->socket->in;
  size_t room, given;
  bool cut;
  if (request->socket->counter)
    return attempt_count (request);
  if (!in)
    return no_channel (request->socket);
  if (request->socket->is_pipe && in->reader_gone)
    return HURD_EBADF; /* the writing end */
  char *buffer = read_buffer (request, &room);
  if (!buffer)
    return HURD_ENOMEM;
  error_t error = hurd_from_errno (channel_read (in, buffer, room, false, NULL, &given, &cut));
  if (given && request->socket->end)
    stamp (&request->socket->end->fifo->read);
  if (!error
      && io_read_reply (request->reply, request->reply_type, 0, buffer,
                        (mach_msg_type_number_t)given))
    give_up_reply (request);
  outgoing_free (buffer, room);
  return error;
}

static void
answer_receive (struct parked *request, const char *data, size_t bytes, struct cargo *cargo,
                int flags)
{
  struct address *sender = cargo->sender;
  mach_port_t from = MACH_PORT_NULL;
  if (sender)
    {
      from = sender->object.port;
      if (!sender->object.handed_out)
        address_ref (sender);
      object_hand_out (&sender->object);
    }
  travel_end (cargo);
  if (socket_recv_reply (request->reply, request->reply_type, 0, from, MACH_MSG_TYPE_MAKE_SEND,
                         data, (mach_msg_type_number_t)bytes, cargo->rights,
                         MACH_MSG_TYPE_MOVE_SEND, cargo->right_count, outgoing_control (cargo),
                         (mach_msg_type_number_t)cargo->control_bytes, flags)
      == 0)
    {
      cargo->right_count = 0; /* the client owns the rights now */
    }
  else
    {
      give_up_reply (request);
      travel_begin (cargo);
      if (sender)
        never_arrived (from);
    }
  cargo_drop (cargo);
}

/* For MSG_WAITALL, the C library asks again until it has all data.  */
static error_t
attempt_receive (struct parked *request)
{
  struct channel *in = request->socket->in;
  struct cargo cargo = {};
  size_t room, given;
  bool cut, peek = request->flags & HURD_MSG_PEEK;
  if (!in)
    return HURD_ENOTCONN;
  char *buffer = read_buffer (request, &room);
  if (!buffer)
    return HURD_ENOMEM;
  size_t whole = channel_readable (in);
  error_t error = hurd_from_errno (channel_read (in, buffer, room, peek, &cargo, &given, &cut));
  if (peek && in->first && (given || in->packets) && !travel_copy (&cargo, &in->first->cargo))
    error = HURD_ENOMEM;
  if (!error)
    answer_receive (request, buffer, given, &cargo, cut ? HURD_MSG_TRUNCATED (whole) : 0);
  outgoing_free (buffer, room);
  return error;
}

static error_t
attempt_open (struct parked *request)
{
  static string_t final; /* empty: the lookup ends here */
  struct user *user;
  if (!(request->socket->modes & HURD_O_NONBLOCK) && !fifo_other_side_came (request->socket))
    return HURD_EAGAIN;
  error_t error = user_make (request->socket, request->socket->restricted, &user);
  if (!error
      && dir_lookup_reply (request->reply, request->reply_type, 0, FS_RETRY_NORMAL, final,
                           user->object.port, MACH_MSG_TYPE_MAKE_SEND))
    {
      give_up_reply (request);
      user_close (user);
    }
  return error;
}

static error_t
attempt_accept (struct parked *request)
{
  struct socket *listener = request->socket;
  struct user *user;
  if (!listener->listening)
    return listener->type == TYPE_DATAGRAM ? HURD_EOPNOTSUPP : HURD_EINVAL;
  struct socket *connection = socket_next_connection (listener);
  if (!connection)
    return HURD_EAGAIN;
  error_t error = user_make (connection, listener->restricted, &user);
  struct address *peer = connection->peer_name;
  if (!error)
    {
      if (!peer->object.handed_out)
        address_ref (peer);
      object_hand_out (&peer->object);
      if (socket_accept_reply (request->reply, request->reply_type, 0, user->object.port,
                               MACH_MSG_TYPE_MAKE_SEND, peer->object.port, MACH_MSG_TYPE_MAKE_SEND))
        {
          give_up_reply (request);
          never_arrived (peer->object.port);
          user_close (user);
        }
    }
  socket_drop (connection);
  return error;
}

static error_t
attempt_connect (struct parked *request)
{
  error_t error = socket_connect_to (request->socket, request->to);
  if (!error)
    answer_error (request, 0);
  return error;
}

int64_t
now_ns (void)
{
  struct timespec now;
  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000000ll + now.tv_nsec;
}

static error_t
attempt_select (struct parked *request)
{
  int ready = socket_select (request->socket, request->flags);
  if (!ready && (request->deadline_ns < 0 || request->deadline_ns > now_ns ()))
    return HURD_EAGAIN;
  kern_return_t (*answer) (mach_port_t, mach_msg_type_name_t, kern_return_t, int)
      = request->kind == WAIT_SELECT ? io_select_reply : io_select_timeout_reply;
  /* A copy is sent, so a send right keeps its name if the kernel gives it back.  That is a
     second reference.  */
  bool copies = request->reply_type == MACH_MSG_TYPE_PORT_SEND;
  kern_return_t result
      = answer (request->reply, copies ? MACH_MSG_TYPE_COPY_SEND : request->reply_type, 0, ready);
  if (copies && result == MACH_SEND_TIMED_OUT)
    give_up_reply (request);
  if (copies || result)
    give_up_reply (request);
  return 0;
}

error_t
attempt (struct parked *request)
{
  static error_t (*const attempts[]) (struct parked *) = {
    [WAIT_READ] = attempt_read,           [WAIT_WRITE] = attempt_write,
    [WAIT_OPEN] = attempt_open,           [WAIT_ACCEPT] = attempt_accept,
    [WAIT_CONNECT] = attempt_connect,     [WAIT_SEND] = attempt_send,
    [WAIT_RECEIVE] = attempt_receive,     [WAIT_SELECT] = attempt_select,
    [WAIT_SELECT_UNTIL] = attempt_select,
  };
  return attempts[request->kind](request);
}
