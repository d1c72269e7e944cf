/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Contents of files that other machines serve.

   The contents of a short file come with the lookup that opens it.  A longer file gets a room in
   memory, which is filled piece by piece as programs read.  When a program reads on from where it
   has stopped, the next pieces are fetched before it asks.  A room holds the whole file, if that
   fits into the memory.  Otherwise it holds a part, and moves on with the reader.

   Contents are kept while the server promises the file (core/cache/answers.h).  So the length of
   a file does not change while it has a room.  */
#include "file_cache.h"

#include "budget.h"
#include "file_cache_internal.h"
#include "hurd_numbers.h"
#include "service.h"

#include <mach/notify.h>
#include <string.h>
#include <sys/param.h>

/* All places are offsets in the file.  */
struct file_room
{
  uint64_t order;      /* no other room of this program has it */
  uint64_t length;     /* of the file */
  uint64_t start, end; /* of the part that the room holds; a piece begins at START */
  uint64_t read_to;    /* where the last read ended */
  uint32_t ahead_bytes;
  uint8_t has[]; /* for each piece; then, at the next page, the data */
};

/* The questions under which the cache keeps contents.  The room's has a length that is a multiple
   of 8, so the room has the alignment of its fields.  */
static const int short_question[] = { IO_READ };
static const int room_question[] = { IO_READ, 1 };
static const int length_question[] = { IO_READ, 2 };

static uint64_t
pieces_of (uint64_t bytes)
{
  return bytes / FILE_PIECE_BYTES + (bytes % FILE_PIECE_BYTES != 0);
}

static uint64_t
piece_start (uint64_t at)
{
  return at - at % FILE_PIECE_BYTES;
}

/* Returns where a read of AMOUNT bytes at FROM ends, in a file of LENGTH bytes.  */
static uint64_t
read_end (uint64_t from, uint64_t amount, uint64_t length)
{
  return from < length ? from + MIN (amount, length - from) : from;
}

static char *
data_of (struct file_room *room)
{
  return (char *)round_page ((uintptr_t)(room->has + pieces_of (room->end - room->start)));
}

/* --- Short files --------------------------------------------------------------------- */

static bool
find_short (struct file_cache *cache, uint64_t view, uint64_t node, struct answers_answer *contents)
{
  struct answers_question question = { view, node, short_question, sizeof short_question };

  return file_cache_knows (cache, &question, contents);
}

bool
file_contents_known (struct file_cache *cache, uint64_t view, uint64_t node)
{
  return find_short (cache, view, node, &(struct answers_answer){ 0 });
}

void
file_contents_keep (struct file_cache *cache, const struct answers_begun *begun,
                    const struct lookup_reply *reply)
{
  uint64_t node = reply->nodes[reply->node_count - 1];
  struct answers_question question = { reply->view, node, short_question, sizeof short_question };
  struct answers_answer answer = { reply->contents, reply->contents_length, 0 };

  if (!reply->whole)
    {
      question.bytes = length_question;
      question.length = sizeof length_question;
      answer = (struct answers_answer){ &reply->file_bytes, sizeof reply->file_bytes, 0 };
    }
  if (reply->whole || reply->file_bytes > 0)
    answers_keep (cache->answers, begun, &reply->promise, &node, 1, &question, &answer);
}

/* --- Rooms --------------------------------------------------------------------------- */

static struct file_room *
find_room (struct file_cache *cache, uint64_t view, uint64_t node)
{
  struct answers_question question = { view, node, room_question, sizeof room_question };
  struct answers_answer answer;

  if (!file_cache_knows (cache, &question, &answer))
    return NULL;
  return (struct file_room *)(uintptr_t)answer.bytes;
}

static void
give_memory_back (struct file_cache *cache)
{
  cache->contents_bytes = 0;
  answers_limit (cache->answers, FILE_CACHE_BYTES);
  file_cache_release (cache);
}

void
file_contents_yield (struct file_caches *caches)
{
  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    if (cache->contents_bytes > 0 && budget_spare_bytes () == 0)
      give_memory_back (cache);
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

bool
file_contents_length (struct file_cache *cache, const struct proxy_note *note, uint64_t *length)
{
  struct answers_question question
      = { note->view, note->node, length_question, sizeof length_question };
  struct answers_answer answer;

  if (find_short (cache, note->view, note->node, &answer))
    *length = answer.length;
  else if (file_cache_knows (cache, &question, &answer))
    memcpy (length, answer.bytes, sizeof *length);
  else
    return false;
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
  made.order = ++caches->last_room;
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
  room = find_room (cache, note->view, note->node);
  if (room == NULL)
    {
      answers_forget (cache->answers, &question); /* the lease has just ended */
      return NULL;
    }
  *room = made;
  memset (room->has, false, pieces_of (bytes));
  /* Programs see the whole last page.  */
  memset (data_of (room) + bytes, 0, -bytes & (vm_page_size - 1));
  return room;
}

/* Tells whether ROOM, which may be NULL, has the place for a read of AMOUNT bytes at FROM.  */
static bool
has_place (const struct file_room *room, uint64_t from, uint64_t amount)
{
  return room != NULL && from >= room->start
         && (room->end == room->length || read_end (from, amount, room->length) <= room->end);
}

/* Returns the room for a read of AMOUNT bytes at FROM, or NULL.  A room moves only for a program
   that reads in order.  */
static struct file_room *
room_for (struct file_caches *caches, struct file_cache *cache, const struct proxy_note *note,
          uint64_t from, uint64_t amount)
{
  struct file_room *room = find_room (cache, note->view, note->node);

  if (room == NULL || (!has_place (room, from, amount) && from == room->read_to))
    room = make_room (caches, cache, note, from);
  if (has_place (room, from, amount))
    return room;
  if (room != NULL)
    room->read_to = read_end (from, amount, room->length);
  return NULL;
}

/* Returns the first byte from FROM on that is in a missing piece, at most END.  */
static uint64_t
first_missing (const struct file_room *room, uint64_t from, uint64_t end)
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

/* Stores the COUNT bytes at DATA.  They are at FROM in the file, where a piece begins.  Only whole
   pieces are kept.  */
static void
fill (struct file_room *room, uint64_t from, const char *data, size_t count)
{
  size_t bytes = count < room->end - from ? piece_start (count) : room->end - from;

  copy_pages (data_of (room) + (from - room->start), data, bytes);
  memset (room->has + (from - room->start) / FILE_PIECE_BYTES, true, pieces_of (bytes));
}

/* --- Questions to the server ----------------------------------------------------------- */

static void
ask (struct file_caches *caches, const struct pending *pending, mach_port_t reply, int64_t offset,
     uint64_t amount)
{
  struct read_request request
      = { .offset = number_item ((uint64_t)offset), .amount = number_item (amount) };

  file_cache_ask (caches, pending->proxy, pending->file, reply, &request.header, IO_READ,
                  sizeof request, false);
}

/* Fetches BYTES of READ's file from FROM on.  ROOM may be NULL.  If READ has an asker, that gets an
   answer later.  False: there is no memory, and READ's asker still waits.  */
static bool
fetch (struct file_caches *caches, struct file_cache *cache, const struct pending *read,
       const struct file_room *room, uint64_t from, uint64_t bytes)
{
  mach_port_t reply;
  struct pending *pending = file_cache_pending (caches, cache, PENDING_CONTENTS, &reply);

  if (pending == NULL)
    return false;
  pending->asker = read->asker;
  pending->proxy = read->proxy;
  pending->file = read->file;
  pending->view = read->view;
  pending->node = read->node;
  pending->offset = read->offset;
  pending->amount = read->amount;
  pending->room = room != NULL ? room->order : 0;
  pending->from = from;
  pending->bytes = bytes;
  pending->next_ahead = NULL;
  if (cache != NULL)
    file_cache_accessed (cache, read->view, read->node);
  if (!MACH_PORT_VALID (read->asker.reply))
    {
      pending->next_ahead = caches->ahead;
      caches->ahead = pending;
    }
  ask (caches, pending, reply, (int64_t)from, bytes);
  return true;
}

/* Fetches what ROOM lacks between FROM and END, and some more.  */
static bool
fetch_pieces (struct file_caches *caches, struct file_cache *cache, const struct pending *read,
              const struct file_room *room, uint64_t from, uint64_t end)
{
  uint64_t start = piece_start (first_missing (room, from, end));

  end = room->length <= FILE_FETCH_WHOLE_BYTES
            ? room->end
            : MIN (pieces_of (end) * FILE_PIECE_BYTES, room->end);
  return fetch (caches, cache, read, room, start, MIN (end - start, FILE_FETCH_BYTES_MAX));
}

/* Returns the fetch that brings the byte AT of ROOM, if no program waits for it yet; or NULL.  */
static struct pending *
ahead_of (const struct file_caches *caches, const struct file_room *room, uint64_t at)
{
  struct pending *pending = caches->ahead;

  while (pending != NULL && (pending->room != room->order || at - pending->from >= pending->bytes))
    pending = pending->next_ahead;
  return pending;
}

/* Fetches ahead the pieces that ROOM lacks soon after AT, and that are not under way.  Several
   short fetches keep both machines busy: one of them arrives while the server reads the next.  */
static void
fetch_ahead (struct file_caches *caches, struct file_cache *cache, const struct pending *read,
             const struct file_room *room, uint64_t at)
{
  uint64_t most = MIN (at + room->ahead_bytes, room->end), order = room->order;
  struct pending next = *read;

  next.asker.reply = MACH_PORT_NULL;
  while (room != NULL && room->order == order && (at = first_missing (room, at, most)) < most)
    {
      const struct pending *ahead = ahead_of (caches, room, at);
      uint64_t end
          = ahead != NULL ? ahead->from + ahead->bytes : piece_start (at) + FILE_FETCH_AHEAD_BYTES;

      if (ahead == NULL)
        {
          fetch_pieces (caches, cache, &next, room, at, end);
          room = find_room (cache, read->view, read->node); /* the bridge may have been left */
        }
      at = end;
    }
}

/* A program has read from FROM to END.  If it reads on, what comes next will be here.  */
static void
read_ahead (struct file_caches *caches, struct file_cache *cache, const struct pending *read,
            struct file_room *room, uint64_t from, uint64_t end)
{
  bool goes_on = from == room->read_to;

  room->read_to = end;
  room->ahead_bytes = goes_on ? MIN (2 * MAX (room->ahead_bytes, end - from), FILE_AHEAD_BYTES_MAX)
                              : FILE_PIECE_BYTES;
  if (goes_on)
    fetch_ahead (caches, cache, read, room, end);
  file_cache_renew (caches, cache, read); /* ROOM may be gone now */
}

/* --- Reads ----------------------------------------------------------------------------- */

static uint64_t
start_of (const struct proxy_note *note, const struct pending *read)
{
  return read->offset == -1 ? (uint64_t)note->position : (uint64_t)read->offset;
}

/* Sends the part of the COUNT bytes at DATA that READ wants.  They are at BEGIN in the file.
   SHARED: the kernel may show the receiver the same memory.  */
static void
answer_part (struct proxy_note *note, const struct pending *read, uint64_t begin, const char *data,
             size_t count, bool shared)
{
  uint64_t skip = start_of (note, read) - begin, left = skip < count ? count - skip : 0;

  if (left > read->amount)
    left = read->amount;
  if (answer_read (&read->asker, data + (left > 0 ? skip : 0), left, shared) && read->offset == -1)
    note->position += left;
}

/* Answers READ from ROOM.  False: pieces are missing.  */
static bool
answer_from_room (struct file_caches *caches, struct file_cache *cache, struct proxy_note *note,
                  const struct pending *read, struct file_room *room)
{
  uint64_t from = start_of (note, read), end = read_end (from, read->amount, room->length);

  if (first_missing (room, from, end) < end)
    return false;
  answer_part (note, read, room->start, data_of (room), room->end - room->start, true);
  if (end > from)
    read_ahead (caches, cache, read, room, from, end);
  return true;
}

/* Has READ answered when more pieces are here.  */
static bool
wait_for_pieces (struct file_caches *caches, struct file_cache *cache,
                 const struct proxy_note *note, const struct pending *read,
                 const struct file_room *room)
{
  uint64_t from = start_of (note, read), end = read_end (from, read->amount, room->length);
  struct pending *ahead, **link = &caches->ahead;

  from = first_missing (room, from, end);
  ahead = ahead_of (caches, room, from);
  if (ahead == NULL)
    return fetch_pieces (caches, cache, read, room, from, end);
  while (*link != ahead)
    link = &(*link)->next_ahead;
  *link = ahead->next_ahead;
  ahead->asker = read->asker;
  ahead->proxy = read->proxy;
  ahead->file = read->file;
  ahead->offset = read->offset;
  ahead->amount = read->amount;
  fetch_ahead (caches, cache, read, room, ahead->from + ahead->bytes);
  return true;
}

/* Asks the server for the bytes of READ.  ROOM may be NULL.  False: there is no memory, and READ's
   asker still waits.  */
static bool
answer_later (struct file_caches *caches, struct file_cache *cache, struct proxy_note *note,
              const struct pending *read, const struct file_room *room)
{
  note->fetches++;
  if (room != NULL ? wait_for_pieces (caches, cache, note, read, room)
                   : fetch (caches, cache, read, NULL, start_of (note, read), read->amount))
    return true;
  note->fetches--;
  return false;
}

bool
file_contents_read (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
                    struct proxy_note *note, mach_msg_header_t *message)
{
  const struct read_request *request = (const struct read_request *)message;
  struct pending read = { .proxy = proxy,
                          .file = message->msgh_local_port,
                          .view = note->view,
                          .node = note->node,
                          .offset = (int64_t)request->offset.number,
                          .amount = request->amount.number,
                          .asker = { message->msgh_remote_port,
                                     MACH_MSGH_BITS_REMOTE (message->msgh_bits), IO_READ } };
  struct answers_answer contents;
  struct file_room *room;

  if (find_short (cache, note->view, note->node, &contents))
    answer_part (note, &read, 0, contents.bytes, contents.length, false);
  else if ((room = room_for (caches, cache, note, start_of (note, &read), read.amount)) != NULL)
    {
      if (!answer_from_room (caches, cache, note, &read, room)
          && !answer_later (caches, cache, note, &read, room))
        return false;
    }
  /* A long file may get its promise back while the program reads.  So the position stays here.  */
  else if (note->is_long && cache != NULL && cache->holder != 0
           && answer_later (caches, cache, note, &read, NULL))
    file_cache_renew (caches, cache, &read);
  else
    return false;
  message->msgh_remote_port = MACH_PORT_NULL;
  return true;
}

/* Answers the program of PENDING, whose file is NOTE's.  DATA has the COUNT bytes that the server
   has sent.  */
static void
answer_waiting (struct file_caches *caches, struct file_cache *cache, struct proxy_note *note,
                const struct pending *pending, struct file_room *room, const char *data,
                size_t count, bool out_of_line)
{
  uint64_t from = start_of (note, pending);

  if (!has_place (room, from, pending->amount))
    room = NULL;
  if (room != NULL && answer_from_room (caches, cache, note, pending, room))
    return;
  if (from >= pending->from && from - pending->from <= count
      && (count < pending->bytes || from + pending->amount <= pending->from + count))
    {
      answer_part (note, pending, pending->from, data, count, out_of_line);
      return;
    }
  if (!answer_later (caches, cache, note, pending, room))
    answer_error (&pending->asker, WIRE_ENOMEM);
}

static void
forget_ahead (struct file_caches *caches, const struct pending *pending)
{
  struct pending **link = &caches->ahead;

  while (*link != NULL && *link != pending)
    link = &(*link)->next_ahead;
  if (*link != NULL)
    *link = pending->next_ahead;
}

void
file_contents_finish (struct file_caches *caches, struct file_cache *cache,
                      const struct pending *pending, mach_msg_header_t *message, bool resident)
{
  struct file_room *room = find_room (cache, pending->view, pending->node);
  uint32_t proxy;
  struct proxy_note *note = bridge_note (caches->service->bridge, pending->file, &proxy);
  const struct asker *asker = &pending->asker;
  const char *data = NULL;
  size_t count = 0;
  bool lost = message->msgh_id == MACH_NOTIFY_SEND_ONCE; /* the server has gone */
  int error = lost || !resident ? WIRE_EIO : read_data (message, &data, &count);

  forget_ahead (caches, pending);
  if (room != NULL && room->order != pending->room)
    room = NULL; /* the file has changed since */
  if (error == 0 && room != NULL)
    fill (room, pending->from, data, count);
  if (note != NULL && proxy != pending->proxy)
    note = NULL; /* no program has the file any more */
  if (note != NULL && MACH_PORT_VALID (asker->reply))
    note->fetches--;
  if (!MACH_PORT_VALID (asker->reply))
    ;
  else if (lost)
    mach_port_deallocate (mach_task_self (),
                          asker->reply); /* the program hears it in the same way */
  else if (error != 0 || note == NULL)
    answer_error (asker, error != 0 ? error : WIRE_EIO);
  else if (pending->offset != -1 || note->since != 0)
    answer_waiting (caches, cache, note, pending, room, data, count,
                    (uintptr_t)data - (uintptr_t)message > message->msgh_size);
  else if (asker->disposition == MACH_MSG_TYPE_PORT_SEND_ONCE)
    ask (caches, pending, asker->reply, -1, pending->amount); /* the server has the position now */
  else
    answer_error (asker, WIRE_EIO);
  mach_msg_destroy (message);
}
