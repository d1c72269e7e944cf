/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that link_seal and link_open are ChaCha20-Poly1305 with Noise's nonce, and that two
   endpoints agree on AES.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#include "core/link/cipher.h"
#include "netmsg/aes.h"
#include "tests/core/link/world.h"

#define BYTES_MAX 9000u

struct sealed
{
  uint8_t data[BYTES_MAX], tag[LINK_TAG_BYTES];
};

static uint8_t key[LINK_CIPHER_KEY_BYTES], plain[BYTES_MAX], ad[64];

/* Seals the first BYTES of `plain' with libsodium alone.  */
static void
seal_by_libsodium (struct sealed *s, size_t bytes, size_t ad_bytes, uint64_t number)
{
  uint8_t nonce[12] = {};
  for (unsigned i = 0; i < 8; i++)
    nonce[4 + i] = (uint8_t)(number >> (8 * i));
  crypto_aead_chacha20poly1305_ietf_encrypt_detached (s->data, s->tag, NULL, plain, bytes, ad,
                                                      ad_bytes, NULL, nonce, key);
}

static void
check (size_t bytes, size_t ad_bytes, uint64_t number)
{
  struct sealed expected, ours;

  seal_by_libsodium (&expected, bytes, ad_bytes, number);
  memcpy (ours.data, plain, bytes);
  link_seal (ours.data, bytes, ours.tag, ad, ad_bytes, number, key);
  assert_memory_equal (ours.tag, expected.tag, sizeof ours.tag);
  assert_memory_equal (ours.data, expected.data, bytes);
  assert_true (link_open (ours.data, bytes, ours.tag, ad, ad_bytes, number, key));
  assert_memory_equal (ours.data, plain, bytes);
}

static void
every_length (void **state)
{
  for (size_t bytes = 0; bytes <= 300; bytes++)
    check (bytes, 16, bytes);
  check (BYTES_MAX, 16, 1);
}

static void
every_part_of_the_nonce (void **state)
{
  for (unsigned bit = 0; bit < 64; bit++)
    check (100, bit, UINT64_C (1) << bit);
}

static void
changes_are_refused (void **state)
{
  static const size_t lengths[] = { 1, 960, 961, 5000 };
  struct sealed s;

  for (unsigned i = 0; i < sizeof lengths / sizeof lengths[0]; i++)
    for (size_t at = 0; at < lengths[i]; at += 1 + lengths[i] / 50)
      {
        seal_by_libsodium (&s, lengths[i], 16, 7);
        s.data[at] ^= 1;
        assert_false (link_open (s.data, lengths[i], s.tag, ad, 16, 7, key));
      }
  for (unsigned at = 0; at < LINK_TAG_BYTES; at++)
    {
      seal_by_libsodium (&s, 100, 16, 7);
      s.tag[at] ^= 0x80;
      assert_false (link_open (s.data, 100, s.tag, ad, 16, 7, key));
    }
  seal_by_libsodium (&s, 100, 16, 7);
  ad[3] ^= 1;
  assert_false (link_open (s.data, 100, s.tag, ad, 16, 7, key));
  ad[3] ^= 1;
}

static struct link_aes aes;

static void
aes_is_gcm (void **state)
{
  static const uint8_t nonce[12] = { 0, 0, 0, 0, 8, 7, 6, 5, 4, 3, 2, 1 };
  const uint64_t number = 0x0102030405060708;
  struct sealed expected, ours;

  if (!crypto_aead_aes256gcm_is_available ())
    skip ();
  for (size_t bytes = 0; bytes <= 300; bytes++)
    {
      crypto_aead_aes256gcm_encrypt_detached (expected.data, expected.tag, NULL, plain, bytes, ad,
                                              16, NULL, nonce, key);
      memcpy (ours.data, plain, bytes);
      struct link_text text = { ours.data, bytes, ours.tag, ad, 16, key, { 0 } };
      link_nonce (number, text.nonce);
      aes.seal (aes.ctx, &text);
      assert_memory_equal (ours.data, expected.data, bytes);
      assert_memory_equal (ours.tag, expected.tag, sizeof ours.tag);
      assert_true (aes.open (aes.ctx, &text));
      assert_memory_equal (ours.data, plain, bytes);
      text.data = expected.data;
      link_nonce (number + 1, text.nonce);
      assert_false (aes.open (aes.ctx, &text));
    }
}

static void
aes_on_two_nodes (struct node *n, struct link_config *c)
{
  if (n->number < 2)
    c->aes = aes;
  c->rekey_us = S;
}

static void
aes_needs_both_offers (void **state)
{
  struct link_status status;
  struct world w;

  if (!crypto_aead_aes256gcm_is_available ())
    skip ();
  world_init (&w, 1, 3, aes_on_two_nodes);
  for (unsigned from = 0; from < 3; from++)
    {
      unsigned to = (from + 1) % 3;

      world_connect (&w, from, to);
      world_works (&w, from, to);
      world_run (&w, w.now + 3 * S, NULL);
      world_works (&w, from, to);
      link_peer_status (w.node[from].peer[to], &status);
      assert_true (status.rekeys > 0);
      assert_int_equal (status.aes, from == 0);
    }
  world_free (&w);
}

int
main (void)
{
  static const struct CMUnitTest tests[] = {
    cmocka_unit_test (every_length),          cmocka_unit_test (every_part_of_the_nonce),
    cmocka_unit_test (changes_are_refused),   cmocka_unit_test (aes_is_gcm),
    cmocka_unit_test (aes_needs_both_offers),
  };
  if (sodium_init () < 0)
    return 1;
  randombytes_buf (key, sizeof key);
  randombytes_buf (plain, sizeof plain);
  randombytes_buf (ad, sizeof ad);
  aes_prepare (&aes);
  return cmocka_run_group_tests (tests, NULL, NULL);
}
