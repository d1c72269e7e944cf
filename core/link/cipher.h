/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The link's two ciphers, in place.  Each nonce is 4 zero bytes, then the number,
   little-endian.  */
#ifndef DR_LINK_CIPHER_H
#define DR_LINK_CIPHER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/link/limits.h"

#define LINK_CIPHER_KEY_BYTES 32u

/* Encrypts DATA in place with ChaCha20-Poly1305 and writes the tag.  */
void link_seal (uint8_t *data, size_t bytes, uint8_t tag[LINK_TAG_BYTES], const uint8_t *ad,
                size_t ad_bytes, uint64_t number, const uint8_t key[LINK_CIPHER_KEY_BYTES]);

/* Decrypts DATA in place.  False: the tag is wrong, and DATA is undefined.  */
bool link_open (uint8_t *data, size_t bytes, const uint8_t tag[LINK_TAG_BYTES], const uint8_t *ad,
                size_t ad_bytes, uint64_t number, const uint8_t key[LINK_CIPHER_KEY_BYTES]);

/* The same with AES-256-GCM.  Condition: crypto_aead_aes256gcm_is_available returns true.  */
void link_seal_aes (uint8_t *data, size_t bytes, uint8_t tag[LINK_TAG_BYTES], const uint8_t *ad,
                    size_t ad_bytes, uint64_t number, const uint8_t key[LINK_CIPHER_KEY_BYTES]);
bool link_open_aes (uint8_t *data, size_t bytes, const uint8_t tag[LINK_TAG_BYTES],
                    const uint8_t *ad, size_t ad_bytes, uint64_t number,
                    const uint8_t key[LINK_CIPHER_KEY_BYTES]);

#endif
