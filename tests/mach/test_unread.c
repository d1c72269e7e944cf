/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The estimate of unread messages stays low for honest traffic, and high for full queues.  */
#include "mach/unread.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { PAGE = 4096, QUEUE_MESSAGES_MAX = 16, MANY = 10000, LONG_BYTES = 1 << 20 };

static void
a_stream_counts_little_beside_many_answered_ports (void **state)
{
  struct unread unread = {};

  for (uint64_t port = 2; port < MANY; port++)
    {
      unread_add (&unread, 1, PAGE, true);
      unread_add (&unread, port, PAGE, true);
      struct unread_request request = unread_add_request (&unread, port, PAGE, true);
      unread_answered (&request);
    }
  assert_in_range (unread.bytes, QUEUE_MESSAGES_MAX * PAGE, UNREAD_FADING_PART * (PAGE + 1));
  unread_forget (&unread, 1);
  assert_int_equal (unread.bytes, 0);
}

static void
short_messages_do_not_hide_long_ones (void **state)
{
  struct unread unread = {};

  for (uint64_t port = 1; port <= MANY; port++)
    for (int i = 0; i <= QUEUE_MESSAGES_MAX; i++)
      unread_add (&unread, port, i == 0 ? LONG_BYTES : 1, true);
  assert_true (unread.bytes / MANY > LONG_BYTES * 6 / 10);
}

static void
messages_that_pass_the_queue_prove_nothing (void **state)
{
  struct unread unread = {};

  for (int i = 0; i < MANY; i++)
    unread_add (&unread, 1, PAGE, false);
  struct unread_request request = unread_add_request (&unread, 1, PAGE, false);
  unread_answered (&request);
  assert_int_equal (unread.bytes, MANY * PAGE);
}

static void
an_answer_counts_only_in_its_own_shortage (void **state)
{
  struct unread unread = {};
  struct unread_request request = unread_add_request (&unread, 1, LONG_BYTES, true);

  unread_begin (&unread, 1);
  unread_add (&unread, 1, PAGE, true);
  unread_answered (&request);
  assert_int_equal (unread.bytes, PAGE);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_stream_counts_little_beside_many_answered_ports),
    cmocka_unit_test (short_messages_do_not_hide_long_ones),
    cmocka_unit_test (messages_that_pass_the_queue_prove_nothing),
    cmocka_unit_test (an_answer_counts_only_in_its_own_shortage),
  };

  return cmocka_run_group_tests (tests, NULL, NULL);
}
