/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets an instruction end that needs several contended pages at once (P6).

   memcpy has such instructions, and any access can cross the end of a page.  The minimum hold is
   too short for them: a kernel loses one page while it fetches the other, for ever.

   The engine cannot see whether an instruction has ended.  So a client that loses the same page
   again and again gets a *long hold*.  It keeps its new pages until it has needed no further one
   for a few round trips.  Only one client has a long hold at a time, so none waits for another.  */
#ifndef DR_PAGES_LONG_HOLD_H
#define DR_PAGES_LONG_HOLD_H

#include "core/pages/pages.h"

enum { LONG_HOLD_PAGES_MAX = 64 };

/* A client's repeated losses of one page, since its last long hold.  */
struct losses
{
  uint32_t page;
  uint16_t weight;        /* of these losses together */
  uint16_t others;        /* losses of other pages since the last loss of this one */
  uint64_t since;         /* the time of the first loss */
  uint64_t took_us;       /* for this client to give up its last page */
  uint64_t round_trip_us; /* the longest time that a client needed for that twice in a row */
};

struct long_hold
{
  uint32_t client; /* its number; 0: no client has a long hold */
  uint32_t count, pages[LONG_HOLD_PAGES_MAX];
  bool read_only;
  uint64_t until, latest;
  uint64_t patience_us; /* the time in which the client's next request would come */
};

struct ask;
struct page;

/* Notes that PLACE has given up the pages of ASK, or write access to them.  */
void long_hold_note_loss (struct pages *p, unsigned place, const struct ask *ask);
/* Notes that PLACE gets page NUMBER, for which it has asked.  That can begin a long hold.  */
void long_hold_note_gain (struct pages *p, unsigned place, uint32_t number);
/* Returns the bit of the place that keeps PAGE by a long hold, or 0.  */
uint64_t long_hold_keeper (const struct pages *p, const struct page *page);
/* Ends or renews a long hold whose time is over.  long_hold_deadline tells when that is.  */
void long_hold_tick (struct pages *p);
uint64_t long_hold_deadline (const struct pages *p);

#endif
