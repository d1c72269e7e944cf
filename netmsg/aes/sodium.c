/* SPDX-License-Identifier: GPL-2.0-or-later */
/* AES from libsodium, for the bare node.  It has no other library of ciphers.  */
#include "netmsg/aes.h"

#include <sodium.h>

static void
seal (void *unused, const struct link_text *text)
{
  crypto_aead_aes256gcm_encrypt_detached (text->data, text->tag, NULL, text->data, text->bytes,
                                          text->ad, text->ad_bytes, NULL, text->nonce, text->key);
}

static bool
unseal (void *unused, const struct link_text *text)
{
  return crypto_aead_aes256gcm_decrypt_detached (text->data, NULL, text->data, text->bytes,
                                                 text->tag, text->ad, text->ad_bytes, text->nonce,
                                                 text->key)
         == 0;
}

void
aes_prepare (struct link_aes *aes)
{
  if (crypto_aead_aes256gcm_is_available ())
    *aes = (struct link_aes){ .seal = seal, .open = unseal };
}
