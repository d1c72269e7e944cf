/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory in which a cache keeps the contents of a file.  A room belongs to its cache, and
   may be gone whenever the bridge was left.  */
#ifndef NETMSG_FILE_ROOMS_H
#define NETMSG_FILE_ROOMS_H

#include "file_cache.h"
#include "file_cache_internal.h"

#include <sys/param.h>

/* All places are offsets in the file.  */
struct file_room
{
  uint64_t id;          /* no other room of this program has it */
  uint64_t length;      /* of the file */
  uint64_t start, end;  /* of the part that the room holds; a piece begins at START */
  uint64_t read_to;     /* where the last read ended */
  uint32_t ahead_bytes; /* how much to fetch beyond that */
  uint8_t has[];        /* for each piece; then, at the next page, the data */
};

static inline uint64_t
pieces_of (uint64_t bytes)
{
  return bytes / FILE_PIECE_BYTES + (bytes % FILE_PIECE_BYTES != 0);
}

static inline uint64_t
piece_start (uint64_t at)
{
  return at - at % FILE_PIECE_BYTES;
}

/* Returns where a read of AMOUNT bytes at FROM ends, in a file of LENGTH bytes.  */
static inline uint64_t
read_end (uint64_t from, uint64_t amount, uint64_t length)
{
  return from < length ? from + MIN (amount, length - from) : from;
}

static inline char *
room_data (struct file_room *room)
{
  return (char *)round_page ((uintptr_t)(room->has + pieces_of (room->end - room->start)));
}

/* Returns the room of a file, or NULL.  CACHE may be NULL.  */
struct file_room *room_find (struct file_cache *cache, uint64_t view, uint64_t node);

/* Returns the room for which FETCH was begun, or NULL.  The lease may have ended meanwhile, so the
   room may only be filled.  CACHE may be NULL.  */
struct file_room *room_of_fetch (struct file_cache *cache, const struct pending *fetch);

/* Tells whether ROOM, which may be NULL, has the place for a read of AMOUNT bytes at FROM.  */
bool room_has_place (const struct file_room *room, uint64_t from, uint64_t amount);

/* Returns the room for a read of AMOUNT bytes at FROM, or NULL.  A room moves only for a program
   that reads in order.  */
struct file_room *room_for (struct file_caches *caches, struct file_cache *cache,
                            const struct proxy_note *note, uint64_t from, uint64_t amount);

/* Returns the first byte from FROM on that is in a missing piece, at most END.  */
uint64_t room_first_missing (const struct file_room *room, uint64_t from, uint64_t end);

/* Stores the COUNT bytes at DATA.  They are at FROM in the file, where a piece begins.  Only whole
   pieces are kept.  */
void room_fill (const struct file_caches *caches, struct file_room *room, uint64_t from,
                const char *data, size_t count);

#endif
