/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how kernels share the limited number of places.  */
#include "tests/core/pages/harness.h"

/* Adds a kernel for each place. With ACCESS they have page 3.  */
static void
fill_places (struct harness *h, uint32_t *client, unsigned access)
{
  start (h, NULL);
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    {
      client[i] = join (h, false);
      if (access)
        get (h, client[i], 3, access, 7);
      at (h, h->now + 1);
    }
}

static void
idle_clients_keep_nobody_out (void **state)
{
  struct harness h;
  uint32_t client[PAGES_PLACES], first = 0;
  fill_places (&h, client, 0);
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    {
      uint32_t more = join (&h, false);
      first = first ? first : more;
      get (&h, more, i, PAGES_READ, i);
      at (&h, h.now + 1);
    }
  /* Those kernels have lost their places.  */
  request (&h, client[5], 3, PAGES_READ);
  expect_lock (&h, first, 0, 1, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
  stop (&h);
}

static void
clients_with_pages_make_room (void **state)
{
  struct harness h;
  uint32_t client[PAGES_PLACES], more;
  fill_places (&h, client, PAGES_READ);
  more = join (&h, false);
  request (&h, more, 5, PAGES_WRITE);
  expect_lock (&h, client[0], 3, 1, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
  request (&h, client[0], 3,
           PAGES_READ); /* served later: this kernel must first give up its place */
  expect_nothing (&h);
  completed (&h, client[0], 3, 1);
  expect_lock (&h, client[1], 3, 1, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
  expect_load (&h, 5, 1);
  completed (&h, client[1], 3, 1);
  expect_load (&h, 3, 1);
  loaded (&h, 3, 1, 7);
  expect_supply (&h, client[0], 3, 1, PAGES_WRITE, 7);
  loaded (&h, 5, 1, 9);
  expect_supply (&h, more, 5, 1, 0, 9);
  expect_nothing (&h);
  stop (&h);
}

static void
long_limit (struct pages_config *config)
{
  config->limit_us = 10000000;
}

/* Each kernel has 5 ms to make room. Then the next one is asked, too.  */
static void
silent_clients_keep_nobody_out (void **state)
{
  struct harness h;
  uint32_t client[PAGES_PLACES], more;
  start (&h, long_limit);
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    {
      client[i] = join (&h, false);
      get (&h, client[i], 3, PAGES_READ, 7);
      at (&h, h.now + 1);
    }
  more = join (&h, false);
  request (&h, more, 5, PAGES_READ);
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    {
      expect_lock (&h, client[i], 3, 1, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
      expect_nothing (&h);
      at (&h, h.now + 5000);
    }
  completed (&h, client[PAGES_PLACES - 1], 3, 1); /* the only kernel that answers */
  expect_load (&h, 5, 1);
  stop (&h);
}

/* The crowd has pages in all its places, and more of it waits for those.  */
static void
silent_crowd_delays_nobody (void **state)
{
  struct harness h;
  uint32_t crowd[PAGES_PLACES], more;
  start (&h, long_limit);
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    {
      crowd[i] = join_as (&h, PAGES_IN_CROWD);
      if (i < PAGES_PLACES - PAGES_KEPT_PLACES)
        get (&h, crowd[i], 3, PAGES_READ, 7);
      at (&h, h.now + 1);
    }
  for (unsigned i = PAGES_PLACES - PAGES_KEPT_PLACES; i < PAGES_PLACES; i++)
    request (&h, crowd[i], 3, PAGES_READ);
  expect_lock (&h, crowd[0], 3, 1, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
  for (unsigned i = 0; i < PAGES_KEPT_PLACES; i++)
    join (&h, false);
  more = join (&h, false);
  request (&h, more, 5,
           PAGES_READ); /* it passes the crowd, and takes the place of an idle kernel */
  expect_lock (&h, crowd[1], 3, 1, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
  expect_load (&h, 5, 1);
  loaded (&h, 5, 1, 9);
  expect_supply (&h, more, 5, 1, PAGES_WRITE, 9);
  expect_nothing (&h);
  stop (&h);
}

/* A kernel does not answer the request for its place.  It asks for the page again when nobody needs
   that place any more.  */
static void
silent_yielder_is_passed (void **state)
{
  struct harness h;
  uint32_t client[PAGES_PLACES], more;
  fill_places (&h, client, PAGES_READ);
  more = join (&h, false);
  request (&h, more, 5, PAGES_READ);
  expect_lock (&h, client[0], 3, 1, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
  pages_terminate (h.pages, h.now, more);
  expect_drop (&h, more, PAGES_TERMINATED);
  expect_nothing (&h);
  request (&h, client[0], 3, PAGES_READ);
  expect_nothing (&h);
  get (&h, client[1], 3, PAGES_READ, 7);
  expect_nothing (&h);
  completed (&h, client[0], 3, 1);
  expect_supply (&h, client[0], 3, 1, PAGES_WRITE, 7);
  stop (&h);
}

/* A kernel was asked for its kept place, and then only the crowd waits.  */
static void
kept_place_is_not_yielded_to_crowd (void **state)
{
  enum { CROWD = PAGES_PLACES - PAGES_KEPT_PLACES };
  struct harness h;
  uint32_t client[PAGES_PLACES], more;
  start (&h, long_limit);
  for (unsigned i = 0; i < PAGES_PLACES; i++)
    {
      client[i] = join_as (&h, i < CROWD ? PAGES_IN_CROWD : 0);
      get (&h, client[i], 3, PAGES_READ, 7);
      at (&h, h.now + 1);
    }
  more = join (&h, false);
  request (&h, join_as (&h, PAGES_IN_CROWD), 5, PAGES_READ);
  request (&h, more, 5, PAGES_READ);
  for (unsigned i = 0; i <= CROWD; i++)
    {
      at (&h, h.now + 5000);
      expect_lock (&h, client[i], 3, 1, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
    }
  pages_terminate (h.pages, h.now, more);
  expect_drop (&h, more, PAGES_TERMINATED);
  completed (&h, client[CROWD], 3, 1);
  get (&h, client[CROWD], 6, PAGES_READ, 9);
  stop (&h);
}

static void
clients_without_places_hear_what_all_hear (void **state)
{
  struct harness h;
  uint32_t client[PAGES_PLACES], a, b;
  fill_places (&h, client, PAGES_READ);
  a = join (&h, false);
  b = join (&h, false);
  pages_terminate (h.pages, h.now, a);
  expect_drop (&h, a, PAGES_TERMINATED);
  assert_int_equal (pages_data_request (h.pages, h.now, a, 0, PAGE, PAGES_READ), DR_SESSION_OVER);
  assert_int_equal (pages_change_attributes (h.pages, h.now, true, 2, 0), DR_OK);
  assert_true (pages_next (h.pages, &h.a));
  assert_int_equal (h.a.kind, PAGES_READY);
  assert_int_equal (h.a.client, b);
  assert_true (h.a.may_cache);
  pages_client_dead (h.pages, h.now, b);
  expect_drop (&h, b, PAGES_DEAD);
  stop (&h);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (idle_clients_keep_nobody_out),
    cmocka_unit_test (clients_with_pages_make_room),
    cmocka_unit_test (silent_clients_keep_nobody_out),
    cmocka_unit_test (silent_crowd_delays_nobody),
    cmocka_unit_test (silent_yielder_is_passed),
    cmocka_unit_test (kept_place_is_not_yielded_to_crowd),
    cmocka_unit_test (clients_without_places_hear_what_all_hear),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
