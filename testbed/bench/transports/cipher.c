/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the place of core/link/cipher.c in this benchmark, so that the link can have the cipher of
   its peer, TLS.  Otherwise the figures would compare libsodium with OpenSSL.  */
#include "core/link/cipher.h"

#include <openssl/evp.h>
#include <sodium.h>

#include "testbed/bench/transports/transport.h"

enum { NONCE_BYTES = 12 };

bool cipher_is_openssl;

static void
nonce_of (uint64_t number, uint8_t nonce[NONCE_BYTES])
{
  for (unsigned i = 0; i < NONCE_BYTES; i++)
    nonce[i] = i < 4 ? 0 : (uint8_t)(number >> (8 * (i - 4)));
}

bool
run_openssl (bool aes, bool encrypts, uint8_t *to, const uint8_t *from, size_t bytes, uint8_t *tag,
             const uint8_t *ad, size_t ad_bytes, const uint8_t *nonce, const uint8_t *key)
{
  static EVP_CIPHER_CTX *contexts[2];
  const EVP_CIPHER *cipher = aes ? EVP_aes_256_gcm () : EVP_chacha20_poly1305 ();
  EVP_CIPHER_CTX *context = contexts[aes];
  int length;

  if (!context
      && (!(context = contexts[aes] = EVP_CIPHER_CTX_new ())
          || !EVP_CipherInit_ex (context, cipher, NULL, NULL, NULL, encrypts)))
    fail ("OpenSSL does not know the cipher");
  return EVP_CipherInit_ex (context, NULL, NULL, key, nonce, encrypts)
         && EVP_CipherUpdate (context, NULL, &length, ad, (int)ad_bytes)
         && EVP_CipherUpdate (context, to, &length, from, (int)bytes)
         && (encrypts || EVP_CIPHER_CTX_ctrl (context, EVP_CTRL_AEAD_SET_TAG, LINK_TAG_BYTES, tag))
         && EVP_CipherFinal_ex (context, to + length, &length)
         && (!encrypts
             || EVP_CIPHER_CTX_ctrl (context, EVP_CTRL_AEAD_GET_TAG, LINK_TAG_BYTES, tag));
}

void
link_seal (uint8_t *data, size_t bytes, uint8_t tag[LINK_TAG_BYTES], const uint8_t *ad,
           size_t ad_bytes, uint64_t number, const uint8_t key[LINK_CIPHER_KEY_BYTES])
{
  uint8_t nonce[NONCE_BYTES];

  nonce_of (number, nonce);
  if (!cipher_is_openssl)
    crypto_aead_chacha20poly1305_ietf_encrypt_detached (data, tag, NULL, data, bytes, ad, ad_bytes,
                                                        NULL, nonce, key);
  else if (!run_openssl (false, true, data, data, bytes, tag, ad, ad_bytes, nonce, key))
    fail ("OpenSSL does not encrypt");
}

bool
link_open (uint8_t *data, size_t bytes, const uint8_t tag[LINK_TAG_BYTES], const uint8_t *ad,
           size_t ad_bytes, uint64_t number, const uint8_t key[LINK_CIPHER_KEY_BYTES])
{
  uint8_t nonce[NONCE_BYTES], expected[LINK_TAG_BYTES];

  nonce_of (number, nonce);
  if (!cipher_is_openssl)
    return crypto_aead_chacha20poly1305_ietf_decrypt_detached (data, NULL, data, bytes, tag, ad,
                                                               ad_bytes, nonce, key)
           == 0;
  for (unsigned i = 0; i < LINK_TAG_BYTES; i++)
    expected[i] = tag[i];
  return run_openssl (false, false, data, data, bytes, expected, ad, ad_bytes, nonce, key);
}

void
link_seal_aes (uint8_t *data, size_t bytes, uint8_t tag[LINK_TAG_BYTES], const uint8_t *ad,
               size_t ad_bytes, uint64_t number, const uint8_t key[LINK_CIPHER_KEY_BYTES])
{
  uint8_t nonce[NONCE_BYTES];

  nonce_of (number, nonce);
  if (!cipher_is_openssl)
    crypto_aead_aes256gcm_encrypt_detached (data, tag, NULL, data, bytes, ad, ad_bytes, NULL, nonce,
                                            key);
  else if (!run_openssl (true, true, data, data, bytes, tag, ad, ad_bytes, nonce, key))
    fail ("OpenSSL does not encrypt");
}

bool
link_open_aes (uint8_t *data, size_t bytes, const uint8_t tag[LINK_TAG_BYTES], const uint8_t *ad,
               size_t ad_bytes, uint64_t number, const uint8_t key[LINK_CIPHER_KEY_BYTES])
{
  uint8_t nonce[NONCE_BYTES], expected[LINK_TAG_BYTES];

  nonce_of (number, nonce);
  if (!cipher_is_openssl)
    return crypto_aead_aes256gcm_decrypt_detached (data, NULL, data, bytes, tag, ad, ad_bytes,
                                                   nonce, key)
           == 0;
  for (unsigned i = 0; i < LINK_TAG_BYTES; i++)
    expected[i] = tag[i];
  return run_openssl (true, false, data, data, bytes, expected, ad, ad_bytes, nonce, key);
}
