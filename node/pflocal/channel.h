/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One direction of a connection: a queue of bytes or of packets, with the port rights that travel
   along.  It calls nothing of Mach's, so that it can be tested on the host.  Rights are just
   numbers here.  */
#ifndef PFLOCAL_CHANNEL_H
#define PFLOCAL_CHANNEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "attributes.h"

/* The rights and the address that a message carries besides its data.  */
struct cargo
{
  uint32_t *rights; /* from malloc, or NULL */
  unsigned right_count;
  bool restricted; /* the rights count for users other than root */
  char *control;   /* from malloc, or NULL */
  size_t control_bytes;
  void *sender; /* the sender's address, counted and dropped by the user of the channel */
};

struct segment
{
  struct segment *next;
  size_t start, end, room; /* positions in DATA, in bytes */
  size_t extra;            /* bytes that count in addition, for a packet */
  struct cargo cargo;
  char data[];
};

/* The memory of many channels, and of the writes that wait for them.  While it is above
   PLENTY_BYTES, each channel holds only PFLOCAL_CROWDED_CHANNEL_BYTES.  So unread data cannot take
   the machine's last memory, and every channel that is read still moves.  */
struct channel_pool
{
  size_t bytes, plenty_bytes;
};

struct channel
{
  struct channel_pool *pool;
  unsigned references;
  bool packets;     /* a read returns one packet at most */
  bool reader_gone; /* a write returns EPIPE */
  bool writer_gone; /* a read returns 0 once the channel is empty */
  bool reset;       /* the writer was closed with unread input, and no call has reported that */
  bool touched;     /* has changed since the waiting requests were last tried; the user clears it */
  unsigned writes, reads; /* counts of the calls that moved data */
  struct segment *first, *last;
  size_t bytes;                 /* up to PFLOCAL_CHANNEL_BYTES, and one more packet */
  struct attributes attributes; /* of a pipe, for both ends; only the user touches them */
  /* The input of the only datagram socket that may write here, or NULL.  Only the user touches it,
     and keeps that channel alive.  */
  const struct channel *only_from;
  bool is_closed;       /* the reading socket has ended; only the user touches it */
  bool from_restricted; /* a writer may not be root's; only the user touches it */
  void (*drop_cargo) (struct cargo *cargo); /* frees cargo that was not read */
};

/* Returns NULL if there is no memory.  POOL must outlast the channel.  */
struct channel *channel_make (struct channel_pool *pool, bool packets,
                              void (*drop_cargo) (struct cargo *cargo));
struct channel *channel_ref (struct channel *channel);
void channel_drop (struct channel *channel); /* CHANNEL may be NULL */
/* Drops all data that was not read.  */
void channel_empty (struct channel *channel);

/* Returns how many bytes a channel of POOL may hold now.  */
size_t channel_capacity (const struct channel_pool *pool);
/* Tells whether CHANNEL has data, and may hold less than usual.  Other channels can change that
   without touching this one.  CHANNEL may be NULL.  */
bool channel_is_cramped (const struct channel *channel);
/* Tells whether CHANNEL has room for PFLOCAL_ATOMIC_BYTES.  As on Linux, it then takes the next
   packet or cargo even beyond its capacity, and never answers EAGAIN.  */
bool channel_is_writable (const struct channel *channel);
/* Writes as much of DATA as there is room for.  A packet, a write of at most PFLOCAL_ATOMIC_BYTES
   and one with a CARGO are written completely or not at all.  CARGO may be NULL; it is moved if
   anything is written.  Returns 0 and *TAKEN, or EAGAIN (no room now), EPIPE, EMSGSIZE (will never
   fit), ENOBUFS (too long for a crowded pool) or ENOMEM.  */
int channel_write (struct channel *channel, const char *data, size_t bytes, struct cargo *cargo,
                   size_t *taken);
/* Returns how many bytes one read would return: of packets, those of the first.  */
size_t channel_readable (const struct channel *channel);
bool channel_is_ready_to_read (const struct channel *channel);
/* Reads up to ROOM bytes, and stops where a cargo begins or ends.  The rest of a packet is dropped,
   and *CUT becomes true.  The cargo is moved to CARGO, or dropped if CARGO is NULL.  With PEEK
   everything stays in the channel, and CARGO gets nothing.  Returns 0 and *GIVEN, which is 0 at the
   end of the data; or EAGAIN.  After a reset, the first read at the end returns ECONNRESET.  */
int channel_read (struct channel *channel, char *to, size_t room, bool peek, struct cargo *cargo,
                  size_t *given, bool *cut);

#endif
