/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The status of a socket or a pipe, for io_select, io_readable and io_stat.  */
#include "socket.h"

#include <hurd_abi.h>

#include "fifo.h"
#include "limits.h"

static bool
is_writing_end (const struct socket *socket)
{
  return socket->end ? !socket->in : socket->is_pipe && socket->in && socket->in->reader_gone;
}

/* Returns HURD_SELECT_HANGUP or HURD_SELECT_ERROR if neither side can send any more, else 0.  */
static int
socket_hangup (const struct socket *socket)
{
  const struct channel *in = socket->in, *out = socket->out;
  bool reads = in && !in->reader_gone, writes = out && !out->writer_gone;
  if (socket->end && !fifo_other_side_came (socket))
    return 0;
  if (socket->type == TYPE_DATAGRAM)
    return !reads && socket->is_muted ? HURD_SELECT_HANGUP : 0;
  if ((reads && !in->writer_gone) || (writes && !out->reader_gone) || !(in || out))
    return 0;
  return is_writing_end (socket) ? HURD_SELECT_ERROR : HURD_SELECT_HANGUP;
}

size_t
socket_readable (const struct socket *socket)
{
  const struct channel *channel = is_writing_end (socket) ? socket->out : socket->in;
  return channel ? channel_readable (channel) : 0;
}

struct attributes *
socket_attributes (struct socket *socket)
{
  if (!socket->is_pipe)
    return &socket->attributes;
  return &(is_writing_end (socket) ? socket->out : socket->in)->attributes;
}

static bool
socket_ready_to_read (const struct socket *socket)
{
  if (socket->counter)
    return counter_is_readable (socket->counter);
  if (socket->listening)
    return socket->backlog_count;
  if (is_writing_end (socket)) /* select has no other way to report that the reader has gone */
    return socket_hangup (socket);
  if (socket->end) /* without data, an end waits for its first writer */
    return socket->in->first || (socket->in->writer_gone && fifo_other_side_came (socket));
  /* A socket that is not connected counts as ready, because reading it returns an error at
     once.  */
  return !socket->in || channel_is_ready_to_read (socket->in);
}

static bool
socket_ready_to_write (const struct socket *socket)
{
  if (socket->counter)
    return counter_is_writable (socket->counter);
  if (socket->listening)
    return false;
  if (!socket->out)
    return !socket->end;
  if (socket->is_pipe && socket->out->writer_gone) /* the reading end */
    return false;
  return socket->is_muted || socket->out->reader_gone || socket->out->writer_gone
         || channel_is_writable (socket->out);
}

void
socket_renew (struct socket *socket, int types)
{
  edges_renew (&socket->edges, types);
  socket->touched = true;
}

/* Sockets can share a channel, so each one looks for the changes itself.  A closed end is a change.
   A named pipe can lose any number of ends.  */
static void
note_changes (struct socket *socket)
{
  const struct channel *in = socket->in, *out = socket->out;
  const struct fifo *fifo = socket->end ? socket->end->fifo : NULL;
  unsigned in_now = 0, out_now = 0;
  if (in)
    in_now = in->writes
             + (fifo ? fifo->writers_ever - fifo->writers : in->writer_gone || in->reader_gone);
  if (out)
    out_now = out->reads
              + (fifo ? fifo->readers_ever - fifo->readers : out->writer_gone || out->reader_gone);
  if (in_now != socket->in_seen)
    edges_renew (&socket->edges, HURD_SELECT_READ | HURD_SELECT_HANGUP);
  if (out_now != socket->out_seen)
    edges_renew (&socket->edges, HURD_SELECT_WRITE | HURD_SELECT_ERROR);
  socket->in_seen = in_now;
  socket->out_seen = out_now;
}

int
socket_select (struct socket *socket, int request)
{
  const struct channel *in = socket->in;
  bool is_pipe = socket->is_pipe || socket->end;
  int ready = request & HURD_SELECT_ENDS ? socket_hangup (socket) : 0;
  /* At the end of a pipe, a client that asks for hangups gets HANGUP or ERROR without READ.  */
  bool ended = ready && is_pipe && !(in && in->first);
  if ((request & HURD_SELECT_READ) && !ended && socket_ready_to_read (socket))
    ready |= HURD_SELECT_READ;
  if (socket_ready_to_write (socket))
    ready |= HURD_SELECT_WRITE;
  if (!is_pipe && in && (in->writer_gone || in->reader_gone))
    ready |= HURD_SELECT_INPUT_ENDED;
  if (in && in->reset)
    ready |= HURD_SELECT_ERROR;
  note_changes (socket);
  return edges_answer (&socket->edges, request, ready);
}
