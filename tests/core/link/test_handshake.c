/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how sessions begin, and attacks on the handshake.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/link/guard.h"
#include "core/link/packet.h"
#include "tests/core/link/recorder.h"

static void
connect_and_close (void **state)
{
  struct world w;
  world_init (&w, 1, 2, world_quick);
  world_connect (&w, 0, 1);
  world_works (&w, 0, 1);
  link_close (w.node[0].link, w.node[0].peer[1], false, w.now);
  world_run (&w, w.now + 100 * MS, NULL);
  assert_int_equal (w.node[0].downs[1], 1);
  assert_int_equal (w.node[0].why[1], LINK_DOWN_CLOSED);
  assert_int_equal (w.node[1].downs[0], 1);
  assert_int_equal (w.node[1].why[0], LINK_DOWN_PEER);
  assert_int_equal (world_send (&w, 0, 1, 1, 1, 10), DR_SESSION_OVER);
  world_connect (&w, 1, 0);
  world_works (&w, 0, 1);
  link_close (w.node[1].link, w.node[1].peer[0], true, w.now);
  world_run (&w, w.now + 100 * MS, NULL);
  assert_int_equal (w.node[0].why[1], LINK_DOWN_FAULT);
  world_free (&w);
}

static void
nobody_there (void **state)
{
  struct world w;
  world_init (&w, 2, 2, world_quick);
  w.cut = true;
  assert_int_equal (link_connect (w.node[0].link, w.node[0].peer[1], w.now), DR_OK);
  assert_int_equal (link_connect (w.node[0].link, w.node[0].peer[1], w.now), DR_OK);
  world_run (&w, w.now + 2900 * MS, NULL);
  assert_int_equal (w.node[0].failures[1], 0);
  world_run (&w, w.now + 200 * MS, NULL);
  assert_int_equal (w.node[0].failures[1], 1);
  world_run (&w, w.now + 10 * S, NULL);
  assert_int_equal (w.node[0].failures[1], 1);
  /* Giving up with link_close causes the same event.  */
  link_connect (w.node[0].link, w.node[0].peer[1], w.now);
  link_close (w.node[0].link, w.node[0].peer[1], false, w.now);
  world_run (&w, w.now + S, NULL);
  assert_int_equal (w.node[0].failures[1], 2);
  w.cut = false;
  world_connect (&w, 0, 1);
  world_free (&w);
}

static void
no_address (void **state)
{
  struct world w;
  world_init (&w, 3, 2, world_quick);
  link_peer_address (w.node[1].peer[0], NULL);
  assert_int_equal (link_connect (w.node[1].link, w.node[1].peer[0], w.now), DR_INVALID);
  world_connect (&w, 0, 1);
  /* Now node 1 knows the address of node 0.  */
  link_close (w.node[1].link, w.node[1].peer[0], false, w.now);
  world_run (&w, w.now + S, NULL);
  world_connect (&w, 1, 0);
  world_free (&w);
}

/* Both sides connect at the same time. In any order of events one session results, and it
   stays.  */
static void
both_connect_at_once (void **state)
{
  for (uint64_t seed = 1; seed <= 60; seed++)
    {
      struct world w;
      world_init (&w, seed, 2, NULL);
      w.delay = 1 + seed * seed * 100;
      w.jitter = seed % 3 ? 1000 : 1;
      w.loss_ppm = seed % 4 ? 0 : 300000;
      link_connect (w.node[0].link, w.node[0].peer[1], w.now);
      world_run (&w, w.now + world_random (&w.random) % (2 * w.delay), NULL);
      link_connect (w.node[1].link, w.node[1].peer[0], w.now);
      world_run (&w, w.now + 9 * S, NULL);
      assert_true (world_both_up (&w, 0, 1));
      w.loss_ppm = 0;
      world_run (&w, w.now + 30 * S, NULL);
      assert_true (world_both_up (&w, 0, 1));
      if (seed % 4)
        assert_int_equal (w.node[0].downs[1] + w.node[1].downs[0], 0);
      world_works (&w, 0, 1);
      world_free (&w);
    }
}

/* One side would win if both connect at once. At first its datagrams do not arrive.  */
static void
crossing_with_one_way_blocked (void **state)
{
  for (unsigned blocked = 0; blocked < 2; blocked++)
    {
      struct world w;
      world_init (&w, 40 + blocked, 2, NULL);
      w.cut_from[blocked] = true;
      link_connect (w.node[0].link, w.node[0].peer[1], w.now);
      link_connect (w.node[1].link, w.node[1].peer[0], w.now);
      world_run (&w, w.now + 5 * S, NULL);
      assert_false (w.node[1 - blocked].up[blocked]);
      w.cut_from[blocked] = false;
      world_run (&w, w.now + 4 * S, NULL);
      assert_true (world_both_up (&w, 0, 1));
      world_works (&w, 0, 1);
      world_free (&w);
    }
}

static void
restarted_peer (void **state)
{
  struct world w;
  world_init (&w, 5, 2, NULL);
  world_connect (&w, 0, 1);
  world_works (&w, 0, 1);
  uint64_t first = w.node[0].session[1];
  world_stop (&w, 1);
  w.node[1].ups[0] = 0;
  world_start (&w, 1);
  /* The peer no longer knows the old session and does not answer.  */
  world_send (&w, 0, 1, 1, 1, 100);
  world_run (&w, w.now + S, NULL);
  assert_int_equal (w.node[0].downs[1], 0);
  assert_true (count (&w, 1).dropped_index > 0);
  assert_int_equal (count (&w, 1).datagrams_out, 0);
  /* The new session ends the old one: DOWN, then UP.  */
  link_connect (w.node[1].link, w.node[1].peer[0], w.now);
  world_run (&w, w.now + S, NULL);
  assert_int_equal (w.node[0].downs[1], 1);
  assert_int_equal (w.node[0].why[1], LINK_DOWN_REPLACED);
  assert_int_equal (w.node[0].ups[1], 2);
  assert_true (world_both_up (&w, 0, 1));
  assert_true (w.node[0].session[1] != first);
  world_works (&w, 0, 1);
  world_free (&w);
}

/* All recorded datagrams are sent again, at several moments, from the same address and from another
   one. The session is not disturbed.  */
static void
replays (void **state)
{
  struct world w;
  struct recorder r;
  static const struct link_address stranger = { 6, { 9, 9, 9, 9, 9, 9 } };
  world_init (&w, 8, 2, NULL);
  record (&w, &r);
  world_connect (&w, 0, 1);
  world_works (&w, 0, 1);
  uint64_t session = w.node[1].session[0], got = w.node[1].messages;
  for (unsigned round = 0; round < 3; round++)
    {
      unsigned n = r.count;
      uint64_t out = count (&w, 1).datagrams_out;
      for (unsigned i = 0; i < n; i++)
        world_inject (&w, r.record[i].to, round ? &stranger : &w.node[r.record[i].from].address,
                      r.record[i].data, r.record[i].bytes);
      world_run (&w, w.now + 20 * MS, NULL);
      assert_int_equal (count (&w, 1).datagrams_out, out);
      assert_int_equal (w.node[1].messages, got);
      assert_int_equal (w.node[0].downs[1] + w.node[1].downs[0], 0);
      assert_int_equal (w.node[1].session[0], session);
      world_works (&w, 0, 1);
      got++;
    }
  /* Replays from an earlier epoch are refused too.  */
  world_stop (&w, 0);
  world_start (&w, 0);
  world_connect (&w, 0, 1);
  session = w.node[1].session[0];
  unsigned downs = w.node[1].downs[0], at = 0;
  uint64_t out = count (&w, 1).datagrams_out;
  const struct record *one;
  while ((one = find (&r, &at, 0, PACKET_INITIATION)) && at < 10)
    world_inject (&w, 1, &stranger, one->data, one->bytes);
  assert_true (at > 0);
  world_run (&w, w.now + 20 * MS, NULL);
  assert_int_equal (count (&w, 1).datagrams_out, out);
  world_run (&w, w.now + 10 * S, NULL);
  assert_int_equal (w.node[1].downs[0], downs);
  assert_int_equal (w.node[1].session[0], session);
  world_works (&w, 0, 1);
  free (r.record);
  world_free (&w);
}

/* An initiation was recorded and did not arrive. When it is replayed, it may be answered once.
   Nothing else happens, because nobody can confirm it without the keys.  */
static void
withheld_initiation (void **state)
{
  struct world w;
  struct recorder r;
  unsigned at = 0;
  world_init (&w, 9, 2, NULL);
  record (&w, &r);
  w.cut = true;
  link_connect (w.node[0].link, w.node[0].peer[1], w.now);
  world_run (&w, w.now + 100 * MS, NULL);
  const struct record *old = find (&r, &at, 0, PACKET_INITIATION);
  assert_non_null (old);
  world_stop (&w, 0);
  world_start (&w, 0);
  w.cut = false;
  world_connect (&w, 0, 1);
  uint64_t session = w.node[1].session[0];
  for (unsigned i = 0; i < 5; i++)
    {
      world_inject (&w, 1, &w.node[0].address, old->data, old->bytes);
      world_run (&w, w.now + 50 * MS, NULL);
    }
  world_works (&w, 0, 1);
  world_run (&w, w.now + 20 * S, NULL);
  assert_int_equal (w.node[1].downs[0], 0);
  assert_int_equal (w.node[1].session[0], session);
  world_works (&w, 0, 1);
  free (r.record);
  world_free (&w);
}

/* A real initiation from a node that is not listed. It gets no answer.  */
static void
unknown_peer (void **state)
{
  struct world w;
  world_init (&w, 10, 2, world_quick);
  link_peer_remove (w.node[1].link, w.node[1].peer[0], w.now);
  w.node[1].peer[0] = NULL;
  link_connect (w.node[0].link, w.node[0].peer[1], w.now);
  world_run (&w, w.now + 10 * S, NULL);
  assert_int_equal (w.node[0].failures[1], 1);
  assert_int_equal (count (&w, 1).datagrams_out, 0);
  assert_true (count (&w, 1).dropped_unknown >= 2);
  world_free (&w);
}

static uint64_t
dropped (const struct link_counters *c)
{
  return c->dropped_garbage + c->dropped_index + c->dropped_replay + c->dropped_forged
         + c->dropped_unknown + c->dropped_load + c->dropped_memory + c->dropped_late;
}

/* Random bytes, and real datagrams that are cut short or damaged.  */
static void
garbage (void **state)
{
  struct world w;
  struct recorder r;
  world_init (&w, 11, 2, NULL);
  record (&w, &r);
  world_connect (&w, 0, 1);
  world_works (&w, 0, 1);
  struct link_counters before = count (&w, 1);
  size_t memory = w.node[1].account.bytes;
  uint64_t injected = 0;
  uint8_t bytes[1500];
  for (unsigned i = 0; i < 20000; i++)
    {
      size_t n = world_random (&w.random) % sizeof bytes;
      for (size_t j = 0; j < n; j++)
        bytes[j] = (uint8_t)world_random (&w.random);
      if (i % 2 && n >= 4)
        packet_head (bytes, 1 + i / 2 % 4);
      world_inject (&w, 1, &w.node[0].address, bytes, n);
      injected++;
    }
  for (unsigned i = 0; i < r.count; i++)
    {
      struct record one = r.record[i];
      if (one.to != 1)
        continue;
      for (size_t n = 0; n < one.bytes; n++, injected++)
        world_inject (&w, 1, &w.node[0].address, one.data, n);
      /* A data datagram with a known number would be taken for a replay, so give it a new
         number.  */
      if (one.data[0] == PACKET_DATA)
        packet_put64 (one.data + DATA_NUMBER, 1000000 + i);
      for (size_t n = 0; n < 8 * one.bytes; n += 7, injected++)
        {
          one.data[n / 8] ^= (uint8_t)(1 << n % 8);
          world_inject (&w, 1, &w.node[0].address, one.data, one.bytes);
          one.data[n / 8] ^= (uint8_t)(1 << n % 8);
        }
    }
  struct link_counters after = count (&w, 1);
  assert_int_equal (dropped (&after) - dropped (&before), injected);
  assert_int_equal (w.node[1].account.bytes, memory);
  assert_int_equal (w.node[1].downs[0], 0);
  /* None of these datagrams cost a key exchange: mac1 was wrong, or the limit was reached.  */
  assert_true (after.handshakes_worked - before.handshakes_worked < 200);
  world_works (&w, 0, 1);
  free (r.record);
  world_free (&w);
}

/* Anybody who knows a public key can compute a correct mac1. The noise message behind it must be
   correct as well. PART is the byte of that message that is changed, counted from its end.  */
static void
forge (struct world *w, const struct record *real, unsigned owner, unsigned mac1_at, unsigned part)
{
  struct record one = *real;
  uint8_t public[LINK_KEY_BYTES], mac1_key[32], cookie_key[32];
  link_public_key (w->node[owner].link, public);
  guard_keys (public, mac1_key, cookie_key);
  one.data[mac1_at - 1 - part] ^= 1;
  guard_mac (one.data + mac1_at, mac1_key, one.data, mac1_at);
  struct link_counters before = count (w, owner), after;
  world_inject (w, owner, &w->node[1 - owner].address, one.data, one.bytes);
  after = count (w, owner);
  assert_int_equal (after.dropped_forged, before.dropped_forged + 1);
  assert_int_equal (dropped (&after), dropped (&before) + 1);
}

static bool
record_only (struct world *w, unsigned from, unsigned to, const uint8_t *data, size_t bytes,
             void *ctx)
{
  record_all (w, from, to, data, bytes, ctx);
  return false;
}

static void
forged_insides (void **state)
{
  struct world w;
  struct recorder r;
  unsigned at = 0;
  world_init (&w, 16, 2, NULL);
  record (&w, &r);
  w.tap = record_only;
  link_connect (w.node[0].link, w.node[0].peer[1], w.now);
  world_run (&w, w.now + MS, NULL);
  const struct record *initiation = find (&r, &at, 0, PACKET_INITIATION);
  assert_non_null (initiation);
  /* Change the payload's tag, the payload, the tag of the initiator's key, and that key.  */
  forge (&w, initiation, 1, INITIATION_MAC1, 0);
  forge (&w, initiation, 1, INITIATION_MAC1, 20);
  forge (&w, initiation, 1, INITIATION_MAC1, 60);
  forge (&w, initiation, 1, INITIATION_MAC1, 80);

  world_inject (&w, 1, &w.node[0].address, initiation->data, initiation->bytes);
  world_run (&w, w.now + MS, NULL);
  at = 0;
  const struct record *response = find (&r, &at, 1, PACKET_RESPONSE);
  assert_non_null (response);
  forge (&w, response, 0, RESPONSE_MAC1, 0);
  forge (&w, response, 0, RESPONSE_MAC1, 20);

  /* Send a cookie for the real initiation, made without the key.  */
  uint8_t cookie[COOKIE_BYTES] = {};
  packet_head (cookie, PACKET_COOKIE);
  memcpy (cookie + COOKIE_RECEIVER, initiation->data + INITIATION_SENDER, 4);
  struct link_counters before = count (&w, 0), after;
  world_inject (&w, 0, &w.node[1].address, cookie, sizeof cookie);
  after = count (&w, 0);
  assert_int_equal (after.dropped_forged, before.dropped_forged + 1);

  w.tap = NULL;
  world_run (&w, w.now + 5 * S, NULL);
  assert_true (world_both_up (&w, 0, 1));
  world_works (&w, 0, 1);
  free (r.record);
  world_free (&w);
}

/* A node starts many times, and its datagrams never arrive. Half-open sessions of its earlier
   starts make room for the latest one. The live session stays.  */
static void
many_lives (void **state)
{
  struct world w;
  world_init (&w, 17, 2, NULL);
  world_connect (&w, 0, 1);
  w.cut_from[1] = true;
  for (unsigned life = 0; life < 3 * LINK_HALF_OPEN_MAX; life++)
    {
      world_stop (&w, 0);
      world_start (&w, 0);
      link_connect (w.node[0].link, w.node[0].peer[1], w.now);
      world_run (&w, w.now + 100 * MS, NULL);
    }
  w.cut_from[1] = false;
  world_run (&w, w.now + 3 * S, NULL);
  assert_true (w.node[0].up[1] && w.node[1].up[0]);
  world_works (&w, 0, 1);
  world_free (&w);
}

/* A second endpoint with node 0's key takes the session.  Node 0 gets one again when that twin is
   gone, but not before.  */
static void
twin_with_the_same_key (void **state)
{
  struct world w;
  world_init (&w, 18, 3, NULL);
  struct node *first = &w.node[0], *twin = &w.node[2];
  uint64_t epoch = first->config.epoch;
  uint8_t key[LINK_KEY_BYTES];
  world_connect (&w, 0, 1);
  world_stop (&w, 2);
  first->config.epoch++; /* the world expects this epoch in the next UP */
  assert_int_equal (link_create (&first->config, &twin->account.alloc, w.now, &twin->link), DR_OK);
  link_public_key (w.node[1].link, key);
  link_peer_add (twin->link, key, &w.node[1].address, (void *)1, &twin->peer[1]);
  link_connect (twin->link, twin->peer[1], w.now);
  world_run (&w, w.now + 20 * S, NULL);
  first->config.epoch = epoch;
  link_connect (first->link, first->peer[1], w.now);
  world_run (&w, w.now + 20 * S, NULL);
  assert_true (twin->up[1] && !first->up[1]);
  world_stop (&w, 2);
  world_run (&w, w.now + 5 * S, NULL);
  world_connect (&w, 0, 1);
  world_works (&w, 0, 1);
  world_free (&w);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (connect_and_close),
    cmocka_unit_test (nobody_there),
    cmocka_unit_test (no_address),
    cmocka_unit_test (both_connect_at_once),
    cmocka_unit_test (crossing_with_one_way_blocked),
    cmocka_unit_test (restarted_peer),
    cmocka_unit_test (replays),
    cmocka_unit_test (withheld_initiation),
    cmocka_unit_test (unknown_peer),
    cmocka_unit_test (garbage),
    cmocka_unit_test (forged_insides),
    cmocka_unit_test (many_lives),
    cmocka_unit_test (twin_with_the_same_key),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
