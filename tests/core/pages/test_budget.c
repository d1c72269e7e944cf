/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that false kernels cannot exceed the budget, and that true ones work on.  */
#include "tests/core/pages/harness.h"

enum { BUDGET_BYTES = 64 << 10, EXTENT = 1 << 14, KERNEL_REQUESTS = 51 };
enum { LIARS = 12, PATTERNS = 1 << LIARS };

static struct pages_budget budget;

static void
with_budget (struct pages_config *config)
{
  config->extent = EXTENT;
  config->budget = &budget;
}

static int
reset (void **state)
{
  budget = (struct pages_budget){ .max_bytes = BUDGET_BYTES };
  return 0;
}

/* Every test ends with all of the budget free.  */
static int
is_used (void **state)
{
  return budget.used_bytes != 0;
}

struct seen
{
  uint64_t supplied, refused, dropped, locks_of_page_1;
};

/* Plays the store, and clients that answer each LOCK but those for SILENT.  */
static struct seen
serve (struct harness *h, uint32_t silent)
{
  struct seen seen = {};
  struct pages_action a;
  while (pages_next (h->pages, &a))
    {
      for (uint32_t i = 0; i < a.slices_count; i++)
        dr_buf_drop (a.slices[i].buf);
      if (a.kind == PAGES_STORE_READ)
        loaded (h, a.offset / PAGE, a.length / PAGE, 7);
      if (a.kind == PAGES_LOCK && a.reply && a.client != silent)
        completed (h, a.client, a.offset / PAGE, a.length / PAGE);
      seen.supplied += a.kind == PAGES_SUPPLY ? a.length / PAGE : 0;
      seen.refused += a.kind == PAGES_REFUSE ? a.length / PAGE : 0;
      seen.dropped += a.kind == PAGES_DROP;
      seen.locks_of_page_1
          += a.kind == PAGES_LOCK && a.offset <= PAGE && a.offset + a.length > PAGE;
    }
  return seen;
}

static void
assert_within_budget (const struct harness *h)
{
  struct pages_counts counts;
  pages_count (h->pages, &counts);
  assert_in_range (counts.bytes, 0, (32 << 10) + PATTERNS * 4 + PAGES_OWN_BYTES + BUDGET_BYTES);
}

/* Each page is read by another group of clients.  */
static void
groups_of_readers_are_limited (void **state)
{
  struct harness h;
  uint32_t liars[LIARS];
  start (&h, with_budget);
  for (unsigned k = 0; k < LIARS; k++)
    liars[k] = join (&h, true);
  for (uint64_t n = 0; n < PATTERNS; n++)
    {
      for (unsigned k = 0; k < LIARS; k++)
        if (n >> k & 1)
          request (&h, liars[k], n, PAGES_READ);
      assert_int_equal (serve (&h, 0).supplied, __builtin_popcountll (n));
      assert_within_budget (&h);
    }
  stop (&h);
}

/* All clients read all pages, and another group returns each one.  */
static void
groups_by_returns_are_limited (void **state)
{
  struct harness h;
  uint32_t liars[LIARS];
  start (&h, with_budget);
  for (unsigned k = 0; k < LIARS; k++)
    liars[k] = join (&h, true);
  for (unsigned k = 0; k < LIARS; k++)
    for (uint64_t n = 0; n < PATTERNS; n += PAGES_RUN_MAX)
      {
        pages_data_request (h.pages, h.now, liars[k], n * PAGE, PAGES_RUN_MAX * PAGE, PAGES_READ);
        assert_int_equal (serve (&h, 0).supplied, PAGES_RUN_MAX);
      }
  budget.max_bytes = 0;
  for (uint64_t n = 0; n < PATTERNS; n++)
    {
      for (unsigned k = 0; k < LIARS; k++)
        if (n >> k & 1)
          give_back (&h, liars[k], n, 1, 7, false, false);
      expect_nothing (&h);
    }
  assert_within_budget (&h);
  stop (&h);
}

/* The table of states is large when memory gets short, so a thinning begins.  Returns the first
   liar, which has the odd pages.  */
static uint32_t
cause_thinning (struct harness *h)
{
  uint32_t liars[LIARS];
  budget.max_bytes = UINT64_MAX;
  for (unsigned k = 0; k < LIARS; k++)
    {
      liars[k] = join (h, true);
      for (uint64_t n = 0; n < PATTERNS / 4; n++)
        if (n >> k & 1)
          request (h, liars[k], n, PAGES_READ);
      serve (h, 0);
    }
  budget.max_bytes = BUDGET_BYTES;
  assert_true (budget.used_bytes > BUDGET_BYTES / 2);
  return liars[0];
}

/* One liar keeps its pages.  The true kernel gives up its own, and gets them again at once.  */
static void
true_kernel_outlasts_a_thinning (void **state)
{
  struct harness h;
  start (&h, with_budget);
  uint32_t kernel = join (&h, false);
  get (&h, kernel, 1, PAGES_READ, 7);
  uint32_t liar = cause_thinning (&h);
  serve (&h, liar);
  request (&h, liar, PATTERNS, PAGES_READ);
  assert_int_equal (serve (&h, liar).supplied, 0);
  request (&h, kernel, 1, PAGES_READ);
  assert_int_equal (serve (&h, liar).supplied, 1);
  at (&h, h.now + LIMIT);
  assert_int_equal (serve (&h, liar).dropped, 1);
  assert_int_equal (budget.used_bytes, 0);
  stop (&h);
}

/* Each page is read by another group of new clients.  All are served, though SILENT never
   answers.  Returns the number of LOCKs that covered page 1.  */
static unsigned
read_in_groups (struct harness *h, uint32_t silent)
{
  uint32_t liars[LIARS];
  unsigned locks = 0;
  for (unsigned k = 0; k < LIARS; k++)
    liars[k] = join (h, true);
  for (uint64_t n = 2; n < PATTERNS; n++)
    {
      for (unsigned k = 0; k < LIARS; k++)
        if (n >> k & 1)
          request (h, liars[k], n, PAGES_READ);
      struct seen seen = serve (h, silent);
      assert_int_equal (seen.supplied, __builtin_popcountll (n));
      assert_within_budget (h);
      locks += seen.locks_of_page_1;
    }
  return locks;
}

/* The silent liar is first in the line for page 1, while others cause more thinnings.  */
static void
silent_liar_keeps_no_page_from_others (void **state)
{
  struct harness h;
  start (&h, with_budget);
  uint32_t kernel = join (&h, false), liar = cause_thinning (&h);
  serve (&h, liar);
  request (&h, liar, 1, PAGES_READ);
  for (uint64_t n = 0; n < 3; n++)
    request (&h, kernel, n, PAGES_READ);
  assert_int_equal (serve (&h, liar).supplied, 3);
  assert_int_equal (read_in_groups (&h, liar), 0);
  stop (&h);
}

/* A slow kernel gets its turn when it has answered.  Another one passes it only once.  */
static void
slow_kernel_is_passed_once (void **state)
{
  struct harness h;
  start (&h, with_budget);
  uint32_t kernel = join (&h, false), slow = cause_thinning (&h);
  serve (&h, slow);
  request (&h, slow, PATTERNS, PAGES_READ);
  for (unsigned again = 0; again < 2; again++)
    {
      request (&h, kernel, PATTERNS, PAGES_READ);
      assert_int_equal (serve (&h, slow).supplied, !again);
    }
  completed (&h, slow, 1, PATTERNS / 4 - 1);
  assert_int_equal (serve (&h, 0).supplied, 2);
  stop (&h);
}

/* The second client has no place.  */
static void
client_that_waits_for_much_is_dropped (void **state)
{
  enum { PAGES = PAGES_REQUEST_PAGES_MAX };
  struct harness h;
  start (&h, with_budget);
  uint32_t first = join (&h, true), last = 0;
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    last = join (&h, true);
  pages_data_request (h.pages, h.now, first, 0, PAGES * PAGE, PAGES_READ);
  for (uint64_t n = 0; n <= PAGES_SURE_RECORDS; n++)
    request (&h, last, n, PAGES_READ);
  struct seen seen = serve (&h, 0);
  assert_int_equal (seen.dropped, 2);
  assert_int_equal (seen.refused, PAGES);
  assert_within_budget (&h);
  stop (&h);
}

/* Begins a flush for a new client.  Each LOCK must end before a refused page, and each one needs a
   record.  */
static uint32_t
flush_between_refusals (struct harness *h)
{
  uint32_t liar = join (h, true);
  for (uint64_t n = 0; n < PATTERNS; n++)
    {
      request (h, liar, n, n % 2 ? PAGES_WRITE : PAGES_READ);
      serve (h, 0);
    }
  assert_int_equal (pages_call (h->pages, h->now, PAGES_CALL_FLUSH, 0, 0, 0), DR_OK);
  return liar;
}

static void
client_that_splits_locks_is_dropped (void **state)
{
  struct harness h;
  start (&h, with_budget);
  uint32_t liar = flush_between_refusals (&h);
  uint64_t dropped = serve (&h, liar).dropped;
  assert_within_budget (&h);
  at (&h, h.now + LIMIT);
  assert_int_equal (dropped + serve (&h, liar).dropped, 1);
  assert_within_budget (&h);
  stop (&h);
}

/* Takes all LOCKs that the engine has for CLIENT, and answers them DELAY later.  Returns their
   number.  */
static unsigned
answer_locks (struct harness *h, uint32_t client, uint64_t delay)
{
  static struct pages_action locks[PATTERNS];
  unsigned count = 0;
  while (pages_next (h->pages, &locks[count]))
    assert_int_equal (locks[count++].kind, PAGES_LOCK);
  at (h, h->now + delay);
  for (unsigned i = 0; i < count; i++)
    completed (h, client, locks[i].offset / PAGE, locks[i].length / PAGE);
  return count;
}

static void
split_locks_win_no_time (void **state)
{
  struct harness h;
  start (&h, with_budget);
  uint32_t liar = flush_between_refusals (&h);
  uint64_t deadline = h.now + LIMIT;
  answer_locks (&h, liar, LIMIT - 1);
  assert_int_equal (pages_change_attributes (h.pages, h.now, true, 2, 0), DR_OK);
  assert_int_equal (serve (&h, liar).dropped, 0);
  assert_int_equal (pages_deadline (h.pages), deadline);
  at (&h, deadline);
  assert_int_equal (serve (&h, liar).dropped, 1);
  stop (&h);
}

/* A reader's touch beyond the end makes each run of pages need its own LOCK, once the kernel has
   lost its place.  */
static void
true_kernel_with_many_runs_is_kept (void **state)
{
  enum { RUNS = 3 * PAGES_SURE_RECORDS };
  struct harness h;
  unsigned locks = 0;
  start (&h, with_budget);
  uint32_t kernel = join (&h, false);
  request (&h, kernel, EXTENT, PAGES_READ);
  assert_int_equal (serve (&h, 0).refused, 1);
  at (&h, h.now + 1);
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    {
      request (&h, join (&h, true), EXTENT, PAGES_READ);
      serve (&h, 0);
    }
  for (uint64_t run = 0; run < RUNS; run++)
    {
      request (&h, kernel, 2 * run, PAGES_WRITE);
      assert_int_equal (serve (&h, 0).supplied, 1);
    }
  budget.max_bytes = 0;
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_SYNC, 0, 0, 0), DR_OK);
  for (unsigned count; (count = answer_locks (&h, kernel, 1)) > 0;)
    locks += count;
  assert_int_equal (locks, RUNS);
  stop (&h);
}

static void
reads_ahead (struct pages_config *config)
{
  with_budget (config);
  config->ahead_pages = 256;
}

static void
true_kernel_needs_no_budget (void **state)
{
  struct harness h;
  budget.max_bytes = 0;
  start (&h, reads_ahead);
  uint32_t kernel = join (&h, false);
  for (uint64_t n = 0; n < PATTERNS; n += KERNEL_REQUESTS)
    {
      for (uint64_t i = 0; i < KERNEL_REQUESTS; i++)
        request (&h, kernel, n + i, PAGES_READ);
      assert_int_equal (serve (&h, 0).supplied, KERNEL_REQUESTS);
    }
  stop (&h);
}

/* Adds extra clients of one machine until one is refused, to objects at which that machine has
   OWN_CLIENTS.  Returns their number.  */
static uint32_t
crowd (uint32_t own_clients)
{
  struct pages_census census = { .clients = 1 + own_clients, .own_clients = own_clients };
  for (; pages_budget_admits (&budget, &census); census.machine_extras++)
    pages_budget_join (&budget, 1);
  return census.machine_extras;
}

static void
crowd_of_one_machine_leaves_room (void **state)
{
  enum { ALL = 750 };
  budget.max_bytes = ALL * PAGES_CLIENT_BYTES;
  assert_int_equal (crowd (PAGES_FEW_CLIENTS), ALL / 3);
  assert_int_equal (crowd (PAGES_FEW_CLIENTS - 1), (ALL - ALL / 3) * 4 / 5);
  assert_int_equal (crowd (0), (ALL - ALL / 3) / 5 * 4 / 5);
  while (crowd (0))
    continue;
  assert_true (pages_budget_admits (&budget, &(struct pages_census){ .machine_extras = ALL }));
  for (unsigned i = 0; i < ALL; i++)
    pages_budget_leave (&budget, 1);
}

/* Nobody knows whose requests have caused a record, so records count in no machine's share.  */
static void
records_keep_no_machine_out (void **state)
{
  struct harness h;
  start (&h, with_budget);
  cause_thinning (&h);
  budget.max_bytes = budget.used_bytes;
  assert_true (pages_budget_admits (&budget, &(struct pages_census){ .clients = 1 }));
  stop (&h);
}

#define TEST(name) cmocka_unit_test_setup_teardown (name, reset, is_used)

int
main (void)
{
  const struct CMUnitTest tests[] = {
    TEST (groups_of_readers_are_limited),       TEST (groups_by_returns_are_limited),
    TEST (true_kernel_outlasts_a_thinning),     TEST (client_that_waits_for_much_is_dropped),
    TEST (client_that_splits_locks_is_dropped), TEST (true_kernel_needs_no_budget),
    TEST (crowd_of_one_machine_leaves_room),    TEST (split_locks_win_no_time),
    TEST (true_kernel_with_many_runs_is_kept),  TEST (silent_liar_keeps_no_page_from_others),
    TEST (slow_kernel_is_passed_once),          TEST (records_keep_no_machine_out),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
