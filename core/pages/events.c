/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Events from kernels.  Each one first makes the records that it needs, which has no effect, and
   then changes them.  */
#include <string.h>

#include "core/pages/internal.h"

enum { UNLOCKS_AHEAD_MAX = PAGES_RUN_MAX / 2 };

/* --- Waiters ------------------------------------------------------------------ */

struct waiter *
waiter_of (const struct page *page, unsigned place)
{
  struct waiter *w = page->first;
  while (w && w->place != place)
    w = w->next;
  return w;
}

static void
waiter_free (struct pages *p, struct waiter *w)
{
  p->waiters--;
  p->clients[w->place].waiters--;
  put_bytes (p, w, sizeof *w);
}

void
waiter_pop (struct pages *p, struct page *page)
{
  struct waiter *w = page->first;
  page->first = w->next;
  if (!page->first)
    page->last = NULL;
  page->served = page->first ? page->served | bit_of (w->place) : 0;
  waiter_free (p, w);
}

/* If the first waiter is in the set BLOCKED, this moves another one to the front: the first that is
   neither in BLOCKED nor in EXCEPT.  */
static void
pass (struct page *page, uint64_t blocked, uint64_t except)
{
  if (!page->first || !(blocked & bit_of (page->first->place)))
    return;
  struct waiter *before = page->first, *w;
  while ((w = before->next) && (blocked | except) & bit_of (w->place))
    before = w;
  if (!w)
    return;
  before->next = w->next;
  if (page->last == w)
    page->last = before;
  w->next = page->first;
  page->first = w;
}

/* Returns the waiters that cannot be served before they have answered.  The search ends at once if
   the first waiter can be served.  */
static uint64_t
awaited_waiters (const struct pages *p, const struct page *page)
{
  uint64_t awaited = p->held_back | page->offered;
  for (const struct waiter *w = page->first; w; w = w->next)
    {
      if (ask_covers (p, w->place, page->number))
        awaited |= bit_of (w->place);
      if (!(awaited & bit_of (page->first->place)))
        break;
    }
  return awaited;
}

void
waiters_pass (const struct pages *p, struct page *page)
{
  uint64_t paused = 0;
  for (const struct waiter *w = page->first; w; w = w->next)
    if (client_is_paused (p, w->place))
      paused |= bit_of (w->place);
  pass (page, paused, 0);
  pass (page, awaited_waiters (p, page), page->served | paused);
}

/* Removes PLACE's waiter if it has the page and WITH_PAGE is set, or if it does not and WITHOUT is
   set.  */
void
waiters_remove (struct pages *p, struct page *page, unsigned place, bool with_page, bool without)
{
  struct waiter *before = NULL;
  for (struct waiter *w = page->first; w; before = w, w = w->next)
    {
      if (w->place != place || !(w->has_page ? with_page : without))
        continue;
      *(before ? &before->next : &page->first) = w->next;
      if (page->last == w)
        page->last = before;
      waiter_free (p, w);
      return; /* a client has one waiter at most */
    }
}

bool
waiters_refuse_next (struct pages *p, unsigned place, struct pages_action *a)
{
  for (uint32_t *i = &p->clients[place].refused_records; *i < p->active_size; ++*i)
    {
      struct page *page = p->active[*i];
      const struct waiter *w = page ? waiter_of (page, place) : NULL;
      if (!w || w->has_page)
        continue;
      waiters_remove (p, page, place, false, true);
      *a = (struct pages_action){ .kind = PAGES_REFUSE,
                                  .client = p->clients[place].number,
                                  .offset = page->number * (uint64_t)p->config.page_bytes,
                                  .length = p->config.page_bytes,
                                  .error = p->config.lost_error };
      return true;
    }
  return false;
}

/* Records that PLACE has no data of the page.  Its threads that waited for an unlock will ask for
   the page.  */
void
page_forget_holder (struct pages *p, struct page *page, unsigned place)
{
  struct state *s = &page->s;
  if (page->flushing & bit_of (place) || page->lowering == place + 1)
    ask_answered (p, place, page->number);
  page->flushing &= ~bit_of (place);
  if (page->lowering == place + 1)
    page->lowering = NOBODY;
  s->readers &= ~bit_of (place);
  if (s->writer == place + 1)
    {
      s->writer = NOBODY;
      s->certain = 0;
    }
  if (!CANARY (CANARY_STALE_UNLOCK))
    waiters_remove (p, page, place, true, false);
  page_poke (p, page);
}

bool
client_refuse (struct pages *p, unsigned place, uint64_t offset, uint64_t length, int32_t error)
{
  struct refusal *r = get_bytes (p, sizeof *r);
  if (!r)
    return false;
  r->place = (uint8_t)place;
  r->offset = offset;
  r->length = length;
  r->error = error;
  *(p->last_refusal ? &p->last_refusal->next : &p->first_refusal) = r;
  p->last_refusal = r;
  p->clients[place].refused = true;
  return true;
}

/* --- Requests ----------------------------------------------------------------- */

struct range
{
  uint64_t first, count;
};

/* Checks that OFFSET and LENGTH are whole pages, at most MOST, and converts them.  False: they are
   not, and this counts as a fault.  */
static bool
range_of (struct pages *p, uint64_t offset, uint64_t length, uint64_t most, struct range *range)
{
  uint64_t bytes = p->config.page_bytes;
  range->first = offset / bytes;
  range->count = length / bytes;
  if (offset % bytes == 0 && length % bytes == 0 && length != 0 && range->count <= most
      && range->first <= UINT64_MAX / bytes - range->count)
    return true;
  p->faults++;
  return false;
}

static void
free_waiters (struct pages *p, struct waiter *list)
{
  while (list)
    {
      struct waiter *next = list->next;
      put_bytes (p, list, sizeof *list);
      list = next;
    }
}

/* Makes the records of all pages in RANGE.  If WAITERS is set, *LIST gets a waiter for each page
   where PLACE has none.  False: no memory.  */
static bool
make_ready (struct pages *p, const struct range *range, unsigned place, bool waiters,
            struct waiter **list)
{
  *list = NULL;
  for (uint64_t n = range->first; n < range->first + range->count; n++)
    {
      struct page *page = map_activate (p, n);
      struct waiter *w = NULL;
      if (page && waiters && !waiter_of (page, place))
        {
          w = get_bytes (p, sizeof *w);
          if (w)
            {
              w->next = *list;
              *list = w;
            }
        }
      if (!page || (waiters && !w && !waiter_of (page, place)))
        {
          free_waiters (p, *list);
          return false;
        }
    }
  return true;
}

/* Makes PLACE wait for ACCESS.  If it waits already, it keeps its turn.  */
static void
wait_in_line (struct pages *p, struct page *page, unsigned place, unsigned access, bool has_page,
              struct waiter **list)
{
  struct waiter *w = waiter_of (page, place);
  bool repeated = w && !w->ahead;
  if (!w)
    {
      w = *list;
      *list = w->next;
      *w = (struct waiter){ .place = (uint8_t)place };
      *(page->last ? &page->last->next : &page->first) = w;
      page->last = w;
      p->waiters++;
      p->clients[place].waiters++;
    }
  if (!repeated)
    w->late = page->reading || page->unlocking;
  w->access |= (uint8_t)access;
  w->ahead = false;
  /* The kernel sends a request if it does not have the page, and an unlock if it has.  Its messages
     come in order, so the later one is right.  */
  w->has_page = has_page;
  if (!has_page)
    page->s.failed &= ~bit_of (place);
  page_poke (p, page);
}

/* Serves a request.  False: no memory, and nothing has changed.  */
static bool
take_request (struct pages *p, unsigned place, const struct request *r)
{
  struct range range = { r->offset / p->config.page_bytes, r->length / p->config.page_bytes };
  struct waiter *list;
  if (p->ended || range.first + range.count > p->config.extent)
    {
      int32_t error = p->ended ? p->config.shutdown_error : p->config.extent_error;
      if (!client_refuse (p, place, r->offset, r->length, error))
        return false;
      client_refused_beyond (&p->clients[place], range.first, range.count);
      return true;
    }
  if (!make_ready (p, &range, place, true, &list))
    return false;
  for (uint64_t n = range.first; n < range.first + range.count; n++)
    wait_in_line (p, map_active (p, n), place, r->access | PAGES_READ, false, &list);
  read_on_note (p, place, range.first);
  free_waiters (p, list);
  return true;
}

void
requests_take_up (struct pages *p, unsigned place)
{
  struct client *c = &p->clients[place];
  while (c->first_request && !c->yields && c->waiters < PAGES_WAITING_MAX)
    {
      struct request *r = c->first_request;
      if (!take_request (p, place, r))
        {
          p->hungry = true;
          return;
        }
      c->first_request = r->next;
      c->requests--;
      put_bytes (p, r, sizeof *r);
    }
}

enum dr_status
pages_data_request (struct pages *p, uint64_t now, uint32_t client, uint64_t offset,
                    uint64_t length, unsigned access)
{
  int place = client_place (p, client);
  struct client *c = place >= 0 ? &p->clients[place] : placeless_find (p, client);
  struct request request = { .offset = offset, .length = length, .access = access };
  struct range range;
  p->now = now;
  if (!c)
    return DR_SESSION_OVER;
  if (!range_of (p, offset, length, PAGES_REQUEST_PAGES_MAX, &range))
    return DR_INVALID;
  if (c->waiters >= PAGES_WAITING_MAX)
    {
      p->faults++;
      return DR_INVALID;
    }
  c->heard = now;
  if (place < 0 || c->first_request || (c->yields && !ask_offers (p, (unsigned)place)))
    return request_keep (p, c, &request);
  return take_request (p, (unsigned)place, &request) ? DR_OK : DR_NO_MEMORY;
}

/* Makes PLACE wait for write access, unless the page was taken away or is about to be.  In that
   case its threads will ask for the page.  */
static void
unlock_page (struct pages *p, struct page *page, unsigned place, struct waiter **list)
{
  uint64_t bit = bit_of (place);
  bool holds = (page->s.readers | writer_bit (&page->s)) & bit;
  if (!CANARY (CANARY_STALE_UNLOCK)
      && (!holds || page->flushing & bit || ask_covers (p, place, page->number)))
    return;
  wait_in_line (p, page, place, PAGES_READ | PAGES_WRITE, true, list);
}

/* Returns whether PLACE alone has page NUMBER, and nothing happens to it.  */
static bool
has_alone (const struct pages *p, unsigned place, uint64_t number)
{
  const struct state *s = map_state (p, number);
  return !(map_word (p, number) & ACTIVE_BIT) && s->readers == bit_of (place) && !s->writer
         && !s->bad && !s->lost && !client_was_refused (p, place, number)
         && !ask_covers (p, place, number) && !ask_copies (p, place, number);
}

/* Returns how many pages behind RANGE the client also gets write access to.  The number doubles
   while the client writes in order.  */
static uint64_t
unlock_ahead (struct pages *p, unsigned place, const struct range *range)
{
  struct client *c = &p->clients[place];
  uint64_t next = range->first + range->count, count = 0;
  uint32_t most
      = p->config.ahead_pages < UNLOCKS_AHEAD_MAX ? p->config.ahead_pages : UNLOCKS_AHEAD_MAX;
  c->unlocks_ahead = c->unlocked && range->first == c->unlocked ? 2 * c->unlocks_ahead + 1 : 0;
  if (c->unlocks_ahead >= most)
    c->unlocks_ahead = most ? most - 1 : 0;
  while (count < c->unlocks_ahead && next + count < p->config.extent
         && has_alone (p, place, next + count))
    count++;
  c->unlocked = next + count;
  return count;
}

enum dr_status
pages_data_unlock (struct pages *p, uint64_t now, uint32_t client, uint64_t offset, uint64_t length,
                   unsigned access)
{
  int place;
  struct range range;
  struct waiter *list;
  enum dr_status status = client_check (p, client, &place);
  p->now = now;
  if (status != DR_OK)
    return status;
  if (!range_of (p, offset, length, PAGES_REQUEST_PAGES_MAX, &range)
      || range.first + range.count > map_pages (p) || !(access & PAGES_WRITE))
    return DR_INVALID;
  if (p->ended)
    return DR_OK;
  uint64_t end = range.first + range.count;
  if (!p->clients[place].read_only && !memory_is_short (p))
    range.count += unlock_ahead (p, (unsigned)place, &range);
  if (!make_ready (p, &range, (unsigned)place, true, &list))
    return DR_NO_MEMORY;
  for (uint64_t n = range.first; n < range.first + range.count; n++)
    {
      unlock_page (p, map_active (p, n), (unsigned)place, &list);
      if (n >= end)
        waiter_of (map_active (p, n), (unsigned)place)->ahead = true;
    }
  free_waiters (p, list);
  return DR_OK;
}

/* --- Returns ------------------------------------------------------------------- */

struct returned
{
  unsigned place;
  const struct dr_slice *data;
  size_t at; /* offset of this page in DATA */
  bool dirty, kernel_copy;
};

static void
take_data (struct pages *p, struct page *page, const struct returned *r)
{
  size_t bytes = p->config.page_bytes;
  bool writer = page->s.writer == r->place + 1;
  bool holds = writer || page->s.readers & bit_of (r->place);
  if (writer)
    p->clients[r->place].wrote_back = p->now;
  if (r->dirty && writer && !p->clients[r->place].read_only)
    {
      if (CANARY (CANARY_OLD_WRITE) && page->unsaved.buf)
        return;
      /* This version replaces one that was not written yet.  Clients that wait for the older one
         now wait for this one.  */
      if (!page->unsaved.buf)
        page->unsaved_stamp = ++p->stamp;
      slice_set (&page->unsaved, r->data, r->at, bytes);
      slice_clear (&page->fresh);
      return;
    }
  p->faults += r->dirty && !(holds && ask_copies (p, r->place, page->number));
  /* Precious data that was not changed saves a read from the store.  */
  if (!r->dirty && holds && page->first && !page_data (page) && !p->clients[r->place].read_only)
    slice_set (&page->fresh, r->data, r->at, bytes);
}

static void
return_page (struct pages *p, struct page *page, const struct returned *r)
{
  uint64_t bit = bit_of (r->place);
  take_data (p, page, r);
  /* Readers could give each page a set of its own by returns.  A reader may stay a holder, as if it
     had dropped the page without notice.  */
  if (page->s.readers & bit && !page->first && !page->flushing && !p->config.notify_on_evict
      && memory_is_short (p))
    return;
  bool overtakes
      = !r->kernel_copy && page->s.writer == r->place + 1 && ask_copies (p, r->place, page->number);
  /* The kernel stays the writer of a clean page, because the sync's copy may have changes.  */
  if (overtakes && !r->dirty)
    page->s.certain = CERTAIN_NOT;
  else if (!r->kernel_copy)
    {
      bool had = (page->s.readers | writer_bit (&page->s)) & bit;
      page_forget_holder (p, page, r->place);
      if (had && !page->s.readers && !page->s.writer && p->config.notify_on_evict)
        {
          page->evicted = true;
          page->evicted_stamp = ++p->stamp;
        }
      if (overtakes)
        page->s.readers |= bit; /* so decide_waiter awaits the copy before it serves this kernel */
    }
  else if (page->s.writer == r->place + 1 && page->s.certain == CERTAIN_DIRTY)
    page->s.certain = CERTAIN_NOT; /* the kernel may change the page again, or never */
  page_poke (p, page);
}

enum dr_status
pages_data_return (struct pages *p, uint64_t now, uint32_t client, uint64_t offset,
                   const struct dr_slice *data, bool dirty, bool kernel_copy)
{
  int place;
  struct range range;
  struct waiter *none;
  enum dr_status status = client_check (p, client, &place);
  p->now = now;
  if (status != DR_OK)
    return status;
  if (!range_of (p, offset, data->bytes, PAGES_REQUEST_PAGES_MAX, &range)
      || range.first + range.count > map_pages (p))
    return DR_INVALID;
  if (!make_ready (p, &range, (unsigned)place, false, &none))
    return DR_NO_MEMORY;
  struct returned r = { (unsigned)place, data, 0, dirty, kernel_copy };
  for (uint64_t n = range.first; n < range.first + range.count; n++)
    {
      return_page (p, map_active (p, n), &r);
      r.at += p->config.page_bytes;
    }
  return DR_OK;
}

/* --- Replies --------------------------------------------------------------------- */

/* Returns the oldest unanswered ask for exactly this range.  NULL: there is none, which counts as a
   fault.  */
static struct ask *
ask_of (struct pages *p, unsigned place, const struct range *range, bool offer)
{
  for (struct ask *a = p->clients[place].first_ask; a; a = a->next)
    if (a->reply && !a->fence && a->kind != ASK_ATTRIBUTES && (a->kind == ASK_OFFER) == offer
        && a->first == range->first && a->count == range->count)
      return a;
  p->faults++;
  return NULL;
}

static void
lock_done (struct pages *p, struct page *page, unsigned place, enum ask_kind kind)
{
  page->flushing &= ~bit_of (place);
  if (kind == ASK_FLUSH)
    page_forget_holder (p, page, place);
  else if (page->lowering == place + 1)
    {
      page->lowering = NOBODY;
      page->s.writer = NOBODY;
      page->s.certain = 0;
      page->s.readers |= bit_of (place);
    }
  page_poke (p, page);
}

enum dr_status
pages_lock_completed (struct pages *p, uint64_t now, uint32_t client, uint64_t offset,
                      uint64_t length)
{
  int place;
  struct range range;
  enum dr_status status = client_check (p, client, &place);
  p->now = now;
  if (status != DR_OK)
    return status;
  if (!range_of (p, offset, length, UINT64_MAX, &range))
    return DR_INVALID;
  struct ask *a = ask_of (p, (unsigned)place, &range, false);
  if (!a)
    return DR_INVALID;
  if (a->kind == ASK_CALL)
    {
      if (a->call->kind != CALL_SYNC)
        range_forget_holder (p, range.first, range.count, (unsigned)place);
    }
  else
    for (uint64_t i = 0; i < range.count; i++)
      if (a->pending & (uint64_t)1 << i)
        lock_done (p, map_active (p, range.first + i), (unsigned)place, a->kind);
  ask_end (p, (unsigned)place, a);
  return DR_OK;
}

enum dr_status
pages_supply_completed (struct pages *p, uint64_t now, uint32_t client, uint64_t offset,
                        uint64_t length, uint64_t placed)
{
  int place;
  struct range range;
  enum dr_status status = client_check (p, client, &place);
  p->now = now;
  if (status != DR_OK)
    return status;
  if (!range_of (p, offset, length, PAGES_RUN_MAX, &range) || placed > length)
    return DR_INVALID;
  struct ask *a = ask_of (p, (unsigned)place, &range, true);
  if (!a)
    return DR_INVALID;
  window_note_confirmation (p, (unsigned)place, now - a->sent);
  uint64_t present = placed / p->config.page_bytes;
  for (uint64_t i = 0; i < range.count; i++)
    {
      struct page *page = map_active (p, range.first + i);
      if (!(a->pending & (uint64_t)1 << i))
        continue;
      page->offered &= ~bit_of ((unsigned)place);
      /* A request that came before this message was sent before it too, so the offer answered it.
         After a page that was already present the kernel placed nothing.  */
      if (i <= present)
        waiters_remove (p, page, (unsigned)place, false, true);
      else
        page_forget_holder (p, page, (unsigned)place);
      page_poke (p, page);
    }
  ask_end (p, (unsigned)place, a);
  return DR_OK;
}

enum dr_status
pages_change_completed (struct pages *p, uint64_t now, uint32_t client)
{
  int place;
  enum dr_status status = client_check (p, client, &place);
  p->now = now;
  if (status != DR_OK)
    return status;
  struct ask *a = p->clients[place].first_ask;
  while (a && a->kind != ASK_ATTRIBUTES)
    a = a->next;
  if (!a)
    {
      p->faults++;
      return DR_INVALID;
    }
  ask_end (p, (unsigned)place, a);
  return DR_OK;
}
