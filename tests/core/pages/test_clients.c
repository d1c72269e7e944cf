/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests kernels that come, go, die and fall silent, and the library's calls.  */
#include "tests/core/pages/harness.h"

static void
terminate_with_requests_outstanding (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false), c = join (&h, false);
  get (&h, c, 4, PAGES_READ, 7);
  request (&h, a, 3, PAGES_READ);
  expect_load (&h, 3, 1);
  request (&h, a, 4, PAGES_WRITE);
  expect_load (&h, 4, 1);
  expect_lock (&h, c, 4, 1, FLUSH_READER);
  pages_terminate (h.pages, h.now, a);
  expect_drop (&h, a, PAGES_TERMINATED);
  expect_nothing (&h);
  loaded (&h, 3, 1, 7);
  loaded (&h, 4, 1, 7);
  expect_nothing (&h);
  completed (&h, c, 4, 1);
  expect_nothing (&h);
  assert_int_equal (pages_data_request (h.pages, h.now, a, 0, PAGE, PAGES_READ), DR_SESSION_OVER);
  get (&h, b, 3, PAGES_WRITE, 7);
  struct pages_counts counts;
  pages_count (h.pages, &counts);
  assert_int_equal (counts.clients, 2);
  assert_int_equal (counts.waiters, 0);
  assert_int_equal (counts.asks, 0);
  stop (&h);
}

static void
terminating_reader_answers_what_it_was_asked (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, PAGES_READ, 7);
  get (&h, b, 3, PAGES_READ, 7);
  unlock (&h, b, 3);
  expect_lock (&h, a, 3, 1, FLUSH_READER);
  pages_terminate (h.pages, h.now, a);
  expect_drop (&h, a, PAGES_TERMINATED);
  expect_lock (&h, b, 3, 1, GRANT);
  stop (&h);
}

static void
dead_writers_page_is_an_error_never_old_data (void **state)
{
  struct harness h;
  struct pages_page_status status;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, PAGES_WRITE, 7);
  get (&h, a, 4, PAGES_READ, 7);
  request (&h, b, 3, PAGES_READ);
  expect_lock (&h, a, 3, 1, FLUSH_WRITER);
  pages_client_dead (h.pages, h.now, a);
  expect_drop (&h, a, PAGES_DEAD);
  expect_refuse (&h, b, 3, LOST);
  expect_nothing (&h);
  request (&h, b, 3, PAGES_WRITE);
  expect_refuse (&h, b, 3, LOST);
  get (&h, b, 4, PAGES_WRITE, 7); /* the dead kernel had only read this page */
  pages_page (h.pages, 3 * PAGE, &status);
  assert_true (status.lost);
  assert_true (pages_has_lost (h.pages, 4 * PAGE - 1, 1));
  assert_true (pages_has_lost (h.pages, 0, UINT64_MAX));
  assert_false (pages_has_lost (h.pages, 0, 3 * PAGE));
  assert_false (pages_has_lost (h.pages, 4 * PAGE, UINT64_MAX / 2));
  /* A flush by the library gives up the lost version, and the store's copy counts again.  */
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_FLUSH, 3 * PAGE, PAGE, 1), DR_OK);
  expect_wake (&h, 1, 0);
  get (&h, b, 3, PAGES_READ, 7);
  stop (&h);
}

static void
what_a_dead_writer_returned_is_not_lost (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, PAGES_WRITE, 7);
  give_back (&h, a, 3, 1, 8, true, false);
  pages_client_dead (h.pages, h.now, a);
  request (&h, b, 3, PAGES_READ);
  expect_drop (&h, a, PAGES_DEAD);
  expect_save (&h, 3, 1, 8);
  expect_supply (&h, b, 3, 1, PAGES_WRITE, 8);
  saved (&h, 3, 1, 0);
  stop (&h);
}

static void
loss_is_forgotten_when_no_client_is_left (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false);
  get (&h, a, 3, PAGES_WRITE, 7);
  pages_client_dead (h.pages, h.now, a);
  expect_drop (&h, a, PAGES_DEAD);
  uint32_t b = join (&h, false);
  get (&h, b, 3, PAGES_READ, 7);
  stop (&h);
}

static void
silent_client_is_dropped_at_the_limit (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, PAGES_WRITE, 7);
  get (&h, a, 4, PAGES_READ, 7);
  request (&h, b, 3, PAGES_READ);
  expect_lock (&h, a, 3, 1, FLUSH_WRITER);
  request (&h, b, 4, PAGES_WRITE);
  expect_load (&h, 4, 1);
  expect_lock (&h, a, 4, 1, FLUSH_READER);
  loaded (&h, 4, 1, 7);
  assert_int_equal (pages_deadline (h.pages), h.now + FENCE);
  at (&h, h.now + FENCE);
  expect_lock (&h, a, 3, 1, FLUSH_AGAIN);
  assert_int_equal (pages_deadline (h.pages), h.now - FENCE + LIMIT);
  at (&h, h.now - FENCE + LIMIT - 1);
  expect_nothing (&h);
  request (&h, a, 5, PAGES_READ);
  expect_load (&h, 5, 1);
  at (&h, h.now + 1);
  expect_lock (&h, a, 3, 2, DENY); /* it may come back, and then has no old pages */
  expect_refuse (&h, a, 5, LOST);
  expect_drop (&h, a, PAGES_SILENT);
  expect_refuse (&h, b, 3, LOST);
  expect_supply (&h, b, 4, 1, PAGES_PROT_NONE, 7);
  expect_nothing (&h);
  assert_int_equal (pages_deadline (h.pages), PAGES_NEVER);
  stop (&h);
}

/* Lets a client owe a reply, and return a page again and again.  Returns how long it was kept.  */
static uint64_t
time_with_returns (unsigned access)
{
  struct harness h;
  struct pages_counts counts = { .clients = 2 };
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, access, 7);
  get (&h, a, 4, PAGES_READ, 7);
  request (&h, b, 4, PAGES_WRITE);
  uint64_t asked = h.now;
  for (; counts.clients == 2; pages_count (h.pages, &counts))
    {
      give_back (&h, a, 3, 1, 7, false, true);
      at (&h, h.now + LIMIT / 2);
      while (pages_next (h.pages, &h.a))
        continue;
    }
  assert_int_equal (counts.lost_writers, access == PAGES_WRITE);
  stop (&h);
  return h.now - asked;
}

static void
writer_that_returns_pages_has_more_time (void **state)
{
  assert_in_range (time_with_returns (PAGES_WRITE), PAGES_LIMITS_OF_WRITER * LIMIT,
                   (PAGES_LIMITS_OF_WRITER + 1) * LIMIT);
  assert_in_range (time_with_returns (PAGES_READ), LIMIT, 2 * LIMIT);
}

static void
read_only_port_never_writes (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), r = join (&h, true);
  get (&h, r, 3, PAGES_READ, 7);
  request (&h, r, 4, PAGES_WRITE);
  expect_refuse (&h, r, 4, READ_ONLY);
  unlock (&h, r, 3);
  expect_lock (&h, r, 3, 1, DENY);
  request (&h, r, 3, PAGES_WRITE);
  expect_refuse (&h, r, 3, READ_ONLY);
  give_back (&h, r, 3, 1, 66, true, true); /* a kernel that may only read cannot change data */
  expect_nothing (&h);
  get (&h, a, 3, PAGES_READ, 7);
  stop (&h);
}

static void
sync_waits_for_the_store (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, PAGES_WRITE, 7);
  get (&h, a, 9, PAGES_WRITE, 7);
  get (&h, b, 5, PAGES_READ, 7); /* page 5 has not changed, so it needs no sync */
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_SYNC, 0, 0, 1), DR_OK);
  expect_lock (&h, a, 3, 7, PAGES_RETURN_DIRTY, false, PAGES_PROT_NO_CHANGE, true);
  expect_nothing (&h);
  give_back (&h, a, 3, 1, 8, true, true);
  expect_save (&h, 3, 1, 8);
  completed (&h, a, 3, 7);
  expect_nothing (&h);
  saved (&h, 3, 1, 55);
  expect_wake (&h, 1, 55);
  /* A call that does not wait gets no WAKE.  */
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_SYNC, 0, 5 * PAGE, 0), DR_OK);
  expect_lock (&h, a, 3, 1, PAGES_RETURN_DIRTY, false, PAGES_PROT_NO_CHANGE, true);
  completed (&h, a, 3, 1);
  expect_nothing (&h);
  stop (&h);
}

static void
sync_and_revocation_cross (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, PAGES_WRITE, 7);
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_SYNC, 0, 0, 1), DR_OK);
  expect_lock (&h, a, 3, 1, PAGES_RETURN_DIRTY, false, PAGES_PROT_NO_CHANGE, true);
  request (&h, b, 3, PAGES_READ);
  expect_lock (&h, a, 3, 1, FLUSH_WRITER);
  give_back (&h, a, 3, 1, 8, true, true);
  expect_save (&h, 3, 1, 8);
  completed (&h, a, 3, 1); /* answers the sync; a may still write */
  expect_nothing (&h);
  give_back (&h, a, 3, 1, 9, true, false);
  expect_supply (&h, b, 3, 1, PAGES_WRITE, 9);
  saved (&h, 3, 1, 0);
  expect_wake (&h, 1, 0); /* version 8 is in the store */
  expect_save (&h, 3, 1, 9);
  saved (&h, 3, 1, 0);
  stop (&h);
}

/* The server has truncated the file.  */
static void
flush_gives_nobody_a_page_that_is_under_way (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, PAGES_WRITE, 7);
  request (&h, b, 3, PAGES_READ);
  expect_lock (&h, a, 3, 1, FLUSH_WRITER);
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_FLUSH, 0, 0, 1), DR_OK);
  expect_lock (&h, a, 3, 1, FLUSH_READER);
  give_back (&h, a, 3, 1, 8, true, false);
  expect_save (&h, 3, 1, 8);
  expect_nothing (&h);
  completed (&h, a, 3, 1);
  expect_nothing (&h); /* the server frees the page's block as soon as it is woken */
  saved (&h, 3, 1, 0);
  expect_wake (&h, 1, 0);
  expect_load (&h, 3, 1);
  loaded (&h, 3, 1, 0);
  expect_supply (&h, b, 3, 1, PAGES_WRITE, 0);
  stop (&h);
}

static void
flush_keeps_grants_back_until_it_is_answered (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, PAGES_READ, 7);
  get (&h, a, 5, PAGES_WRITE, 7);
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_FLUSH, 0, 0, 1), DR_OK);
  expect_lock (&h, a, 3, 3, PAGES_RETURN_NONE, true, PAGES_PROT_NO_CHANGE, true);
  unlock (&h, a, 3); /* sent before the LOCK arrived */
  request (&h, a, 4, PAGES_READ);
  request (&h, b, 5, PAGES_READ);
  expect_nothing (&h);
  completed (&h, a, 3, 3);
  expect_wake (&h, 1, 0);
  expect_load (&h, 4, 2);
  loaded (&h, 4, 2, 7);
  expect_supply (&h, a, 4, 1, PAGES_WRITE, 7);
  expect_supply (&h, b, 5, 1, PAGES_WRITE, 8);
  expect_nothing (&h);
  stop (&h);
}

/* GNU Mach keeps a mark for a page that was refused to it. A LOCK for such a page stops the
   kernel's machine.  */
static void
no_call_asks_about_refused_pages (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false);
  for (uint64_t n = 1; n < 6; n++)
    if (n != 3)
      get (&h, a, n, PAGES_READ, n);
  request (&h, a, 3, PAGES_READ);
  expect_load (&h, 3, 1);
  load_failed (&h, 3, 5);
  expect_refuse (&h, a, 3, 5);
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_FLUSH, 0, 0, 1), DR_OK);
  expect_lock (&h, a, 1, 2, PAGES_RETURN_NONE, true, PAGES_PROT_NO_CHANGE, true);
  expect_lock (&h, a, 4, 2, PAGES_RETURN_NONE, true, PAGES_PROT_NO_CHANGE, true);
  completed (&h, a, 1, 2);
  expect_nothing (&h);
  completed (&h, a, 4, 2);
  expect_wake (&h, 1, 0);
  /* After a new request the page can be locked again.  */
  get (&h, a, 2, PAGES_READ, 2);
  get (&h, a, 3, PAGES_READ, 3);
  get (&h, a, 4, PAGES_READ, 4);
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_FLUSH, 0, 0, 2), DR_OK);
  expect_lock (&h, a, 2, 3, PAGES_RETURN_NONE, true, PAGES_PROT_NO_CHANGE, true);
  completed (&h, a, 2, 3);
  expect_wake (&h, 2, 0);
  stop (&h);
}

static void
nor_about_pages_refused_beyond_the_extent (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false);
  get (&h, a, 1999, PAGES_READ, 1);
  request (&h, a, 2005, PAGES_READ);
  expect_refuse (&h, a, 2005, BEYOND);
  assert_int_equal (pages_set_extent (h.pages, 2010), DR_OK);
  get (&h, a, 2007, PAGES_READ, 2);
  get (&h, a, 2008, PAGES_READ, 3);
  assert_int_equal (pages_call (h.pages, h.now, PAGES_CALL_FLUSH, 0, 0, 1), DR_OK);
  expect_lock (&h, a, 1999, 1, PAGES_RETURN_NONE, true, PAGES_PROT_NO_CHANGE, true);
  expect_lock (&h, a, 2007, 2, PAGES_RETURN_NONE, true, PAGES_PROT_NO_CHANGE, true);
  completed (&h, a, 1999, 1);
  completed (&h, a, 2007, 2);
  expect_wake (&h, 1, 0);
  stop (&h);
}

/* A kernel can write several pages, and has given up and been refused one of them. A LOCK without a
   reply stays unanswered. The LOCK that follows must not include the refused page either.  */
static void
nor_does_the_lock_behind_a_silence (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  for (uint64_t n = 3; n < 6; n++)
    get (&h, a, n, PAGES_WRITE, n);
  request (&h, b, 3, PAGES_READ | PAGES_WRITE);
  request (&h, b, 4, PAGES_READ | PAGES_WRITE);
  request (&h, b, 5, PAGES_READ | PAGES_WRITE);
  expect_lock (&h, a, 3, 3, FLUSH_WRITER);
  give_back (&h, a, 4, 1, 14, true, false);
  expect_save (&h, 4, 1, 14);
  expect_supply (&h, b, 4, 1, PAGES_PROT_NONE, 14);
  at (&h, FENCE);
  expect_lock (&h, a, 3, 1, FLUSH_AGAIN);
  expect_lock (&h, a, 5, 1, FLUSH_AGAIN);
  expect_nothing (&h);
  saved (&h, 4, 1, 0);
  stop (&h);
}

static void
attributes_change_for_everyone (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  assert_int_equal (pages_change_attributes (h.pages, h.now, false, 2, 1), DR_OK);
  expect_wake (&h, 1, 0); /* the attributes are so already */
  assert_int_equal (pages_change_attributes (h.pages, h.now, true, 0, 2), DR_OK);
  assert_true (pages_next (h.pages, &h.a) && h.a.kind == PAGES_ATTRIBUTES && h.a.client == a
               && h.a.may_cache && h.a.copy_strategy == 0);
  assert_true (pages_next (h.pages, &h.a) && h.a.kind == PAGES_ATTRIBUTES && h.a.client == b);
  expect_nothing (&h);
  assert_int_equal (pages_change_completed (h.pages, h.now, b), DR_OK);
  expect_nothing (&h);
  pages_terminate (h.pages, h.now, a);
  expect_drop (&h, a, PAGES_TERMINATED);
  expect_wake (&h, 2, 0);
  stop (&h);
}

static void
shutdown_returns_refuses_and_drops (void **state)
{
  struct harness h;
  start (&h, NULL);
  uint32_t a = join (&h, false), b = join (&h, false);
  get (&h, a, 3, PAGES_WRITE, 7);
  assert_int_equal (pages_shutdown (h.pages, h.now, 1), DR_OK);
  expect_lock (&h, a, 3, 1, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
  request (&h, b, 3, PAGES_READ);
  expect_nothing (&h);
  give_back (&h, a, 3, 1, 8, true, false);
  completed (&h, a, 3, 1);
  expect_save (&h, 3, 1, 8);
  expect_nothing (&h);
  saved (&h, 3, 1, 0);
  expect_refuse (&h, b, 3, SHUT);
  expect_drop (&h, a, PAGES_SHUT);
  expect_drop (&h, b, PAGES_SHUT);
  expect_wake (&h, 1, 0);
  uint32_t c;
  assert_int_equal (pages_init (h.pages, h.now, 0, 0, &c), DR_SESSION_OVER);
  stop (&h);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (terminate_with_requests_outstanding),
    cmocka_unit_test (terminating_reader_answers_what_it_was_asked),
    cmocka_unit_test (dead_writers_page_is_an_error_never_old_data),
    cmocka_unit_test (what_a_dead_writer_returned_is_not_lost),
    cmocka_unit_test (loss_is_forgotten_when_no_client_is_left),
    cmocka_unit_test (silent_client_is_dropped_at_the_limit),
    cmocka_unit_test (writer_that_returns_pages_has_more_time),
    cmocka_unit_test (read_only_port_never_writes),
    cmocka_unit_test (sync_waits_for_the_store),
    cmocka_unit_test (sync_and_revocation_cross),
    cmocka_unit_test (flush_gives_nobody_a_page_that_is_under_way),
    cmocka_unit_test (flush_keeps_grants_back_until_it_is_answered),
    cmocka_unit_test (no_call_asks_about_refused_pages),
    cmocka_unit_test (nor_about_pages_refused_beyond_the_extent),
    cmocka_unit_test (nor_does_the_lock_behind_a_silence),
    cmocka_unit_test (attributes_change_for_everyone),
    cmocka_unit_test (shutdown_returns_refuses_and_drops),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
