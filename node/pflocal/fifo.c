/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fifo.h"

#include <assert.h>
#include <stdlib.h>
#include <hurd_abi.h>

enum { BOTH_MODES = HURD_O_READ | HURD_O_WRITE };

static struct fifo *
fifo_make (bool restricted)
{
  struct fifo *fifo = calloc (1, sizeof (*fifo));
  if (!fifo)
    return NULL;
  fifo->channel = socket_channel_make (false, restricted);
  if (!fifo->channel)
    {
      free (fifo);
      return NULL;
    }
  fifo->references = 1;
  return fifo;
}

void
fifo_drop (struct fifo *fifo)
{
  assert (fifo->references);
  if (--fifo->references)
    return;
  channel_drop (fifo->channel);
  free (fifo);
}

/* Makes an end of FIFO that is not open yet.  It owns the right FILE on success.  */
static struct socket *
closed_end (struct fifo *fifo, mach_port_t file, int modes, bool restricted)
{
  struct socket *socket = socket_make (TYPE_STREAM, restricted);
  struct fifo_end *end = malloc (sizeof (*end));
  if (!socket || !end)
    {
      if (socket)
        socket_drop (socket);
      free (end);
      return NULL;
    }
  *end = (struct fifo_end){ .fifo = fifo, .file = file, .modes = modes };
  fifo->references++;
  socket->end = end;
  return socket;
}

error_t
fifo_end_make (struct address *address, mach_port_t file, int modes, bool restricted,
               struct socket **made)
{
  if (!address->fifo)
    address->fifo = fifo_make (restricted);
  if (!address->fifo)
    return HURD_ENOMEM;
  *made = closed_end (address->fifo, file, modes & BOTH_MODES, restricted);
  return *made ? 0 : HURD_ENOMEM;
}

/* Tells the channel whether it has readers and writers.  When both are gone, the data is
   dropped.  */
static void
update (struct fifo *fifo)
{
  fifo->channel->reader_gone = !fifo->readers;
  fifo->channel->writer_gone = !fifo->writers;
  fifo->channel->touched = true;
  if (!fifo->readers && !fifo->writers)
    channel_empty (fifo->channel);
}

/* Returns how many openings of the other side came too early for a new end, which waits for a
   later one.  OPEN of the other ends are open now, and one of them is enough.  EVER counts all
   openings.  */
static unsigned
seen (unsigned open, unsigned ever)
{
  return open ? ever - 1 : ever;
}

static void
join (struct socket *socket)
{
  struct fifo_end *end = socket->end;
  struct fifo *fifo = end->fifo;
  end->open = true;
  if (end->modes & HURD_O_READ)
    {
      fifo->readers++;
      fifo->readers_ever++;
      socket->in = channel_ref (fifo->channel);
    }
  if (end->modes & HURD_O_WRITE)
    {
      fifo->writers++;
      fifo->writers_ever++;
      socket->out = channel_ref (fifo->channel);
    }
  end->others_seen = end->modes & HURD_O_READ ? seen (fifo->writers, fifo->writers_ever)
                                              : seen (fifo->readers, fifo->readers_ever);
  update (fifo);
}

error_t
fifo_end_open (const struct socket *closed, int flags, struct socket **made)
{
  const struct fifo_end *from = closed->end;
  int modes = flags & BOTH_MODES;
  if (modes & ~from->modes)
    return HURD_EACCES;
  if (modes == HURD_O_WRITE && (flags & HURD_O_NONBLOCK) && !from->fifo->readers)
    return HURD_ENXIO;
  if (mach_port_mod_refs (mach_task_self (), from->file, MACH_PORT_RIGHT_SEND, 1))
    return HURD_ENXIO; /* the file server has died */
  *made = closed_end (from->fifo, from->file, modes, closed->restricted);
  if (!*made)
    {
      mach_port_deallocate (mach_task_self (), from->file);
      return HURD_ENOMEM;
    }
  (*made)->modes = flags & SOCKET_MODES;
  join (*made);
  return 0;
}

bool
fifo_other_side_came (const struct socket *socket)
{
  const struct fifo_end *end = socket->end;
  unsigned ever = end->modes & HURD_O_READ ? end->fifo->writers_ever : end->fifo->readers_ever;
  return end->others_seen != ever;
}

void
fifo_end_free (struct socket *socket)
{
  struct fifo_end *end = socket->end;
  if (end->open && (end->modes & HURD_O_READ))
    end->fifo->readers--;
  if (end->open && (end->modes & HURD_O_WRITE))
    end->fifo->writers--;
  if (end->open)
    update (end->fifo);
  channel_drop (socket->in);
  channel_drop (socket->out);
  fifo_drop (end->fifo);
  if (MACH_PORT_VALID (end->file))
    mach_port_deallocate (mach_task_self (), end->file);
  free (end);
}
