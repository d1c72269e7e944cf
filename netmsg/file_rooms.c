/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "file_rooms.h"

#include "budget.h"
#include "hurd_numbers.h"
#include "mach/uncleared.h"
#include "service.h"

#include <string.h>

/* The question under which the cache keeps a room.  Its length is a multiple of 8, so the room has
   the alignment of its fields.  */
static const int room_question[] = { IO_READ, 1 };

struct file_room *
room_find (struct file_cache *cache, uint64_t view, uint64_t node)
{
  struct answers_question question = { view, node, room_question, sizeof room_question };
  struct answers_answer answer;

  if (!file_cache_knows (cache, &question, &answer))
    return NULL;
  return (struct file_room *)(uintptr_t)answer.bytes;
}

struct file_room *
room_of_fetch (struct file_cache *cache, const struct pending *fetch)
{
  struct answers_question question
      = { fetch->view, fetch->node, room_question, sizeof room_question };
  struct file_room *room = cache != NULL && cache->holder != 0
                               ? answers_bytes_to_fill (cache->answers, &question)
                               : NULL;

  return room != NULL && room->id == fetch->room ? room : NULL;
}

static void
give_memory_back (struct file_cache *cache)
{
  cache->contents_bytes = 0;
  answers_limit (cache->answers, FILE_CACHE_BYTES);
  file_cache_release (cache);
}

/* Returns how much CACHE uses of the memory that all caches share for their answers.  */
static uint64_t
shared_bytes (const struct file_cache *cache)
{
  size_t own = FILE_CACHE_BYTES_SURE + cache->contents_bytes;
  struct answers_counts counts;

  answers_count (cache->answers, &counts);
  return counts.bytes - MIN (counts.bytes, own);
}

/* Lets CACHE forget until it has only BYTES.  It may grow again afterwards.  */
static void
shrink_to (struct file_cache *cache, size_t bytes)
{
  answers_limit (cache->answers, bytes);
  answers_limit (cache->answers, FILE_CACHE_BYTES + cache->contents_bytes);
  file_cache_release (cache);
}

/* Keeps the caches within their share.  Each loses the same part of its own.  A busy one fills
   again, so the idle ones lose more in the end.  */
static void
shrink_together (struct file_caches *caches)
{
  uint64_t used = 0, most = budget_answers_bytes ();

  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    used += shared_bytes (cache);
  for (struct file_cache *cache = caches->first; cache != NULL && used > most; cache = cache->next)
    shrink_to (cache,
               FILE_CACHE_BYTES_SURE + cache->contents_bytes + shared_bytes (cache) * most / used);
}

/* The heap frees a mapping only with its last block.  So caches that have been large forget all:
   a few scattered answers would keep the memory of the others.  */
static void
relieve_shortage (struct file_caches *caches)
{
  uint64_t allowed = 0;

  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    allowed += cache->contents_bytes;
  if (allowed == 0 || budget_spare_bytes () > 0)
    return;
  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    {
      give_memory_back (cache);
      if (allowed > budget_answers_bytes ())
        shrink_to (cache, 0);
    }
}

void
file_contents_yield (struct file_caches *caches)
{
  relieve_shortage (caches);
  shrink_together (caches);
}

/* Lets CACHE use BYTES more.  If all caches together have too much, the others forget their long
   files.  */
static bool
get_memory (struct file_caches *caches, struct file_cache *cache, size_t bytes)
{
  size_t most = budget_contents_bytes (), others = 0;

  if (bytes > most)
    return false;
  bytes = bytes < most - cache->contents_bytes ? cache->contents_bytes + bytes : most;
  for (const struct file_cache *other = caches->first; other != NULL; other = other->next)
    others += other != cache ? other->contents_bytes : 0;
  for (struct file_cache *other = caches->first; other != NULL && bytes + others > most;
       other = other->next)
    if (other != cache && other->contents_bytes > 0)
      {
        others -= other->contents_bytes;
        give_memory_back (other);
      }
  cache->contents_bytes = bytes;
  answers_limit (cache->answers, FILE_CACHE_BYTES + bytes);
  return true;
}

static size_t
room_bytes (uint64_t data_bytes)
{
  return sizeof (struct file_room) + pieces_of (data_bytes) + 2 * vm_page_size + data_bytes;
}

/* Makes a room that holds the byte AT of NOTE's file, in place of its old room.  NULL: the file is
   not promised, or there is no memory.  */
static struct file_room *
make_room (struct file_caches *caches, struct file_cache *cache, const struct proxy_note *note,
           uint64_t at)
{
  struct answers_question question
      = { note->view, note->node, room_question, sizeof room_question };
  struct file_room made = { .read_to = UINT64_MAX, .ahead_bytes = FILE_PIECE_BYTES }, *room;
  struct answers_begun begun;
  size_t bytes;

  if (!file_contents_length (cache, note, &made.length))
    return NULL;
  made.id = ++caches->last_room;
  made.end = made.length;
  if (made.length > FILE_PART_BYTES
      && room_bytes (made.length) > MIN (budget_contents_bytes (), budget_spare_bytes ()))
    {
      made.start = piece_start (MIN (at, made.length));
      made.end = read_end (made.start, FILE_PART_BYTES, made.length);
    }
  bytes = made.end - made.start;
  begun = answers_begin (cache->answers, bridge_now ());
  answers_forget (cache->answers, &question);
  if (!get_memory (caches, cache, room_bytes (bytes))
      || !answers_keep (cache->answers, &begun, NULL, &note->node, 1, &question,
                        &(struct answers_answer){ NULL, room_bytes (bytes), 0 }))
    return NULL;
  room = room_find (cache, note->view, note->node);
  if (room == NULL)
    {
      answers_forget (cache->answers, &question); /* the lease has just ended */
      return NULL;
    }
  *room = made;
  memset (room->has, false, pieces_of (bytes));
  /* Programs see the whole last page.  */
  memset (room_data (room) + bytes, 0, -bytes & (vm_page_size - 1));
  return room;
}

bool
room_has_place (const struct file_room *room, uint64_t from, uint64_t amount)
{
  return room != NULL && from >= room->start
         && (room->end == room->length || read_end (from, amount, room->length) <= room->end);
}

struct file_room *
room_for (struct file_caches *caches, struct file_cache *cache, const struct proxy_note *note,
          uint64_t from, uint64_t amount)
{
  struct file_room *room = room_find (cache, note->view, note->node);

  if (room == NULL || (!room_has_place (room, from, amount) && from == room->read_to))
    room = make_room (caches, cache, note, from);
  if (room_has_place (room, from, amount))
    return room;
  if (room != NULL)
    room->read_to = read_end (from, amount, room->length);
  return NULL;
}

uint64_t
room_first_missing (const struct file_room *room, uint64_t from, uint64_t end)
{
  while (from < end && room->has[(from - room->start) / FILE_PIECE_BYTES])
    from = piece_start (from) + FILE_PIECE_BYTES;
  return MIN (from, end);
}

/* Copies BYTES to TO, the start of a page.  The kernel moves whole pages without copying them.  */
static void
copy_pages (char *to, const char *from, size_t bytes)
{
  size_t moved = (uintptr_t)from % vm_page_size == 0 ? trunc_page (bytes) : 0;

  if (moved < FILE_PIECE_BYTES
      || vm_copy (mach_task_self (), (vm_address_t)from, moved, (vm_address_t)to) != KERN_SUCCESS)
    moved = 0;
  memcpy (to + moved, from + moved, bytes - moved);
}

void
room_fill (const struct file_caches *caches, struct file_room *room, uint64_t from,
           const char *data, size_t count)
{
  size_t bytes = count < room->end - from ? piece_start (count) : room->end - from;
  char *aligned
      = (uintptr_t)data % vm_page_size != 0 ? uncleared_allocate (caches->host_priv, bytes) : NULL;

  if (aligned != NULL) /* faster than the first write to the room's own pages */
    data = memcpy (aligned, data, bytes);
  copy_pages (room_data (room) + (from - room->start), data, bytes);
  if (aligned != NULL)
    vm_deallocate (mach_task_self (), (vm_address_t)aligned, bytes);
  memset (room->has + (from - room->start) / FILE_PIECE_BYTES, true, pieces_of (bytes));
}
