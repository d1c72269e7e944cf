/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The library's calls.  Each sends a LOCK over the range, or several, to the clients that have
   pages of it.  Then it waits for the store.  */
#include "core/pages/internal.h"

static bool
concerns (const struct state *s, unsigned place, enum call_kind kind)
{
  return (writer_bit (s) | (kind == CALL_SYNC ? 0 : s->readers)) & bit_of (place);
}

/* Returns whether PLACE may have been refused pages from FIRST to END for which there is no
   record.  */
static bool
refused_between (const struct pages *p, unsigned place, uint64_t first, uint64_t end)
{
  const struct client *c = &p->clients[place];
  return first < end && first < c->beyond_end && c->beyond < end;
}

/* Returns whether CALL leaves page NUMBER with PLACE.  A thinning spares a page that PLACE got
   before others that still wait, because PLACE could not pass them a second time.  */
static bool
spares (const struct pages *p, const struct call *call, unsigned place, uint64_t number)
{
  const struct page *page = call->thins ? map_active (p, number) : NULL;
  return page && page->first && page->served & bit_of (place);
}

/* Finds the next range with pages that PLACE may have and that matter to the call.  The range is as
   large as possible; *MORE tells whether others follow.

   A kernel keeps a mark in the place of a page that it was refused until a thread looks at it,
   which may never happen.  A LOCK of such a page stops GNU Mach (an assertion in
   memory_object_lock_page).  So a range ends before such a page.  A kernel looks at all pages of a
   range without a pause, and a node accepts no longer range from another one.  So a range has at
   most PAGES_LOCK_MAX pages.  */
static bool
narrow (const struct pages *p, const struct call *call, unsigned place, uint64_t *first,
        uint64_t *count, bool *more)
{
  uint64_t end = call->first + call->count;
  bool found = false, gap = false;
  *more = false;
  for (uint64_t n = map_next (p, call->from[place]); n < end; n = map_next (p, n + 1))
    {
      const struct state *s = map_state (p, n);
      bool spared = spares (p, call, place, n);
      gap |= spared || (!CANARY (CANARY_LOCK_REFUSED) && s->failed & bit_of (place));
      if (spared || !concerns (s, place, call->kind))
        continue;
      *more = found
              && (gap || n - *first >= PAGES_LOCK_MAX
                  || refused_between (p, place, *first + *count, n));
      if (*more)
        break;
      if (!found)
        *first = n;
      found = true;
      gap = false;
      *count = n - *first + 1;
    }
  return found;
}

static void
forget_active (struct pages *p, struct page *page, void *ctx)
{
  page_forget_holder (p, page, *(unsigned *)ctx);
}

void
range_forget_holder (struct pages *p, uint64_t first, uint64_t count, unsigned place)
{
  uint32_t from = NO_INDEX, to = NO_INDEX;
  map_each_active (p, first, count, forget_active, &place);
  for (uint64_t n = map_next (p, first); n < first + count; n = map_next (p, n + 1))
    {
      uint32_t word = map_word (p, n);
      if (word & ACTIVE_BIT
          || !((p->sets[word].state.readers | writer_bit (&p->sets[word].state)) & bit_of (place)))
        continue;
      if (word == from && p->sets[to].refs)
        p->sets[to].refs += to != 0;
      else
        {
          struct state s = p->sets[word].state;
          s.readers &= ~bit_of (place);
          if (s.writer == place + 1)
            s.writer = s.certain = 0;
          to = set_intern (p, &s);
          if (to == NO_INDEX)
            return; /* the client may still have the pages, which is a safe assumption */
          if (to == 0)
            set_drop (p, 0, 1);
          from = word;
        }
      map_set_word (p, n, to);
      set_drop (p, word, 1);
    }
}

static bool
is_range (const struct call *call)
{
  return call->kind <= CALL_FLUSH;
}

static enum dr_status
new_call (struct pages *p, enum call_kind kind, uint64_t first, uint64_t count, uint64_t cookie,
          struct call **result)
{
  struct call *call = get_bytes (p, sizeof *call);
  if (!call)
    return DR_NO_MEMORY;
  call->kind = kind;
  call->first = first;
  call->count = count;
  call->cookie = cookie;
  call->began = p->now;
  *(p->last_call ? &p->last_call->next : &p->first_call) = call;
  p->last_call = call;
  if (result)
    *result = call;
  return DR_OK;
}

/* Chooses the clients that the call asks.  Pages that they get later do not matter to it.  */
static void
start_call (struct pages *p, struct call *call)
{
  uint64_t concerned = 0, here = 0;
  for (uint64_t n = map_next (p, call->first); n < call->first + call->count;
       n = map_next (p, n + 1))
    {
      const struct state *s = map_state (p, n);
      concerned |= writer_bit (s) | (call->kind == CALL_SYNC ? 0 : s->readers);
    }
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    if (p->clients[place].number && !p->clients[place].leaving)
      here |= bit_of (place);
  call->todo = call->kind == CALL_ATTRIBUTES ? here : concerned;
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    call->from[place] = call->first;
}

enum dr_status
pages_call (struct pages *p, uint64_t now, enum pages_call kind, uint64_t offset, uint64_t length,
            uint64_t cookie)
{
  struct call *call;
  uint64_t bytes = p->config.page_bytes, first = offset / bytes, count;
  p->now = now;
  if (offset % bytes)
    return DR_INVALID;
  count = length ? length / bytes + (length % bytes != 0) : map_pages (p);
  if (!length)
    first = 0;
  if (first > map_pages (p))
    first = map_pages (p);
  if (count > map_pages (p) - first)
    count = map_pages (p) - first;
  if (p->ended)
    return DR_SESSION_OVER;
  enum dr_status status = new_call (p, (enum call_kind)kind, first, count, cookie, &call);
  if (status == DR_OK)
    start_call (p, call);
  return status;
}

enum dr_status
pages_change_attributes (struct pages *p, uint64_t now, bool may_cache, int32_t copy_strategy,
                         uint64_t cookie)
{
  struct call *call;
  p->now = now;
  if (p->ended)
    return DR_SESSION_OVER;
  enum dr_status status = new_call (p, CALL_ATTRIBUTES, 0, 0, cookie, &call);
  if (status != DR_OK)
    return status;
  if (p->config.may_cache != may_cache || p->config.copy_strategy != copy_strategy)
    {
      p->config.may_cache = may_cache;
      p->config.copy_strategy = copy_strategy;
      placeless_tell_all (p);
      start_call (p, call);
    }
  return DR_OK;
}

enum dr_status
pages_shutdown (struct pages *p, uint64_t now, uint64_t cookie)
{
  struct call *call;
  p->now = now;
  if (p->ended)
    return DR_SESSION_OVER;
  enum dr_status status = new_call (p, CALL_RETURN, 0, map_pages (p), cookie, &call);
  if (status != DR_OK)
    return status;
  call->stage = SHUTDOWN_RETURN;
  p->closing = true;
  start_call (p, call);
  return DR_OK;
}

bool
calls_return_all (struct pages *p, uint64_t places)
{
  struct call *call;
  if (new_call (p, CALL_RETURN, 0, map_pages (p), 0, &call) != DR_OK)
    return false;
  call->todo = places;
  return true;
}

bool
calls_take_next (struct pages *p, unsigned place, struct pages_action *a)
{
  struct client *c = &p->clients[place];
  struct call call = { .kind = CALL_FLUSH, .count = map_pages (p) };
  uint64_t first, count, bytes = p->config.page_bytes;
  bool more;
  call.from[place] = c->taken;
  if (!narrow (p, &call, place, &first, &count, &more))
    return false;
  c->taken = first + count;
  *a = (struct pages_action){ .kind = PAGES_LOCK,
                              .client = c->number,
                              .offset = first * bytes,
                              .length = count * bytes,
                              .should_return = PAGES_RETURN_NONE,
                              .flush = true,
                              .prot = PAGES_PROT_NO_CHANGE };
  return true;
}

bool
call_waits_for (const struct pages *p, const struct call *call, unsigned place)
{
  for (const struct ask *a = call->owed ? p->clients[place].first_ask : NULL; a; a = a->next)
    if (a->call == call)
      return true;
  return call->todo & bit_of (place);
}

static bool
covers (const struct call *call, uint64_t number)
{
  return number >= call->first && number - call->first < call->count;
}

bool
calls_flush (const struct pages *p, uint64_t number)
{
  for (const struct call *call = p->first_call; call; call = call->next)
    if (call->kind == CALL_FLUSH && covers (call, number))
      return true;
  return false;
}

void
calls_note_error (struct pages *p, uint64_t number, int32_t error)
{
  for (struct call *call = p->first_call; call; call = call->next)
    if (is_range (call) && !call->error && covers (call, number))
      call->error = error;
}

/* --- Asking clients --------------------------------------------------------------- */

static bool
ask_client (struct pages *p, struct call *call, unsigned place, struct pages_action *a)
{
  uint64_t first = 0, count = 0, bytes = p->config.page_bytes;
  bool more = false;
  if (is_range (call) && client_owes_enough (p, &p->clients[place]))
    {
      call->paced |= bit_of (place);
      return false;
    }
  if (is_range (call) && !narrow (p, call, place, &first, &count, &more))
    {
      call->todo &= ~bit_of (place); /* the client has given up its pages meanwhile */
      return false;
    }
  if (call->paced & bit_of (place))
    asks_backdate (&p->clients[place], call->began);
  struct ask *ask
      = ask_new (p, place, is_range (call) ? ASK_CALL : ASK_ATTRIBUTES, first, count, true);
  if (!ask)
    {
      p->hungry = true;
      return false;
    }
  if (call->paced & bit_of (place))
    ask->sent = call->began; /* or a liar could delay the call anew with each few LOCKs */
  ask->call = call;
  ask->split = more && count < PAGES_LOCK_MAX && (p->clients[place].refused || call->thins);
  p->clients[place].split_asks += ask->split;
  call->owed++;
  call->from[place] = first + count;
  if (!more)
    call->todo &= ~bit_of (place);
  *a = (struct pages_action){ .kind = is_range (call) ? PAGES_LOCK : PAGES_ATTRIBUTES,
                              .client = p->clients[place].number,
                              .offset = first * bytes,
                              .length = count * bytes,
                              .should_return = call->kind == CALL_SYNC     ? PAGES_RETURN_DIRTY
                                               : call->kind == CALL_RETURN ? PAGES_RETURN_ALL
                                                                           : PAGES_RETURN_NONE,
                              .flush = call->kind != CALL_SYNC,
                              .reply = true,
                              .prot = PAGES_PROT_NO_CHANGE,
                              .may_cache = p->config.may_cache,
                              .copy_strategy = p->config.copy_strategy };
  return true;
}

static bool
ask_someone (struct pages *p, struct call *call, struct pages_action *a)
{
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    if (call->todo & bit_of (place) && p->clients[place].ready && ask_client (p, call, place, a))
      return true;
  return false;
}

/* --- The end of a call -------------------------------------------------------------- */

struct unsaved
{
  uint64_t mark;
  bool found;
};

static void
look_unsaved (struct pages *p, struct page *page, void *ctx)
{
  struct unsaved *u = ctx;
  if ((page->unsaved.buf && page->unsaved_stamp <= u->mark)
      || (page->writing && page->saving_stamp <= u->mark))
    u->found = true;
  if ((page->notifying || (page->evicted && !page->first)) && page->evicted_stamp <= u->mark)
    u->found = true;
}

static bool
stored (struct pages *p, struct call *call)
{
  struct unsaved u = { call->mark };
  if (CANARY (CANARY_EARLY_SYNC))
    return true;
  map_each_active (p, call->first, call->count, look_unsaved, &u);
  return !u.found;
}

static void
believe_page (struct pages *p, struct page *page, void *ctx)
{
  page->s.lost = 0;
  page->s.bad = 0;
  slice_clear (&page->fresh);
  page->read_stale = page->reading;
  page_poke (p, page);
}

/* Makes the store's copies valid after a flush, and forgets what was read before.  */
static bool
believe_store (struct pages *p, const struct call *call)
{
  for (uint64_t n = map_next (p, call->first); n < call->first + call->count;
       n = map_next (p, n + 1))
    {
      const struct state *s = map_state (p, n);
      if ((s->lost || s->bad) && !map_activate (p, n))
        return false;
    }
  map_each_active (p, call->first, call->count, believe_page, NULL);
  return true;
}

static bool
end_call (struct pages *p, struct call *call, struct call *before, struct pages_action *a)
{
  bool wake = call->cookie != 0;
  *a = (struct pages_action){ .kind = PAGES_WAKE, .cookie = call->cookie, .error = call->error };
  *(before ? &before->next : &p->first_call) = call->next;
  if (p->last_call == call)
    p->last_call = before;
  if (call->thins)
    thinning_end (p);
  put_bytes (p, call, sizeof *call);
  return wake;
}

static void
refuse_waiters (struct pages *p, struct page *page, void *ctx)
{
  for (struct waiter *w = page->first; w; w = w->next)
    w->error = p->config.shutdown_error;
  page_poke (p, page);
}

/* Begins the next stage if this one has ended.  True: the shutdown has ended.  */
static bool
shutdown_stage (struct pages *p, struct call *call)
{
  switch (call->stage)
    {
    case SHUTDOWN_RETURN:
      call->stage = SHUTDOWN_REFUSE;
      p->ended = true;
      map_each_active (p, 0, map_pages (p), refuse_waiters, NULL);
      return false;
    case SHUTDOWN_REFUSE:
      if (p->waiters || p->first_refusal)
        return false;
      call->stage = SHUTDOWN_DROP;
      for (unsigned place = 0; place < PAGES_PLACES; place++)
        if (p->clients[place].number && !p->clients[place].leaving)
          client_drop (p, place, PAGES_SHUT);
      placeless_drop_all (p, PAGES_SHUT);
      return false;
    default:
      for (unsigned place = 0; place < PAGES_PLACES; place++)
        if (p->clients[place].number)
          return false;
      return !p->untold.first && !p->at_store; /* the server may close its store next */
    }
}

static bool
finished (struct pages *p, struct call *call)
{
  if (call->todo || call->owed)
    return false;
  if (!call->marked)
    {
      call->marked = true;
      call->mark = p->stamp;
    }
  if (!is_range (call) || call->thins)
    return true;
  if (!stored (p, call))
    return false;
  if (call->kind == CALL_FLUSH)
    return believe_store (p, call);
  if (!call->stage)
    return true;
  for (uint8_t stage = 0; stage != call->stage;)
    {
      stage = call->stage;
      if (shutdown_stage (p, call))
        return true;
    }
  return false;
}

/* Returns whether CALL may end now.  Calls that change attributes end in the order of the
   changes.  */
static bool
in_order (const struct pages *p, const struct call *call)
{
  if (call->kind != CALL_ATTRIBUTES)
    return true;
  for (const struct call *c = p->first_call; c != call; c = c->next)
    if (c->kind == CALL_ATTRIBUTES)
      return false;
  return true;
}

bool
calls_next (struct pages *p, struct pages_action *a)
{
  struct call *before = NULL, *next;
  for (struct call *call = p->first_call; call; call = next)
    {
      next = call->next;
      if (ask_someone (p, call, a))
        return true;
      if (call->thins)
        thinning_release (p, call);
      if (in_order (p, call) && finished (p, call))
        {
          if (end_call (p, call, before, a))
            return true;
          continue;
        }
      before = call;
    }
  return false;
}
