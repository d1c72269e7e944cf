/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/link/schedule.h"

#include "core/base/status.h"

static void
append (struct stream_list *list, struct out_stream *s)
{
  s->next = NULL;
  if (list->head)
    list->tail->next = s;
  else
    list->head = s;
  list->tail = s;
}

static struct out_stream *
remove_head (struct stream_list *list)
{
  struct out_stream *s = list->head;
  list->head = s->next;
  s->next = NULL;
  return s;
}

void
schedule_stream (struct sendqueue *q, struct out_stream *s)
{
  uint32_t total = s->head->total;
  dr_assert (s->head->number == 0);
  if (total <= LINK_SMALL_BYTES)
    append (&q->small, s);
  else if (schedule_is_giant (q, total))
    append (&q->giant_waiting, s);
  else
    append (&q->bulk_waiting, s);
}

static void
append_lost (struct sendqueue *q, struct out_stream *s)
{
  s->next_lost = NULL;
  if (q->lost_head)
    q->lost_tail->next_lost = s;
  else
    q->lost_head = s;
  q->lost_tail = s;
}

void
schedule_lost (struct sendqueue *q, struct fragment *f)
{
  struct out_stream *s = f->message->stream;

  if (!s->lost.head)
    append_lost (q, s);
  fragment_append (&s->lost, f);
}

static bool
window_open (const struct sendqueue *q)
{
  return !q->oldest || q->next_number - q->oldest->number < LINK_WINDOW_MESSAGES;
}

static bool
small_ready (const struct sendqueue *q)
{
  if (!q->small.head)
    return false;
  const struct out_message *m = q->small.head->head;
  return m->number != 0
         || (window_open (q) && q->small_held + sendqueue_charge (m->total) <= q->assembly_max / 4);
}

static bool
bulk_may_begin (const struct sendqueue *q)
{
  return q->bulk_waiting.head && q->bulk_active < LINK_BULK_ACTIVE_MAX && window_open (q)
         && (q->bulk_held + sendqueue_charge (q->bulk_waiting.head->head->total)
             <= q->assembly_max - q->assembly_max / 4);
}

static bool
giant_may_begin (const struct sendqueue *q)
{
  return q->giant_waiting.head && !q->giant_active && window_open (q);
}

static bool
bulk_ready (const struct sendqueue *q)
{
  return q->bulk.head || bulk_may_begin (q) || giant_may_begin (q);
}

bool
sendqueue_idle (const struct sendqueue *q)
{
  return !q->lost_head && !q->small.head && !q->bulk.head && !q->bulk_waiting.head
         && !q->giant_waiting.head;
}

bool
sendqueue_ready (const struct sendqueue *q)
{
  return q->lost_head || small_ready (q) || bulk_ready (q);
}

/* Gives the message its number.  From here on the receiver may hold it.  */
static void
begin (struct sendqueue *q, struct out_message *m)
{
  struct out_stream *s = m->stream;
  m->number = q->next_number++;
  if (s->last)
    {
      m->previous = s->last->number;
      m->waits = true;
      s->last->successor = m;
    }
  s->last = m;
  m->older = q->newest;
  m->newer = NULL;
  if (q->newest)
    q->newest->newer = m;
  else
    q->oldest = m;
  q->newest = m;
  if (schedule_is_giant (q, m->total))
    q->giant_active = true;
  else if (m->total <= LINK_SMALL_BYTES)
    q->small_held += sendqueue_charge (m->total);
  else
    q->bulk_held += sendqueue_charge (m->total);
}

static void
begin_bulk (struct sendqueue *q)
{
  while (bulk_may_begin (q))
    {
      struct out_stream *s = remove_head (&q->bulk_waiting);
      begin (q, s->head);
      q->bulk_active++;
      append (&q->bulk, s);
    }
  if (giant_may_begin (q))
    {
      struct out_stream *s = remove_head (&q->giant_waiting);
      begin (q, s->head);
      q->bulk_active++;
      append (&q->bulk, s);
    }
}

/* --- Frames ------------------------------------------------------------- */

static enum frame_kind
kind_of (const struct out_message *m, uint32_t offset, uint32_t bytes)
{
  if (offset != 0)
    return FRAME_MORE;
  return bytes == m->total ? FRAME_WHOLE : FRAME_FIRST;
}

/* Decides how many of the LEFT bytes at OFFSET go into ROOM: all, or a part.  False: begin a new
   datagram instead.  */
static bool
fits (const struct out_message *m, uint32_t offset, uint32_t left, size_t room, bool empty,
      uint32_t *bytes)
{
  size_t head = frame_head_bytes (kind_of (m, offset, left));
  *bytes = left;
  if (head + left <= room && left <= UINT16_MAX)
    return true;
  head = frame_head_bytes (offset ? FRAME_MORE : FRAME_FIRST);
  if ((!empty && room < LINK_SPLIT_ROOM_BYTES) || room <= head)
    return false;
  *bytes = room - head > UINT16_MAX ? UINT16_MAX : (uint32_t)(room - head);
  dr_assert (*bytes < left);
  return true;
}

static struct fragment *
describe (struct fragment *f, struct frame *frame)
{
  const struct out_message *m = f->message;
  frame->kind = kind_of (m, f->offset, f->bytes);
  frame->number = m->number;
  frame->stream = m->stream->id;
  frame->previous = m->previous;
  frame->total = m->total;
  frame->offset = f->offset;
  frame->bytes = f->bytes;
  frame->data = NULL;
  return f;
}

static struct fragment *
new_fragment (struct sendqueue *q, struct out_message *m, uint32_t offset, uint32_t bytes)
{
  struct fragment *f = sendqueue_fragment (q);
  if (!f)
    {
      q->starved = true;
      return NULL;
    }
  *f = (struct fragment){ NULL, m, offset, bytes };
  return f;
}

/* Takes a lost fragment, or a part of it.  The streams with losses take turns.  */
static struct fragment *
take_lost (struct sendqueue *q, size_t room, bool empty, struct frame *frame)
{
  struct out_stream *s = q->lost_head;
  struct fragment *whole = s->lost.head, *f;
  struct out_message *m = whole->message;
  uint32_t bytes;

  if (!fits (m, whole->offset, whole->bytes, room, empty, &bytes))
    return NULL;
  if (bytes == whole->bytes)
    f = fragment_pop (&s->lost);
  else if ((f = new_fragment (q, m, whole->offset, bytes)))
    {
      whole->offset += bytes;
      whole->bytes -= bytes;
    }
  else
    return NULL;
  q->lost_head = s->next_lost;
  if (s->lost.head)
    append_lost (q, s);
  q->resent = true;
  return describe (f, frame);
}

/* Takes the next part of the first message of the list's first stream.  */
static struct fragment *
take_next (struct sendqueue *q, struct stream_list *list, size_t room, bool empty,
           struct frame *frame)
{
  struct out_stream *s = list->head;
  struct out_message *m = s->head;
  uint32_t bytes;

  if (!fits (m, m->sent, m->total - m->sent, room, empty, &bytes))
    return NULL;
  q->resent = false; /* also without memory: a lost fragment needs none */
  struct fragment *f = new_fragment (q, m, m->sent, bytes);
  if (!f)
    return NULL;
  if (m->number == 0)
    begin (q, m);
  q->partly_sent += (m->sent + bytes < m->total) - (m->sent > 0);
  m->sent += bytes;
  q->bytes_sent += bytes;
  describe (f, frame);
  if (m->sent == m->total)
    {
      s->head = m->next;
      m->next = NULL;
      remove_head (list);
      if (list == &q->bulk)
        q->bulk_active--;
      if (s->head)
        schedule_stream (q, s);
    }
  else if (list == &q->bulk)
    append (list, remove_head (list));
  return f;
}

/* The first stream of LIST gives its turn to the oldest message of the same length.  Otherwise the
   answers to a series of equal reads all end together, and the reader idles until then.  Messages
   of other lengths keep their turns.  */
static void
prefer_oldest_alike (struct stream_list *list)
{
  struct out_stream *first = list->head, **link = &list->head, *oldest, *after;

  for (struct out_stream **each = &first->next; *each; each = &(*each)->next)
    if ((*each)->head->total == first->head->total && (*each)->head->number < (*link)->head->number)
      link = each;
  oldest = *link;
  *link = first;
  list->head = oldest;
  after = first->next;
  first->next = oldest->next;
  oldest->next = after;
  if (list->tail == oldest)
    list->tail = first;
}

/* Returns the list whose first stream has the turn to send something new.  NULL: none can.  */
static struct stream_list *
list_in_turn (struct sendqueue *q)
{
  bool bulk = bulk_ready (q);

  if (small_ready (q) && (!bulk || q->small_bytes < LINK_SMALL_TURN_BYTES))
    return &q->small;
  if (!bulk)
    return NULL;
  begin_bulk (q);
  prefer_oldest_alike (&q->bulk);
  return &q->bulk;
}

/* Returns whether the first stream of LIST gives its turn to a lost fragment.  A small message that
   has begun keeps its turn: the next one may need its room at the receiver.  */
static bool
yields_to_losses (const struct sendqueue *q, const struct stream_list *list)
{
  const struct out_stream *s = list->head;
  return s->lost.head && (list == &q->bulk || s->head->number == 0);
}

/* Lost fragments and new ones alternate.  A line that suddenly becomes slow loses a whole window,
   and sending all that again can take half a minute.  */
struct fragment *
sendqueue_take (struct sendqueue *q, size_t room, bool empty, struct frame *frame)
{
  struct stream_list *list = q->lost_head && !q->resent ? NULL : list_in_turn (q);
  struct fragment *f;

  q->starved = false;
  if (!list)
    return q->lost_head ? take_lost (q, room, empty, frame) : NULL;
  if (!yields_to_losses (q, list))
    f = take_next (q, list, room, empty, frame);
  else if ((f = take_lost (q, room, empty, frame)))
    append (list, remove_head (list));
  if (f)
    q->small_bytes = list == &q->small ? q->small_bytes + f->bytes + FRAME_WHOLE_BYTES : 0;
  return f;
}
