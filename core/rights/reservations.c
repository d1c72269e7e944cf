/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/reservations.h"

#include "core/rights/limits.h"

struct reservation
{
  struct list node; /* in a list of its reserve */
  struct reserve *reserve;
  struct port *reply; /* NULL: there is no send-once reply right, so only time ends this */
  uint64_t bytes, lapses_at;
};
_Static_assert (sizeof (struct reservation) <= RIGHTS_PENDING_BYTES, "a reserved answer");

/* A request without a reply port counts too, because its server makes the answer all the same.  */
uint64_t
reservation_bytes (const struct rights *r, const struct message *m)
{
  uint64_t bytes = r->config.answer_bytes ? r->config.answer_bytes (&m->wire) : 0;

  if (bytes == 0)
    return 0;
  return bytes < ANSWER_BYTES_MIN              ? ANSWER_BYTES_MIN
         : bytes > r->config.message_bytes_max ? r->config.message_bytes_max
                                               : bytes;
}

static struct reserve *
reserve_for (struct session *s, uint64_t bytes)
{
  return &s->reserves[bytes <= ANSWER_SHORT_BYTES    ? RESERVE_SHORT
                      : bytes <= ANSWER_MEDIUM_BYTES ? RESERVE_MEDIUM
                                                     : RESERVE_LONG];
}

static void
forget (struct rights *r, struct reservation *reservation)
{
  reservation->reserve->bytes -= reservation->bytes;
  if (reservation->reply)
    reservation->reply->reservation = NULL;
  list_remove (&reservation->node);
  FREE (r, reservation);
}

/* A full reserve opens again only when it is half empty.  Otherwise each answer would wake all
   ports that wait.  */
static void
release (struct rights *r, struct reservation *reservation)
{
  struct reserve *reserve = reservation->reserve;

  forget (r, reservation);
  if (reserve->full && reserve->bytes <= r->config.budget.reserved_bytes_max / 2)
    {
      reserve->full = false;
      port_wake_waiting (r);
    }
}

static void
lapse (struct rights *r, struct reserve *reserve)
{
  LIST_EACH (reservation, &reserve->unanswered, struct reservation, node)
    {
      if (reservation->lapses_at > r->now)
        return;
      release (r, reservation);
    }
}

bool
reservation_admits (struct session *s, const struct message *m)
{
  return m->answer_bytes == 0 || !reserve_for (s, m->answer_bytes)->full;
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
  struct reserve *reserve = reserve_for (s, m->answer_bytes);
  struct port *reply = m->ports[0];

  lapse (r, reserve);
  reservation->reserve = reserve;
  reservation->bytes = m->answer_bytes;
  reservation->lapses_at = r->now + RESERVATION_US;
  if (reply && reply->once && reply->state == STATE_PROXY && !reply->reservation)
    {
      reservation->reply = reply;
      reply->reservation = reservation;
    }
  list_append (&reserve->unanswered, &reservation->node);
  reserve->bytes += reservation->bytes;
  reserve->full |= reserve->bytes >= r->config.budget.reserved_bytes_max;
  return true;
}

void
reservation_answered (struct port *reply)
{
  struct reservation *reservation = reply->reservation;

  if (!reservation)
    return;
  list_remove (&reservation->node);
  list_append (&reservation->reserve->answered, &reservation->node);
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
  for (int i = 0; i < RESERVES; i++)
    {
      list_init (&s->reserves[i].unanswered);
      list_init (&s->reserves[i].answered);
    }
}

void
reservations_end (struct rights *r, struct session *s)
{
  for (int i = 0; i < RESERVES; i++)
    {
      LIST_EACH (reservation, &s->reserves[i].unanswered, struct reservation, node)
        forget (r, reservation);
      LIST_EACH (reservation, &s->reserves[i].answered, struct reservation, node)
        forget (r, reservation);
    }
}

void
reservations_tick (struct rights *r, struct session *s)
{
  for (int i = 0; i < RESERVES; i++)
    lapse (r, &s->reserves[i]);
}

uint64_t
reservations_deadline (const struct session *s)
{
  uint64_t at = RIGHTS_NEVER;

  for (int i = 0; i < RESERVES; i++)
    if (s->reserves[i].full && !list_empty (&s->reserves[i].unanswered))
      {
        const struct reservation *oldest
            = CONTAINER (s->reserves[i].unanswered.next, struct reservation, node);
        if (oldest->lapses_at < at)
          at = oldest->lapses_at;
      }
  return at;
}
