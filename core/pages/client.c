/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Clients, and the answers that they owe the engine.  */
#include "core/pages/internal.h"

int
client_place (const struct pages *p, uint32_t number)
{
  for (unsigned i = 0; number && i < PAGES_PLACES; i++)
    if (p->clients[i].number == number && !p->clients[i].leaving)
      return (int)i;
  return -1;
}

enum dr_status
client_check (struct pages *p, uint32_t number, int *place)
{
  *place = client_place (p, number);
  return *place < 0 ? DR_SESSION_OVER : DR_OK;
}

/* Returns the next number that no client has.  After 2^32 kernels the numbers start again.  */
static uint32_t
new_number (struct pages *p)
{
  bool used;
  do
    {
      p->last_client++;
      used = p->last_client == 0;
      for (unsigned i = 0; i < PAGES_PLACES; i++)
        used |= p->clients[i].number == p->last_client;
      used |= placeless_find (p, p->last_client) != NULL;
    }
  while (used);
  return p->last_client;
}

enum dr_status
pages_init (struct pages *p, uint64_t now, unsigned traits, uint32_t machine, uint32_t *number)
{
  unsigned place = traits & PAGES_IN_CROWD ? PAGES_KEPT_PLACES : 0;
  p->now = now;
  if (p->ended)
    return DR_SESSION_OVER;
  struct client client = { .number = new_number (p),
                           .machine = machine,
                           .read_only = traits & PAGES_READ_ONLY,
                           .in_crowd = traits & PAGES_IN_CROWD,
                           .expected = PAGES_NEVER,
                           .window = 1,
                           .heard = now };
  while (place < PAGES_PLACES && p->clients[place].number)
    place++;
  if (place < PAGES_PLACES)
    p->clients[place] = client;
  else if (!placeless_add (p, &client))
    return DR_NO_MEMORY;
  p->clients_count++;
  *number = client.number;
  return DR_OK;
}

struct ask *
ask_new (struct pages *p, unsigned place, enum ask_kind kind, uint64_t first, uint64_t count,
         bool reply)
{
  struct client *c = &p->clients[place];
  struct ask *ask = get_bytes (p, sizeof *ask);
  if (!ask)
    return NULL;
  ask->kind = kind;
  ask->first = (uint32_t)first;
  ask->count = count;
  ask->reply = reply;
  ask->began = ask->sent = p->now;
  *(c->last_ask ? &c->last_ask->next : &c->first_ask) = ask;
  c->last_ask = ask;
  c->asks_without_reply += !reply;
  return ask;
}

void
asks_backdate (struct client *c, uint64_t sent)
{
  if (!c->last_ask || (c->last_ask->reply && c->last_ask->sent <= sent))
    return;
  for (struct ask *a = c->first_ask; a; a = a->next)
    if (a->reply && a->sent > sent)
      a->sent = sent;
}

static void
unlink_ask (struct client *c, struct ask *ask)
{
  struct ask *before = NULL;
  for (struct ask *a = c->first_ask; a != ask; a = a->next)
    before = a;
  *(before ? &before->next : &c->first_ask) = ask->next;
  if (c->last_ask == ask)
    c->last_ask = before;
  ask->next = NULL;
}

void
ask_end (struct pages *p, unsigned place, struct ask *ask)
{
  struct client *c = &p->clients[place];
  if (ask->kind == ASK_FLUSH || ask->kind == ASK_LOWER)
    long_hold_note_loss (p, place, ask);
  unlink_ask (c, ask);
  c->asks_without_reply -= !ask->reply;
  c->split_asks -= ask->split;
  if (ask->call)
    ask->call->owed--;
  put_bytes (p, ask, sizeof *ask);
}

void
ask_answered (struct pages *p, unsigned place, uint64_t number)
{
  for (struct ask *a = p->clients[place].first_ask; a; a = a->next)
    {
      if ((a->kind != ASK_FLUSH && a->kind != ASK_LOWER) || number < a->first
          || number - a->first >= a->count || !(a->pending & (uint64_t)1 << (number - a->first)))
        continue;
      a->pending &= ~((uint64_t)1 << (number - a->first));
      if (!a->pending && !a->reply)
        ask_end (p, place, a);
      return;
    }
}

bool
ask_covers (const struct pages *p, unsigned place, uint64_t number)
{
  for (const struct ask *a = p->clients[place].first_ask; a; a = a->next)
    if (a->kind == ASK_CALL && a->call->kind != CALL_SYNC && number >= a->first
        && number - a->first < a->count)
      return true;
  return false;
}

bool
ask_copies (const struct pages *p, unsigned place, uint64_t number)
{
  for (const struct ask *a = p->clients[place].first_ask; a; a = a->next)
    {
      if (number < a->first || number - a->first >= a->count)
        continue;
      if (a->kind == ASK_CALL)
        return a->call->kind == CALL_SYNC;
      if (a->kind == ASK_FLUSH && a->pending & (uint64_t)1 << (number - a->first))
        return false;
    }
  return false;
}

uint32_t
ask_offers (const struct pages *p, unsigned place)
{
  uint32_t count = 0;
  for (const struct ask *a = p->clients[place].first_ask; a; a = a->next)
    for (uint64_t open = a->kind == ASK_OFFER ? a->pending : 0; open; open &= open - 1)
      count++;
  return count;
}

bool
client_is_asked (const struct pages *p, unsigned place)
{
  for (const struct call *call = p->first_call; call; call = call->next)
    if (call->todo & bit_of (place))
      return true;
  return p->clients[place].first_ask;
}

/* Cuts A down to its first run of open pages, and makes another ask of the rest.  Between them may
   be pages that the client was refused since, and a LOCK must not cover those (calls.c).  False: no
   memory.  */
static bool
split_ask (struct pages *p, unsigned place, struct ask *a)
{
  unsigned skip = (unsigned)__builtin_ctzll (a->pending), run = 0;
  while (skip + run < a->count && a->pending & (uint64_t)1 << (skip + run))
    run++;
  uint64_t rest = skip + run < a->count ? a->pending >> (skip + run) : 0;
  if (rest)
    {
      struct ask *other
          = ask_new (p, place, a->kind, a->first + skip + run, a->count - skip - run, false);
      if (!other)
        return false;
      other->pending = rest;
      other->began = a->began;
      other->sent = a->sent;
    }
  a->first += skip;
  a->count = run;
  a->pending = (a->pending >> skip) & (UINT64_MAX >> (64 - run));
  return true;
}

/* A reply travels behind the changed pages, which may take long on a slow link.  */
uint64_t
ask_deadline (const struct pages *p, const struct client *c, const struct ask *a)
{
  uint64_t limit = p->config.limit_us;
  if (!a->reply)
    return a->sent + p->config.fence_us;
  uint64_t usual = later (c->wrote_back, a->sent) + limit;
  return sooner (usual > p->heard ? later (usual, p->excused_until) : usual,
                 a->sent + PAGES_LIMITS_OF_WRITER * limit);
}

bool
pages_awaits_client (const struct pages *p, uint64_t now, uint32_t number)
{
  for (const struct client *c = p->clients; c < p->clients + PAGES_PLACES; c++)
    if (c->number == number && !c->leaving && !c->read_only)
      return c->first_ask || (c->wrote_back && now < c->wrote_back + p->config.limit_us);
  return false;
}

bool
pages_finds_silence (const struct pages *p, uint64_t now)
{
  for (const struct client *c = p->clients; c < p->clients + PAGES_PLACES; c++)
    for (const struct ask *a = c->number && !c->leaving ? c->first_ask : NULL; a; a = a->next)
      if (a->reply && now >= ask_deadline (p, c, a))
        return true;
  return false;
}

void
pages_excuse (struct pages *p, uint64_t heard, uint64_t until)
{
  p->heard = heard;
  p->excused_until = until;
}

static void
owes_longer (struct pages *p, unsigned place)
{
  struct client *c = &p->clients[place];
  struct ask *next;
  for (struct ask *a = c->first_ask; a; a = next)
    {
      if (!a->reply && p->now - a->sent >= p->config.fence_us && !split_ask (p, place, a))
        {
          p->hungry = true;
          a->sent = p->now;
        }
      next = a->next;
      if (a->reply && !CANARY (CANARY_NO_FENCE) && p->now >= ask_deadline (p, c, a))
        {
          client_drop (p, place, PAGES_SILENT);
          return;
        }
      if (a->reply || p->now - a->sent < p->config.fence_us)
        continue;
      /* The return did not come by itself.  The LOCK is repeated with a reply, because netmsg
         may have refused the first one.  */
      unlink_ask (c, a);
      c->asks_without_reply--;
      a->reply = a->fence = true;
      a->sent = p->now;
      *(c->last_ask ? &c->last_ask->next : &c->first_ask) = a;
      c->last_ask = a;
    }
}

void
pages_tick (struct pages *p, uint64_t now)
{
  struct page *page;
  p->now = now;
  p->hungry = false;
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    if (p->clients[i].number && !p->clients[i].leaving)
      owes_longer (p, i);
  long_hold_tick (p);
  while ((page = p->first[LIST_HOLD]) && page->hold_until <= now)
    {
      page_unhold (p, page);
      page->held = 0;
      page->hold_until = 0;
      page_poke (p, page);
    }
}

uint64_t
pages_deadline (const struct pages *p)
{
  uint64_t at = p->hungry ? p->now + p->config.retry_us : PAGES_NEVER;
  at = sooner (at, debts_deadline (p));
  at = sooner (at, long_hold_deadline (p));
  if (p->line.first && p->yield_at > p->now)
    at = sooner (at, p->yield_at);
  if (p->first[LIST_HOLD])
    at = sooner (at, p->first[LIST_HOLD]->hold_until);
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    {
      const struct client *c = &p->clients[i];
      uint32_t without = c->asks_without_reply;
      bool with = false;
      for (const struct ask *a = c->number ? c->first_ask : NULL; a && (without || !with);
           a = a->next)
        {
          at = sooner (at, ask_deadline (p, c, a));
          with |= a->reply;
          without -= !a->reply;
        }
    }
  return at;
}

struct dropping
{
  unsigned place;
  bool lost;
  bool wrote; /* the client could write one of the pages */
};

static void
drop_from_page (struct pages *p, struct page *page, void *ctx)
{
  struct dropping *d = ctx;
  bool wrote = page->s.writer == d->place + 1;
  waiters_remove (p, page, d->place, true, true);
  page_forget_holder (p, page, d->place);
  page->offered &= ~bit_of (d->place);
  page->flushing &= ~bit_of (d->place);
  page->served &= ~bit_of (d->place);
  page->s.failed &= ~bit_of (d->place);
  if (page->ahead == d->place + 1)
    page_set_ahead (p, page, NOBODY);
  d->wrote |= wrote;
  if (wrote && d->lost)
    page->s.lost = 1;
  page_poke (p, page);
}

static void
forgive_page (struct pages *p, struct page *page, void *ctx)
{
  page->s.lost = 0;
  page_poke (p, page);
}

void
client_forget (struct pages *p, unsigned place, bool lost)
{
  struct dropping d = { place, lost, sets_have_writer (p, place) };
  while (p->clients[place].first_ask)
    ask_end (p, place, p->clients[place].first_ask);
  for (struct call *call = p->first_call; call; call = call->next)
    call->todo &= ~bit_of (place);
  map_each_active (p, 0, map_pages (p), drop_from_page, &d);
  sets_forget_client (p, place, lost);
  p->lost_writers += lost && d.wrote;
}

static void
forgive_if_unused (struct pages *p)
{
  if (p->clients_count || p->keeps_losses)
    return;
  map_each_active (p, 0, map_pages (p), forgive_page, NULL);
  sets_forgive (p);
}

void
client_count_down (struct pages *p)
{
  p->clients_count--;
  forgive_if_unused (p);
}

void
pages_keep_losses (struct pages *p, bool keeps)
{
  p->keeps_losses = keeps;
  if (p->lost_writers)
    forgive_if_unused (p);
}

static void
client_end (struct pages *p, unsigned place, enum pages_drop reason)
{
  client_forget (p, place,
                 (reason == PAGES_DEAD || reason == PAGES_SILENT) && !CANARY (CANARY_OLD_DATA));
  client_count_down (p);
}

void
client_drop (struct pages *p, unsigned place, enum pages_drop reason)
{
  p->clients[place].leaving = reason;
  if (reason == PAGES_SILENT)
    return; /* its records tell what to take from it; client_leave_next then ends it */
  requests_free (p, &p->clients[place]);
  client_end (p, place, reason);
}

static bool
refuse_request (struct pages *p, struct client *c, struct pages_action *a)
{
  struct request *r = c->first_request;
  if (!r)
    return false;
  *a = (struct pages_action){ .kind = PAGES_REFUSE,
                              .client = c->number,
                              .offset = r->offset,
                              .length = r->length,
                              .error = p->config.lost_error };
  c->first_request = r->next;
  put_bytes (p, r, sizeof *r);
  return true;
}

void
client_leave_next (struct pages *p, unsigned place, struct pages_action *a)
{
  struct client *c = &p->clients[place];
  uint64_t lost_writers = p->lost_writers;
  if (c->leaving == PAGES_SILENT)
    {
      /* First the LOCKs: none may cover a page that was refused.  */
      if (calls_take_next (p, place, a) || waiters_refuse_next (p, place, a)
          || refuse_request (p, c, a))
        return;
      client_end (p, place, PAGES_SILENT);
    }
  *a = (struct pages_action){ .kind = PAGES_DROP,
                              .client = c->number,
                              .reason = c->leaving,
                              .lost_writer = p->lost_writers != lost_writers };
  client_free (p, place);
}

void
client_refused_beyond (struct client *c, uint64_t first, uint64_t count)
{
  if (!c->beyond_end || first < c->beyond)
    c->beyond = first;
  if (first + count > c->beyond_end)
    c->beyond_end = first + count;
}

bool
client_was_refused (const struct pages *p, unsigned place, uint64_t number)
{
  const struct client *c = &p->clients[place];
  return map_state (p, number)->failed & bit_of (place)
         || (number >= c->beyond && number < c->beyond_end);
}

void
client_free (struct pages *p, unsigned place)
{
  p->clients[place].number = 0;
}

static void
end_client (struct pages *p, uint64_t now, uint32_t number, enum pages_drop reason)
{
  int place = client_place (p, number);
  p->now = now;
  /* A silent client may end before all its pages were taken.  */
  for (unsigned i = 0; number && reason != PAGES_SILENT && i < PAGES_PLACES; i++)
    if (p->clients[i].number == number && p->clients[i].leaving == PAGES_SILENT)
      place = (int)i;
  if (place >= 0)
    client_drop (p, (unsigned)place, reason);
  else
    placeless_drop (p, number, reason);
}

void
pages_terminate (struct pages *p, uint64_t now, uint32_t number)
{
  end_client (p, now, number, PAGES_TERMINATED);
}

void
pages_client_dead (struct pages *p, uint64_t now, uint32_t number)
{
  end_client (p, now, number, PAGES_DEAD);
}

void
pages_client_silent (struct pages *p, uint64_t now, uint32_t number)
{
  end_client (p, now, number, PAGES_SILENT);
}
