/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts an engine's records, and keeps them few while memory is short.  budget.h has the
   rules.  */
#include "core/pages/internal.h"

enum { OVERHEAD_BYTES = 16 }; /* the allocator's own, for each allocation, roughly */

_Static_assert ((sizeof (struct page) + sizeof (struct waiter) + 2 * OVERHEAD_BYTES)
                            * PAGES_SURE_RECORDS
                        + (sizeof (struct ask) + OVERHEAD_BYTES) * PAGES_SURE_LOCKS
                    < PAGES_CLIENT_BYTES,
                "a client has paid for the pages that it may always wait for, and for its LOCKs");

static void
charge (struct pages_budget *budget, int64_t bytes)
{
  if (budget && bytes)
    __atomic_add_fetch (&budget->used_bytes, (uint64_t)bytes, __ATOMIC_RELAXED);
}

/* --- Clients ------------------------------------------------------------------------ */

static void
charge_clients (struct pages_budget *budget, int64_t bytes)
{
  charge (budget, bytes);
  __atomic_add_fetch (&budget->client_bytes, (uint64_t)bytes, __ATOMIC_RELAXED);
}

bool
pages_budget_admits (const struct pages_budget *budget, const struct pages_census *census)
{
  uint64_t used = __atomic_load_n (&budget->client_bytes, __ATOMIC_RELAXED);
  uint64_t own = (uint64_t)census->machine_extras * PAGES_CLIENT_BYTES;
  uint64_t left = budget->max_bytes > used ? budget->max_bytes - used : 0;
  bool below_four_fifths = own / 4 < left, below_third = own * 2 < left; /* of own + left */
  return !census->clients
         || (census->own_clients < PAGES_FEW_CLIENTS ? below_four_fifths : below_third);
}

void
pages_budget_join (struct pages_budget *budget, uint32_t others)
{
  charge_clients (budget, others ? PAGES_CLIENT_BYTES : 0);
}

void
pages_budget_leave (struct pages_budget *budget, uint32_t others)
{
  charge_clients (budget, others ? -(int64_t)PAGES_CLIENT_BYTES : 0);
}

/* --- Memory ------------------------------------------------------------------------- */

void *
get_map_bytes (struct pages *p, size_t bytes)
{
  void *at = dr_alloc_zeroed (&p->alloc, bytes);
  if (at)
    p->bytes += bytes;
  return at;
}

void
put_map_bytes (struct pages *p, void *at, size_t bytes)
{
  if (!at)
    return;
  p->bytes -= bytes;
  dr_free_bytes (&p->alloc, at, bytes);
}

static int64_t
beyond_own (uint64_t bytes)
{
  return bytes > PAGES_OWN_BYTES ? (int64_t)(bytes - PAGES_OWN_BYTES) : 0;
}

static void
set_record_bytes (struct pages *p, uint64_t bytes)
{
  charge (p->config.budget, beyond_own (bytes) - beyond_own (p->record_bytes));
  p->record_bytes = bytes;
}

void *
get_bytes (struct pages *p, size_t bytes)
{
  void *at = get_map_bytes (p, bytes);
  if (at)
    set_record_bytes (p, p->record_bytes + bytes + OVERHEAD_BYTES);
  return at;
}

void
put_bytes (struct pages *p, void *at, size_t bytes)
{
  if (at)
    set_record_bytes (p, p->record_bytes - bytes - OVERHEAD_BYTES);
  put_map_bytes (p, at, bytes);
}

/* --- While memory is short ------------------------------------------------------------ */

bool
memory_is_short (const struct pages *p)
{
  const struct pages_budget *budget = p->config.budget;
  return budget && __atomic_load_n (&budget->used_bytes, __ATOMIC_RELAXED) >= budget->max_bytes / 2;
}

bool
client_is_greedy (const struct pages *p, const struct client *c)
{
  return c->waiters + c->requests > PAGES_SURE_RECORDS && memory_is_short (p);
}

bool
client_owes_enough (const struct pages *p, const struct client *c)
{
  return c->split_asks >= PAGES_SURE_LOCKS && memory_is_short (p);
}

/* --- Thinning ------------------------------------------------------------------------- */

/* A thinning is due after so many new sets, however many old ones have ended meanwhile.  Otherwise
   clients could replace old sets by new ones unnoticed, and add more with each thinning.  */
void
thinning_begin (struct pages *p)
{
  if (p->sets_live < p->config.sure_states || p->sets_made < p->config.sure_states || p->closing
      || !memory_is_short (p))
    return;
  if (pages_call (p, p->now, PAGES_CALL_RETURN, 0, 0, 0) != DR_OK)
    {
      p->hungry = true;
      return;
    }
  struct call *call = p->last_call;
  call->thins = true;
  call->todo &= ~p->held_back;
  call->holds_back = call->todo;
  p->held_back |= call->todo;
  p->sets_made = 0;
}

void
thinning_release (struct pages *p, struct call *call)
{
  uint64_t answered = 0;
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    if (call->holds_back & bit_of (place) && !call_waits_for (p, call, place))
      answered |= bit_of (place);
  if (!answered)
    return;
  call->holds_back &= ~answered;
  p->held_back &= ~answered;
  map_poke_all (p);
}

void
thinning_end (struct pages *p)
{
  sets_forget_refusals (p);
  sets_shrink (p);
}
