/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The map: one word for each page.  Words are in chunks, and chunks in blocks, which exist only
   while they are needed.  It also has the records of active pages.  */
#include <string.h>

#include "core/pages/internal.h"

enum { FIRST_ACTIVE = 16, KEPT_ACTIVE = 1024 };

void
slice_set (struct dr_slice *to, const struct dr_slice *from, size_t offset, size_t bytes)
{
  struct dr_buf *buf = dr_buf_ref (from->buf);
  slice_clear (to);
  *to = (struct dr_slice){ buf, from->offset + offset, bytes };
}

void
slice_clear (struct dr_slice *slice)
{
  dr_buf_drop (slice->buf);
  *slice = (struct dr_slice){ NULL };
}

bool
map_init (struct pages *p)
{
  p->active = get_bytes (p, FIRST_ACTIVE * sizeof *p->active);
  if (p->active)
    p->active_size = FIRST_ACTIVE;
  return p->active;
}

bool
map_resize (struct pages *p, uint64_t extent)
{
  uint64_t count = extent / CHUNK_PAGES + (extent % CHUNK_PAGES != 0);
  uint64_t blocks_count = count / BLOCK_CHUNKS + (count % BLOCK_CHUNKS != 0);
  if (count <= p->chunks_count)
    return true; /* the map never shrinks: kernels may have those pages */
  if (count >= ACTIVE_BIT / CHUNK_PAGES)
    return false;
  if (blocks_count > p->blocks_count)
    {
      struct block **blocks = get_map_bytes (p, blocks_count * sizeof *blocks);
      if (!blocks)
        return false;
      if (p->blocks_count)
        memcpy (blocks, p->blocks, p->blocks_count * sizeof *blocks);
      put_map_bytes (p, p->blocks, p->blocks_count * sizeof *blocks);
      p->blocks = blocks;
      p->blocks_count = (uint32_t)blocks_count;
    }
  p->chunks_count = (uint32_t)count;
  return true;
}

/* Returns the chunk with the word of page NUMBER, or NULL.  */
static struct chunk *
chunk_of (const struct pages *p, uint64_t number)
{
  const struct block *block = p->blocks[number / BLOCK_PAGES];
  return block ? block->chunks[number % BLOCK_PAGES / CHUNK_PAGES] : NULL;
}

/* The caller sets a word of the chunk next.  False: no memory, and nothing has changed.  */
static bool
make_chunk (struct pages *p, uint64_t number)
{
  struct block **block = &p->blocks[number / BLOCK_PAGES];
  if (chunk_of (p, number))
    return true;
  struct chunk *chunk = get_map_bytes (p, sizeof *chunk);
  if (chunk && !*block)
    *block = get_map_bytes (p, sizeof **block);
  if (!chunk || !*block)
    {
      put_map_bytes (p, chunk, sizeof *chunk);
      return false;
    }
  (*block)->chunks[number % BLOCK_PAGES / CHUNK_PAGES] = chunk;
  (*block)->used++;
  return true;
}

static void
free_chunk (struct pages *p, uint64_t number)
{
  struct block **block = &p->blocks[number / BLOCK_PAGES];
  struct chunk **chunk = &(*block)->chunks[number % BLOCK_PAGES / CHUNK_PAGES];
  put_map_bytes (p, *chunk, sizeof **chunk);
  *chunk = NULL;
  if (--(*block)->used)
    return;
  put_map_bytes (p, *block, sizeof **block);
  *block = NULL;
}

static void
free_page (struct pages *p, struct page *page)
{
  page_unpoke (p, page);
  page_unhold (p, page);
  page_undefer (p, page);
  while (page->first)
    waiter_pop (p, page);
  slice_clear (&page->unsaved);
  slice_clear (&page->saving);
  slice_clear (&page->fresh);
  p->active[page->index] = NULL;
  p->active_count--;
  if (page->index < p->active_free_hint)
    p->active_free_hint = page->index;
  put_bytes (p, page, sizeof *page);
}

void
map_done (struct pages *p)
{
  for (uint32_t i = 0; i < p->active_size; i++)
    if (p->active[i])
      free_page (p, p->active[i]);
  put_bytes (p, p->active, p->active_size * sizeof *p->active);
  for (uint64_t n = map_next (p, 0); n < map_pages (p); n = map_next (p, n + CHUNK_PAGES))
    free_chunk (p, n);
  put_map_bytes (p, p->blocks, p->blocks_count * sizeof *p->blocks);
}

uint32_t
map_word (const struct pages *p, uint64_t number)
{
  const struct chunk *chunk = number < map_pages (p) ? chunk_of (p, number) : NULL;
  return chunk ? chunk->words[number % CHUNK_PAGES] : 0;
}

uint32_t
map_words_used (const struct pages *p, uint64_t number)
{
  return chunk_of (p, number)->used;
}

uint64_t
map_next (const struct pages *p, uint64_t number)
{
  while (number < map_pages (p) && !chunk_of (p, number))
    {
      uint64_t step = p->blocks[number / BLOCK_PAGES] ? CHUNK_PAGES : BLOCK_PAGES;
      number = (number / step + 1) * step;
    }
  return number;
}

void
map_set_word (struct pages *p, uint64_t number, uint32_t word)
{
  struct chunk *chunk = chunk_of (p, number);
  uint32_t *at = &chunk->words[number % CHUNK_PAGES];
  chunk->used += word != 0;
  chunk->used -= *at != 0;
  *at = word;
  if (!chunk->used)
    free_chunk (p, number);
}

struct page *
map_active (const struct pages *p, uint64_t number)
{
  uint32_t word = map_word (p, number);
  return word & ACTIVE_BIT ? p->active[word & ~ACTIVE_BIT] : NULL;
}

const struct state *
map_state (const struct pages *p, uint64_t number)
{
  uint32_t word = map_word (p, number);
  return word & ACTIVE_BIT ? &p->active[word & ~ACTIVE_BIT]->s : &p->sets[word].state;
}

/* All records must have indexes below SIZE.  */
static bool
resize_active (struct pages *p, uint32_t size)
{
  struct page **active = get_bytes (p, size * sizeof *active);
  if (!active)
    return false;
  memcpy (active, p->active, (size < p->active_size ? size : p->active_size) * sizeof *active);
  put_bytes (p, p->active, p->active_size * sizeof *active);
  p->active = active;
  p->active_size = size;
  return true;
}

static uint32_t
free_index (struct pages *p)
{
  uint32_t i = p->active_free_hint;
  while (i < p->active_size && p->active[i])
    i++;
  p->active_free_hint = i;
  return i;
}

struct page *
map_activate (struct pages *p, uint64_t number)
{
  struct page *page = map_active (p, number);
  if (page)
    return page;
  uint32_t index = free_index (p);
  if (index == p->active_size && !resize_active (p, 2 * index))
    return NULL;
  page = get_bytes (p, sizeof *page);
  if (!page || !make_chunk (p, number))
    {
      put_bytes (p, page, sizeof *page);
      return NULL;
    }
  uint32_t set = map_word (p, number);
  page->number = (uint32_t)number;
  page->index = index;
  page->s = p->sets[set].state;
  if (set)
    set_drop (p, set, 1);
  p->active[index] = page;
  p->active_count++;
  map_set_word (p, number, index | ACTIVE_BIT);
  page_poke (p, page);
  return page;
}

/* Puts PAGE into LIST behind PREV, or first if PREV is NULL.  Does nothing if PAGE is listed.  */
static void
enlist (struct pages *p, enum page_list list, struct page *prev, struct page *page)
{
  struct page **link = prev ? &prev->in[list].next : &p->first[list], *next = *link;
  if (page->listed[list])
    return;
  page->listed[list] = true;
  page->in[list].prev = prev;
  page->in[list].next = next;
  *link = page;
  *(next ? &next->in[list].prev : &p->last[list]) = page;
}

static void
delist (struct pages *p, enum page_list list, struct page *page)
{
  struct page *prev = page->in[list].prev, *next = page->in[list].next;
  if (!page->listed[list])
    return;
  page->listed[list] = false;
  *(prev ? &prev->in[list].next : &p->first[list]) = next;
  *(next ? &next->in[list].prev : &p->last[list]) = prev;
}

void
page_poke (struct pages *p, struct page *page)
{
  enlist (p, LIST_RUN, p->last[LIST_RUN], page);
}

void
page_unpoke (struct pages *p, struct page *page)
{
  delist (p, LIST_RUN, page);
}

static void
poke (struct pages *p, struct page *page, void *ctx)
{
  page_poke (p, page);
}

void
map_poke_all (struct pages *p)
{
  map_each_active (p, 0, map_pages (p), poke, NULL);
}

/* Sorts by time from the end, because times come mostly in order.  */
void
page_hold (struct pages *p, struct page *page, uint64_t until)
{
  page_unhold (p, page);
  struct page *prev = p->last[LIST_HOLD];
  while (prev && prev->hold_until > until)
    prev = prev->in[LIST_HOLD].prev;
  page->hold_until = until;
  enlist (p, LIST_HOLD, prev, page);
}

void
page_unhold (struct pages *p, struct page *page)
{
  delist (p, LIST_HOLD, page);
}

void
page_defer (struct pages *p, struct page *page)
{
  enlist (p, LIST_DEFERRED, p->last[LIST_DEFERRED], page);
}

void
page_undefer (struct pages *p, struct page *page)
{
  delist (p, LIST_DEFERRED, page);
}

void
page_set_ahead (struct pages *p, struct page *page, unsigned ahead)
{
  if (page->ahead)
    p->clients[page->ahead - 1].pages_ahead--;
  if (ahead)
    p->clients[ahead - 1].pages_ahead++;
  page->ahead = (uint8_t)ahead;
}

void
page_settle (struct pages *p, struct page *page)
{
  sets_limit (p);
  uint32_t before = p->sets_live, set = set_intern (p, &page->s);
  if (set == NO_INDEX)
    {
      page_hold (p, page, p->now + p->config.retry_us);
      return;
    }
  p->sets_made += p->sets_live - before;
  if (set == 0)
    set_drop (p, 0, 1); /* the map does not count references of set 0 */
  map_set_word (p, page->number, set);
  free_page (p, page);
  if (!p->active_count && p->active_size > KEPT_ACTIVE)
    resize_active (p, FIRST_ACTIVE);
}

void
map_each_active (struct pages *p, uint64_t first, uint64_t count,
                 void (*visit) (struct pages *, struct page *, void *), void *ctx)
{
  if (count <= p->active_count)
    {
      for (uint64_t n = first; n < first + count; n++)
        {
          struct page *page = map_active (p, n);
          if (page)
            visit (p, page, ctx);
        }
      return;
    }
  for (uint32_t i = 0; i < p->active_size; i++)
    {
      struct page *page = p->active[i];
      if (page && page->number >= first && page->number - first < count)
        visit (p, page, ctx);
    }
}
