/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "channel.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "limits.h"

struct channel *
channel_make (struct channel_pool *pool, bool packets, void (*drop_cargo) (struct cargo *cargo))
{
  struct channel *channel = calloc (1, sizeof (*channel));
  if (!channel)
    return NULL;
  channel->pool = pool;
  channel->references = 1;
  channel->packets = packets;
  channel->drop_cargo = drop_cargo;
  return channel;
}

struct channel *
channel_ref (struct channel *channel)
{
  channel->references++;
  return channel;
}

static bool
has_cargo (const struct cargo *cargo)
{
  return cargo && (cargo->rights || cargo->control || cargo->sender);
}

/* Returns how much of a channel's limit a write uses beside its bytes.  A packet may have none, so
   each costs something.  That limits the number of packets, too.  */
static size_t
extra (bool whole, const struct cargo *cargo)
{
  size_t more = cargo ? cargo->control_bytes + cargo->right_count * sizeof *cargo->rights : 0;
  if (more)
    more += PFLOCAL_CARGO_COST_BYTES;
  return whole ? PFLOCAL_PACKET_COST_BYTES + more : 0;
}

/* Returns how many bytes the cargo that came with SEGMENT counts in the pool.  */
static size_t
cargo_bytes (const struct segment *segment)
{
  return segment->extra ? segment->extra - PFLOCAL_PACKET_COST_BYTES : 0;
}

static void
remove_first (struct channel *channel)
{
  struct segment *segment = channel->first;
  channel->bytes -= segment->end - segment->start + segment->extra;
  channel->first = segment->next;
  if (!channel->first)
    channel->last = NULL;
  if (has_cargo (&segment->cargo))
    channel->drop_cargo (&segment->cargo);
  channel->pool->bytes -= sizeof (*segment) + segment->room + cargo_bytes (segment);
  free (segment);
}

void
channel_empty (struct channel *channel)
{
  while (channel->first)
    remove_first (channel);
}

void
channel_drop (struct channel *channel)
{
  if (!channel || --channel->references)
    return;
  channel_empty (channel);
  free (channel);
}

size_t
channel_capacity (const struct channel_pool *pool)
{
  return pool->bytes > pool->plenty_bytes ? PFLOCAL_CROWDED_CHANNEL_BYTES : PFLOCAL_CHANNEL_BYTES;
}

bool
channel_is_cramped (const struct channel *channel)
{
  return channel && channel->first && channel_capacity (channel->pool) < PFLOCAL_CHANNEL_BYTES;
}

bool
channel_is_writable (const struct channel *channel)
{
  return channel->bytes + PFLOCAL_ATOMIC_BYTES + extra (channel->packets, NULL)
         <= channel_capacity (channel->pool);
}

static struct segment *
append (struct channel *channel, size_t room)
{
  struct segment *segment = malloc (sizeof (*segment) + room);
  if (!segment)
    return NULL;
  *segment = (struct segment){ .room = room };
  channel->pool->bytes += sizeof (*segment) + room;
  if (channel->last)
    channel->last->next = segment;
  else
    channel->first = segment;
  channel->last = segment;
  return segment;
}

static void
fill (struct channel *channel, struct segment *segment, const char *data, size_t bytes)
{
  if (bytes)
    memcpy (segment->data + segment->end, data, bytes);
  segment->end += bytes;
  channel->bytes += bytes;
}

static int
write_whole (struct channel *channel, const char *data, size_t bytes, struct cargo *cargo)
{
  struct segment *segment = append (channel, bytes);
  if (!segment)
    return ENOMEM;
  segment->extra = extra (true, cargo);
  channel->bytes += segment->extra;
  channel->pool->bytes += cargo_bytes (segment);
  fill (channel, segment, data, bytes);
  if (cargo)
    {
      segment->cargo = *cargo;
      *cargo = (struct cargo){};
    }
  return 0;
}

/* Returns the size of the segment that follows LAST, which may be NULL.  A cargo leaves the rest of
   the segment before it unused.  So segments begin small after a cargo, and double.  */
static size_t
next_room (const struct segment *last)
{
  if (last && has_cargo (&last->cargo))
    return PFLOCAL_SEGMENT_BYTES_MIN;
  return last && last->room < PFLOCAL_SEGMENT_BYTES / 2 ? 2 * last->room : PFLOCAL_SEGMENT_BYTES;
}

static size_t
write_stream (struct channel *channel, const char *data, size_t bytes)
{
  size_t done = 0;
  while (done < bytes)
    {
      struct segment *segment = channel->last;
      /* A segment with rights or control data is not extended: a read stops at its end.  */
      if (!segment || segment->end == segment->room || has_cargo (&segment->cargo))
        {
          size_t left = bytes - done, room = next_room (segment);
          segment = append (channel, left > room ? left : room);
          if (!segment)
            break;
        }
      size_t piece = segment->room - segment->end;
      if (piece > bytes - done)
        piece = bytes - done;
      fill (channel, segment, data + done, piece);
      done += piece;
    }
  return done;
}

int
channel_write (struct channel *channel, const char *data, size_t bytes, struct cargo *cargo,
               size_t *taken)
{
  bool whole = channel->packets || has_cargo (cargo);
  const size_t most = channel_capacity (channel->pool);
  *taken = 0;
  if (channel->reader_gone || channel->writer_gone)
    return EPIPE;
  if (whole && bytes + extra (true, cargo) > PFLOCAL_CHANNEL_BYTES)
    return EMSGSIZE;
  if (whole && bytes + extra (true, cargo) > most)
    return ENOBUFS;
  if (!bytes && !whole)
    return 0;
  if ((whole || bytes <= PFLOCAL_ATOMIC_BYTES)
      && channel->bytes + bytes + extra (whole, cargo) > most && !channel_is_writable (channel))
    return EAGAIN;
  if (channel->bytes >= most)
    return EAGAIN;
  size_t room = most - channel->bytes;
  channel->touched = true;
  channel->writes++;
  if (whole)
    {
      int error = write_whole (channel, data, bytes, cargo);
      *taken = error ? 0 : bytes;
      return error;
    }
  *taken = write_stream (channel, data, bytes < room ? bytes : room);
  return *taken ? 0 : ENOMEM;
}

size_t
channel_readable (const struct channel *channel)
{
  size_t bytes = 0;
  for (const struct segment *segment = channel->first; segment; segment = segment->next)
    {
      bytes += segment->end - segment->start;
      if (channel->packets)
        break;
    }
  return bytes;
}

bool
channel_is_ready_to_read (const struct channel *channel)
{
  return channel->first || channel->writer_gone || channel->reader_gone;
}

static void
take_cargo (struct channel *channel, struct segment *segment, struct cargo *cargo)
{
  if (!has_cargo (&segment->cargo))
    return;
  if (cargo)
    *cargo = segment->cargo;
  else
    channel->drop_cargo (&segment->cargo);
  segment->cargo = (struct cargo){};
}

/* Copies bytes of SEGMENT to TO, at most ROOM.  Returns how many.  */
static size_t
give (struct channel *channel, struct segment *segment, char *to, size_t room, bool peek)
{
  size_t bytes = segment->end - segment->start;
  if (bytes > room)
    bytes = room;
  memcpy (to, segment->data + segment->start, bytes);
  if (!peek)
    {
      segment->start += bytes;
      channel->bytes -= bytes;
    }
  return bytes;
}

static void
read_packet (struct channel *channel, char *to, size_t room, bool peek, struct cargo *cargo,
             size_t *given, bool *cut)
{
  struct segment *segment = channel->first;
  *cut = segment->end - segment->start > room;
  *given = give (channel, segment, to, room, peek);
  if (peek)
    return;
  take_cargo (channel, segment, cargo);
  remove_first (channel);
}

static void
read_stream (struct channel *channel, char *to, size_t room, bool peek, struct cargo *cargo,
             size_t *given)
{
  bool first = true;
  for (struct segment *segment = channel->first, *next; segment && *given < room;
       segment = next, first = false)
    {
      next = segment->next;
      bool cargo_here = has_cargo (&segment->cargo);
      if (cargo_here && !first)
        return;
      *given += give (channel, segment, to + *given, room - *given, peek);
      if (!peek && cargo_here)
        take_cargo (channel, segment, cargo);
      bool emptied = segment->start == segment->end;
      if (!peek && emptied)
        remove_first (channel);
      if (cargo_here)
        return;
    }
}

int
channel_read (struct channel *channel, char *to, size_t room, bool peek, struct cargo *cargo,
              size_t *given, bool *cut)
{
  *given = 0;
  *cut = false;
  if (cargo)
    *cargo = (struct cargo){};
  if (!channel->first)
    {
      int error = channel->reset ? ECONNRESET : channel_is_ready_to_read (channel) ? 0 : EAGAIN;
      channel->reset = false;
      return error;
    }
  if (!peek)
    {
      channel->touched = true;
      channel->reads++;
    }
  if (channel->packets)
    read_packet (channel, to, room, peek, cargo, given, cut);
  else
    read_stream (channel, to, room, peek, cargo, given);
  /* Event loops take a short read of a stream for its end, so the rest counts as new input.  */
  channel->writes += !channel->packets && !peek && *given < room && channel->first;
  return 0;
}
