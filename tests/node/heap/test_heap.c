/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the heap's slabs, which the other sanitized programs bypass.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/heap/heap.h"

enum {
  LIMIT_BYTES = 16 << 20,
  BLOCKS = 2000,
  STEPS = 40000,
  SIZE_BITS = 16,
  SMALL_BYTES = 1000,
};

static void
blocks_keep_their_contents (void **state)
{
  unsigned char *blocks[BLOCKS] = {};
  size_t sizes[BLOCKS] = {};

  for (int step = 0; step < STEPS; step++)
    {
      size_t i = random () % BLOCKS, size = 1 + random () % (1 << random () % SIZE_BITS);
      size_t kept = size < sizes[i] ? size : sizes[i];

      blocks[i] = heap_realloc (blocks[i], size);
      assert_non_null (blocks[i]);
      assert_int_equal ((uintptr_t)blocks[i] % alignof (max_align_t), 0);
      assert_true (kept == 0
                   || (blocks[i][0] == i % 256 && !memcmp (blocks[i], blocks[i] + 1, kept - 1)));
      memset (blocks[i], i % 256, sizes[i] = size);
    }
  for (int i = 0; i < BLOCKS; i++)
    heap_free (blocks[i]);
  assert_int_equal (heap.used, 0);
}

static void
holes_count_and_take_blocks_of_their_size (void **state)
{
  static void *blocks[LIMIT_BYTES / SMALL_BYTES];
  size_t count = 0;

  while ((blocks[count] = heap_malloc (SMALL_BYTES)) != NULL)
    count++;
  for (size_t i = 0; i < count; i += 2)
    heap_free (blocks[i]);
  assert_null (heap_malloc (LIMIT_BYTES / 4));
  for (size_t i = 0; i < count; i += 2)
    assert_non_null (blocks[i] = heap_malloc (SMALL_BYTES));
  while (count > 0)
    heap_free (blocks[--count]);
  assert_int_equal (heap.used, 0);
}

static void
endless_sizes_are_refused (void **state)
{
  assert_null (heap_malloc (SIZE_MAX));
  assert_null (heap_calloc (SIZE_MAX / 2 + 2, 2));
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (blocks_keep_their_contents),
    cmocka_unit_test (holes_count_and_take_blocks_of_their_size),
    cmocka_unit_test (endless_sizes_are_refused),
  };

  heap.max = LIMIT_BYTES;
  return cmocka_run_group_tests (tests, NULL, NULL);
}
