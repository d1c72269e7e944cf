/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares sets of ranges with arrays that have a flag for each offset.  */
#include "mach/ranges.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

enum { OFFSETS = 2000, LENGTH_MAX = 8, ROUNDS = 100 };

static void
add_random (struct ranges *ranges, bool *flags, int count)
{
  while (count-- > 0)
    {
      int from = random () % (OFFSETS - LENGTH_MAX), to = from + random () % LENGTH_MAX;

      ranges_add (ranges, from, to);
      while (from < to)
        flags[from++] = true;
    }
}

static bool
has (const struct ranges *ranges, uint64_t offset)
{
  return ranges_overlap (ranges, offset, offset + 1);
}

static void
few_ranges_are_exact_and_many_lose_nothing (void **state)
{
  for (int round = 0; round < ROUNDS; round++)
    {
      struct ranges ranges = {};
      bool flags[OFFSETS] = { false };
      uint64_t size = 0;

      add_random (&ranges, flags, RANGES_MAX);
      for (int i = 0; i < OFFSETS; size += flags[i++])
        assert_int_equal (has (&ranges, i), flags[i]);
      assert_int_equal (ranges_size (&ranges), size);
      add_random (&ranges, flags, 4 * RANGES_MAX);
      assert_true (ranges.count <= RANGES_MAX);
      for (int i = 0; i < OFFSETS; i++)
        assert_true (!flags[i] || has (&ranges, i));
    }
}

static void
the_narrowest_gap_closes (void **state)
{
  struct ranges ranges = {};

  for (int i = 0; i < RANGES_MAX; i++)
    ranges_add (&ranges, 10 * i, 10 * i + 1);
  ranges_add (&ranges, 52, 53);
  assert_true (has (&ranges, 51));
  assert_int_equal (ranges_size (&ranges), RANGES_MAX + 2);
}

static void
a_walk_avoids_the_exceptions (void **state)
{
  for (int round = 0; round < ROUNDS; round++)
    {
      struct ranges ranges = {}, except = {};
      bool unused[OFFSETS], walked[OFFSETS] = { false };
      struct range range = { 0, 0 };

      add_random (&ranges, unused, 4 * round);
      add_random (&except, unused, 2 * round);
      while (range = ranges_next (&ranges, &except, range.to), range.from < range.to)
        for (uint64_t i = range.from; i < range.to; i++)
          walked[i] = true;
      for (int i = 0; i < OFFSETS; i++)
        assert_int_equal (walked[i], has (&ranges, i) && !has (&except, i));
    }
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (few_ranges_are_exact_and_many_lose_nothing),
    cmocka_unit_test (the_narrowest_gap_closes),
    cmocka_unit_test (a_walk_avoids_the_exceptions),
  };

  return cmocka_run_group_tests (tests, NULL, NULL);
}
