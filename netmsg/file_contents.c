/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Contents of files that other machines serve.

   A short file fits into the answer to a read.  A longer file gets a room in memory, whose pages
   the kernel shows to readers.  The lookup that opens a file brings its contents, up to
   PROMISE_CONTENTS_BYTES.  Other rooms are filled piece by piece as programs read.  When a program
   reads on from where it has stopped, the next pieces are fetched before it asks.  A room holds the
   whole file, if that fits into the memory.  Otherwise it holds a part, and moves on with the
   reader.

   Contents are kept while the server promises the file (core/cache/answers.h).  So the length of
   a file does not change while it has a room.  */
#include "file_cache.h"

#include "file_rooms.h"
#include "hurd_numbers.h"
#include "mach/dead_port.h"
#include "service.h"

#include <mach/notify.h>
#include <string.h>
#include <sys/param.h>

/* The questions under which the cache keeps contents.  file_rooms.c has one more.  */
static const int short_question[] = { IO_READ };
static const int length_question[] = { IO_READ, 2 };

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
  const struct file_room *room = room_find (cache, view, node);

  return room != NULL ? room_first_missing (room, room->start, room->end) == room->end
                      : find_short (cache, view, node, &(struct answers_answer){});
}

void
file_contents_keep (struct file_caches *caches, struct file_cache *cache,
                    const struct answers_begun *begun, const struct lookup_reply *reply)
{
  const struct proxy_note file
      = { .view = reply->view, .node = reply->nodes[reply->node_count - 1] };
  uint64_t length = reply->whole ? reply->contents_length : reply->file_bytes;
  struct answers_question question
      = { file.view, file.node, length_question, sizeof length_question };
  struct answers_answer answer = { &length, sizeof length, 0 };
  bool is_short = reply->whole && length <= FILE_READ_BYTES_INLINE;
  struct file_room *room;

  if (is_short)
    {
      question.bytes = short_question;
      question.length = sizeof short_question;
      answer = (struct answers_answer){ reply->contents, length, 0 };
    }
  if ((is_short || length > 0)
      && answers_keep (cache->answers, begun, &reply->promise, &file.node, 1, &question, &answer)
      && reply->whole && !is_short && (room = room_for (caches, cache, &file, 0, length)) != NULL)
    room_fill (caches, room, 0, reply->contents, length);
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
   answer later.  False: file_cache_pending has failed, and READ's asker still waits.  */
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
  pending->room = room != NULL ? room->id : 0;
  pending->from = from;
  pending->bytes = bytes;
  pending->reply = reply;
  if (cache != NULL)
    file_cache_accessed (cache, read->view, read->node);
  pending->next_fetch = caches->fetches;
  caches->fetches = pending;
  ask (caches, pending, reply, (int64_t)from, bytes);
  return true;
}

/* Fetches what ROOM lacks between FROM and END, and some more.  */
static bool
fetch_pieces (struct file_caches *caches, struct file_cache *cache, const struct pending *read,
              const struct file_room *room, uint64_t from, uint64_t end)
{
  uint64_t start = piece_start (room_first_missing (room, from, end));

  end = room->length <= FILE_FETCH_WHOLE_BYTES
            ? room->end
            : MIN (pieces_of (end) * FILE_PIECE_BYTES, room->end);
  return fetch (caches, cache, read, room, start, MIN (end - start, FILE_FETCH_BYTES_MAX));
}

/* Returns the fetch that brings the byte AT of ROOM, or NULL.  */
static struct pending *
fetch_at (const struct file_caches *caches, const struct file_room *room, uint64_t at)
{
  struct pending *pending = caches->fetches;

  while (pending != NULL && (pending->room != room->id || at - pending->from >= pending->bytes))
    pending = pending->next_fetch;
  return pending;
}

/* Returns whether MORE fetches ahead may begin.  A server ends the session of a machine for which
   too many answers wait.  */
static bool
may_fetch_ahead (const struct file_caches *caches, const struct file_cache *cache, unsigned more)
{
  unsigned count = 0;

  for (const struct pending *each = caches->fetches; each != NULL; each = each->next_fetch)
    count += each->cache == cache->number;
  return count + more <= FILE_FETCHES_AHEAD_MAX;
}

/* Fetches ahead the pieces that ROOM lacks soon after AT, and that are not under way.  Several
   short fetches keep both machines busy: one of them arrives while the server reads the next.  */
static void
fetch_ahead (struct file_caches *caches, struct file_cache *cache, const struct pending *read,
             const struct file_room *room, uint64_t at)
{
  uint64_t most = MIN (at + room->ahead_bytes, room->end), id = room->id;
  struct pending next = *read;

  if (!may_fetch_ahead (caches, cache, FILE_FETCHES_TOGETHER))
    return;
  next.asker.reply = MACH_PORT_NULL;
  while (room != NULL && room->id == id && may_fetch_ahead (caches, cache, 1)
         && (at = room_first_missing (room, at, most)) < most)
    {
      const struct pending *ahead = fetch_at (caches, room, at);
      uint64_t end
          = ahead != NULL ? ahead->from + ahead->bytes : piece_start (at) + FILE_FETCH_AHEAD_BYTES;

      if (ahead == NULL)
        {
          fetch_pieces (caches, cache, &next, room, at, end);
          room = room_find (cache, read->view, read->node); /* the bridge may have been left */
        }
      at = end;
    }
}

/* A program has read from FROM to END.  If it reads on, what comes next will be here.  */
static void
read_ahead (struct file_caches *caches, struct file_cache *cache, const struct pending *read,
            struct file_room *room, uint64_t from, uint64_t end)
{
  bool goes_on = from == room->read_to || (from == 0 && end >= FILE_FETCH_AHEAD_BYTES);

  room->read_to = end;
  room->ahead_bytes
      = goes_on ? MIN (room->ahead_bytes + FILE_AHEAD_FACTOR * (end - from), FILE_AHEAD_BYTES_MAX)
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

  if (room_first_missing (room, from, end) < end)
    return false;
  answer_part (note, read, room->start, room_data (room), room->end - room->start, true);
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
  struct pending *ahead;

  from = room_first_missing (room, from, end);
  ahead = fetch_at (caches, room, from);
  if (ahead == NULL || MACH_PORT_VALID (ahead->asker.reply))
    return fetch_pieces (caches, cache, read, room, from, end);
  ahead->asker = read->asker;
  ahead->proxy = read->proxy;
  ahead->file = read->file;
  ahead->offset = read->offset;
  ahead->amount = read->amount;
  fetch_ahead (caches, cache, read, room, ahead->from + ahead->bytes);
  return true;
}

/* Asks the server for the bytes of READ.  ROOM may be NULL.  False: fetch has failed, and READ's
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
   has sent, unless file_contents_arrive has taken them.  */
static void
answer_waiting (struct file_caches *caches, struct file_cache *cache, struct proxy_note *note,
                const struct pending *pending, struct file_room *room, const char *data,
                size_t count, bool out_of_line)
{
  uint64_t from = start_of (note, pending);

  if (!room_has_place (room, from, pending->amount))
    room = NULL;
  if (room != NULL && answer_from_room (caches, cache, note, pending, room))
    return;
  if (pending->reply != MACH_PORT_NULL && from >= pending->from && from - pending->from <= count
      && (count < pending->bytes || from + pending->amount <= pending->from + count))
    {
      answer_part (note, pending, pending->from, data, count, out_of_line);
      return;
    }
  if (!answer_later (caches, cache, note, pending, room))
    answer_error (&pending->asker, WIRE_ENOMEM);
}

static void
forget_fetch (struct file_caches *caches, const struct pending *pending)
{
  struct pending **link = &caches->fetches;

  while (*link != NULL && *link != pending)
    link = &(*link)->next_fetch;
  if (*link != NULL)
    *link = pending->next_fetch;
}

/* Returns the fetch whose answer comes through REPLY, or NULL.  A name is used again when its right
   has gone, so the kernel must confirm that the fetch's right is still unused.  */
static struct pending *
fetch_of (const struct file_caches *caches, mach_port_t reply)
{
  mach_port_status_t status;

  for (struct pending *each = caches->fetches; each != NULL; each = each->next_fetch)
    if (each->reply == reply
        && mach_port_get_receive_status (mach_task_self (), each->port, &status) == KERN_SUCCESS
        && status.mps_sorights == 1 && status.mps_msgcount == 0)
      return each;
  return NULL;
}

bool
file_contents_arrive (struct service *service, const struct rights_key *sender, mach_port_t reply,
                      const struct wire_message *message)
{
  struct file_caches *caches = service->file_caches;
  const struct dr_slice *data = &message->regions[0];
  struct pending *pending = message->id == IO_READ + REPLY_OFFSET ? fetch_of (caches, reply) : NULL;
  struct file_cache *cache = pending != NULL ? file_cache_find (caches, pending->cache) : NULL;
  struct file_room *room;

  /* A hostile server can pass our right on, and REPLY may then name another right.  So only the
     cache's own server is heard: it can spoil only its own files.  An error has no memory.  */
  if (cache == NULL || !file_cache_is_of (cache, sender) || data->bytes != pending->bytes)
    return false;
  room = room_find (cache, pending->view, pending->node);
  if (room == NULL || room->id != pending->room)
    return false;
  room_fill (caches, room, pending->from, (const char *)dr_slice_data (data), data->bytes);
  pending->reply = MACH_PORT_NULL;
  return true;
}

void
file_contents_finish (struct file_caches *caches, struct file_cache *cache,
                      const struct pending *pending, mach_msg_header_t *message, bool resident)
{
  struct file_room *room = room_of_fetch (cache, pending);
  uint32_t proxy;
  struct proxy_note *note = bridge_note (caches->service->bridge, pending->file, &proxy);
  const struct asker *asker = &pending->asker;
  const char *data = NULL;
  size_t count = 0;
  bool stored = pending->reply == MACH_PORT_NULL;
  bool lost = !stored && message->msgh_id == MACH_NOTIFY_SEND_ONCE; /* the server has gone */
  int error = stored ? 0 : lost || !resident ? WIRE_EIO : read_data (message, &data, &count);

  forget_fetch (caches, pending);
  if (error == 0 && !stored && room != NULL)
    room_fill (caches, room, pending->from, data, count);
  if (room != NULL) /* on a slow line, a fetch can outlast the lease */
    room = room_find (cache, pending->view, pending->node);
  if (note != NULL && proxy != pending->proxy)
    note = NULL; /* no program has the file any more */
  if (note != NULL && MACH_PORT_VALID (asker->reply))
    note->fetches--;
  if (!MACH_PORT_VALID (asker->reply))
    {
      /* The program may still wait for an earlier fetch.  The server must not idle meanwhile.  */
      if (stored && room != NULL && note != NULL && note->since != 0
          && room->ahead_bytes > FILE_PIECE_BYTES)
        fetch_ahead (caches, cache, pending, room, MAX (room->read_to, room->start));
    }
  /* Dropping the reply right tells the program that the server is lost.  A dead program must not
     move the position, which others may have set since.  */
  else if (lost || port_is_dead (asker->reply))
    mach_port_deallocate (mach_task_self (), asker->reply);
  else if (error != 0 || note == NULL)
    answer_error (asker, error != 0 ? error : WIRE_EIO);
  else if (pending->offset != -1 || note->since != 0)
    answer_waiting (caches, cache, note, pending, room, data, count,
                    (uintptr_t)data - (uintptr_t)message > message->msgh_size);
  else if (note->is_seeking)
    answer_error (asker, WIRE_EINTR); /* the program reads again, behind that seek */
  else
    ask (caches, pending, asker->reply, -1, pending->amount); /* the server has the position now */
  mach_msg_destroy (message);
}
