/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine's beginning, its end, and the next action.  */
#include <string.h>

#include "core/pages/internal.h"

void
pages_config_default (struct pages_config *config)
{
  *config = (struct pages_config){
    .page_bytes = 4096,
    .copy_strategy = 2,
    .fence_us = 20000,
    .retry_us = 10000,
    .sure_states = 64,
    .lost_error = 0x40000005,
    .extent_error = 0x40000005,
    .read_only_error = 0x4000001e,
    .shutdown_error = 0x40000005,
  };
}

enum dr_status
pages_create (const struct pages_config *config, const struct dr_alloc *alloc,
              struct pages **result)
{
  if (!config->page_bytes || !config->ahead_pages || !config->limit_us)
    return DR_INVALID;
  struct pages *p = dr_alloc_zeroed (alloc, sizeof *p);
  if (!p)
    return DR_NO_MEMORY;
  p->config = *config;
  p->alloc = *alloc;
  p->last_client = FIRST_CLIENT;
  if (!sets_init (p) || !map_init (p) || !map_resize (p, config->extent))
    {
      pages_destroy (p);
      return DR_NO_MEMORY;
    }
  *result = p;
  return DR_OK;
}

static void
free_calls (struct pages *p)
{
  struct call *next;
  for (struct call *call = p->first_call; call; call = next)
    {
      next = call->next;
      put_bytes (p, call, sizeof *call);
    }
}

static struct refusal *
pop_refusal (struct pages *p)
{
  struct refusal *r = p->first_refusal;
  p->first_refusal = r->next;
  if (!p->first_refusal)
    p->last_refusal = NULL;
  return r;
}

void
pages_destroy (struct pages *p)
{
  if (!p)
    return;
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    {
      while (p->clients[place].first_ask)
        ask_end (p, place, p->clients[place].first_ask);
      requests_free (p, &p->clients[place]);
    }
  placeless_free_all (p);
  debts_free (p);
  free_calls (p);
  while (p->first_refusal)
    {
      struct refusal *r = pop_refusal (p);
      put_bytes (p, r, sizeof *r);
    }
  map_done (p);
  sets_done (p);
  dr_assert (p->bytes == 0);
  struct dr_alloc alloc = p->alloc;
  dr_free_bytes (&alloc, p, sizeof *p);
}

enum dr_status
pages_set_extent (struct pages *p, uint64_t extent)
{
  if (extent > (uint64_t)(ACTIVE_BIT / CHUNK_PAGES - 1) * CHUNK_PAGES)
    return DR_LIMIT;
  if (!map_resize (p, extent))
    return DR_NO_MEMORY;
  p->config.extent = extent;
  return DR_OK;
}

/* --- The next action ------------------------------------------------------------ */

static bool
refusal_next (struct pages *p, struct pages_action *a)
{
  while (p->first_refusal)
    {
      struct refusal *r = pop_refusal (p);
      const struct client *c = &p->clients[r->place];
      bool told = c->number && (!c->leaving || c->leaving == PAGES_SILENT);
      *a = (struct pages_action){ .kind = PAGES_REFUSE,
                                  .client = c->number,
                                  .offset = r->offset,
                                  .length = r->length,
                                  .error = r->error };
      put_bytes (p, r, sizeof *r);
      if (told)
        return true;
    }
  return false;
}

static bool
fence_next (struct pages *p, unsigned place, struct pages_action *a)
{
  for (struct ask *ask = p->clients[place].first_ask; ask; ask = ask->next)
    if (ask->fence)
      {
        ask->fence = false;
        *a = (struct pages_action){ .kind = PAGES_LOCK,
                                    .client = p->clients[place].number,
                                    .offset = ask->first * (uint64_t)p->config.page_bytes,
                                    .length = ask->count * p->config.page_bytes,
                                    .should_return = PAGES_RETURN_ALL,
                                    .flush = true,
                                    .reply = true,
                                    .prot = PAGES_PROT_NO_CHANGE };
        return true;
      }
  return false;
}

static bool
client_next (struct pages *p, unsigned place, struct pages_action *a)
{
  struct client *c = &p->clients[place];
  if (!c->number)
    return false;
  if (!c->leaving && client_is_greedy (p, c))
    client_drop (p, place, PAGES_SILENT);
  if (c->leaving)
    {
      client_leave_next (p, place, a);
      return true;
    }
  if (c->ready)
    {
      requests_take_up (p, place);
      return fence_next (p, place, a) || read_on_next (p, place, a);
    }
  c->ready = true;
  *a = (struct pages_action){ .kind = PAGES_READY,
                              .client = c->number,
                              .may_cache = p->config.may_cache,
                              .copy_strategy = p->config.copy_strategy };
  return true;
}

/* Ends reading ahead for PAGE, which needs nothing now, or interns its state.  */
static void
page_rest (struct pages *p, struct page *page)
{
  bool wanted = page->first && !client_is_paused (p, page->first->place);
  if (page->ahead && !page->reading && !wanted)
    {
      page_set_ahead (p, page, NOBODY);
      page_poke (p, page);
      return;
    }
  /* The record may wait long for a client's answer.  The store has the data, too.  */
  if (!wanted && !page->ahead && !page->hold_until)
    slice_clear (&page->fresh);
  if (page_idle (page))
    page_settle (p, page);
}

/* Returns the page to decide about next, or NULL.  Pages that wait for room at the store come
   first, so they get it in the order in which they asked.  */
static struct page *
page_in_turn (const struct pages *p)
{
  return p->first[LIST_DEFERRED] && !store_is_full (p) ? p->first[LIST_DEFERRED]
                                                       : p->first[LIST_RUN];
}

static bool
page_next (struct pages *p, struct pages_action *a)
{
  struct page *page;
  while ((page = page_in_turn (p)))
    {
      waiters_pass (p, page);
      debts_note_page (p, page);
      struct want want = page_decide (p, page);
      if ((want.kind == WANT_LOAD || want.kind == WANT_UNLOCK) && store_is_full (p))
        {
          page_unpoke (p, page);
          page_defer (p, page);
          continue;
        }
      if (want.kind != WANT_NOTHING)
        {
          if (page_commit (p, page, want, a))
            return true;
          p->hungry = true;
          return false;
        }
      page_undefer (p, page);
      page_unpoke (p, page);
      page_rest (p, page);
    }
  return false;
}

static bool
control_next (struct pages *p, struct pages_action *a)
{
  if (refusal_next (p, a) || places_next (p, a))
    return true;
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    if (client_next (p, place, a))
      return true;
  return false;
}

bool
pages_next (struct pages *p, struct pages_action *a)
{
  thinning_begin (p);
  debts_update (p);
  if (control_next (p, a) || (p->first_call && calls_next (p, a)) || page_next (p, a))
    return true;
  /* A call may have waited for a page that needs nothing now, or may have dropped clients.  */
  if (p->first_call && (calls_next (p, a) || control_next (p, a) || page_next (p, a)))
    return true;
  debts_find_obstacles (p);
  return false;
}
