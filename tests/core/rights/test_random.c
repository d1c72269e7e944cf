/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Random lives of three nodes. In each, messages arrive exactly once and in order, a port has one
   name on each node, no-senders is reported exactly when there are none, and at the end all tables
   are empty.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "run.h"

static void
short_lives (void **state)
{
  run_seeds (&(struct run){ .operations = 400 }, 1, 1500);
}

/* Seeds that once failed. In one, a message was destroyed before it was delivered, after a proxy
   had been made for it. In another, a right arrived by two nodes that still had earlier messages of
   its tasks.  */
static void
lives_that_failed (void **state)
{
  run_seeds (&(struct run){ .operations = 2000 }, 6165, 6180);
  run_seeds (&(struct run){ .operations = 8000 }, 20020, 20030);
}

static void
long_lives (void **state)
{
  run_seeds (&(struct run){ .operations = 6000 }, 1, 60);
}

static void
relays (void **state)
{
  run_seeds (&(struct run){ .operations = 1500, .unreachable = true }, 1, 150);
}

static void
cut_links (void **state)
{
  run_seeds (&(struct run){ .operations = 1500, .faults = true }, 1, 200);
}

static void
want_of_memory (void **state)
{
  run_seeds (&(struct run){ .operations = 1500, .fail_every = 30 }, 1, 150);
}

static void
want_of_memory_and_cut_links (void **state)
{
  run_seeds (&(struct run){ .operations = 1500, .fail_every = 30, .faults = true }, 500, 650);
}

static uint64_t
bytes_by_rights (const struct wire_message *request)
{
  return request->rights_count * UINT64_C (60000);
}

/* Nearly every request with a reply port fills a reserve.  */
static void
little_room_for_answers (void **state)
{
  struct run run
      = { .operations = 1500, .answer_bytes = bytes_by_rights, .reserved_bytes_max = 100000 };
  run_seeds (&run, 1, 100);
  run.faults = true;
  run.fail_every = 30;
  run_seeds (&run, 100, 200);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (short_lives),
    cmocka_unit_test (lives_that_failed),
    cmocka_unit_test (long_lives),
    cmocka_unit_test (relays),
    cmocka_unit_test (cut_links),
    cmocka_unit_test (want_of_memory),
    cmocka_unit_test (want_of_memory_and_cut_links),
    cmocka_unit_test (little_room_for_answers),
  };
  return cmocka_run_group_tests_name ("rights: random", tests, NULL, NULL);
}
