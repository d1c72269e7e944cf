/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A peer's long lock requests get a part of the kernel's time, on fast and slow machines.  */
#include "mach/walks.h"

#include "mach/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { PAGES = 1 << 20, WALKS = 50, SLOW_WALK_US = PAGES / 1000 * WALKS_PAGE_NS };

/* Returns when the last of WALKS walks begins, if each takes WALK_US.  */
static uint64_t
last_begin_us (uint64_t walk_us)
{
  struct walks walks = {};
  uint64_t now_us = 0;

  for (int i = 0; i < WALKS; i++)
    {
      for (uint64_t pause_us; (pause_us = walks_begin (&walks, now_us, PAGES)) != 0;)
        now_us += pause_us;
      walks_end (&walks, now_us, now_us + walk_us, PAGES);
      now_us += walk_us;
    }
  return now_us - walk_us;
}

static void
walks_take_their_part_on_any_machine (void **state)
{
  for (uint64_t walk_us = SLOW_WALK_US; walk_us > 0; walk_us /= 10)
    assert_int_equal (last_begin_us (walk_us), (WALKS - 1) * walk_us * WALKS_PART);
}

static void
a_second_object_waits_for_a_walk (void **state)
{
  struct walks walks = {};

  assert_int_equal (walks_begin (&walks, 0, PAGES), 0);
  assert_int_equal (walks_begin (&walks, 1, PAGES), WALKS_LOOK_US);
}

static void
a_stuck_request_holds_up_no_other (void **state)
{
  const uint64_t later_us = 2 * SLOW_WALK_US * WALKS_PART;
  struct walks walks = {};

  assert_int_equal (walks_begin (&walks, 0, PAGES), 0);
  assert_int_equal (walks_begin (&walks, later_us, PAGES), 0);
  walks_end (&walks, 0, later_us, PAGES);
  assert_int_not_equal (walks_begin (&walks, later_us, PAGES), 0);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (walks_take_their_part_on_any_machine),
    cmocka_unit_test (a_second_object_waits_for_a_walk),
    cmocka_unit_test (a_stuck_request_holds_up_no_other),
  };

  return cmocka_run_group_tests (tests, NULL, NULL);
}
