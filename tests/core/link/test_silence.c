/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a silent peer counts as dead, and that a pause of our own does not count.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/link/packet.h"
#include "tests/core/link/world.h"

static void
silent_peer (void **state)
{
  for (unsigned busy = 0; busy < 2; busy++)
    {
      struct world w;
      world_init (&w, 6, 2, world_quick);
      world_connect (&w, 0, 1);
      world_works (&w, 0, 1);
      /* An idle session stays up.  */
      world_run (&w, w.now + 30 * S, NULL);
      assert_int_equal (w.node[0].downs[1], 0);
      w.cut = true;
      if (busy)
        world_send (&w, 0, 1, 1, 1, 100000);
      world_run (&w, w.now + 1300 * MS, NULL);
      assert_int_equal (w.node[0].downs[1], 0);
      world_run (&w, w.now + 1500 * MS, NULL);
      assert_int_equal (w.node[0].downs[1], 1);
      assert_int_equal (w.node[0].why[1], LINK_DOWN_DEAD);
      assert_int_equal (w.node[1].downs[0], 1);
      world_free (&w);
    }
}

static void
patient_peer (struct node *n, struct link_config *c)
{
  world_quick (n, c);
  if (n->number == 1)
    c->dead_us = 60 * S;
}

/* The peer's datagrams arrive, but it acknowledges nothing.  */
static void
peer_that_takes_nothing (void **state)
{
  struct world w;
  world_init (&w, 8, 2, patient_peer);
  world_connect (&w, 0, 1);
  world_works (&w, 0, 1);
  w.cut_from[0] = true;
  world_send (&w, 0, 1, 1, 1, 100000);
  for (unsigned i = 0; i < 10; i++)
    {
      assert_int_equal (w.node[0].downs[1], 0);
      world_send (&w, 1, 0, 1, 1, 10);
      world_run (&w, w.now + 200 * MS, NULL);
    }
  for (unsigned i = 0; i < 10; i++)
    {
      world_send (&w, 1, 0, 1, 1, 10);
      world_run (&w, w.now + 200 * MS, NULL);
    }
  assert_int_equal (w.node[0].downs[1], 1);
  assert_int_equal (w.node[0].why[1], LINK_DOWN_DEAD);
  assert_int_equal (w.node[1].downs[0], 0);
  world_free (&w);
}

/* Each answer comes only after probes have given up its datagram.  */
static void
line_becomes_slow (void **state)
{
  for (uint64_t delay = 600 * MS; delay < 3 * S; delay *= 2)
    {
      struct world w;
      world_init (&w, 9, 2, NULL);
      world_connect (&w, 0, 1);
      world_works (&w, 0, 1);
      w.delay = delay;
      world_send (&w, 0, 1, 1, 1, 10);
      world_run (&w, w.now + 100 * S, NULL);
      assert_int_equal (w.node[0].downs[1] + w.node[1].downs[0], 0);
      world_free (&w);
    }
}

/* A node that did not run for a while must not conclude that its peers are dead.  */
static void
own_absence (void **state)
{
  struct world w;
  world_init (&w, 7, 2, world_quick);
  world_connect (&w, 0, 1);
  w.cut_from[1] = true; /* the peer's answer is lost */
  world_send (&w, 0, 1, 1, 1, 10);
  world_run (&w, w.now + 10 * MS, NULL);
  w.now += 60 * S;
  link_tick (w.node[0].link, w.now);
  world_events (&w, &w.node[0]);
  assert_int_equal (w.node[0].downs[1], 0);
  /* The pause is excused once.  */
  world_run (&w, w.now + 3 * S, NULL);
  assert_int_equal (w.node[0].downs[1], 1);
  world_free (&w);
}

/* A second pause is not excused, however long it was.  */
static void
absent_again (void **state)
{
  struct world w;
  world_init (&w, 7, 2, world_quick);
  world_connect (&w, 0, 1);
  w.cut_from[1] = true;
  world_send (&w, 0, 1, 1, 1, 10);
  world_run (&w, w.now + 10 * MS, NULL);
  for (unsigned i = 0; i < 2; i++)
    {
      assert_int_equal (w.node[0].downs[1], 0);
      w.now += 60 * S;
      link_tick (w.node[0].link, w.now);
      world_events (&w, &w.node[0]);
    }
  assert_int_equal (w.node[0].downs[1], 1);
  world_free (&w);
}

/* After a session has ended, nothing can be sent until the caller has taken the event of the next
   one. The caller would mean the old session.  */
static void
no_sending_before_the_news (void **state)
{
  struct world w;
  uint8_t buffer[1500];
  struct link_address to;
  size_t bytes;
  world_init (&w, 16, 2, world_quick);
  world_connect (&w, 0, 1);
  world_stop (&w, 1);
  world_start (&w, 1);
  link_connect (w.node[1].link, w.node[1].peer[0], w.now);
  struct link *a = w.node[0].link, *b = w.node[1].link;
  /* Pass the datagrams by hand, so that node 0's events stay in its queue.  */
  for (unsigned i = 0; i < 3; i++)
    {
      while ((bytes = link_output (b, w.now, buffer, sizeof buffer, &to)))
        link_input (a, w.now, &w.node[1].address, buffer, bytes);
      assert_int_equal (world_send (&w, 0, 1, 1, 1, 10), i ? DR_SESSION_OVER : DR_OK);
      while ((bytes = link_output (a, w.now, buffer, sizeof buffer, &to)))
        link_input (b, w.now, &w.node[0].address, buffer, bytes);
    }
  world_run (&w, w.now + S, NULL);
  assert_int_equal (w.node[0].why[1], LINK_DOWN_REPLACED);
  assert_int_equal (w.node[1].messages, 0);
  world_works (&w, 0, 1);
  world_free (&w);
}

/* A failed attempt must mean that the peer is away now, because callers may have joined it
   late.  */
static void
peer_that_comes_back_late (void **state)
{
  for (unsigned seed = 0; seed < 20; seed++)
    {
      struct world w;
      world_init (&w, seed, 2, NULL);
      uint64_t end = w.now + w.node[0].config.connect_us;
      w.cut = true;
      assert_int_equal (link_connect (w.node[0].link, w.node[0].peer[1], w.now), DR_OK);
      world_run (&w, end - 2 * LINK_RETRY_US, NULL);
      w.cut = false;
      world_run (&w, end + S, NULL);
      assert_int_equal (w.node[0].failures[1], 0);
      assert_true (world_both_up (&w, 0, 1));
      world_free (&w);
    }
}

static void
very_patient (struct node *n, struct link_config *c)
{
  c->dead_us = c->connect_us = 300 * S;
}

static void
restart_is_noticed_soon (void **state)
{
  for (unsigned busy = 0; busy < 2; busy++)
    {
      struct world w;
      world_init (&w, 20, 2, very_patient);
      world_connect (&w, 0, 1);
      world_stop (&w, 1);
      world_start (&w, 1);
      if (busy)
        world_send (&w, 0, 1, 1, 1, 10);
      world_run (&w, w.now + (busy ? 11 : 21) * S, NULL);
      assert_int_equal (w.node[0].why[1], LINK_DOWN_REPLACED);
      world_works (&w, 0, 1);
      world_free (&w);
    }
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (silent_peer),
    cmocka_unit_test (peer_that_takes_nothing),
    cmocka_unit_test (line_becomes_slow),
    cmocka_unit_test (own_absence),
    cmocka_unit_test (absent_again),
    cmocka_unit_test (no_sending_before_the_news),
    cmocka_unit_test (peer_that_comes_back_late),
    cmocka_unit_test (restart_is_noticed_soon),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
