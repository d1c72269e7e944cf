/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/reservations.h"

#include "core/rights/limits.h"

struct reservation
{
  struct list node; /* in a list of its room */
  struct answer_room *room;
  struct port *reply; /* NULL: the reply right is no send-once right, so only time ends this */
  uint64_t bytes, lapses_at;
};

uint64_t
reservation_bytes (const struct rights *r, const struct message *m)
{
  uint64_t bytes = r->config.answer_bytes && m->ports[0] ? r->config.answer_bytes (&m->wire) : 0;

  if (bytes == 0)
    return 0;
  return bytes < ANSWER_BYTES_MIN              ? ANSWER_BYTES_MIN
         : bytes > r->config.message_bytes_max ? r->config.message_bytes_max
                                               : bytes;
}

static struct answer_room *
room_for (struct session *s, uint64_t bytes)
{
  return &s->rooms[bytes <= ANSWER_SHORT_BYTES    ? ROOM_SHORT
                   : bytes <= ANSWER_MEDIUM_BYTES ? ROOM_MEDIUM
                                                  : ROOM_LONG];
}

static void
forget (struct rights *r, struct reservation *reservation)
{
  reservation->room->bytes -= reservation->bytes;
  if (reservation->reply)
    reservation->reply->reservation = NULL;
  list_remove (&reservation->node);
  FREE (r, reservation);
}

/* A full room opens again only when it is half empty.  Otherwise each answer would wake all ports
   that wait.  */
static void
release (struct rights *r, struct reservation *reservation)
{
  struct answer_room *room = reservation->room;

  forget (r, reservation);
  if (room->full && room->bytes <= r->config.budget.reserved_bytes_max / 2)
    {
      room->full = false;
      port_wake_waiting (r);
    }
}

static void
lapse (struct rights *r, struct answer_room *room)
{
  LIST_EACH (reservation, &room->unanswered, struct reservation, node)
    {
      if (reservation->lapses_at > r->now)
        return;
      release (r, reservation);
    }
}

bool
reservation_admits (struct session *s, const struct message *m)
{
  return m->answer_bytes == 0 || !room_for (s, m->answer_bytes)->full;
}

bool
reservation_make (struct rights *r, const struct message *m)
{
  struct session *s = m->answer_bytes ? session_find (r, m->source) : NULL;
  if (!s)
    return true;
  struct reservation *reservation = NEW (r, struct reservation);
  if (!reservation)
    return false;
  struct answer_room *room = room_for (s, m->answer_bytes);
  struct port *reply = m->ports[0];

  lapse (r, room);
  reservation->room = room;
  reservation->bytes = m->answer_bytes;
  reservation->lapses_at = r->now + RESERVATION_US;
  if (reply->once && reply->state == STATE_PROXY && !reply->reservation)
    {
      reservation->reply = reply;
      reply->reservation = reservation;
    }
  list_append (&room->unanswered, &reservation->node);
  room->bytes += reservation->bytes;
  room->full |= room->bytes >= r->config.budget.reserved_bytes_max;
  return true;
}

void
reservation_answered (struct port *reply)
{
  struct reservation *reservation = reply->reservation;

  if (!reservation)
    return;
  list_remove (&reservation->node);
  list_append (&reservation->room->answered, &reservation->node);
}

void
reservation_end (struct rights *r, struct port *reply)
{
  if (reply->reservation)
    release (r, reply->reservation);
}

void
reservations_init (struct session *s)
{
  for (int i = 0; i < ROOMS; i++)
    {
      list_init (&s->rooms[i].unanswered);
      list_init (&s->rooms[i].answered);
    }
}

void
reservations_end (struct rights *r, struct session *s)
{
  for (int i = 0; i < ROOMS; i++)
    {
      LIST_EACH (reservation, &s->rooms[i].unanswered, struct reservation, node)
        forget (r, reservation);
      LIST_EACH (reservation, &s->rooms[i].answered, struct reservation, node)
        forget (r, reservation);
    }
}

void
reservations_tick (struct rights *r, struct session *s)
{
  for (int i = 0; i < ROOMS; i++)
    lapse (r, &s->rooms[i]);
}

uint64_t
reservations_deadline (const struct session *s)
{
  uint64_t at = RIGHTS_NEVER;

  for (int i = 0; i < ROOMS; i++)
    if (s->rooms[i].full && !list_empty (&s->rooms[i].unanswered))
      {
        const struct reservation *oldest
            = CONTAINER (s->rooms[i].unanswered.next, struct reservation, node);
        if (oldest->lapses_at < at)
          at = oldest->lapses_at;
      }
  return at;
}
