/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests floods of initiations.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/link/endpoint.h"
#include "core/link/guard.h"
#include "core/link/packet.h"
#include "tests/core/link/recorder.h"

static void
many_nodes (struct node *n, struct link_config *c)
{
  c->handshakes_per_second = 5;
  c->connect_us = 20 * S;
}

static uint64_t flood_sent;

/* Floods node 1 with initiations from changing addresses. Their mac1 is correct, which needs only
   the public key. Meanwhile node 2 wants to connect.  */
static void
flood (struct world *w, const uint8_t *initiation, const uint8_t mac1_key[32])
{
  uint8_t copy[INITIATION_BYTES];
  for (unsigned i = 0; i < 50; i++)
    {
      struct link_address from = { 6, { 0 } };
      uint64_t r = world_random (&w->random);
      memcpy (from.data, &r, 6);
      from.data[5] |= 0x80;
      memcpy (copy, initiation, sizeof copy);
      r = world_random (&w->random);
      memcpy (copy + INITIATION_NOISE, &r, sizeof r);
      guard_mac (copy + INITIATION_MAC1, mac1_key, copy, INITIATION_MAC1);
      world_inject (w, 1, &from, copy, sizeof copy);
      flood_sent++;
    }
}

static void
handshake_flood (void **state)
{
  struct world w;
  struct recorder r;
  unsigned at = 0;
  uint8_t public[LINK_KEY_BYTES], mac1_key[32], cookie_key[32];
  world_init (&w, 12, 3, many_nodes);
  record (&w, &r);
  world_connect (&w, 0, 1);
  const struct record *real = find (&r, &at, 0, PACKET_INITIATION);
  link_public_key (w.node[1].link, public);
  guard_keys (public, mac1_key, cookie_key);
  struct link_counters before = count (&w, 1);
  size_t memory = w.node[1].account.most;
  flood_sent = 0;
  link_connect (w.node[2].link, w.node[2].peer[1], w.now);
  uint64_t start = w.now;
  while (w.now < start + 10 * S)
    {
      flood (&w, real->data, mac1_key);
      world_run (&w, w.now + 10 * MS, NULL);
    }
  struct link_counters after = count (&w, 1);
  assert_true (flood_sent >= 50000);
  assert_true (after.cookies_sent > before.cookies_sent);
  /* 5 each second, and a few that were saved up before.  */
  assert_true (after.handshakes_worked - before.handshakes_worked <= 5 * 11 + 5);
  /* A node that answers with its cookie still gets a session.  */
  assert_true (world_both_up (&w, 2, 1));
  assert_true (w.node[1].account.most < memory + 200000);
  world_works (&w, 0, 1);
  world_works (&w, 2, 1);
  assert_int_equal (w.node[1].downs[0], 0);
  free (r.record);
  world_free (&w);
}

/* Repeats the recorded initiations, as if from node 0, while node 0 connects to node 1.  */
static void
connect_among_replays (struct world *w, const struct recorder *r, uint64_t pause_us)
{
  uint64_t start = w->now;
  w->tap = NULL;
  w->cut = false;
  for (unsigned i = 0; w->now < start + 5 * S && !world_both_up (w, 0, 1); i++)
    {
      world_inject (w, 1, &w->node[0].address, r->record[i % r->count].data, INITIATION_BYTES);
      if (w->now > start + S)
        link_connect (w->node[0].link, w->node[0].peer[1], w->now);
      world_run (w, w->now + pause_us, NULL);
    }
  assert_true (world_both_up (w, 0, 1));
}

/* Records one initiation from each of COUNT starts of node 0.  Node 1 sees none of them.  */
static void
record_epochs (struct world *w, struct recorder *r, unsigned count)
{
  record (w, r);
  w->cut = true;
  for (unsigned i = 0; i < count; i++)
    {
      link_connect (w->node[0].link, w->node[0].peer[1], w->now);
      world_run (w, w->now + MS, NULL);
      world_stop (w, 0);
      world_start (w, 0);
    }
}

static void
replays_of_many_epochs (void **state)
{
  struct world w;
  struct recorder r;
  world_init (&w, 19, 2, NULL);
  w.delay = 100 * MS;
  record_epochs (&w, &r, 3 * LINK_HALF_OPEN_MAX);
  connect_among_replays (&w, &r, 25 * MS);
  free (r.record);
  world_free (&w);
}

static void
flood_in_the_name_of_a_peer (void **state)
{
  struct world w;
  struct recorder r;
  world_init (&w, 20, 2, NULL);
  record_epochs (&w, &r, 1);
  connect_among_replays (&w, &r, MS / 4);
  free (r.record);
  world_free (&w);
}

/* Initiations come as fast as the driver sends.  */
static void
cookie_replies_come_to_an_end (void **state)
{
  enum { BURST = 200 };
  static uint8_t datagram[1 << 16];
  struct link_address to;
  struct world w;
  struct recorder r;
  world_init (&w, 21, 2, NULL);
  record_epochs (&w, &r, 1);
  for (unsigned i = 0;
       i < BURST || link_output (w.node[1].link, w.now, datagram, sizeof datagram, &to); i++)
    {
      assert_true (i < 2 * BURST);
      world_inject (&w, 1, &w.node[0].address, r.record[0].data, INITIATION_BYTES);
    }
  free (r.record);
  world_free (&w);
}

/* Node 1 keeps its session, and claims a restart every 25 ms.  Each initiation of node 0 would let
   it have LINK_RESPONSES_PER_TRY responses examined.  The last greeting is true.  */
static void
flood_of_greetings (void **state)
{
  enum { SECONDS = 5 };
  struct world w;
  world_init (&w, 22, 2, NULL);
  world_connect (&w, 0, 1);
  world_run (&w, w.now + S, NULL);
  uint64_t *epoch = &w.node[1].link->config.epoch, true_epoch = *epoch;
  uint64_t before = w.node[0].peer[1]->counter;
  for (uint64_t end = w.now + SECONDS * S; w.now < end;)
    {
      *epoch = world_random (&w.random);
      handshake_greet (w.node[1].peer[0]);
      *epoch = true_epoch;
      world_run (&w, w.now + 25 * MS, NULL);
    }
  assert_in_range (w.node[0].peer[1]->counter - before, 1, 1 + SECONDS * S / LINK_RETRY_US);
  assert_int_equal (w.node[0].downs[1], 0);

  world_stop (&w, 1);
  world_start (&w, 1);
  link_greet (w.node[1].peer[0]);
  world_run (&w, w.now + LINK_RETRY_US + 100 * MS, NULL);
  assert_int_equal (w.node[0].downs[1], 1);
  world_works (&w, 0, 1);
  world_free (&w);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (handshake_flood),
    cmocka_unit_test (replays_of_many_epochs),
    cmocka_unit_test (flood_in_the_name_of_a_peer),
    cmocka_unit_test (cookie_replies_come_to_an_end),
    cmocka_unit_test (flood_of_greetings),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
