/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/link/guard.h"
#include "tests/core/link/world.h"

static uint64_t random_state;

static void
fill (void *ctx, void *out, size_t bytes)
{
  for (size_t i = 0; i < bytes; i++)
    ((uint8_t *)out)[i] = (uint8_t)world_random (&random_state);
}

static struct link_config config;
static const uint8_t public[LINK_KEY_BYTES] = { 5 };

static void
begin (struct guard *g)
{
  link_config_default (&config);
  config.handshakes_per_second = 10;
  config.random = fill;
  guard_init (g, public, &config, S);
}

static struct link_address
address (unsigned n)
{
  return (struct link_address){ 4, { 10, (uint8_t)(n >> 16), (uint8_t)(n >> 8), (uint8_t)n } };
}

static void
buckets (void **state)
{
  struct bucket b = { 0, 0 };
  unsigned n = 0;
  for (uint64_t t = 0; t <= 10 * S; t += 1000)
    n += bucket_take (&b, t, 7, 3);
  assert_in_range (n, 69, 70);
  n = 0;
  while (bucket_take (&b, UINT64_MAX / 2, 7, 3))
    n++;
  assert_int_equal (n, 3);
}

static enum guard_verdict
admit (struct guard *g, uint64_t now, const struct link_address *from, uint8_t *initiation)
{
  return guard_admit (g, &config, now, from, initiation);
}

/* Gets a cookie for address FROM and adds mac2.  */
static void
cookie_for (struct guard *g, const struct link_address *from, uint8_t *initiation)
{
  uint8_t reply[COOKIE_BYTES], key[GUARD_KEY_BYTES] = {}, mac1_key[32], cookie_key[32];
  guard_keys (public, mac1_key, cookie_key);
  guard_reply (g, &config, from, initiation, reply);
  assert_int_equal (packet_kind (reply, COOKIE_BYTES), PACKET_COOKIE);
  assert_true (guard_open_reply (cookie_key, initiation + INITIATION_MAC1, reply, key));
  guard_mac (initiation + INITIATION_MAC2, key, initiation, INITIATION_MAC2);
  /* A cookie reply to another initiation, or a damaged one, is refused.  */
  reply[COOKIE_SEALED] ^= 1;
  assert_false (guard_open_reply (cookie_key, initiation + INITIATION_MAC1, reply, key));
  reply[COOKIE_SEALED] ^= 1;
  initiation[INITIATION_MAC1] ^= 1;
  assert_false (guard_open_reply (cookie_key, initiation + INITIATION_MAC1, reply, key));
  initiation[INITIATION_MAC1] ^= 1;
}

static void
under_load (void **state)
{
  struct guard g;
  uint8_t initiation[INITIATION_BYTES] = {};
  struct link_address a = address (1), b = address (2);
  uint64_t now = 2 * S;
  begin (&g);
  for (unsigned i = 0; i < 10; i++)
    assert_int_equal (admit (&g, now, &a, initiation), GUARD_WORK);
  assert_int_equal (admit (&g, now, &a, initiation), GUARD_COOKIE);
  cookie_for (&g, &a, initiation);
  assert_int_equal (admit (&g, now, &a, initiation), GUARD_WORK);
  /* The cookie works only from this address and for these contents.  */
  assert_int_equal (admit (&g, now, &b, initiation), GUARD_COOKIE);
  initiation[20] ^= 1;
  assert_int_equal (admit (&g, now, &a, initiation), GUARD_COOKIE);
  initiation[20] ^= 1;
  /* One address cannot use up all handshakes.  */
  unsigned n = 0;
  while (admit (&g, now, &a, initiation) == GUARD_WORK)
    n++;
  assert_int_equal (n, LINK_ADDRESS_PER_SECOND - 1);
  /* Old cookies are refused.  */
  now += LINK_COOKIE_SECRET_US;
  for (unsigned i = 0; i < 10; i++)
    assert_int_equal (admit (&g, now, &b, initiation), GUARD_WORK);
  assert_int_equal (admit (&g, now, &a, initiation), GUARD_WORK);
  now += LINK_COOKIE_SECRET_US;
  for (unsigned i = 0; i < 10; i++)
    assert_int_equal (admit (&g, now, &b, initiation), GUARD_WORK);
  assert_int_equal (admit (&g, now, &a, initiation), GUARD_COOKIE);
}

/* Handshakes with cookies are limited too, whatever the number of addresses. Replies are not.  */
static void
hard_bounds (void **state)
{
  struct guard g;
  uint8_t initiation[INITIATION_BYTES] = {};
  unsigned work = 0, replies = 0;
  begin (&g);
  for (unsigned i = 0; i < 3000; i++)
    {
      struct link_address from = address (i);
      memset (initiation + INITIATION_MAC2, 0, PACKET_MAC_BYTES);
      enum guard_verdict v = admit (&g, 2 * S, &from, initiation);
      if (v == GUARD_COOKIE)
        replies++;
      if (v != GUARD_WORK)
        {
          cookie_for (&g, &from, initiation);
          v = admit (&g, 2 * S, &from, initiation);
        }
      work += v == GUARD_WORK;
    }
  assert_int_equal (work, 10 + 10 * LINK_LOAD_FACTOR);
  assert_int_equal (replies, 3000 - 10);
}

/* One host sends 5,000 initiations a second from a hundred ports, with or without cookies.  Another
   host still gets a cookie and a handshake whenever it asks.  */
static void
flood_from_one_host (bool with_cookies)
{
  enum { PORTS = 100 };
  static uint8_t flood[PORTS][INITIATION_BYTES];
  struct link_address stranger = address (1), peer = address (2);
  struct guard g;
  begin (&g);
  config.address_host_offset = 1; /* the first byte is the port */
  memset (flood, 0, sizeof flood);
  for (stranger.data[0] = 0; with_cookies && stranger.data[0] < PORTS; stranger.data[0]++)
    cookie_for (&g, &stranger, flood[stranger.data[0]]);
  for (unsigned i = 1; i <= 15000; i++)
    {
      uint8_t initiation[INITIATION_BYTES] = {};
      uint64_t now = 2 * S + i * 200;
      stranger.data[0] = i % PORTS;
      admit (&g, now, &stranger, flood[i % PORTS]);
      if (i % 1130 != 0)
        continue;
      assert_int_equal (admit (&g, now, &peer, initiation), GUARD_COOKIE);
      cookie_for (&g, &peer, initiation);
      assert_int_equal (admit (&g, now, &peer, initiation), GUARD_WORK);
    }
}

static void
one_host_leaves_cookies (void **state)
{
  flood_from_one_host (false);
}

static void
one_host_leaves_handshakes (void **state)
{
  flood_from_one_host (true);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (buckets),
    cmocka_unit_test (under_load),
    cmocka_unit_test (hard_bounds),
    cmocka_unit_test (one_host_leaves_cookies),
    cmocka_unit_test (one_host_leaves_handshakes),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
