/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/state.h"

bool
key_equal (const struct rights_key *a, const struct rights_key *b)
{
  return memcmp (a->bytes, b->bytes, RIGHTS_KEY_BYTES) == 0;
}

bool
identity_equal (const struct identity *a, const struct identity *b)
{
  return a->serial == b->serial && a->seal == b->seal && key_equal (&a->origin, &b->origin);
}

bool
identity_is_of (const struct identity *identity, const struct rights_key *node, uint64_t handle)
{
  return (identity->serial & ~SERIAL_OF_RELAY) == handle && key_equal (&identity->origin, node);
}

uint64_t
foreign_hash (const struct rights *r, uint64_t a, uint64_t b)
{
  uint64_t salt[2];
  _Static_assert (sizeof salt == RIGHTS_SECRET_BYTES, "the salt is the whole secret");
  memcpy (salt, r->config.secret.bytes, sizeof salt);
  return dr_table_mix (dr_table_mix (a ^ salt[0], salt[1]) ^ b, salt[0]);
}

void *
record_new (struct rights *r, size_t bytes)
{
  return dr_alloc_zeroed (&r->alloc, bytes);
}

void
record_free (struct rights *r, void *p, size_t bytes)
{
  dr_free_bytes (&r->alloc, p, bytes);
}

void
work_add (struct rights *r, struct work *work, uint32_t bits)
{
  work->bits |= bits;
  if (!work->node.next)
    list_append (&r->work, &work->node);
}

void
work_end (struct work *work)
{
  list_remove (&work->node);
  work->bits = 0;
}

uint64_t
key_hash (const struct rights *r, const struct rights_key *key)
{
  uint64_t hash = 0, word;
  for (size_t at = 0; at < sizeof key->bytes; at += sizeof word)
    {
      memcpy (&word, key->bytes + at, sizeof word);
      hash = foreign_hash (r, word, hash);
    }
  return hash ? hash : 1;
}
