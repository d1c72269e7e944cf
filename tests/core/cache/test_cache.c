/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the engines of the file cache: random worlds, small worlds, single cases, and canaries.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "core/base/heap.h"
#include "core/cache/answers.h"
#include "core/cache/canary.h"
#include "core/cache/promises.h"
#include "sim/cache/world.h"

static void
worlds (void **state)
{
  for (uint64_t seed = 1; seed <= 60; seed++)
    {
      struct cache_world w = { seed, 1 + seed % 5, 1000, seed % 4 };
      struct cache_result r;
      if (!cache_world_run (&w, &r))
        fail_msg ("seed %u breaks %s: %s", (unsigned)seed, r.violated, r.what);
    }
}

/* A million names are asked for once each.  The cache stays within its memory, and still knows the
   latest name.  */
static void
many_names (void **state)
{
  const struct answers_config config = { 1 << 20, 1000, .port_bytes = 2048 };
  const struct answers_promise promise = { 1, 1000000, true };
  struct answers *answers = answers_new (&config, &dr_heap);
  struct answers_counts counts;
  struct answers_answer answer;
  uint32_t port, ports = 0;
  for (uint32_t i = 1; i <= 1000000; i++)
    {
      const uint64_t nodes[] = { 1, 1 + i };
      struct answers_question question = { 1, 1, &i, sizeof i };
      struct answers_begun begun = answers_begin (answers, 0);
      answer = (struct answers_answer){ "x", 1, i };
      answers_promised (answers, &begun, &promise, nodes, 2);
      ports += answers_keep (answers, &begun, &promise, nodes, 2, &question, &answer);
      while (answers_next (answers, &port))
        ports--;
      answers_count (answers, &counts);
      assert_true (counts.bytes <= config.bytes_max && counts.ports <= config.ports_max);
      assert_true (counts.bytes > counts.ports * config.port_bytes);
      assert_true (answers_find (answers, 0, &question, &answer) && answer.port == i);
    }
  answers_clear (answers);
  while (answers_next (answers, &port))
    ports--;
  assert_int_equal (ports, 0);
  answers_free (answers);
}

/* An ordinary answer, which came without promises, is kept only if its node was promised all the
   time.  */
static void
without_promise (void **state)
{
  const struct answers_config config = { 1 << 20, 10 };
  const struct answers_promise promise = { 5, 1000, true };
  const uint64_t node = 7;
  struct answers *answers = answers_new (&config, &dr_heap);
  struct answers_question question = { 1, node, "list", 4 };
  struct answers_answer answer = { "names", 5, 0 };
  struct answers_begun early = answers_begin (answers, 0);
  answers_promised (answers, &early, &promise, &node, 1);
  assert_false (answers_keep (answers, &early, NULL, &node, 1, &question, &answer));
  struct answers_begun later = answers_begin (answers, 0);
  answers_recall (answers, node, 6);
  assert_false (answers_keep (answers, &later, NULL, &node, 1, &question, &answer));
  const struct answers_promise again = { 7, 1000, true };
  answers_promised (answers, &later, &again, &node, 1);
  later = answers_begin (answers, 0);
  assert_true (answers_keep (answers, &later, NULL, &node, 1, &question, &answer));
  assert_true (answers_find (answers, 999, &question, &answer));
  assert_false (answers_find (answers, 1000, &question, &answer));
  answers_free (answers);
}

/* Lets HOLDER keep its promise on node 1 until it is lost.  Returns when that was.  */
static uint64_t
never_return (struct promises *promises, uint64_t now, uint64_t holder)
{
  const uint64_t node = 1;
  struct promises_action action;
  bool granted;
  promises_grant (promises, now, holder, &node, 1, &granted);
  assert_true (granted);
  for (; !promises_change (promises, now, node); now += 100)
    promises_tick (promises, now);
  while (promises_next (promises, &action))
    assert_true (action.kind == PROMISES_LOST && action.machine == 7);
  return now;
}

/* A machine that never returns a promise, and always wants new ones, delays fewer and fewer
   changes.  Another machine does not notice.  */
static void
a_liar_begins_anew (void **state)
{
  const struct promises_config config = { 4, 2, 100, 6000, 1000, 100, 100, 50000 };
  struct promises *promises = promises_new (&config, &dr_heap);
  uint64_t now = 0, delayed = 0, holder;
  while (now < 10000000)
    {
      while ((holder = promises_admit (promises, now, 7)) == 0)
        now += 1000;
      uint64_t begun = now;
      now = never_return (promises, now, holder);
      delayed += now - begun;
      assert_true (promises_admit (promises, now, 7) == 0);
      holder = promises_admit (promises, now, 8);
      assert_true (holder != 0);
      promises_leave (promises, now, holder);
      now += config.calm_us;
    }
  assert_true (delayed <= 8 * 8000);
  promises_free (promises);
}

/* One machine cannot have all holders, and if one of its holders is lost, all are.  */
static void
one_machine (void **state)
{
  const struct promises_config config = { 4, 2, 100, 6000, 1000, 100, 100, 50000 };
  struct promises *promises = promises_new (&config, &dr_heap);
  uint64_t one = promises_admit (promises, 0, 7), other = promises_admit (promises, 0, 7);
  const uint64_t node = 2;
  struct promises_action action;
  bool granted;
  assert_true (one && other && !promises_admit (promises, 0, 7) && promises_admit (promises, 0, 8));
  uint64_t now = never_return (promises, 0, one);
  assert_int_equal (promises_grant (promises, now, other, &node, 1, &granted), 0);
  assert_false (granted);
  now = promises_deadline (promises);
  promises_tick (promises, now);
  assert_true (promises_next (promises, &action));
  assert_true (action.kind == PROMISES_LOST && action.holder == other);
  promises_free (promises);
}

/* Numbers that differ only in their highest bits share a bucket.  Its chain stays short.  */
static void
one_bucket (void **state)
{
  const struct promises_config config = { 4, 2, 10000, 6000, 1000, 100, 100, 50000 };
  struct promises *promises = promises_new (&config, &dr_heap);
  uint64_t holder = promises_admit (promises, 0, 7), count = 0;
  for (uint64_t i = 1; i <= 1000; i++)
    {
      const uint64_t node = i << 50;
      bool granted;
      promises_grant (promises, 0, holder, &node, 1, &granted);
      count += granted;
    }
  assert_int_equal (count, 256);
  promises_free (promises);
}

/* A holder that returns some promises but not all delays one change, and then has none.  */
static void
half_a_liar (void **state)
{
  const struct promises_config config = { 4, 2, 100, 6000, 1000, 100, 100, 50000 };
  struct promises *promises = promises_new (&config, &dr_heap);
  uint64_t holder = promises_admit (promises, 0, 7), now = 0;
  const uint64_t nodes[] = { 1, 2, 3 };
  struct promises_action action;
  bool granted, lost = false;
  promises_grant (promises, now, holder, nodes, 3, &granted);
  assert_true (granted);
  for (; !promises_change (promises, now, 1); now += 100)
    {
      assert_true (now <= 1000 + 6000 + 7000 / 8 + 100);
      promises_grant (promises, now, holder, nodes + 1, 2, &granted);
      promises_change (promises, now, 2);
      while (promises_next (promises, &action))
        if (action.node == 2)
          promises_returned (promises, holder, 2, action.stamp);
      promises_tick (promises, now);
    }
  while (promises_next (promises, &action))
    lost |= action.kind == PROMISES_LOST && action.holder == holder;
  assert_true (lost && !promises_held (promises, 3));
  assert_true (promises_grant (promises, now, holder, nodes, 3, &granted) == PROMISES_UNKNOWN);
  promises_free (promises);
}

/* Returns the exit status of the simulator with CANARY, which may be 0.  The limit is one of
   processor time, because this test runs at a low priority.  */
static int
simulate (int canary, const char *options)
{
  char program[50] = "bin/sim-cache", command[200];
  if (canary)
    snprintf (program, sizeof program, "canary/cache-%d", canary);
  snprintf (command, sizeof command, "ulimit -t 120; build/host/%s %s %s", program, options,
            canary ? ">/dev/null 2>&1" : "");
  int status = system (command);
  return WIFEXITED (status) ? WEXITSTATUS (status) : -1;
}

static void
canaries (void **state)
{
  for (int i = CANARY_NO_WAIT; i <= CANARY_REUSED; i++)
    if (simulate (i, "--worlds 2000") != 1)
      fail_msg ("the random worlds do not catch canary %d", i);
}

/* No machine of a small world begins anew, so the explorer does not see the pause.  */
static void
every_order (void **state)
{
  /* The usual tests leave out the canaries that the random worlds catch.  */
  int first = getenv ("DROVE_ALL") ? CANARY_NO_WAIT : CANARY_REUSED + 1;
  assert_int_equal (simulate (0, "--explore"), 0);
  for (int i = first; i <= CANARY_LATE_LOAN; i++)
    if (i != CANARY_NO_PAUSE && simulate (i, "--explore") != 1)
      fail_msg ("the explorer does not catch canary %d", i);
}

/* A holder escapes neither from its lease nor from its pause by going away.  */
static void
holders_go_away (void **state)
{
  const struct promises_config config = { 4, 2, 100, 6000, 1000, 100, 100, 50000 };
  struct promises *promises = promises_new (&config, &dr_heap);
  const uint64_t changed = 1, unchanged = 2;
  uint64_t now = 0, cut = promises_admit (promises, now, 7),
           late = promises_admit (promises, now, 8), harmless = promises_admit (promises, now, 9);
  bool granted;
  promises_grant (promises, now, cut, &changed, 1, &granted);
  promises_grant (promises, now, late, &changed, 1, &granted);
  promises_grant (promises, now, harmless, &unchanged, 1, &granted);
  promises_unreachable (promises, cut);
  promises_unreachable (promises, harmless);
  for (; !promises_change (promises, now, changed); now += 100)
    {
      promises_tick (promises, now);
      if (now == 5000)
        promises_leave (promises, now, late);
    }
  assert_in_range (now, config.lease_us, 8000);
  assert_false (promises_held (promises, unchanged));
  assert_true (promises_admit (promises, now, 7) == 0);
  assert_true (promises_admit (promises, now, 8) == 0);
  assert_true (promises_admit (promises, now, 9) != 0);
  promises_free (promises);
}

/* The port of a holder, with Mach's default queue limit.  */
struct recall_port
{
  struct promises_action queue[5];
  unsigned count;
};

/* Sends the due recalls without waiting, as a server does.  No holder may be lost.  */
static void
send_recalls (struct promises *promises, uint64_t now, struct recall_port *port)
{
  struct promises_action action;
  if (now >= promises_deadline (promises))
    promises_tick (promises, now);
  while (promises_next (promises, &action))
    {
      assert_int_equal (action.kind, PROMISES_RECALL);
      if (port->count < sizeof port->queue / sizeof *port->queue)
        port->queue[port->count++] = action;
      else
        promises_unsent (promises, &action);
    }
}

/* Lets the holder return promises until PORT is empty.  */
static void
return_recalled (struct promises *promises, uint64_t now, struct recall_port *port)
{
  while (port->count)
    {
      const struct promises_action action = port->queue[--port->count];
      promises_returned (promises, action.holder, action.node, action.stamp);
      send_recalls (promises, now, port);
    }
}

/* A holder asks for more names than the server remembers.  The server makes room with a few recalls
   at a time, and goes on promising.  Only the directory is refused, while it is being recalled.  */
static void
too_many_promises (void **state)
{
  const struct promises_config config = { 4, 2, 800, 6000, 1000, 100, 100, 50000 };
  struct promises *promises = promises_new (&config, &dr_heap);
  uint64_t holder = promises_admit (promises, 0, 7), refused = 0;
  struct recall_port port = {};
  struct promises_counts counts;
  bool granted;
  for (uint64_t name = 2, now = 0; name < 5000; name++, now += 10)
    {
      const uint64_t nodes[] = { 1, name };
      assert_in_range (promises_grant (promises, now, holder, nodes, 2, &granted), 1,
                       PROMISES_UNKNOWN - 1);
      refused += !granted;
      send_recalls (promises, now, &port);
      if (name % 1000 == 0)
        { /* a table of another size has the same promises */
          promises_set_max (promises, 1);
          assert_int_equal (promises_held (promises, name), granted);
          promises_set_max (promises, config.promises_max);
        }
      if (name % 2)
        return_recalled (promises, now, &port);
      promises_count (promises, &counts);
      assert_true (counts.promises <= config.promises_max);
    }
  assert_in_range (refused, 0, 20);
  promises_free (promises);
}

/* Lookups do not pile up recalls for a holder that has not answered yet.  */
static void
room_from_a_slow_holder (void **state)
{
  const struct promises_config config = { 4, 2, 800, 6000, 1000, 100, 100, 50000 };
  struct promises *promises = promises_new (&config, &dr_heap);
  uint64_t holder = promises_admit (promises, 0, 7);
  struct promises_counts counts;
  bool granted;
  for (uint64_t node = 1; node < 1000; node++)
    promises_grant (promises, 0, holder, &node, 1, &granted);
  promises_count (promises, &counts);
  assert_int_equal (counts.promises, config.promises_max);
  assert_in_range (counts.recalls, 1, 4);
  promises_free (promises);
}

/* A recall that found the port full is sent in time, even if its change has given up.  */
static void
full_port (void **state)
{
  const struct promises_config config = { 4, 2, 100, 6000, 1000, 100, 100, 50000 };
  struct promises *promises = promises_new (&config, &dr_heap);
  uint64_t holder = promises_admit (promises, 0, 7);
  struct recall_port port = {};
  bool granted;
  for (uint64_t node = 1; node <= 20; node++)
    {
      promises_grant (promises, 0, holder, &node, 1, &granted);
      assert_false (promises_change (promises, 0, node));
      send_recalls (promises, 0, &port);
    }
  return_recalled (promises, 0, &port);
  assert_true (promises_deadline (promises) == PROMISES_NEVER);
  promises_free (promises);
}

/* Lets the time pass from *NOW to UNTIL.  Returns whether a holder was lost.  */
static bool
lost_until (struct promises *promises, uint64_t *now, uint64_t until)
{
  struct promises_action action;
  bool lost = false;
  for (; *now < until; ++*now)
    {
      if (*now >= promises_deadline (promises))
        promises_tick (promises, *now);
      while (promises_next (promises, &action))
        lost |= action.kind == PROMISES_LOST;
    }
  return lost;
}

/* Gathered bytes are still under way when the lease ends.  Only their files wait for them, and
   only a holder that answers gets more time.  */
static void
loans_on_a_slow_line (void **state)
{
  enum { RECALLED = 1, UNUSED, PROMISED };
  enum { SILENT, DIES, KEEPS_THEM, SENDS_THEM, CASES };
  enum { RECALL_US = 4000, WAIT_US = 7875, LOAN_US = 60000 };
  const struct promises_config config = { 4, 2, 100, 6000, 1000, 100, 100, 30000, LOAN_US };
  for (int what = 0; what < CASES; what++)
    {
      struct promises *promises = promises_new (&config, &dr_heap);
      uint64_t holder = promises_admit (promises, 0, 1), now = RECALL_US;
      uint64_t first = promises_lend (promises, 0, holder, RECALLED);
      uint64_t second = promises_lend (promises, 0, holder, UNUSED);
      bool granted;
      promises_grant (promises, 0, holder, &(uint64_t){ PROMISED }, 1, &granted);
      assert_false (promises_change (promises, now, RECALLED));
      assert_false (lost_until (promises, &now, RECALL_US + WAIT_US - 1));
      assert_true (granted && promises_change (promises, now, PROMISED));
      if (what != SILENT)
        {
          promises_returned (promises, holder, RECALLED, UINT64_MAX);
          assert_false (lost_until (promises, &now, RECALL_US + LOAN_US - 1));
          assert_int_equal (promises_admit (promises, now, 1), 0); /* after the first pause */
        }
      assert_true (promises_lent (promises, RECALLED) && promises_lent (promises, UNUSED));
      if (what == DIES)
        promises_unreachable (promises, holder);
      if (what == SENDS_THEM)
        assert_true (promises_loan_back (promises, holder, RECALLED, first)
                     && promises_loan_back (promises, holder, UNUSED, second));
      assert_true (lost_until (promises, &now, now + (what == DIES || what == SENDS_THEM ? 1 : 2)));
      assert_false (promises_held (promises, RECALLED) || promises_held (promises, UNUSED));
      assert_int_equal (promises_admit (promises, now, 1), 0);
      promises_free (promises);
    }
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (worlds),
    cmocka_unit_test (many_names),
    cmocka_unit_test (without_promise),
    cmocka_unit_test (one_bucket),
    cmocka_unit_test (half_a_liar),
    cmocka_unit_test (a_liar_begins_anew),
    cmocka_unit_test (one_machine),
    cmocka_unit_test (holders_go_away),
    cmocka_unit_test (too_many_promises),
    cmocka_unit_test (room_from_a_slow_holder),
    cmocka_unit_test (full_port),
    cmocka_unit_test (loans_on_a_slow_line),
    cmocka_unit_test (canaries),
    cmocka_unit_test (every_order),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
