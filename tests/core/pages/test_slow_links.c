/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading ahead for a kernel at the end of a link that carries few pages a second.  */
#include "tests/core/pages/harness.h"

enum { AHEAD = 256, FILE_PAGES = 4000, SUPPLIES_MAX = 64, SECOND_US = 1000000 };
enum { KBIT_PER_PAGE = 33, FAST_KBIT_S = 100000 };

struct supply
{
  uint64_t arrives, first, count;
  bool reply;
};

struct reader
{
  struct harness h;
  uint32_t client;
  bool asks_first; /* the next request overtakes the confirmation */
  uint64_t kbit_s, link_free_at;
  struct supply link[SUPPLIES_MAX];
  unsigned sent, arrived;
  uint64_t next;     /* the first page that the kernel does not have */
  uint64_t last_run; /* pages in the latest read of the store */
};

static void
as_in_libpager (struct pages_config *config)
{
  config->extent = 2 * FILE_PAGES;
  config->ahead_pages = AHEAD;
  config->limit_us = 10 * SECOND_US;
}

static void
send_supply (struct reader *r, const struct pages_action *a)
{
  uint64_t count = a->length / PAGE;
  if (r->link_free_at < r->h.now)
    r->link_free_at = r->h.now;
  r->link_free_at += count * KBIT_PER_PAGE * SECOND_US / r->kbit_s;
  assert_true (r->sent - r->arrived < SUPPLIES_MAX);
  r->link[r->sent++ % SUPPLIES_MAX]
      = (struct supply){ r->link_free_at, a->offset / PAGE, count, a->reply };
}

static void
take_actions (struct reader *r)
{
  struct pages_action a;
  while (pages_next (r->h.pages, &a))
    {
      for (uint32_t i = 0; i < a.slices_count; i++)
        dr_buf_drop (a.slices[i].buf);
      if (a.kind == PAGES_SUPPLY)
        send_supply (r, &a);
      else if (a.kind == PAGES_STORE_READ)
        {
          r->last_run = a.length / PAGE;
          loaded (&r->h, a.offset / PAGE, r->last_run, 7);
        }
      else
        fail_msg ("dropped at page %u, %u kbit/s", (unsigned)r->next, (unsigned)r->kbit_s);
    }
}

static void
fault (struct reader *r, uint64_t page)
{
  request (&r->h, r->client, page, PAGES_READ);
  take_actions (r);
}

static void
begin (struct reader *r, uint64_t kbit_s, bool asks_first)
{
  *r = (struct reader){ .kbit_s = kbit_s, .asks_first = asks_first };
  start (&r->h, as_in_libpager);
  r->client = join (&r->h, false);
  fault (r, 0);
}

/* The oldest supply arrives.  The kernel confirms it, and asks for the page after it.  */
static void
receive (struct reader *r)
{
  assert_true (r->arrived < r->sent);
  struct supply s = r->link[r->arrived++ % SUPPLIES_MAX];
  at (&r->h, s.arrives);
  take_actions (r);
  assert_int_equal (s.first, r->next);
  r->next += s.count;
  if (r->asks_first)
    fault (r, r->next);
  if (s.reply)
    assert_int_equal (pages_supply_completed (r->h.pages, r->h.now, r->client, s.first * PAGE,
                                              s.count * PAGE, s.count * PAGE),
                      DR_OK);
  take_actions (r);
  if (!r->asks_first)
    fault (r, r->next);
}

static void
read_until (struct reader *r, uint64_t page)
{
  while (r->next < page)
    receive (r);
}

static void
slow_reader_is_not_dropped (void **state)
{
  struct reader r;
  for (unsigned asks_first = 0; asks_first < 2; asks_first++)
    for (uint64_t kbit_s = 25; kbit_s < 10000; kbit_s *= 2)
      {
        begin (&r, kbit_s, asks_first);
        read_until (&r, FILE_PAGES);
        stop (&r.h);
      }
}

static void
window_grows_again_on_a_fast_link (void **state)
{
  struct reader r;
  for (unsigned asks_first = 0; asks_first < 2; asks_first++)
    {
      begin (&r, 25, asks_first);
      read_until (&r, 100);
      r.kbit_s = FAST_KBIT_S;
      read_until (&r, 2000);
      assert_int_equal (r.last_run, AHEAD);
      stop (&r.h);
    }
}

/* Each of several threads asks for the page after those that are on their way.  */
static void
little_is_unconfirmed_on_a_slow_link (void **state)
{
  struct reader r;
  begin (&r, 25, false);
  read_until (&r, 100);
  for (unsigned thread = 0; thread < 20; thread++)
    {
      const struct supply *last = &r.link[(r.sent - 1) % SUPPLIES_MAX];
      fault (&r, last->first + last->count);
    }
  assert_int_equal (r.last_run, 1);
  stop (&r.h);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (slow_reader_is_not_dropped),
    cmocka_unit_test (window_grows_again_on_a_fast_link),
    cmocka_unit_test (little_is_unconfirmed_on_a_slow_link),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
