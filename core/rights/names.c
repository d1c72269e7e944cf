/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The names of ports between nodes.

   A port has a secret, which travels only with its receive right.  Each node knows the port by its
   own identity: the seal in it is a hash of the secret and of that node's key.  So only a node that
   has, or had, the receive right can tell a peer that two names mean one port.  And the name that
   one node knows is of no use against another node.  */
#include "core/rights/names.h"

#include "core/rights/canary.h"

/* A hash for tests.  Anybody can predict it.  */
static void
mix (const struct rights_secret *key, const void *data, size_t bytes, struct rights_secret *out)
{
  uint64_t a, b, word;
  memcpy (&a, key->bytes, sizeof a);
  memcpy (&b, key->bytes + sizeof a, sizeof b);
  for (size_t at = 0; at < bytes; at += sizeof word)
    {
      word = 0;
      memcpy (&word, (const char *)data + at, bytes - at < sizeof word ? bytes - at : sizeof word);
      a = dr_table_mix (a ^ word, b);
      b = dr_table_mix (b, a);
    }
  memcpy (out->bytes, &a, sizeof a);
  memcpy (out->bytes + sizeof a, &b, sizeof b);
}

static void
hash (const struct rights *r, const struct rights_secret *key, const void *data, size_t bytes,
      struct rights_secret *out)
{
  (r->config.hash ? r->config.hash : mix) (key, data, bytes, out);
}

struct rights_secret
name_secret (const struct rights *r, uint64_t handle)
{
  struct rights_secret secret;
  hash (r, &r->config.secret, &handle, sizeof handle, &secret);
  return secret;
}

uint64_t
name_seal (const struct rights *r, const struct rights_secret *secret,
           const struct rights_key *reader)
{
  static const struct rights_key everybody;
  struct rights_secret sealed;
  uint64_t seal;
  hash (r, secret, CANARY (SEAL) ? &everybody : reader, sizeof *reader, &sealed);
  memcpy (&seal, sealed.bytes, sizeof seal);
  return seal;
}

/* The input's length differs from name_secret's, so no port's secret reveals a number.  Peers learn
   the secrets of ports that move.  */
uint64_t
name_number (struct rights *r)
{
  const uint64_t input[2] = { 0, ++r->last_id };
  struct rights_secret hashed;
  uint64_t number;
  hash (r, &r->config.secret, input, sizeof input, &hashed);
  memcpy (&number, hashed.bytes, sizeof number);
  return number;
}
