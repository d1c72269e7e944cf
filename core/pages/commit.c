/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out decisions, for runs of neighbouring pages that need the same.  */
#include <string.h>

#include "core/pages/internal.h"

enum { WINDOW_STEP_PAGES = 32, READ_ON_PAGES = 4, UNCONFIRMED_WINDOWS = 2 };
/* A client is slow if a confirmation takes more than this part of limit_us.  It still gets
   SLOW_WINDOW_PAGES, because only an offer shows that it has become fast again.  */
enum { SLOW_PART_OF_LIMIT = 10, SLOW_WINDOW_PAGES = 2 };

static bool
same_want (const struct want *a, const struct want *b)
{
  if (a->kind == WANT_LOAD && b->kind == WANT_LOAD)
    return true; /* a read from the store is the same for every client */
  return a->kind == b->kind && a->place == b->place && a->write == b->write && a->reply == b->reply
         && a->error == b->error;
}

/* Returns the first page of the run that ends with PAGE and needs the same.  */
static struct page *
run_start (struct pages *p, struct page *page, const struct want *want)
{
  for (unsigned n = 1; n < PAGES_RUN_MAX && page->number; n++)
    {
      struct page *before = map_active (p, page->number - 1);
      struct want w = before ? page_decide (p, before) : (struct want){ WANT_NOTHING };
      if (!same_want (&w, want))
        break;
      page = before;
    }
  return page;
}

/* Returns the number of pages from PAGE on that need the same.  *SUPPLIED is how many of them were
   requested.  Pages that are offered may follow these, but not precede them: after a page that is
   already present a kernel takes nothing, and the answer to a request must arrive.  */
static uint64_t
run_length (struct pages *p, struct page *page, const struct want *want, uint64_t *supplied)
{
  struct want now = *want;
  uint64_t n = 1;
  *supplied = 0;
  for (; n < PAGES_RUN_MAX; n++)
    {
      struct page *next = map_active (p, page->number + n);
      if (!next)
        break;
      struct want w = page_decide (p, next);
      if (now.kind == WANT_SUPPLY && !now.write && w.kind == WANT_OFFER && w.place == now.place)
        {
          *supplied = n;
          now = w;
        }
      if (!same_want (&w, &now))
        break;
    }
  if (now.kind == want->kind)
    *supplied = want->kind == WANT_SUPPLY ? n : 0;
  return n;
}

static void
fill (struct pages *p, struct page *page, uint64_t count, struct pages_action *a)
{
  a->offset = page->number * (uint64_t)p->config.page_bytes;
  a->length = count * p->config.page_bytes;
}

/* Adds SLICE to the action, joined to the slice before if it continues it.  */
static void
add_slice (struct pages *p, struct pages_action *a, const struct dr_slice *slice)
{
  struct dr_slice *last = a->slices_count ? &p->run[a->slices_count - 1] : NULL;
  a->slices = p->run;
  if (last && last->buf == slice->buf && last->offset + last->bytes == slice->offset)
    {
      last->bytes += slice->bytes;
      return;
    }
  p->run[a->slices_count] = *slice;
  dr_buf_ref (slice->buf);
  a->slices_count++;
}

static void
hold_begin (struct pages *p, struct page *page, unsigned place)
{
  if (!p->config.hold_us)
    return;
  page->held |= bit_of (place);
  page_hold (p, page, p->now + p->config.hold_us);
}

/* Makes PLACE the writer.  The store's copy, and a read of it under way, are old from now on.  */
static void
make_writer (struct pages *p, struct page *page, unsigned place, uint8_t certain)
{
  page->s.writer = (uint8_t)(place + 1);
  page->s.readers &= ~bit_of (place);
  page->s.certain = certain;
  page->evicted = false;
  if (!CANARY (CANARY_STALE_READ))
    slice_clear (&page->fresh);
  page->read_stale = page->reading;
}

static void
pop_served (struct pages *p, struct page *page)
{
#if PAGES_CANARY == 4
  if (!page->first->served)
    {
      page->first->served = true;
      return;
    }
#endif
  waiter_pop (p, page);
  if (CANARY (CANARY_LOST_REPLY) && page->first && !page->first->has_page
      && !(page->first->access & PAGES_WRITE))
    waiter_pop (p, page);
}

/* --- Each decision -------------------------------------------------------------------- */

static bool
commit_save (struct pages *p, struct page *page, uint64_t count, struct pages_action *a)
{
  a->kind = PAGES_STORE_WRITE;
  for (uint64_t i = 0; i < count; i++)
    {
      struct page *each = map_active (p, page->number + i);
      add_slice (p, a, &each->unsaved);
      each->saving = each->unsaved;
      each->saving_stamp = each->unsaved_stamp;
      each->unsaved = (struct dr_slice){ NULL };
      each->writing = true;
    }
  return true;
}

/* Returns the record of a page that may be read ahead for PLACE, or NULL.  Such a page has at most
   readers.  */
static struct page *
page_ahead (struct pages *p, uint64_t number, unsigned place)
{
  if (number >= p->config.extent || map_word (p, number) & ACTIVE_BIT)
    return NULL;
  const struct state *s = map_state (p, number);
  if (s->writer || s->bad || s->lost || s->readers & bit_of (place)
      || client_was_refused (p, place, number) || ask_covers (p, place, number))
    return NULL;
  return map_activate (p, number);
}

/* Returns how many pages to read for PLACE at NUMBER.  The window grows while the client reads in
   order: first it doubles, then it grows by a constant, since the client may stop anywhere.  A slow
   client's window does not grow: it could not confirm the offers in time.  */
static uint32_t
window (struct pages *p, unsigned place, uint64_t number)
{
  struct client *c = &p->clients[place];
  uint32_t most = p->config.ahead_pages < PAGES_AHEAD_MAX ? p->config.ahead_pages : PAGES_AHEAD_MAX;
  uint32_t more = c->window < WINDOW_STEP_PAGES ? c->window : WINDOW_STEP_PAGES;
  if (c->slow && c->window >= SLOW_WINDOW_PAGES)
    more = 0;
  c->window = number == c->expected ? c->window + more : 1;
  if (c->window > most)
    c->window = most;
  return c->window;
}

void
window_note_confirmation (struct pages *p, unsigned place, uint64_t took_us)
{
  struct client *c = &p->clients[place];
  c->slow = took_us > p->config.limit_us / SLOW_PART_OF_LIMIT;
  if (c->slow && c->window > SLOW_WINDOW_PAGES)
    c->window = (c->window + 1) / 2;
}

/* Returns whether PLACE must confirm offers before more is read ahead.  Each unconfirmed page costs
   a record.  A kernel that reads in order is at most one window behind.  */
static bool
lags (const struct pages *p, unsigned place)
{
  const struct client *c = &p->clients[place];
  uint64_t widest = c->slow ? c->window : p->config.ahead_pages;
  return c->pages_ahead + ask_offers (p, place) > UNCONFIRMED_WINDOWS * widest;
}

/* Reads ahead up to MOST pages from NUMBER on.  Returns their number.  */
static uint32_t
read_ahead (struct pages *p, unsigned place, uint64_t number, uint32_t most)
{
  uint32_t count = 0;
  if (most
      && (memory_is_short (p) || store_is_full (p) || lags (p, place)
          || client_is_paused (p, place)))
    most = 0;
  for (; count < most; count++)
    {
      struct page *more = page_ahead (p, number + count, place);
      if (!more)
        break;
      more->reading = true;
      page_set_ahead (p, more, place + 1);
    }
  p->at_store += count;
  p->clients[place].expected = number + count;
  return count;
}

void
read_on_note (struct pages *p, unsigned place, uint64_t number)
{
  struct client *c = &p->clients[place];
  if (c->window >= READ_ON_PAGES && number < c->expected && c->expected - number <= c->window / 2)
    c->read_on = true;
}

bool
read_on_next (struct pages *p, unsigned place, struct pages_action *a)
{
  struct client *c = &p->clients[place];
  uint64_t first = c->expected, bytes = p->config.page_bytes;
  if (!c->read_on)
    return false;
  c->read_on = false;
  if (p->closing)
    return false;
  uint32_t count = read_ahead (p, place, first, window (p, place, first));
  if (!count)
    return false;
  *a = (struct pages_action){ .kind = PAGES_STORE_READ,
                              .offset = first * bytes,
                              .length = count * bytes };
  return true;
}

static bool
commit_load (struct pages *p, struct page *page, uint64_t count, struct want want,
             struct pages_action *a)
{
  uint32_t most = window (p, want.place, page->number);
  a->kind = PAGES_STORE_READ;
  for (uint64_t i = 0; i < count; i++)
    map_active (p, page->number + i)->reading = true;
  p->at_store += (uint32_t)count;
  count += read_ahead (p, want.place, page->number + count,
                       count < most ? most - (uint32_t)count : 0);
  fill (p, page, count, a);
  return true;
}

static bool
commit_unlock (struct pages *p, struct page *page, uint64_t count, struct pages_action *a)
{
  a->kind = PAGES_STORE_UNLOCK;
  for (uint64_t i = 0; i < count; i++)
    map_active (p, page->number + i)->unlocking = true;
  p->at_store += (uint32_t)count;
  return true;
}

static uint64_t
all_of (uint64_t count)
{
  return count >= 64 ? UINT64_MAX : ((uint64_t)1 << count) - 1;
}

static bool
commit_revoke (struct pages *p, struct page *page, uint64_t count, struct want want,
               struct pages_action *a)
{
  bool flush = want.kind == WANT_FLUSH;
  struct ask *ask
      = ask_new (p, want.place, flush ? ASK_FLUSH : ASK_LOWER, page->number, count, want.reply);
  if (!ask)
    return false;
  ask->pending = all_of (count);
  a->kind = PAGES_LOCK;
  a->flush = flush;
  a->reply = want.reply;
  a->should_return = !want.write ? PAGES_RETURN_NONE
                     : flush     ? PAGES_RETURN_ALL
                                 : PAGES_RETURN_DIRTY;
  a->prot = flush ? PAGES_PROT_NO_CHANGE : PAGES_WRITE;
  for (uint64_t i = 0; i < count; i++)
    {
      struct page *each = map_active (p, page->number + i);
      if (!flush)
        {
          each->lowering = (uint8_t)(want.place + 1);
          continue;
        }
      /* Its threads that wait for an unlock will ask for the page again.  */
      each->flushing |= bit_of (want.place);
      if (!CANARY (CANARY_STALE_UNLOCK))
        waiters_remove (p, each, want.place, true, false);
    }
  return true;
}

static bool
commit_supply (struct pages *p, struct page *page, uint64_t count, uint64_t supplied,
               struct want want, struct pages_action *a)
{
  if (count > supplied)
    {
      struct ask *ask = ask_new (p, want.place, ASK_OFFER, page->number, count, true);
      if (!ask)
        return false;
      ask->pending = all_of (count) & ~all_of (supplied);
      a->reply = true;
    }
  if (p->supplied_end < page->number + count)
    p->supplied_end = page->number + count;
  a->kind = PAGES_SUPPLY;
  a->prot = want.write ? PAGES_PROT_NONE : PAGES_WRITE;
  a->precious = want.write || p->config.notify_on_evict;
  for (uint64_t i = 0; i < count; i++)
    {
      struct page *each = map_active (p, page->number + i);
      add_slice (p, a, page_data (each));
      each->s.error = 0;
      each->evicted = false;
      if (i < supplied)
        {
          pop_served (p, each);
          long_hold_note_gain (p, want.place, each->number);
        }
      else
        {
          each->offered |= bit_of (want.place);
          page_set_ahead (p, each, NOBODY);
        }
      if (want.write)
        make_writer (p, each, want.place, CERTAIN_PRECIOUS);
      else
        each->s.readers |= bit_of (want.place);
      /* No other client will want the page soon.  Without this reference the driver can send the
         memory itself instead of a copy.  */
      if (p->clients_count == 1)
        slice_clear (&each->fresh);
      if (want.write || p->clients_count > 1)
        hold_begin (p, each, want.place);
    }
  return true;
}

static bool
commit_grant (struct pages *p, struct page *page, uint64_t count, struct want want,
              struct pages_action *a)
{
  /* With a minimum hold the client has time to write before the page is asked back.  */
  uint8_t certain = p->config.notify_on_evict ? CERTAIN_PRECIOUS
                    : p->config.hold_us       ? CERTAIN_DIRTY
                                              : CERTAIN_NOT;
  a->kind = PAGES_LOCK;
  a->should_return = PAGES_RETURN_NONE;
  a->prot = PAGES_PROT_NONE;
  for (uint64_t i = 0; i < count; i++)
    {
      struct page *each = map_active (p, page->number + i);
      bool was = each->s.writer == want.place + 1, ahead = each->first->ahead;
      waiter_pop (p, each);
      make_writer (p, each, want.place,
                   was                                 ? each->s.certain
                   : ahead && certain == CERTAIN_DIRTY ? CERTAIN_NOT
                                                       : certain);
      if (ahead)
        continue;
      hold_begin (p, each, want.place);
      long_hold_note_gain (p, want.place, each->number);
    }
  return true;
}

/* Takes the page away from a client whose unlock failed.  Its threads then ask for the page, and
   only a request can be refused.  The error is not kept, because that request may come much
   later.  */
static bool
commit_deny (struct pages *p, struct page *page, uint64_t count, struct pages_action *a)
{
  a->kind = PAGES_LOCK;
  a->should_return = PAGES_RETURN_NONE;
  a->flush = true;
  a->prot = PAGES_PROT_NO_CHANGE;
  for (uint64_t i = 0; i < count; i++)
    waiter_pop (p, map_active (p, page->number + i));
  return true;
}

static void
note_refusal (struct pages *p, struct page *page, unsigned place, int32_t error)
{
  if (map_is_far (p, page->number) && ++p->far_refusals > PAGES_FAR_REFUSALS_KEPT)
    {
      client_refused_beyond (&p->clients[place], page->number, 1);
      p->far_error = error;
      return;
    }
  if (!client_was_refused (p, place, page->number))
    page->s.failed |= bit_of (place);
  page->s.error = error;
}

static bool
commit_refuse (struct pages *p, struct page *page, uint64_t count, struct want want,
               struct pages_action *a)
{
  a->kind = PAGES_REFUSE;
  a->error = want.error;
  p->clients[want.place].refused = true;
  for (uint64_t i = 0; i < count; i++)
    {
      struct page *each = map_active (p, page->number + i);
      waiter_pop (p, each);
      /* The client asked for the page, so it does not have it, whatever the record says.  */
      page_forget_holder (p, each, want.place);
      note_refusal (p, each, want.place, want.error);
      if (each->ahead == want.place + 1)
        page_set_ahead (p, each, NOBODY);
    }
  return true;
}

static bool
commit_evicted (struct pages *p, struct page *page, uint64_t count, struct pages_action *a)
{
  a->kind = PAGES_NOTIFY_EVICT;
  for (uint64_t i = 0; i < count; i++)
    {
      struct page *each = map_active (p, page->number + i);
      each->evicted = false;
      each->notifying = true;
      each->s.error = 0;
      slice_clear (&each->fresh); /* the server may give the page another meaning */
    }
  return true;
}

static bool
carry_out (struct pages *p, struct page *page, uint64_t count, uint64_t supplied, struct want want,
           struct pages_action *a)
{
  switch (want.kind)
    {
    case WANT_NOTHING:
      break;
    case WANT_SAVE:
      return commit_save (p, page, count, a);
    case WANT_LOAD:
      return commit_load (p, page, count, want, a);
    case WANT_UNLOCK:
      return commit_unlock (p, page, count, a);
    case WANT_FLUSH:
    case WANT_LOWER:
      return commit_revoke (p, page, count, want, a);
    case WANT_SUPPLY:
    case WANT_OFFER:
      return commit_supply (p, page, count, supplied, want, a);
    case WANT_GRANT:
      return commit_grant (p, page, count, want, a);
    case WANT_DENY:
      return commit_deny (p, page, count, a);
    case WANT_REFUSE:
      return commit_refuse (p, page, count, want, a);
    case WANT_EVICTED:
      return commit_evicted (p, page, count, a);
    }
  dr_assert (!"a wish to carry out");
  return false;
}

bool
page_commit (struct pages *p, struct page *page, struct want want, struct pages_action *a)
{
  page = run_start (p, page, &want);
  if (want.kind == WANT_LOAD)
    want = page_decide (p, page); /* read ahead for the client of the first page */
  uint64_t supplied, count = run_length (p, page, &want, &supplied);
  *a = (struct pages_action){ .client = p->clients[want.place].number };
  fill (p, page, count, a);
  if (!carry_out (p, page, count, supplied, want, a))
    return false;
  if (want.kind == WANT_SAVE || want.kind == WANT_LOAD || want.kind == WANT_UNLOCK
      || want.kind == WANT_EVICTED)
    a->client = 0;
  for (uint64_t i = 0; i < count; i++)
    page_poke (p, map_active (p, page->number + i));
  return true;
}
