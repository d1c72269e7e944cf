/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how a node finds a peer that is back: hurried attempts, and greetings.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/link/guard.h"
#include "core/link/packet.h"
#include "tests/core/link/recorder.h"

/* Runs the world for TIME, and hurries node 0 meanwhile.  Returns whether its peer seems alive.  */
static bool
hurry_for (struct world *w, uint64_t time)
{
  link_hurry (w->node[0].peer[1], w->now + time);
  world_run (w, w->now + time, NULL);
  return link_peer_seems_alive (w->node[0].peer[1]);
}

/* A hurried attempt finds a peer that is back within one short pause, whenever it comes.  */
static void
hurried_attempt (void **state)
{
  for (uint64_t away = S; away < 9 * S; away += 300 * MS)
    {
      struct world w;
      world_init (&w, away, 2, NULL);
      w.cut = true;
      link_connect (w.node[0].link, w.node[0].peer[1], w.now);
      world_run (&w, w.now + away, NULL);
      assert_false (hurry_for (&w, 100 * MS));
      w.cut = false;
      hurry_for (&w, LINK_RETRY_US + 100 * MS);
      assert_true (world_both_up (&w, 0, 1));
      world_free (&w);
    }
}

/* One call hurries all initiations until its time.  */
static void
hurry_lasts (void **state)
{
  for (uint64_t away = S; away < 5 * S; away += 300 * MS)
    {
      struct world w;
      world_init (&w, away, 2, NULL);
      w.cut = true;
      link_connect (w.node[0].link, w.node[0].peer[1], w.now);
      link_hurry (w.node[0].peer[1], w.now + 5 * S);
      world_run (&w, w.now + away, NULL);
      w.cut = false;
      world_run (&w, w.now + LINK_RETRY_US + 100 * MS, NULL);
      assert_true (world_both_up (&w, 0, 1));
      world_free (&w);
    }
}

static void
hurried_on_a_slow_line (void **state)
{
  struct world w;
  world_init (&w, 3, 2, NULL);
  w.delay = 900 * MS;
  link_connect (w.node[0].link, w.node[0].peer[1], w.now);
  assert_true (hurry_for (&w, 2 * S));
  hurry_for (&w, 3 * S);
  assert_true (world_both_up (&w, 0, 1));
  world_free (&w);
}

/* A greeting makes a new session only in the place of an old one.  */
static void
greeting_of_restarted_peer (void **state)
{
  struct world w;
  world_init (&w, 6, 3, NULL);
  world_connect (&w, 0, 1);
  world_stop (&w, 1);
  world_start (&w, 1);
  link_greet (w.node[1].peer[0]);
  link_greet (w.node[1].peer[2]);
  world_run (&w, w.now + 100 * MS, NULL);
  assert_int_equal (w.node[0].downs[1], 1);
  assert_int_equal (w.node[0].why[1], LINK_DOWN_REPLACED);
  world_works (&w, 0, 1);
  world_run (&w, w.now + 20 * S, NULL);
  assert_int_equal (count (&w, 2).datagrams_in, 1);
  assert_int_equal (count (&w, 2).datagrams_out, 0);
  assert_int_equal (w.node[1].failures[2], 0);
  world_connect (&w, 1, 2);
  world_free (&w);
}

/* A machine that has just started may be slow to answer.  */
static void
greeting_counts_for_one_attempt (void **state)
{
  struct world w;
  world_init (&w, 8, 2, NULL);
  link_greet (w.node[1].peer[0]);
  world_run (&w, w.now + S, NULL);
  w.cut = true;
  for (unsigned failures = 0; failures < 2; failures++)
    {
      link_connect (w.node[0].link, w.node[0].peer[1], w.now);
      assert_int_equal (hurry_for (&w, S), failures == 0);
      world_run (&w, w.now + w.node[0].config.connect_us, NULL);
      assert_int_equal (w.node[0].failures[1], failures + 1);
    }
  world_free (&w);
}

/* An attacker keeps the greeting of an earlier epoch.  It costs new keys once, and no session.  */
static void
withheld_greeting (void **state)
{
  struct world w;
  struct recorder r;
  world_init (&w, 7, 2, NULL);
  record (&w, &r);
  w.cut = true;
  link_greet (w.node[1].peer[0]);
  world_run (&w, w.now + S, NULL);
  assert_int_equal (r.count, 1);
  w.cut = false;
  world_stop (&w, 1);
  world_start (&w, 1);
  world_connect (&w, 0, 1);
  for (unsigned i = 0; i < 3; i++)
    {
      world_inject (&w, 0, &w.node[1].address, r.record[0].data, r.record[0].bytes);
      world_run (&w, w.now + S, NULL);
    }
  assert_int_equal (count (&w, 0).dropped_replay, 2);
  assert_int_equal (w.node[0].downs[1] + w.node[1].downs[0], 0);
  world_works (&w, 0, 1);
  free (r.record);
  world_free (&w);
}

/* The restarted node connects just when its greeting makes the peer do so.  */
static void
greeting_and_connect (void **state)
{
  for (unsigned seed = 0; seed < 40; seed++)
    {
      struct world w;
      world_init (&w, seed, 2, NULL);
      w.delay = 10 * MS;
      world_connect (&w, 0, 1);
      world_stop (&w, 1);
      world_start (&w, 1);
      link_greet (w.node[1].peer[0]);
      world_run (&w, w.now + seed * MS, NULL);
      link_connect (w.node[1].link, w.node[1].peer[0], w.now);
      world_run (&w, w.now + 200 * MS, NULL);
      world_works (&w, 0, 1);
      world_run (&w, w.now + 15 * S, NULL);
      assert_int_equal (w.node[0].downs[1], 1);
      world_free (&w);
    }
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (hurried_attempt),
    cmocka_unit_test (hurry_lasts),
    cmocka_unit_test (hurried_on_a_slow_line),
    cmocka_unit_test (greeting_of_restarted_peer),
    cmocka_unit_test (greeting_counts_for_one_attempt),
    cmocka_unit_test (withheld_greeting),
    cmocka_unit_test (greeting_and_connect),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
