/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine's status, and its digest for tests.  */
#include "core/pages/internal.h"

int32_t
pages_get_error (const struct pages *p, uint64_t offset)
{
  uint64_t number = offset / p->config.page_bytes;
  int32_t error = map_state (p, number)->error;
  return error == 0 && map_is_far (p, number) ? p->far_error : error;
}

static uint64_t
count_asks (const struct pages *p)
{
  uint64_t n = 0;
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    for (const struct ask *a = p->clients[i].first_ask; a; a = a->next)
      n++;
  return n;
}

void
pages_count (const struct pages *p, struct pages_counts *counts)
{
  *counts = (struct pages_counts){ .clients = p->clients_count,
                                   .sets = p->sets_live,
                                   .active = p->active_count,
                                   .waiters = p->waiters,
                                   .asks = count_asks (p),
                                   .faults = p->faults,
                                   .lost_writers = p->lost_writers,
                                   .bytes = p->bytes + sizeof *p };
  for (const struct call *c = p->first_call; c; c = c->next)
    counts->calls++;
  for (const struct debt *debt = p->debts; debt; debt = debt->next)
    {
      counts->debts++;
      counts->paused += debt->paused;
    }
}

static uint32_t
bits (uint64_t set)
{
  uint32_t n = 0;
  for (; set; set &= set - 1)
    n++;
  return n;
}

void
pages_page (const struct pages *p, uint64_t offset, struct pages_page_status *status)
{
  uint64_t n = offset / p->config.page_bytes;
  const struct state *s = map_state (p, n);
  const struct page *page = map_active (p, n);
  *status = (struct pages_page_status){ .writer = s->writer ? p->clients[s->writer - 1].number : 0,
                                        .readers = bits (s->readers),
                                        .lost = s->lost,
                                        .bad = s->bad };
  if (!page)
    return;
  status->writing = page->writing || page->unsaved.buf;
  status->reading = page->reading;
  for (const struct waiter *w = page->first; w; w = w->next)
    status->waiters++;
}

bool
pages_has_lost (const struct pages *p, uint64_t offset, uint64_t length)
{
  uint64_t bytes = p->config.page_bytes;
  for (uint64_t n = map_next (p, offset / bytes); n < map_pages (p) && n * bytes < offset + length;
       n = map_next (p, n + 1))
    if (map_state (p, n)->lost)
      return true;
  return false;
}

/* --- Digest ----------------------------------------------------------------------- */

struct digest
{
  const struct pages *p;
  void (*put) (void *ctx, uint64_t word);
  void *ctx;
};

static void
put (const struct digest *d, uint64_t word)
{
  d->put (d->ctx, word);
}

static void
put_data (const struct digest *d, const struct dr_slice *slice)
{
  uint64_t h = slice->bytes;
  for (size_t i = 0; i < slice->bytes; i++)
    h = (h ^ dr_slice_data (slice)[i]) * 0x100000001b3u;
  put (d, h);
}

static void
put_state (const struct digest *d, const struct state *s)
{
  put (d, s->readers);
  put (d, s->failed);
  put (d, (uint32_t)s->error);
  put (d, (uint64_t)(uint32_t)s->bad << 32 | (uint64_t)s->writer << 24 | (uint64_t)s->certain << 16
              | (uint64_t)s->locked << 8 | s->lost);
}

/* Returns which calls wait for data with this stamp.  Nothing else about a stamp matters.  */
static uint64_t
calls_before (const struct digest *d, uint64_t stamp)
{
  uint64_t n = 0;
  for (const struct call *c = d->p->first_call; c; c = c->next)
    n = n * 2 + (c->marked && c->mark >= stamp);
  return n;
}

static void
put_page (const struct digest *d, const struct page *page)
{
  put_state (d, &page->s);
  put (d, page->flushing);
  put (d, page->offered);
  put (d, page->held);
  put (d, long_hold_keeper (d->p, page));
  put (d, page->listed[LIST_HOLD] ? page->hold_until - d->p->now : PAGES_NEVER);
  put (d, (uint64_t)page->lowering | (uint64_t)page->ahead << 8 | (uint64_t)page->ahead_locked << 21
              | (uint64_t)page->evicted << 16 | (uint64_t)page->reading << 17
              | (uint64_t)page->read_stale << 18 | (uint64_t)page->unlocking << 19
              | (uint64_t)page->writing << 20 | (uint64_t)page->notifying << 22);
  for (const struct waiter *w = page->first; w; w = w->next)
    put (d, (uint64_t)1 << 63 | (uint64_t)(uint32_t)w->error << 24 | (uint64_t)w->place << 16
                | (uint64_t)w->access << 8 | (uint64_t)w->late << 1 | w->has_page);
  put_data (d, &page->unsaved);
  put_data (d, &page->saving);
  put_data (d, &page->fresh);
  put (d, page->unsaved.buf ? calls_before (d, page->unsaved_stamp) : 0);
  put (d, page->saving.buf ? calls_before (d, page->saving_stamp) : 0);
  put (d, page->evicted || page->notifying ? calls_before (d, page->evicted_stamp) : 0);
}

static uint64_t
call_place (const struct digest *d, const struct call *call)
{
  uint64_t n = 1;
  if (!call)
    return 0;
  for (const struct call *c = d->p->first_call; c != call; c = c->next)
    n++;
  return n;
}

static void
put_client (const struct digest *d, const struct client *c)
{
  put (d, (uint64_t)(c->number != 0) | (uint64_t)c->read_only << 1 | (uint64_t)c->ready << 2
              | (uint64_t)c->leaving << 3 | (uint64_t)c->read_on << 4 | (uint64_t)c->slow << 7
              | (uint64_t)c->window << 8 | c->expected << 32);
  for (const struct ask *a = c->first_ask; a; a = a->next)
    {
      put (d, (uint64_t)1 << 63 | (uint64_t)a->kind << 48 | (uint64_t)a->reply << 47
                  | (uint64_t)a->fence << 46 | a->count << 16 | a->first);
      put (d, a->pending);
      put (d, d->p->now - a->sent);
      put (d, ask_deadline (d->p, c, a) - a->sent);
      put (d, call_place (d, a->call));
    }
}

static void
put_chunk (struct digest *d, uint64_t first)
{
  for (uint64_t n = first, left = map_words_used (d->p, first); left > 0; n++)
    {
      const struct page *page = map_active (d->p, n);
      if (!map_word (d->p, n))
        continue;
      left--;
      put (d, n << 1 | (page != NULL));
      if (page)
        put_page (d, page);
      else
        put_state (d, map_state (d->p, n));
    }
}

void
pages_digest (const struct pages *p, void (*each) (void *ctx, uint64_t word), void *ctx)
{
  struct digest d = { p, each, ctx };
  put (&d, p->config.extent << 8 | (uint64_t)p->ended << 1 | p->hungry);
  put (&d, (uint64_t)p->config.may_cache << 32 | (uint32_t)p->config.copy_strategy);
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    if (p->clients[i].number)
      {
        put (&d, i);
        put_client (&d, &p->clients[i]);
      }
  for (const struct call *c = p->first_call; c; c = c->next)
    {
      put (&d, (uint64_t)c->kind << 56 | c->first << 28 | c->count);
      put (&d, c->todo);
      put (&d, (uint64_t)c->stage << 34 | (uint64_t)c->marked << 33
                   | (uint64_t)(c->cookie != 0) << 32 | (uint32_t)c->error);
    }
  for (const struct debt *debt = p->debts; debt; debt = debt->next)
    {
      put (&d, (uint64_t)debt->machine << 2 | (uint64_t)debt->grows << 1 | debt->paused);
      put (&d, debt->us);
      put (&d, p->now - p->debts_at);
    }
  for (const struct refusal *r = p->first_refusal; r; r = r->next)
    {
      put (&d, (uint64_t)r->place << 32 | (uint32_t)r->error);
      put (&d, r->offset);
      put (&d, r->length);
    }
  for (uint64_t n = map_next (p, 0); n < map_pages (p); n = map_next (p, n + CHUNK_PAGES))
    put_chunk (&d, n);
}
