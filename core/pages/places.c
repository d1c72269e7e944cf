/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Places for clients.  There can be any number of clients, but only 64 places.

   A client needs a place, which is a bit in the sets, only while it may have pages.  A client that
   asks for a page without a place gets the place of one that has no pages.  If all have pages, the
   client that has been quiet for longest is asked to return its own.  Others are asked after it,
   until there is a place.  So no client can keep others out: one that does not answer is dropped
   within the time limit.

   Thousands of silent clients could still use up that limit again and again.  So the clients of a
   crowd never get the kept places, and other clients pass them in the line to take these.  */
#include "core/pages/internal.h"

enum {
  YIELD_US = 5000,    /* how long a client may take to yield before the next one is asked */
  REQUESTS_MAX = 1024 /* requests that a client may make without a place; a kernel makes 50 */
};

#define KEPT_PLACES (bit_of (PAGES_KEPT_PLACES) - 1)

/* --- Lists ---------------------------------------------------------------------- */

static void
append (struct placeless_list *list, struct placeless *each)
{
  each->next = NULL;
  *(list->last ? &list->last->next : &list->first) = each;
  list->last = each;
}

static void
unlink_from (struct placeless_list *list, struct placeless *each)
{
  struct placeless *before = NULL;
  for (struct placeless *at = list->first; at != each; at = at->next)
    before = at;
  *(before ? &before->next : &list->first) = each->next;
  if (list->last == each)
    list->last = before;
}

static struct placeless *
find_in (const struct placeless_list *list, uint32_t number)
{
  struct placeless *each = list->first;
  while (each && (each->client.number != number || each->client.leaving))
    each = each->next;
  return each;
}

/* Returns the client and stores its list in *LIST, or returns NULL.  */
static struct placeless *
find (const struct pages *p, uint32_t number, const struct placeless_list **list)
{
  const struct placeless_list *lists[] = { &p->line, &p->quiet, &p->untold };
  struct placeless *found = NULL;
  for (unsigned i = 0; i < 3 && !found; i++)
    found = find_in (*list = lists[i], number);
  return found;
}

struct client *
placeless_find (const struct pages *p, uint32_t number)
{
  const struct placeless_list *list;
  struct placeless *found = find (p, number, &list);
  return found ? &found->client : NULL;
}

/* Puts the client in the list for its state.  */
static void
list_by_state (struct pages *p, struct placeless *each)
{
  const struct client *c = &each->client;
  append (c->leaving || !c->ready ? &p->untold : c->first_request ? &p->line : &p->quiet, each);
}

/* --- New clients, and the end of clients --------------------------------------------- */

bool
placeless_add (struct pages *p, const struct client *client)
{
  struct placeless *new = get_bytes (p, sizeof *new);
  if (!new)
    return false;
  new->client = *client;
  list_by_state (p, new);
  return true;
}

bool
placeless_drop (struct pages *p, uint32_t number, enum pages_drop reason)
{
  const struct placeless_list *list;
  struct placeless *each = find (p, number, &list);
  if (!each)
    return false;
  unlink_from ((struct placeless_list *)list, each);
  requests_free (p, &each->client);
  each->client.leaving = reason;
  list_by_state (p, each);
  client_count_down (p);
  return true;
}

void
placeless_drop_all (struct pages *p, enum pages_drop reason)
{
  struct placeless_list *lists[] = { &p->line, &p->quiet, &p->untold };
  for (unsigned i = 0; i < 3; i++)
    for (struct placeless *each = lists[i]->first, *next; each; each = next)
      {
        next = each->next;
        if (!each->client.leaving)
          placeless_drop (p, each->client.number, reason);
      }
}

/* Clients that wait for a place are told when they have one.  */
void
placeless_tell_all (struct pages *p)
{
  struct placeless *next;
  for (struct placeless *each = p->line.first; each; each = each->next)
    each->client.ready = false;
  for (struct placeless *each = p->quiet.first; each; each = next)
    {
      next = each->next;
      each->client.ready = false;
      list_by_state (p, each);
    }
  p->quiet = (struct placeless_list){ NULL };
}

void
placeless_free_all (struct pages *p)
{
  struct placeless_list *lists[] = { &p->line, &p->quiet, &p->untold };
  for (unsigned i = 0; i < 3; i++)
    while (lists[i]->first)
      {
        struct placeless *each = lists[i]->first;
        lists[i]->first = each->next;
        requests_free (p, &each->client);
        put_bytes (p, each, sizeof *each);
      }
}

/* --- Requests ---------------------------------------------------------------------- */

enum dr_status
request_keep (struct pages *p, struct client *c, const struct request *request)
{
  const struct placeless_list *list;
  if (c->requests == REQUESTS_MAX)
    {
      p->faults++;
      return DR_INVALID;
    }
  struct request *new = get_bytes (p, sizeof *new);
  if (!new)
    return DR_NO_MEMORY;
  *new = *request;
  *(c->first_request ? &c->last_request->next : &c->first_request) = new;
  c->last_request = new;
  c->requests++;
  struct placeless *each = find (p, c->number, &list);
  if (each && client_is_greedy (p, c))
    placeless_drop (p, c->number, PAGES_SILENT);
  else if (each && list == &p->quiet)
    {
      unlink_from (&p->quiet, each);
      list_by_state (p, each);
    }
  return DR_OK;
}

void
requests_free (struct pages *p, struct client *c)
{
  while (c->first_request)
    {
      struct request *r = c->first_request;
      c->first_request = r->next;
      put_bytes (p, r, sizeof *r);
    }
  c->requests = 0;
}

/* --- Places ------------------------------------------------------------------------ */

struct use
{
  uint64_t has;  /* clients that may have a page */
  uint64_t busy; /* these, and clients that have something under way */
  uint64_t held; /* clients that got a page recently and may keep it for a moment */
};

static void
use_by_page (const struct pages *p, const struct page *page, struct use *use)
{
  uint64_t has = page->s.readers | writer_bit (&page->s) | page->offered;
  use->has |= has;
  use->busy |= has | page->flushing;
  for (const struct waiter *w = page->first; w; w = w->next)
    use->busy |= bit_of (w->place);
  if (p->now < page->hold_until)
    use->held |= page->held;
}

static struct use
use_of_places (const struct pages *p)
{
  struct use use = {};
  for (uint32_t i = 1; i < p->sets_used; i++)
    if (p->sets[i].refs)
      use.has |= p->sets[i].state.readers | writer_bit (&p->sets[i].state);
  use.busy = use.has;
  for (uint32_t i = 0; i < p->active_size; i++)
    if (p->active[i])
      use_by_page (p, p->active[i], &use);
  for (const struct refusal *r = p->first_refusal; r; r = r->next)
    use.busy |= bit_of (r->place);
  for (const struct call *call = p->first_call; call; call = call->next)
    use.busy |= call->kind == CALL_ATTRIBUTES ? call->todo : 0;
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    {
      const struct client *c = &p->clients[place];
      if (c->leaving || !c->ready || c->first_ask || (c->first_request && !c->yields))
        use.busy |= bit_of (place);
    }
  return use;
}

/* Returns the place that has been quiet for longest and is not in EXCEPT, or -1.  */
static int
quietest (const struct pages *p, uint64_t except)
{
  int found = -1;
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    if (!(except & bit_of (place))
        && (found < 0 || p->clients[place].heard < p->clients[found].heard))
      found = (int)place;
  return found;
}

/* Asks clients to yield, because only the places in CLOSED may be free.  */
static void
ask_for_place (struct pages *p, const struct use *use, uint64_t closed)
{
  uint64_t others = closed | ~use->has; /* a client that has just got a place gets a page first */
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    if (p->clients[place].yields || p->clients[place].leaving)
      others |= bit_of (place);
  int next = p->now >= p->yield_at ? quietest (p, others) : -1;
  if (next >= 0)
    {
      p->clients[next].yields = p->yielding = true;
      p->yield_at = p->now + YIELD_US;
    }
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    if (p->clients[place].yields && use->has & ~use->held & bit_of (place)
        && !client_is_asked (p, place) && !calls_return_all (p, bit_of (place)))
      p->hungry = true;
}

/* Returns a place for C that is free or whose client has no pages. -1: there is none yet.  */
static int
find_place (struct pages *p, const struct client *c)
{
  uint64_t closed = c->in_crowd ? KEPT_PLACES : 0;
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    if (!p->clients[place].number && !(closed & bit_of (place)))
      return (int)place;
  struct use use = use_of_places (p);
  int place
      = quietest (p, closed | (CANARY (CANARY_PLACE_IN_USE) ? use.busy & ~use.has : use.busy));
  if (place < 0)
    ask_for_place (p, &use, closed);
  return place;
}

/* Gives the place to EACH, which waits.  The client that had it is then without a place.  */
static void
change_places (struct pages *p, struct placeless *each, unsigned place)
{
  struct client before = p->clients[place];
  unlink_from (&p->line, each);
  if (before.number)
    client_forget (p, place, false);
  p->clients[place] = each->client;
  p->yield_at = p->now;
  if (!before.number)
    {
      put_bytes (p, each, sizeof *each);
      return;
    }
  before.yields = false;
  if (before.refused)
    {
      before.beyond = 0;
      before.beyond_end = UINT64_MAX;
    }
  each->client = before;
  list_by_state (p, each);
}

/* Gives a place to EACH, which may be NULL.  False: there is none.  */
static bool
seat (struct pages *p, struct placeless *each)
{
  int place = each ? find_place (p, &each->client) : -1;
  if (place >= 0)
    change_places (p, each, (unsigned)place);
  return place >= 0;
}

static struct placeless *
first_outside_crowd (const struct pages *p)
{
  struct placeless *each = p->line.first;
  while (each && each->client.in_crowd)
    each = each->next;
  return each;
}

/* Lets the clients in the first COUNT places keep them.  */
static void
stop_yielding (struct pages *p, unsigned count)
{
  for (unsigned place = 0; place < count; place++)
    p->clients[place].yields = false;
}

static void
tell_next (struct pages *p, struct pages_action *a)
{
  struct placeless *each = p->untold.first;
  struct client *c = &each->client;
  unlink_from (&p->untold, each);
  *a = (struct pages_action){ .kind = c->leaving ? PAGES_DROP : PAGES_READY,
                              .client = c->number,
                              .reason = c->leaving,
                              .may_cache = p->config.may_cache,
                              .copy_strategy = p->config.copy_strategy };
  if (c->leaving)
    {
      put_bytes (p, each, sizeof *each);
      return;
    }
  c->ready = true;
  list_by_state (p, each);
}

bool
places_next (struct pages *p, struct pages_action *a)
{
  if (p->untold.first)
    {
      tell_next (p, a);
      return true;
    }
  while (p->line.first && !p->closing
         && (seat (p, p->line.first)
             || (p->line.first->client.in_crowd && seat (p, first_outside_crowd (p)))))
    continue;
  if (p->yielding && (!p->line.first || p->closing))
    {
      stop_yielding (p, PAGES_PLACES);
      p->yielding = false;
      p->yield_at = p->now;
    }
  else if (p->yielding && !first_outside_crowd (p))
    stop_yielding (p, PAGES_KEPT_PLACES);
  return false;
}
