/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/session.h"

#include "core/rights/limits.h"
#include "core/rights/port.h"

struct session *
session_find (const struct rights *r, uint64_t id)
{
  struct dr_entry *n = dr_table_find (&r->session_ids, dr_table_mix (id, 0));
  for (; n; n = dr_table_more (n))
    {
      struct session *s = CONTAINER (n, struct session, by_id);
      if (s->id == id)
        return s;
    }
  return NULL;
}

struct session *
session_of_key (const struct rights *r, const struct rights_key *key)
{
  LIST_EACH (s, &r->sessions, struct session, node)
    if (key_equal (&s->key, key))
      return s;
  return NULL;
}

/* One message may exceed the limit on bytes.  It is the new one, or a long one that waits already.
   So the order in which they come makes no difference.  */
bool
session_has_room (const struct rights *r, const struct session *s, uint64_t bytes)
{
  uint64_t one_long = s->long_messages ? s->long_bytes / s->long_messages : 0;
  uint64_t counted = s->backlog_bytes - (one_long > bytes ? one_long - bytes : 0);

  return s->backlog < r->config.budget.waiting_messages_max
         && counted < r->config.budget.waiting_bytes_max;
}

static bool
fits_part (const struct rights *r, uint64_t messages, uint64_t bytes, unsigned part)
{
  return messages < r->config.budget.waiting_messages_max / part
         && bytes < r->config.budget.waiting_bytes_max / part;
}

/* The peer's windows can fill half of the budget, so a quarter fits beside them.  */
bool
session_may_credit (const struct rights *r, const struct session *s, uint64_t bytes)
{
  return fits_part (r, s->backlog, s->backlog_bytes, 2)
         || fits_part (r, s->credited + 1, s->credited_bytes + bytes, 4);
}

bool
session_passes_enough (const struct rights *r, const struct session *s)
{
  return s->passing >= r->config.budget.ports_held_max;
}

void
session_pass (struct session *s, uint32_t count)
{
  s->passing += count;
}

void
session_passed (struct rights *r, uint64_t id, uint32_t count)
{
  struct session *s = session_find (r, id);
  if (!s)
    return;
  bool enough = session_passes_enough (r, s);
  dr_assert (s->passing >= count);
  s->passing -= count;
  if (enough && !session_passes_enough (r, s))
    port_wake_blocked (r);
}

static bool
is_long (const struct rights *r, uint64_t bytes)
{
  return bytes > r->config.budget.waiting_bytes_max / WAITING_LONG_PART;
}

void
session_backlog_grow (const struct rights *r, struct session *s, uint64_t bytes)
{
  s->backlog++;
  s->backlog_bytes += bytes;
  if (is_long (r, bytes))
    {
      s->long_messages++;
      s->long_bytes += bytes;
    }
}

void
session_backlog_shrink (const struct rights *r, struct session *s, uint64_t bytes)
{
  dr_assert (s->backlog > 0 && s->backlog_bytes >= bytes);
  s->backlog--;
  s->backlog_bytes -= bytes;
  if (is_long (r, bytes))
    {
      s->long_messages--;
      s->long_bytes -= bytes;
    }
}

bool
session_may_hand_off (const struct session *granter, const struct session *claimant)
{
  return granter->trust != RIGHTS_TRUST_NONE && granter->trust >= claimant->trust;
}

struct location
session_location (const struct session *home, const struct session *to)
{
  if (to->confined)
    return (struct location){};
  return (struct location){ .home = home->key, .address = home->address, .number = home->number };
}
