/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/pages/long_hold.h"

#include "core/pages/internal.h"

enum {
  /* The loss of a single page counts too, because the other page may belong to another object.  It
     weighs little, because locks cause such losses and gain nothing by a long hold.  */
  WEIGHT_ALONE = 1,
  WEIGHT_WITH_OTHERS = 4,
  WEIGHT_FOR_HOLD = 32,
  WEIGHT_TO_DISPLACE = 64, /* a read-only client, since false ones could take all holds */
  OTHERS_MAX = 32, /* after so many losses of other pages, the engine watches one of those */
  /* A page of another object takes the client's own round trip and its rival's.  */
  PATIENCE_ROUND_TRIPS = 3,
  PART_OF_LIMIT = 5, /* a long hold lasts this part of limit_us at most */
};

static void
renew (struct pages *p)
{
  p->long_hold.until = sooner (p->now + p->long_hold.patience_us, p->long_hold.latest);
}

static void
end (struct pages *p)
{
  for (uint32_t i = 0; i < p->long_hold.count; i++)
    {
      struct page *page = map_active (p, p->long_hold.pages[i]);
      if (page)
        page_poke (p, page);
    }
  p->long_hold = (struct long_hold){};
}

static bool
concerns (const struct ask *ask, const struct losses *losses)
{
  return losses->page >= ask->first && losses->page - ask->first < ask->count;
}

/* A single late answer does not count.  A read-only client lengthens only its own holds, which add
   to its debt (P8).  */
static void
note_round_trip (struct pages *p, struct client *loser, const struct ask *ask)
{
  uint64_t took_us = p->now - ask->began, usual_us = sooner (took_us, loser->losses.took_us);
  loser->losses.took_us = took_us;
  for (struct client *c = p->clients; c < p->clients + PAGES_PLACES; c++)
    if ((c == loser || !loser->read_only) && concerns (ask, &c->losses))
      c->losses.round_trip_us = later (c->losses.round_trip_us, usual_us);
}

void
long_hold_note_loss (struct pages *p, unsigned place, const struct ask *ask)
{
  struct client *c = &p->clients[place];
  struct losses *losses = &c->losses;
  if (c->number == p->long_hold.client)
    renew (p);
  if (!losses->weight || (!concerns (ask, losses) && ++losses->others > OTHERS_MAX))
    *losses = (struct losses){ .page = ask->first, .since = p->now };
  note_round_trip (p, c, ask);
  if (!concerns (ask, losses))
    return;
  if (losses->weight < WEIGHT_TO_DISPLACE)
    losses->weight += losses->others || ask->count > 1 ? WEIGHT_WITH_OTHERS : WEIGHT_ALONE;
  losses->others = 0;
}

static bool
may_begin (const struct pages *p, const struct client *c)
{
  if (!p->long_hold.client)
    return c->losses.weight >= WEIGHT_FOR_HOLD;
  return p->long_hold.read_only && !c->read_only && c->losses.weight >= WEIGHT_TO_DISPLACE;
}

/* The hold lasts no longer than the losses before it.  So the client's waits for a slow third
   machine cannot stop a fast rival.  */
static void
begin (struct pages *p, struct client *c)
{
  end (p);
  p->long_hold = (struct long_hold){
    .client = c->number,
    .read_only = c->read_only,
    .latest = p->now + sooner (p->now - c->losses.since, p->config.limit_us / PART_OF_LIMIT),
    .patience_us = PATIENCE_ROUND_TRIPS * c->losses.round_trip_us + p->config.hold_us,
  };
  c->losses = (struct losses){};
}

void
long_hold_note_gain (struct pages *p, unsigned place, uint32_t number)
{
  struct client *c = &p->clients[place];
  struct long_hold *hold = &p->long_hold;
  if (p->config.hold_us && number == c->losses.page && may_begin (p, c))
    begin (p, c);
  if (hold->client != c->number || hold->count == LONG_HOLD_PAGES_MAX)
    return;
  hold->pages[hold->count++] = number;
  renew (p);
}

uint64_t
long_hold_keeper (const struct pages *p, const struct page *page)
{
  for (uint32_t i = 0; i < p->long_hold.count; i++)
    if (p->long_hold.pages[i] == page->number)
      {
        int place = client_place (p, p->long_hold.client);
        /* A reader that wants to write can stand in line behind a rival, who needs the page.  */
        return place < 0 || waiter_of (page, (unsigned)place) ? 0 : bit_of ((unsigned)place);
      }
  return 0;
}

void
long_hold_tick (struct pages *p)
{
  if (!p->long_hold.client || p->now < p->long_hold.until)
    return;
  int place = client_place (p, p->long_hold.client);
  if (place >= 0 && p->clients[place].waiters && p->now < p->long_hold.latest)
    renew (p);
  else
    end (p);
}

uint64_t
long_hold_deadline (const struct pages *p)
{
  return p->long_hold.client ? p->long_hold.until : PAGES_NEVER;
}
