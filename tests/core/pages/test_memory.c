/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how much memory the engine needs, and what it does without.  */
#include "tests/core/pages/harness.h"

static void
a_gibibyte (struct pages_config *config)
{
  config->extent = ((uint64_t)1 << 30) / 4096;
}

static void
page_costs_four_bytes_and_a_half_at_most (void **state)
{
  struct harness h;
  struct pages_counts counts;
  uint64_t pages = ((uint64_t)1 << 30) / 4096;
  start (&h, a_gibibyte);
  uint32_t a = join (&h, false);
  for (uint64_t n = 0; n < pages; n += PAGES_RUN_MAX)
    {
      assert_int_equal (
          pages_data_request (h.pages, h.now, a, n * PAGE, PAGES_RUN_MAX * PAGE, PAGES_READ),
          DR_OK);
      expect_load (&h, n, PAGES_RUN_MAX);
      loaded (&h, n, PAGES_RUN_MAX, 7);
      expect_supply (&h, a, n, PAGES_RUN_MAX, PAGES_WRITE, 7);
      expect_nothing (&h);
    }
  pages_count (h.pages, &counts);
  print_message ("%.3f bytes per page of 1 GiB\n", (double)counts.bytes / (double)pages);
  assert_true (counts.bytes * 2 <= pages * 9);
  assert_int_equal (counts.sets, 1);
  /* Sets of readers are counted exactly: when the last page leaves a set, the set is freed.  */
  pages_terminate (h.pages, h.now, a);
  expect_drop (&h, a, PAGES_TERMINATED);
  pages_count (h.pages, &counts);
  assert_int_equal (counts.sets, 0);
  stop (&h);
}

/* Repeats the steps of a scenario that fail for lack of memory.  */
static enum dr_status
again (struct harness *h, enum dr_status status)
{
  assert_true (status == DR_OK || status == DR_NO_MEMORY);
  if (status == DR_NO_MEMORY)
    pages_tick (h->pages, h->now);
  return status;
}

#define REPEAT(call) while (again (h, call) == DR_NO_MEMORY)

static void
drain (struct harness *h, unsigned *supplies)
{
  struct pages_action a;
  for (unsigned i = 0; i < 3; i++)
    {
      while (pages_next (h->pages, &a))
        {
          for (uint32_t s = 0; s < a.slices_count; s++)
            dr_buf_drop (a.slices[s].buf);
          if (a.kind == PAGES_STORE_READ)
            loaded (h, a.offset / PAGE, a.length / PAGE, 7);
          else if (a.kind == PAGES_STORE_WRITE)
            saved (h, a.offset / PAGE, a.length / PAGE, 0);
          else if (a.kind == PAGES_LOCK && a.reply)
            completed (h, a.client, a.offset / PAGE, a.length / PAGE);
          else if (a.kind == PAGES_LOCK && a.should_return == PAGES_RETURN_ALL)
            {
              struct dr_buf *buf
                  = dr_buf_new (&(struct dr_alloc){ h->alloc.alloc, h->alloc.free, h }, a.length);
              if (!buf)
                buf = dr_buf_new (&h->alloc, a.length);
              memset (buf->data, 1, a.length);
              struct dr_slice data = { buf, 0, a.length };
              REPEAT (
                  pages_data_return (h->pages, h->now, a.client, a.offset, &data, true, !a.flush));
              dr_buf_drop (buf);
            }
          *supplies += a.kind == PAGES_SUPPLY;
        }
      h->now += 10;
      pages_tick (h->pages, h->now);
    }
}

static void
scenario (struct harness *h)
{
  uint32_t a, b;
  unsigned supplies = 0;
  REPEAT (pages_init (h->pages, h->now, 0, 0, &a));
  REPEAT (pages_init (h->pages, h->now, 0, 0, &b));
  for (uint64_t n = 0; n < 20; n++)
    {
      REPEAT (pages_data_request (h->pages, h->now, a, n * PAGE, PAGE, PAGES_READ));
      drain (h, &supplies);
    }
  REPEAT (pages_data_request (h->pages, h->now, b, 0, 20 * PAGE, PAGES_WRITE));
  drain (h, &supplies);
  REPEAT (pages_data_request (h->pages, h->now, a, 0, 20 * PAGE, PAGES_READ));
  drain (h, &supplies);
  REPEAT (pages_call (h->pages, h->now, PAGES_CALL_SYNC, 0, 0, 1));
  REPEAT (pages_call (h->pages, h->now, PAGES_CALL_FLUSH, 0, 0, 2));
  drain (h, &supplies);
  REPEAT (pages_data_request (h->pages, h->now, a, 3000 * PAGE, PAGE, PAGES_READ));
  pages_client_dead (h->pages, h->now, b);
  drain (h, &supplies);
  REPEAT (pages_shutdown (h->pages, h->now, 3));
  drain (h, &supplies);
  struct pages_counts counts;
  pages_count (h->pages, &counts);
  assert_int_equal (counts.waiters, 0);
  assert_int_equal (counts.clients, 0);
  assert_int_equal (counts.calls, 0);
  assert_int_equal (counts.active, 0);
  assert_true (supplies >= 22);
}

static void
each_allocation_fails_in_turn (void **state)
{
  struct harness h;
  size_t total, fail_at = 1, creating;
  start (&h, NULL);
  creating = h.allocations;
  scenario (&h);
  total = h.allocations;
  stop (&h);
  for (fail_at = 1; fail_at <= total; fail_at++)
    {
      start (&h, NULL);
      if (fail_at <= creating)
        {
          struct pages *other = NULL;
          struct pages_config config;
          pages_config_default (&config);
          config.extent = 2000;
          config.limit_us = config.ahead_pages = 1;
          h.fail_at = h.allocations + fail_at;
          assert_int_equal (pages_create (&config, &h.alloc, &other), DR_NO_MEMORY);
        }
      else
        {
          h.fail_at = fail_at;
          scenario (&h);
        }
      stop (&h);
    }
  print_message ("%zu allocations, each failed once\n", total);
}

/* --- Clients that try to fill the memory ------------------------------------------------ */

enum { AHEAD = 256, FAR = 1 << 24, STRIDE = 1024, TRIES = 200, FEW_BYTES = 16 << 10 };

static void
long_and_read_ahead (struct pages_config *config)
{
  config->extent = FAR;
  config->ahead_pages = AHEAD;
  config->hold_us = HOLD;
}

static void
only_long (struct pages_config *config)
{
  config->extent = FAR;
}

static struct pages_counts
counts_of (const struct harness *h)
{
  struct pages_counts counts;
  pages_count (h->pages, &counts);
  return counts;
}

struct reader
{
  uint32_t client;
  bool store_answers, confirms;
  uint64_t end;      /* the page after the last one that the store was asked for */
  uint64_t last_run; /* the number of pages of that read */
};

static void
take_actions (struct harness *h, struct reader *r)
{
  struct pages_action a;
  while (pages_next (h->pages, &a))
    {
      for (uint32_t i = 0; i < a.slices_count; i++)
        dr_buf_drop (a.slices[i].buf);
      if (a.kind == PAGES_SUPPLY && a.reply && r->confirms)
        assert_int_equal (
            pages_supply_completed (h->pages, h->now, a.client, a.offset, a.length, a.length),
            DR_OK);
      if (a.kind != PAGES_STORE_READ)
        continue;
      r->last_run = a.length / PAGE;
      r->end = a.offset / PAGE + r->last_run;
      if (r->store_answers)
        loaded (h, a.offset / PAGE, r->last_run, 7);
    }
}

static void
read_at (struct harness *h, struct reader *r, uint64_t page)
{
  request (h, r->client, page, PAGES_READ);
  take_actions (h, r);
}

static void
reading_ahead_waits_for_confirmations (void **state)
{
  for (int store_answers = 0; store_answers <= 1; store_answers++)
    {
      struct harness h;
      start (&h, long_and_read_ahead);
      struct reader r = { join (&h, true), store_answers };
      for (unsigned i = 0; i < TRIES; i++)
        read_at (&h, &r, r.end);
      assert_in_range (counts_of (&h).active, AHEAD, 3 * AHEAD + TRIES);
      stop (&h);
    }
}

/* The store is slow, so the kernel asks for pages that are still being read ahead.  */
static void
reading_ahead_flows_for_a_true_kernel (void **state)
{
  struct harness h;
  start (&h, long_and_read_ahead);
  struct reader r = { join (&h, true), .store_answers = true, .confirms = true };
  while (r.last_run < AHEAD)
    read_at (&h, &r, r.end);
  r.store_answers = false;
  read_at (&h, &r, r.end);
  for (unsigned i = 0; i < 10; i++)
    {
      uint64_t end = r.end, asked = end - AHEAD / 2;
      read_at (&h, &r, asked);
      assert_int_equal (r.end, end + AHEAD);
      loaded (&h, end - AHEAD, AHEAD, 7);
      take_actions (&h, &r);
    }
  stop (&h);
}

static void
unconfirmed_offer_keeps_no_data (void **state)
{
  struct harness h;
  start (&h, long_and_read_ahead);
  struct reader r = { join (&h, true), .store_answers = true };
  struct reader other = { join (&h, true), .store_answers = true, .confirms = true };
  for (unsigned i = 0; i < 5; i++)
    read_at (&h, &r, r.end);
  at (&h, h.now + HOLD);
  expect_nothing (&h);
  assert_int_equal (h.in_use, counts_of (&h).bytes);
  read_at (&h, &other, r.end - 1);
  at (&h, h.now + HOLD);
  expect_nothing (&h);
  assert_int_equal (h.in_use, counts_of (&h).bytes);
  stop (&h);
}

/* The second client has no place, so all its requests are kept at first.  */
static void
requests_that_wait_are_limited (void **state)
{
  enum { PAGES = PAGES_REQUEST_PAGES_MAX, MOST = PAGES_WAITING_MAX + PAGES };
  struct harness h;
  struct pages_action a;
  start (&h, only_long);
  uint32_t clients[2] = { join (&h, true) };
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    clients[1] = join (&h, true);
  for (unsigned k = 0; k < 2; k++)
    {
      for (uint64_t i = 0; i < 2 * MOST / PAGES; i++)
        pages_data_request (h.pages, h.now, clients[k], i * PAGES * PAGE, PAGES * PAGE, PAGES_READ);
      while (pages_next (h.pages, &a))
        assert_int_equal (a.kind, PAGES_STORE_READ);
      assert_in_range (counts_of (&h).waiters, (k + 1) * PAGES_WAITING_MAX, (k + 1) * MOST);
    }
  stop (&h);
}

/* Lets a client ask for COUNT pages from FIRST on, and leave.  The store does not answer.  With
   LOCKED it answers reads at once, and does not answer unlocks.  */
static void
ask_and_leave (struct harness *h, uint64_t first, uint64_t count, bool locked)
{
  uint32_t client = join (h, false);
  struct pages_action a;
  pages_data_request (h->pages, h->now, client, first * PAGE, count * PAGE,
                      locked ? PAGES_READ | PAGES_WRITE : PAGES_READ);
  while (pages_next (h->pages, &a))
    for (uint64_t i = 0; locked && a.kind == PAGES_STORE_READ && i < a.length / PAGE; i++)
      loaded_locked (h, a.offset / PAGE + i, 7);
  pages_terminate (h->pages, h->now, client);
  expect_drop (h, client, PAGES_TERMINATED);
  expect_nothing (h);
}

static void
clients_that_leave_do_not_pile_up_pages (void **state)
{
  enum { PAGES = PAGES_REQUEST_PAGES_MAX, ROUNDS = 2 * PAGES_AT_STORE_MAX / PAGES };
  for (int locked = 0; locked < 2; locked++)
    {
      struct harness h;
      start (&h, only_long);
      for (uint64_t i = 0; i < ROUNDS; i++)
        ask_and_leave (&h, i * PAGES, PAGES, locked);
      assert_in_range (counts_of (&h).active, 1, PAGES_AT_STORE_MAX + PAGES_RUN_MAX);
      stop (&h);
    }
}

static void
pages_wait_for_a_full_store_in_order (void **state)
{
  enum { PAGES = PAGES_REQUEST_PAGES_MAX };
  struct harness h;
  start (&h, only_long);
  for (uint64_t n = 0; n < PAGES_AT_STORE_MAX; n += PAGES)
    ask_and_leave (&h, n, PAGES, false);
  uint32_t a = join (&h, true), b = join (&h, true);
  request (&h, a, FAR - 1, PAGES_READ);
  request (&h, b, FAR - 3, PAGES_READ);
  expect_nothing (&h);
  ask_and_leave (&h, FAR / 2, PAGES, false);
  loaded (&h, 0, 1, 7);
  expect_load (&h, FAR - 1, 1);
  expect_nothing (&h);
  loaded (&h, FAR - 1, 1, 8);
  expect_load (&h, FAR - 3, 1);
  expect_supply (&h, a, FAR - 1, 1, PAGES_WRITE, 8);
  expect_nothing (&h);
  stop (&h);
}

static void
refusals_far_away_cost_nothing (void **state)
{
  struct harness h;
  start (&h, only_long);
  uint32_t a = join (&h, true);
  /* The first ones are exact: they say nothing about the pages between them.  */
  for (uint64_t n = 0; n < PAGES_FAR_REFUSALS_KEPT; n++)
    {
      request (&h, a, FAR - 2 * n - 1, PAGES_WRITE);
      expect_refuse (&h, a, FAR - 2 * n - 1, READ_ONLY);
      expect_nothing (&h);
      assert_int_equal (pages_get_error (h.pages, (FAR - 2 * n - 1) * PAGE), READ_ONLY);
      assert_int_equal (pages_get_error (h.pages, (FAR - 2 * n - 2) * PAGE), 0);
    }
  size_t before = h.in_use;
  for (uint64_t n = STRIDE; n < TRIES * STRIDE; n += 2 * STRIDE)
    {
      request (&h, a, n, PAGES_READ);
      expect_load (&h, n, 1);
      load_failed (&h, n, 5);
      expect_refuse (&h, a, n, 5);
      assert_int_equal (pages_get_error (h.pages, n * PAGE), 5);
      request (&h, a, n + STRIDE, PAGES_WRITE);
      expect_refuse (&h, a, n + STRIDE, READ_ONLY);
      expect_nothing (&h);
      assert_int_equal (pages_get_error (h.pages, (n + STRIDE) * PAGE), READ_ONLY);
    }
  assert_in_range (h.in_use, before, before + FEW_BYTES);
  /* Still no LOCK covers a refused page.  */
  get (&h, a, STRIDE - 1, PAGES_READ, 7);
  get (&h, a, STRIDE + 1, PAGES_READ, 7);
  assert_int_equal (pages_get_error (h.pages, (STRIDE + 1) * PAGE), 0);
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_FLUSH, 0, 0, 0), DR_OK);
  expect_lock (&h, a, STRIDE - 1, 1, FLUSH_READER);
  expect_lock (&h, a, STRIDE + 1, 1, FLUSH_READER);
  stop (&h);
}

enum { LIARS = 10, PATTERNS = 1 << LIARS };

static void
refuse_write (struct harness *h, uint32_t client, uint64_t page)
{
  request (h, client, page, PAGES_WRITE);
  expect_refuse (h, client, page, READ_ONLY);
  expect_nothing (h);
}

static void
deny_write (struct harness *h, uint32_t client, uint64_t page)
{
  get (h, client, page, PAGES_READ, 7);
  unlock (h, client, page);
  expect_lock (h, client, page, 1, DENY);
  give_back (h, client, page, 1, 7, false, false);
  expect_nothing (h);
}

/* Each page is refused to another group of clients.  */
static void
refusals_make_few_states (void **state)
{
  for (int denied = 0; denied < 2; denied++)
    {
      struct harness h;
      uint32_t liars[LIARS];
      start (&h, only_long);
      for (unsigned k = 0; k < LIARS; k++)
        liars[k] = join (&h, true);
      get (&h, liars[0], PATTERNS, PAGES_READ, 7); /* no page is far now */
      for (uint64_t n = 0; n < PATTERNS; n++)
        for (unsigned k = 0; k < LIARS; k++)
          if (n >> k & 1)
            (denied ? deny_write : refuse_write) (&h, liars[k], n);
      assert_in_range (counts_of (&h).sets, 1, PAGES_EXACT_STATES_MAX);
      if (!denied)
        {
          /* Still no LOCK covers a refused page, and its error is known.  */
          assert_int_equal (pages_get_error (h.pages, PAGE), READ_ONLY);
          get (&h, liars[0], 0, PAGES_READ, 7);
          get (&h, liars[0], 2, PAGES_READ, 7);
          assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_FLUSH, 0, 3 * PAGE, 0), DR_OK);
          expect_lock (&h, liars[0], 0, 1, FLUSH_READER);
          expect_lock (&h, liars[0], 2, 1, FLUSH_READER);
        }
      stop (&h);
    }
}

static void
pages_that_nobody_has_cost_nothing (void **state)
{
  struct harness h;
  start (&h, only_long);
  uint32_t a = join (&h, true), b = join (&h, true);
  size_t before = h.in_use;
  for (uint64_t n = 0; n < FAR; n += FAR / TRIES)
    {
      unlock (&h, a, n);
      give_back (&h, a, n + 2, 1, 7, false, false);
      get (&h, b, n + 1, PAGES_READ, 7);
    }
  pages_terminate (h.pages, h.now, b);
  expect_drop (&h, b, PAGES_TERMINATED);
  assert_in_range (h.in_use, before, before + FEW_BYTES);
  stop (&h);
}

static void
huge_return_makes_no_records (void **state)
{
  struct harness h;
  start (&h, only_long);
  uint32_t a = join (&h, true);
  size_t bytes = (PAGES_REQUEST_PAGES_MAX + 1) * PAGE;
  struct dr_slice data = { dr_buf_new (&h.alloc, bytes), 0, bytes };
  assert_int_equal (pages_data_return (h.pages, h.now, a, 0, &data, false, false), DR_INVALID);
  assert_int_equal (counts_of (&h).active, 0);
  dr_buf_drop (data.buf);
  stop (&h);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (page_costs_four_bytes_and_a_half_at_most),
    cmocka_unit_test (each_allocation_fails_in_turn),
    cmocka_unit_test (reading_ahead_waits_for_confirmations),
    cmocka_unit_test (reading_ahead_flows_for_a_true_kernel),
    cmocka_unit_test (unconfirmed_offer_keeps_no_data),
    cmocka_unit_test (requests_that_wait_are_limited),
    cmocka_unit_test (clients_that_leave_do_not_pile_up_pages),
    cmocka_unit_test (pages_wait_for_a_full_store_in_order),
    cmocka_unit_test (refusals_far_away_cost_nothing),
    cmocka_unit_test (refusals_make_few_states),
    cmocka_unit_test (pages_that_nobody_has_cost_nothing),
    cmocka_unit_test (huge_return_makes_no_records),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
