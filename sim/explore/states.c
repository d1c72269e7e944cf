/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/explore/states.h"

#include <string.h>
#include <sys/mman.h>

#include "core/base/status.h"

enum { ROOM_FIRST = 1 << 16 };

static inline uint64_t
mix (uint64_t h, uint64_t word)
{
  h = (h ^ word) * 0x9e3779b97f4a7c15u;
  h ^= h >> 29;
  h *= 0xbf58476d1ce4e5b9u;
  return h ^ h >> 32;
}

void
state_absorb (void *hash, const void *data, size_t bytes)
{
  const unsigned char *p = data;
  uint64_t word, h = *(uint64_t *)hash;
  for (; bytes >= sizeof word; p += sizeof word, bytes -= sizeof word)
    {
      memcpy (&word, p, sizeof word);
      h = mix (h, word);
    }
  if (bytes > 0)
    {
      word = 0;
      memcpy (&word, p, bytes);
      h = mix (h, word);
    }
  *(uint64_t *)hash = h;
}

static bool
put (struct states *s, uint64_t hash)
{
  size_t at = hash & (s->room - 1);
  for (; s->seen[at] != 0; at = (at + 1) & (s->room - 1))
    if (s->seen[at] == hash)
      return false;
  s->seen[at] = hash;
  return true;
}

static void
grow (struct states *s)
{
  struct states old = *s;
  s->room = old.room == 0 ? ROOM_FIRST : old.room * 2;
  s->seen = mmap (NULL, s->room * sizeof *s->seen, PROT_READ | PROT_WRITE,
                  MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  dr_assert (s->seen != MAP_FAILED);
  for (size_t i = 0; i < old.room; i++)
    if (old.seen[i] != 0)
      put (s, old.seen[i]);
  states_free (&old);
}

bool
states_add (struct states *s, uint64_t hash)
{
  if (s->count * 10 >= s->room * 7)
    grow (s);
  bool is_new = put (s, hash == 0 ? 1 : hash);
  s->count += is_new;
  return is_new;
}

void
states_free (struct states *s)
{
  if (s->seen)
    munmap (s->seen, s->room * sizeof *s->seen);
  *s = (struct states){};
}
