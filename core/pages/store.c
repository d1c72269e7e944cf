/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Events from the store, and pages that the library offers.  A page has at most one read, write,
   unlock or notice under way, so its record tells what an answer is for.  */
#include "core/pages/internal.h"

struct answer
{
  const struct dr_slice *data;
  uint64_t first;
  bool write_locked;
  int32_t error;
};

static void
each_page (struct pages *p, uint64_t offset, uint64_t length,
           void (*visit) (struct pages *, struct page *, void *), struct answer *a)
{
  uint64_t bytes = p->config.page_bytes;
  a->first = offset / bytes;
  for (uint64_t n = a->first; n < a->first + length / bytes; n++)
    {
      struct page *page = map_active (p, n);
      if (page)
        {
          visit (p, page, a);
          page_poke (p, page);
        }
    }
}

/* Ends a read or an unlock.  A late waiter does not get its error, because the file may have grown
   before that request.  The store is asked again, and that answer counts.  */
static void
end_at_store (struct pages *p, struct page *page, int32_t error)
{
  for (struct waiter *w = page->first; w; w = w->next)
    {
      bool needed = page->reading ? !w->has_page : w->access & PAGES_WRITE;
      if (error && needed && !w->late)
        w->error = error;
      w->late = false;
    }
  page->reading = page->read_stale = page->unlocking = false;
  p->at_store--;
}

static void
read_page (struct pages *p, struct page *page, void *ctx)
{
  struct answer *a = ctx;
  size_t bytes = p->config.page_bytes;
  bool stale = page->read_stale;
  if (!page->reading)
    return;
  end_at_store (p, page, stale ? 0 : a->error);
  if (stale)
    return;
  if (a->error)
    {
      page_set_ahead (p, page, NOBODY);
      return;
    }
  page->s.locked = a->write_locked;
  slice_set (&page->fresh, a->data, (page->number - a->first) * bytes, bytes);
}

void
pages_read_done (struct pages *p, uint64_t now, uint64_t offset, uint64_t length,
                 const struct dr_slice *data, bool write_locked, int32_t error)
{
  struct answer a = { .data = data, .write_locked = write_locked, .error = error };
  p->now = now;
  each_page (p, offset, length, read_page, &a);
}

static void
wrote_page (struct pages *p, struct page *page, void *ctx)
{
  struct answer *a = ctx;
  if (!page->writing)
    return;
  page->writing = false;
  if (CANARY (CANARY_STALE_READ) && !a->error)
    slice_set (&page->fresh, &page->saving, 0, page->saving.bytes);
  slice_clear (&page->saving);
  page->s.bad = a->error;
  if (a->error)
    calls_note_error (p, page->number, a->error);
}

void
pages_write_done (struct pages *p, uint64_t now, uint64_t offset, uint64_t length, int32_t error)
{
  struct answer a = { .error = error };
  p->now = now;
  each_page (p, offset, length, wrote_page, &a);
}

static void
unlocked_page (struct pages *p, struct page *page, void *ctx)
{
  struct answer *a = ctx;
  if (!page->unlocking)
    return;
  end_at_store (p, page, a->error);
  if (!a->error)
    page->s.locked = false;
  else
    for (struct waiter *w = page->first, *next; w; w = next)
      {
        next = w->next;
        if (w->ahead)
          waiters_remove (p, page, w->place, true, false);
      }
}

void
pages_unlock_done (struct pages *p, uint64_t now, uint64_t offset, uint64_t length, int32_t error)
{
  struct answer a = { .error = error };
  p->now = now;
  each_page (p, offset, length, unlocked_page, &a);
}

static void
notified_page (struct pages *p, struct page *page, void *ctx)
{
  page->notifying = false;
}

void
pages_notify_done (struct pages *p, uint64_t now, uint64_t offset, uint64_t length)
{
  struct answer a = { NULL };
  p->now = now;
  each_page (p, offset, length, notified_page, &a);
}

enum dr_status
pages_offer (struct pages *p, uint64_t now, uint32_t client, uint64_t offset,
             const struct dr_slice *data, bool precious, bool write_locked)
{
  uint64_t bytes = p->config.page_bytes, n = offset / bytes;
  int place = client_place (p, client);
  p->now = now;
  if (offset % bytes || data->bytes != bytes || n >= p->config.extent || p->ended)
    return DR_INVALID;
  if (place < 0 && !precious)
    return DR_SESSION_OVER;
  struct page *page = map_activate (p, n);
  if (!page)
    return DR_NO_MEMORY;
  if (page->s.readers || page->s.writer
      || (place >= 0 && client_was_refused (p, (unsigned)place, n)) || page->first || page->reading
      || page->ahead || page_data (page))
    return DR_OK;
  if (precious)
    {
      page->unsaved_stamp = ++p->stamp;
      slice_set (&page->unsaved, data, 0, bytes);
      page->s.lost = false;
    }
  else
    {
      slice_set (&page->fresh, data, 0, bytes);
      page->s.locked = write_locked;
      page_set_ahead (p, page, (unsigned)place + 1);
    }
  page_poke (p, page);
  return DR_OK;
}
