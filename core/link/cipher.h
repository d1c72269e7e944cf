/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The link's own cipher, ChaCha20-Poly1305, and the nonces of both ciphers.  */
#ifndef DR_LINK_CIPHER_H
#define DR_LINK_CIPHER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/link/limits.h"

/* Writes the nonce for NUMBER: 4 zero bytes, then the number, little-endian.  */
static inline void
link_nonce (uint64_t number, uint8_t nonce[LINK_NONCE_BYTES])
{
  for (unsigned i = 0; i < 4; i++)
    nonce[i] = 0;
  for (unsigned i = 0; i < 8; i++)
    nonce[4 + i] = (uint8_t)(number >> (8 * i));
}

/* Encrypts DATA in place with ChaCha20-Poly1305 and writes the tag.  */
void link_seal (uint8_t *data, size_t bytes, uint8_t tag[LINK_TAG_BYTES], const uint8_t *ad,
                size_t ad_bytes, uint64_t number, const uint8_t key[LINK_CIPHER_KEY_BYTES]);

/* Decrypts DATA in place.  False: the tag is wrong, and DATA is undefined.  */
bool link_open (uint8_t *data, size_t bytes, const uint8_t tag[LINK_TAG_BYTES], const uint8_t *ad,
                size_t ad_bytes, uint64_t number, const uint8_t key[LINK_CIPHER_KEY_BYTES]);

#endif
