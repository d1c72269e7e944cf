/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the placement engine: random clusters, hostile peers, and canaries.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/heap.h"
#include "core/base/random.h"
#include "core/place/place.h"
#include "sim/place/world.h"

static struct place *
new_place (uint32_t slots)
{
  struct place_config config = { .slots = slots,
                                 .peers_max = 4,
                                 .jobs_max = 8,
                                 .ask_all_us = 1000,
                                 .offer_us = 10000,
                                 .spare_us = 5000,
                                 .late_us = PLACE_NEVER,
                                 .seed = 1 };
  return place_new (&config, &dr_heap);
}

static void
worlds (void **state)
{
  for (uint64_t seed = 1; seed <= 20; seed++)
    {
      struct place_world w = { .seed = seed,
                               .nodes = 2 + seed % 9,
                               .slots = 1 + seed % 3,
                               .jobs = 200,
                               .load = 0.8,
                               .length_us = 200000,
                               .faults = seed % 2,
                               .slow = seed % 4 >= 2 };
      struct place_result r;
      if (!place_world_run (&w, &r))
        fail_msg ("seed %u violates %s: %s", (unsigned)seed, r.violated, r.what);
    }
}

/* Jobs end at most 12 % later than with an ideal scheduler, also if nodes slow down.  */
static void
near_the_ideal (void **state)
{
  for (uint64_t seed = 1; seed <= 4; seed++)
    {
      struct place_world w = { .seed = seed,
                               .nodes = 16,
                               .slots = 2,
                               .jobs = 600,
                               .load = 0.8,
                               .length_us = 200000,
                               .slow = seed % 2 };
      struct place_result r;
      assert_true (place_world_run (&w, &r));
      assert_true (r.ideal_us > 0 && r.average_us / r.ideal_us < 1.12);
    }
}

static void
a_thousand_nodes (void **state)
{
  struct place_world w
      = { .seed = 1, .nodes = 1000, .slots = 2, .jobs = 5000, .load = 0.8, .length_us = 200000 };
  struct place_result r;
  assert_true (place_world_run (&w, &r));
  assert_true (r.ideal_us > 0 && r.average_us / r.ideal_us < 1.12);
}

/* Checks that the only action is a message of KIND.  */
static void
sends_only (struct place *p, enum place_kind kind)
{
  struct place_action a;
  assert_true (place_next (p, &a));
  assert_int_equal (a.kind, PLACE_SEND);
  assert_int_equal (a.message.kind, kind);
  assert_false (place_next (p, &a));
}

static void
a_job_waits_while_its_peer_is_unusable (void **state)
{
  const struct place_message offer = { .kind = PLACE_OFFER, .grant = 1 };
  struct place *p = new_place (0);
  place_peer_up (p, 0, 0, 0);
  assert_int_equal (place_job (p, 0, 1), DR_OK);
  sends_only (p, PLACE_WANT);
  assert_true (place_peer_usable (p, 0, 0, false));
  assert_int_equal (place_message (p, 0, 0, &offer), DR_OK);
  sends_only (p, PLACE_DECLINE);
  assert_true (place_deadline (p) == PLACE_NEVER);
  assert_true (place_peer_usable (p, 0, 0, true));
  sends_only (p, PLACE_WANT);
  place_free (p);
}

/* A hostile peer sends random messages. No slot gets two users, and the engine stays
   consistent.  */
static void
hostile_peer (void **state)
{
  uint64_t random = 7;
  struct place *p = new_place (2);
  struct place_action a;
  uint64_t now = 0, job = 0, faults = 0;
  place_peer_up (p, now, 0, 1);
  for (unsigned i = 0; i < 100000; i++)
    {
      uint8_t bytes[PLACE_MESSAGE_BYTES] = {};
      struct place_message m;
      struct place_counts c;
      now += dr_random (&random) % 3000;
      bytes[0] = (uint8_t)(dr_random (&random) % 8);
      bytes[4] = (uint8_t)(dr_random (&random) % 4);
      bytes[8] = (uint8_t)dr_random (&random);
      if (place_decode (bytes, &m))
        faults += place_message (p, now, 0, &m) == DR_PEER_FAULT;
      if (dr_random (&random) % 4 == 0)
        (void)place_job (p, now, ++job);
      if (dr_random (&random) % 4 == 0)
        place_job_ended (p, now, job - dr_random (&random) % 8);
      place_tick (p, now);
      while (place_next (p, &a))
        if (a.kind == PLACE_START && a.peer == PLACE_HERE)
          place_slot_free (p, now, a.grant);
      place_count (p, now, &c);
      assert_true (c.slots_busy + c.slots_offered <= 2);
    }
  assert_true (faults > 0);
  place_peer_down (p, now, 0);
  while (place_next (p, &a))
    if (a.kind == PLACE_END)
      place_slot_free (p, now, a.grant);
  place_free (p);
}

/* A peer gets no more slots than its line in authorized_peers allows, and none by default.  */
static void
allowance (void **state)
{
  const struct place_message want = { .kind = PLACE_WANT, .want = 9 };
  for (uint32_t allowed = 0; allowed < 4; allowed++)
    {
      struct place *p = new_place (4);
      struct place_action a;
      uint32_t offers = 0;
      place_peer_up (p, 0, 2, allowed);
      assert_int_equal (place_message (p, 0, 2, &want), DR_OK);
      while (place_next (p, &a))
        offers += a.kind == PLACE_SEND && a.message.kind == PLACE_OFFER;
      assert_int_equal (offers, allowed);
      place_free (p);
    }
}

/* Takes the next action, which must send a message of this KIND to PEER.  Returns its grant.  */
static uint64_t
sends (struct place *p, uint32_t peer, enum place_kind kind)
{
  struct place_action a;
  assert_true (place_next (p, &a));
  assert_int_equal (a.kind, PLACE_SEND);
  assert_int_equal (a.peer, peer);
  assert_int_equal (a.message.kind, kind);
  return a.message.grant;
}

static void
hears (struct place *p, uint32_t peer, enum place_kind kind, uint64_t grant)
{
  const struct place_message m = { kind, kind == PLACE_WANT, grant };
  assert_int_equal (place_message (p, 0, peer, &m), DR_OK);
}

static void
a_free_slot_is_a_spare_until_another_peer_wants_it (void **state)
{
  struct place *p = new_place (1);
  place_peer_up (p, 0, 0, 1);
  place_peer_up (p, 0, 1, 1);
  hears (p, 0, PLACE_WANT, 0);
  uint64_t first = sends (p, 0, PLACE_OFFER);
  hears (p, 0, PLACE_TAKE, first);
  place_slot_free (p, 0, first);
  uint64_t spare = sends (p, 0, PLACE_SPARE);
  hears (p, 1, PLACE_WANT, 0);
  assert_int_equal (sends (p, 0, PLACE_GONE), spare);
  sends (p, 1, PLACE_OFFER);
  hears (p, 0, PLACE_TAKE, spare);
  assert_false (place_may_start (p, 0, spare));
  place_free (p);
}

/* Returns a node without slots, whose first job has run on peer 0.  */
static struct place *
new_home (void)
{
  struct place *p = new_place (0);
  place_peer_up (p, 0, 0, 1);
  assert_int_equal (place_job (p, 0, 100), DR_OK);
  hears (p, 0, PLACE_OFFER, 100);
  while (place_next (p, &(struct place_action){}))
    continue;
  place_job_ended (p, 0, 100);
  return p;
}

static void
a_peer_cannot_attract_all_jobs (void **state)
{
  struct place *p = new_home ();
  place_peer_up (p, 0, 1, 1);
  hears (p, 1, PLACE_SPARE, 1);
  sends (p, 1, PLACE_DECLINE);
  for (uint64_t grant = 1; grant <= PLACE_SPARES_IN_A_ROW + 1; grant++)
    hears (p, 0, PLACE_SPARE, grant);
  assert_int_equal (sends (p, 0, PLACE_DECLINE), PLACE_SPARES_IN_A_ROW + 1);
  place_free (p);
}

static void
a_job_takes_only_a_valid_spare (void **state)
{
  enum { VALID, EXPIRED, GONE, PEER_RETURNED, CASES };
  for (int i = 0; i < CASES; i++)
    {
      struct place *p = new_home ();
      hears (p, 0, PLACE_SPARE, 7);
      if (i == GONE)
        hears (p, 0, PLACE_GONE, 7);
      if (i == PEER_RETURNED)
        {
          place_peer_down (p, 0, 0);
          place_peer_up (p, 0, 0, 1);
        }
      assert_int_equal (place_job (p, i == EXPIRED ? place_deadline (p) : 0, 1), DR_OK);
      if (i == EXPIRED)
        sends (p, 0, PLACE_DECLINE);
      sends (p, 0, i == VALID ? PLACE_TAKE : PLACE_WANT);
      assert_false (place_keeps (p, 0, 7));
      place_free (p);
    }
}

static void
canaries (void **state)
{
  for (int i = 1; i <= 6; i++)
    {
      char command[100];
      snprintf (command, sizeof command,
                "ulimit -t 60; build/host/canary/place-%d --worlds 300 >/dev/null 2>&1", i);
      int status = system (command);
      if (!WIFEXITED (status) || WEXITSTATUS (status) != 1)
        fail_msg ("the simulator does not catch canary %d", i);
    }
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (worlds),
    cmocka_unit_test (near_the_ideal),
    cmocka_unit_test (hostile_peer),
    cmocka_unit_test (a_job_waits_while_its_peer_is_unusable),
    cmocka_unit_test (allowance),
    cmocka_unit_test (canaries),
    cmocka_unit_test (a_thousand_nodes),
    cmocka_unit_test (a_peer_cannot_attract_all_jobs),
    cmocka_unit_test (a_free_slot_is_a_spare_until_another_peer_wants_it),
    cmocka_unit_test (a_job_takes_only_a_valid_spare),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
