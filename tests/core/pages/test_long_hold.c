/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the long hold of a reader that loses page 0 to a writer again and again.  */
#include "tests/core/pages/harness.h"

enum { LOSSES = 32, ROUND_TRIP = 50, PATIENCE = 3 * ROUND_TRIP + HOLD, LONGEST = LIMIT / 5 };

struct rivals
{
  struct harness h;
  uint32_t reader, writer;
};

static void
with_hold (struct pages_config *config)
{
  config->hold_us = HOLD;
  config->debt_max_us = LONGEST / 2;
}

/* Returns the time until the engine takes a page from the reader.  */
static uint64_t
await_flush (struct rivals *r)
{
  uint64_t began = r->h.now;
  while (!pages_next (r->h.pages, &r->h.a))
    {
      assert_true (pages_deadline (r->h.pages) != PAGES_NEVER);
      at (&r->h, pages_deadline (r->h.pages));
    }
  assert_true (r->h.a.kind == PAGES_LOCK && r->h.a.flush && r->h.a.client == r->reader);
  return r->h.now - began;
}

/* Returns when the reader's long hold has just begun, and the writer waits.  */
static void
contend (struct rivals *r, bool read_only)
{
  struct harness *h = &r->h;
  start (h, with_hold);
  r->reader = join (h, read_only);
  r->writer = join (h, false);
  for (int losses = 0;; losses++)
    {
      get (h, r->reader, 0, PAGES_READ, 1);
      request (h, r->writer, 0, PAGES_WRITE);
      if (losses == LOSSES)
        return;
      assert_int_equal (await_flush (r), HOLD);
      at (h, h->now + ROUND_TRIP);
      completed (h, r->reader, 0, 1);
      expect_supply (h, r->writer, 0, 1, PAGES_PROT_NONE, 1);
      give_back (h, r->writer, 0, 1, 1, false, false);
      expect_nothing (h);
      at (h, h->now + LIMIT);
      expect_nothing (h);
    }
}

static void
lasts_a_few_round_trips (void **state)
{
  struct rivals r;
  contend (&r, false);
  assert_int_equal (await_flush (&r), PATIENCE);
  stop (&r.h);
}

static void
yields_if_the_reader_wants_to_write (void **state)
{
  struct rivals r;
  contend (&r, false);
  unlock (&r.h, r.reader, 0);
  assert_int_equal (await_flush (&r), HOLD);
  stop (&r.h);
}

/* Returns the length of a long hold whose second page never comes.  */
static uint64_t
length_without_page (bool read_only)
{
  struct rivals r;
  contend (&r, read_only);
  request (&r.h, r.reader, 1, PAGES_READ);
  expect_load (&r.h, 1, 1);
  uint64_t length = await_flush (&r);
  stop (&r.h);
  return length;
}

static void
has_a_limit (void **state)
{
  assert_int_equal (length_without_page (false), LONGEST);
}

static void
counts_as_debt (void **state)
{
  assert_int_equal (length_without_page (true), LONGEST / 2);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (lasts_a_few_round_trips),
    cmocka_unit_test (yields_if_the_reader_wants_to_write),
    cmocka_unit_test (has_a_limit),
    cmocka_unit_test (counts_as_debt),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
