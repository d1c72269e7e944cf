/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits the time for which a machine that may only read keeps writers waiting (P8).

   limit_us bounds one answer, but a writer needs one for each page.  So the time in which a writer
   waits for a machine's read-only clients adds up to that machine's *debt*.  Debts fall only while
   writers wait for no such machine, so machines gain nothing by taking turns.  They fall faster
   than they grow, so that a reader and a writer can share a page equally without a debt.

   A machine whose debt reaches debt_max_us is *paused*.  Its read-only clients return all their
   pages at once, and get none until the debt is 0.  An honest machine loses nothing but time.  */
#include "core/pages/internal.h"

static struct debt *
debt_of (const struct pages *p, const struct client *c)
{
  struct debt *debt = c->read_only ? p->debts : NULL;
  while (debt && debt->machine != c->machine)
    debt = debt->next;
  return debt;
}

bool
client_is_paused (const struct pages *p, unsigned place)
{
  const struct debt *debt = debt_of (p, &p->clients[place]);
  return debt && debt->paused;
}

static bool
writers_wait (const struct pages *p)
{
  for (const struct debt *debt = p->debts; debt; debt = debt->next)
    if (debt->grows)
      return true;
  return false;
}

/* Brings all debts up to the present.  */
static void
count_time (struct pages *p)
{
  uint64_t passed = p->now - p->debts_at;
  bool falls = !writers_wait (p);
  for (struct debt *debt = p->debts; debt; debt = debt->next)
    if (debt->grows)
      debt->us += passed;
    else if (falls)
      debt->us -= sooner (debt->us, passed * PAGES_DEBT_FALL);
  p->debts_at = p->now;
}

/* --- Obstacles --------------------------------------------------------------------------- */

static bool
may_have_debt (const struct pages *p, const struct client *c)
{
  return p->config.debt_max_us && c->read_only && c->machine != PAGES_OWN_KERNEL;
}

/* A writer waits for the holders of the page, and for the clients before it in the line.  A program
   often reads a page before it writes, so each request of a client that may write counts.  */
static uint64_t
obstacles_of (const struct pages *p, const struct page *page)
{
  uint64_t earlier = 0, before = 0, holders = 0, obstacles = 0;
  for (const struct waiter *w = page->first; w; w = w->next)
    if (!p->clients[w->place].read_only)
      {
        before = earlier;
        holders |= w->access & PAGES_WRITE ? page->s.readers : 0;
      }
    else if (!client_is_paused (p, w->place))
      earlier |= bit_of (w->place);
  for (uint64_t left = before | holders; left; left &= left - 1)
    {
      unsigned place = (unsigned)__builtin_ctzll (left);
      if (page_in_doubt (p, page, place))
        obstacles |= bit_of (place);
    }
  return obstacles | (before & p->held_back)
         | (holders & (page->held | long_hold_keeper (p, page)));
}

void
debts_note_page (struct pages *p, struct page *page)
{
  uint64_t obstacles = obstacles_of (p, page);
  for (uint64_t changed = obstacles ^ page->obstacles; changed; changed &= changed - 1)
    {
      unsigned place = (unsigned)__builtin_ctzll (changed);
      p->blocked_pages[place] += obstacles & bit_of (place) ? 1 : -1;
    }
  page->obstacles = obstacles;
}

/* The server counts as a writer while it waits for a call, as when it shortens a file.  */
static bool
is_obstacle (const struct pages *p, unsigned place)
{
  for (const struct call *call = p->first_call; call; call = call->next)
    if (call->cookie && call_waits_for (p, call, place))
      return true;
  return p->blocked_pages[place];
}

/* Without memory there is no debt, and only limit_us bounds this wait.  */
static void
let_grow (struct pages *p, const struct client *c)
{
  struct debt *debt = debt_of (p, c);
  if (!debt && (debt = get_bytes (p, sizeof *debt)))
    {
      *debt = (struct debt){ .next = p->debts, .machine = c->machine };
      p->debts = debt;
    }
  if (debt)
    debt->grows = true;
}

void
debts_find_obstacles (struct pages *p)
{
  for (struct debt *debt = p->debts; debt; debt = debt->next)
    debt->grows = false;
  for (unsigned place = 0; place < PAGES_PLACES && !p->closing; place++)
    if (p->clients[place].number && may_have_debt (p, &p->clients[place]) && is_obstacle (p, place))
      let_grow (p, &p->clients[place]);
}

/* --- Pauses ------------------------------------------------------------------------------ */

static uint64_t
places_of (const struct pages *p, const struct debt *debt)
{
  uint64_t places = 0;
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    {
      const struct client *c = &p->clients[place];
      if (c->number && !c->leaving && debt_of (p, c) == debt)
        places |= bit_of (place);
    }
  return places;
}

/* A pause lasts until the machine has returned its pages.  Its requests would otherwise block the
   lines of all those pages.  */
static bool
still_returns (const struct pages *p, const struct debt *debt)
{
  for (uint64_t left = debt->paused ? places_of (p, debt) : 0; left; left &= left - 1)
    if (client_is_asked (p, (unsigned)__builtin_ctzll (left)))
      return true;
  return false;
}

static void
pause_machine (struct pages *p, struct debt *debt)
{
  debt->paused = calls_return_all (p, places_of (p, debt));
  p->hungry |= !debt->paused;
  map_poke_all (p);
}

static void
end_debt (struct pages *p, struct debt **link)
{
  struct debt *debt = *link;
  *link = debt->next;
  if (debt->paused)
    map_poke_all (p);
  put_bytes (p, debt, sizeof *debt);
}

void
debts_update (struct pages *p)
{
  count_time (p);
  for (struct debt **link = &p->debts, *debt; (debt = *link);)
    if (p->closing || (!debt->us && !debt->grows && !still_returns (p, debt)))
      end_debt (p, link);
    else
      {
        if (!debt->paused && debt->us >= p->config.debt_max_us)
          pause_machine (p, debt);
        link = &debt->next;
      }
}

/* A debt has a deadline even if its clients have left.  The driver then keeps the object, so a
   machine cannot end its debt by mapping the object anew.  */
uint64_t
debts_deadline (const struct pages *p)
{
  uint64_t left = PAGES_NEVER, most = p->config.debt_max_us;
  bool falls = !writers_wait (p);
  for (const struct debt *debt = p->debts; debt; debt = debt->next)
    if (!debt->grows && (debt->us ? falls : !still_returns (p, debt)))
      left = sooner (left, (debt->us + PAGES_DEBT_FALL - 1) / PAGES_DEBT_FALL);
    else if (debt->grows && !debt->paused && debt->us < most)
      left = sooner (left, most - debt->us);
  return left == PAGES_NEVER ? left : p->debts_at + left;
}

void
debts_free (struct pages *p)
{
  while (p->debts)
    end_debt (p, &p->debts);
}
