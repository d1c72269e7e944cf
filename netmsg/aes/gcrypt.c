/* SPDX-License-Identifier: GPL-2.0-or-later */
/* AES from Libgcrypt, which the Hurd uses itself.  It is more than twice as fast as that of
   libsodium 1.0.18.  */
#include "netmsg/aes.h"

#include <gcrypt.h>
#include <sodium.h>

/* Prepares CIPHER for the data of TEXT.  */
static bool
begin (gcry_cipher_hd_t cipher, const struct link_text *text)
{
  return !gcry_cipher_setkey (cipher, text->key, LINK_CIPHER_KEY_BYTES)
         && !gcry_cipher_setiv (cipher, text->nonce, sizeof text->nonce)
         && !gcry_cipher_authenticate (cipher, text->ad, text->ad_bytes);
}

/* Libgcrypt refuses to encrypt only after a failed self-test.  The text then becomes zeros, and
   the peer drops it.  */
static void
seal (void *cipher, const struct link_text *text)
{
  if (!begin (cipher, text) || gcry_cipher_encrypt (cipher, text->data, text->bytes, NULL, 0)
      || gcry_cipher_gettag (cipher, text->tag, LINK_TAG_BYTES))
    {
      sodium_memzero (text->data, text->bytes);
      sodium_memzero (text->tag, LINK_TAG_BYTES);
    }
}

static bool
unseal (void *cipher, const struct link_text *text)
{
  return begin (cipher, text) && !gcry_cipher_decrypt (cipher, text->data, text->bytes, NULL, 0)
         && !gcry_cipher_checktag (cipher, text->tag, LINK_TAG_BYTES);
}

void
aes_prepare (struct link_aes *aes)
{
  gcry_cipher_hd_t cipher;

  /* Without the instructions, Libgcrypt would use tables, whose timing can betray the key.  */
  if (!crypto_aead_aes256gcm_is_available () || !gcry_check_version (NULL)
      || gcry_fips_mode_active ())
    return;
  gcry_control (GCRYCTL_INITIALIZATION_FINISHED, 0);
  if (!gcry_cipher_open (&cipher, GCRY_CIPHER_AES256, GCRY_CIPHER_MODE_GCM, 0))
    *aes = (struct link_aes){ .seal = seal, .open = unseal, .ctx = cipher };
}
