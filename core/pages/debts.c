/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits the time for which a machine that may only read keeps writers waiting (P8).

   limit_us bounds one answer, but a writer needs one for each page.  So the time in which a writer
   waits for a machine's read-only clients adds up to that machine's *debt*.  All debts fall at the
   same speed while writers wait for no such machine.  So machines gain nothing by taking turns.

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
    if (debt->awaited)
      return true;
  return false;
}

/* Brings all debts up to the present.  Call it before any `awaited` changes.  */
static void
count_time (struct pages *p)
{
  uint64_t passed = p->now - p->debts_at;
  bool falls = !writers_wait (p);
  for (struct debt *debt = p->debts; debt; debt = debt->next)
    if (debt->awaited)
      debt->us += passed;
    else if (falls)
      debt->us -= sooner (debt->us, passed);
  p->debts_at = p->now;
}

/* --- Answers that writers wait for ----------------------------------------------------- */

static bool
may_have_debt (const struct pages *p, const struct client *c)
{
  return p->config.debt_max_us && c->read_only && c->machine != PAGES_OWN_KERNEL;
}

void
debt_await (struct pages *p, unsigned place, struct ask *ask)
{
  const struct client *c = &p->clients[place];
  if (ask->awaited || !may_have_debt (p, c))
    return;
  count_time (p);
  struct debt *debt = debt_of (p, c);
  if (!debt)
    {
      debt = get_bytes (p, sizeof *debt);
      if (!debt)
        return; /* limit_us still bounds this wait */
      *debt = (struct debt){ .next = p->debts, .machine = c->machine };
      p->debts = debt;
    }
  debt->awaited++;
  ask->awaited = true;
}

void
debt_answered (struct pages *p, unsigned place)
{
  count_time (p);
  debt_of (p, &p->clients[place])->awaited--;
}

static bool
is_about (const struct ask *ask, uint64_t number)
{
  return number >= ask->first && number - ask->first < ask->count
         && (ask->kind == ASK_CALL || ask->pending >> (number - ask->first) & 1);
}

/* A writer waits for the holders of the page, and for the clients before it in the line.  A program
   often reads a page before it writes, so each request of a client that may write counts.  */
void
debts_note_wait (struct pages *p, const struct page *page)
{
  uint64_t before = 0, obstacles = 0;
  for (const struct waiter *w = page->first; w; w = w->next)
    if (!p->clients[w->place].read_only)
      obstacles |= before | (w->access & PAGES_WRITE ? page->s.readers : 0);
    else if (!client_is_paused (p, w->place))
      before |= bit_of (w->place);
  for (unsigned place = 0; obstacles; place++, obstacles >>= 1)
    if (obstacles & 1 && may_have_debt (p, &p->clients[place]))
      for (struct ask *ask = p->clients[place].first_ask; ask; ask = ask->next)
        if (is_about (ask, page->number)
            || (before & bit_of (place) && ask->call && ask->call->thins))
          debt_await (p, place, ask);
}

/* --- Pauses ------------------------------------------------------------------------------ */

static void
pause_machine (struct pages *p, struct debt *debt)
{
  uint64_t places = 0;
  for (unsigned place = 0; place < PAGES_PLACES; place++)
    {
      const struct client *c = &p->clients[place];
      if (c->number && !c->leaving && debt_of (p, c) == debt)
        places |= bit_of (place);
    }
  debt->paused = calls_return_all (p, places);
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
    if (!debt->awaited && (!debt->us || p->closing))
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
    if (falls)
      left = sooner (left, debt->us);
    else if (debt->awaited && !debt->paused && debt->us < most)
      left = sooner (left, most - debt->us);
  return left == PAGES_NEVER ? left : p->debts_at + left;
}

void
debts_free (struct pages *p)
{
  while (p->debts)
    end_debt (p, &p->debts);
}
