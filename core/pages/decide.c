/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides what a page needs, from its record alone.  Nothing here changes a record.  */
#include "core/pages/internal.h"

const struct dr_slice *
page_data (const struct page *page)
{
  return page->unsaved.buf  ? &page->unsaved
         : page->saving.buf ? &page->saving
         : page->fresh.buf  ? &page->fresh
                            : NULL;
}

bool
page_idle (const struct page *page)
{
  return !page->first && !page->flushing && !page->lowering && !page->offered && !page->reading
         && !page->writing && !page->unlocking && !page->unsaved.buf && !page->ahead
         && !page->evicted && !page->notifying && !page->hold_until;
}

/* The store does one thing at a time for each page.  */
static bool
store_busy (const struct page *page)
{
  return page->reading || page->writing || page->unlocking || page->notifying;
}

bool
page_in_doubt (const struct pages *p, const struct page *page, unsigned place)
{
  return (page->flushing | page->offered) & bit_of (place) || ask_covers (p, place, page->number);
}

static bool
held (const struct pages *p, const struct page *page, unsigned place)
{
  uint64_t briefly = p->now < page->hold_until ? page->held : 0;
  return (briefly | long_hold_keeper (p, page)) & bit_of (place);
}

/* Asks the writer for the page.  FLUSH: it gives the page up; otherwise it may stay a reader.  */
static struct want
revoke_writer (const struct pages *p, const struct page *page, bool flush)
{
  unsigned place = page->s.writer - 1u;
  struct want want = { .place = (uint8_t)place, .write = true };
  if (page->lowering || page_in_doubt (p, page, place) || held (p, page, place))
    return want;
  /* Only a return without a copy can stand for the reply.  Any program can make its kernel return
     a page and keep writing it, by vm_object_sync.  */
  want.kind = flush || page->s.certain ? WANT_FLUSH : WANT_LOWER;
  want.reply = !page->s.certain;
  return want;
}

static bool
must_load (const struct page *page, const struct waiter *w)
{
  return !w->has_page && !page_data (page) && !store_busy (page) && !page->s.bad;
}

/* Asks one of OTHERS to give the page up.  */
static struct want
revoke_readers (const struct pages *p, const struct page *page, uint64_t others)
{
  for (unsigned place = 0; others; place++, others >>= 1)
    if (others & 1 && !page_in_doubt (p, page, place) && !held (p, page, place))
      return (struct want){ .kind = WANT_FLUSH, .place = (uint8_t)place, .reply = true };
  return (struct want){ WANT_NOTHING };
}

static struct want
supply (const struct pages *p, const struct page *page, const struct waiter *w)
{
  struct want want = { .place = w->place };
  if (page_data (page))
    {
      want.kind = WANT_SUPPLY;
      want.write = w->access & PAGES_WRITE || page->s.writer == w->place + 1;
    }
  else if (page->s.bad)
    {
      want.kind = WANT_REFUSE;
      want.error = page->s.bad;
    }
  else if (!store_busy (page))
    want.kind = WANT_LOAD;
  return want;
}

static struct want
serve_writer (const struct pages *p, const struct page *page, const struct waiter *w)
{
  uint64_t others = page->s.readers & ~bit_of (w->place);
  struct want want = { .place = w->place };
  if (CANARY (CANARY_TWO_WRITERS))
    others = 0;
  /* Readers have what the store has, so the read need not wait for them.  */
  if (others && must_load (page, w))
    {
      want.kind = WANT_LOAD;
      return want;
    }
  if (others)
    return revoke_readers (p, page, others);
  if (!w->has_page && !page_data (page))
    return supply (p, page, w); /* the read tells whether the page is locked */
  if (page->s.locked)
    {
      want.kind = store_busy (page) ? WANT_NOTHING : WANT_UNLOCK;
      return want;
    }
  if (!w->has_page)
    return supply (p, page, w);
  want.kind = WANT_GRANT;
  return want;
}

/* Returns the error with which to refuse W, or 0.  */
static int32_t
objection (const struct pages *p, const struct page *page, const struct waiter *w)
{
  bool write = w->access & PAGES_WRITE;
  if (page->s.lost)
    return p->config.lost_error;
  if (w->error)
    return w->error;
  if (write && p->clients[w->place].read_only)
    return p->config.read_only_error;
  return 0;
}

static struct want
decide_waiter (const struct pages *p, const struct page *page)
{
  const struct waiter *w = page->first;
  if (p->held_back & bit_of (w->place) || client_is_paused (p, w->place)
      || page_in_doubt (p, page, w->place) || calls_flush (p, page->number))
    return (struct want){ WANT_NOTHING };
  int32_t error = objection (p, page, w);
  if (p->closing && !error)
    return (struct want){ WANT_NOTHING };
  if (error)
    return (struct want){ .kind = w->has_page ? WANT_DENY : WANT_REFUSE,
                          .place = w->place,
                          .error = error };
  if (page->s.writer && page->s.writer != w->place + 1 && !CANARY (CANARY_TWO_WRITERS))
    return revoke_writer (p, page, w->access & PAGES_WRITE);
  /* The waiting client was asked to become a reader.  Its answer will tell what it has.  */
  if (page->lowering)
    return (struct want){ WANT_NOTHING };
  /* The request may have overtaken a sync's copy.  A reply comes behind that copy.  */
  if (!w->has_page && (page->s.readers | writer_bit (&page->s)) & bit_of (w->place)
      && ask_copies (p, w->place, page->number))
    return (struct want){ .kind = WANT_FLUSH, .place = w->place, .write = true, .reply = true };
  return w->access & PAGES_WRITE ? serve_writer (p, page, w) : supply (p, page, w);
}

static bool
may_offer (const struct pages *p, const struct page *page)
{
  unsigned place = page->ahead - 1u;
  /* An offer answers the requests that cross it.  Requests that are kept would be answered
     twice.  */
  if (p->clients[place].yields || p->clients[place].first_request || client_is_paused (p, place))
    return false;
  return page->fresh.buf && !page->s.writer && !page->s.lost && !page->s.bad
         && !(page->s.readers & bit_of (place)) && !page_in_doubt (p, page, place)
         && !calls_flush (p, page->number);
}

struct want
page_decide (const struct pages *p, const struct page *page)
{
  if (page->unsaved.buf && !store_busy (page))
    return (struct want){ .kind = WANT_SAVE };
  if (page->first)
    return decide_waiter (p, page);
  if (page->ahead && !page->reading)
    return (struct want){ .kind = may_offer (p, page) ? WANT_OFFER : WANT_NOTHING,
                          .place = (uint8_t)(page->ahead - 1) };
  if (page->evicted && !store_busy (page))
    return (struct want){ .kind = WANT_EVICTED };
  return (struct want){ WANT_NOTHING };
}
