/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records the datagrams of a world, so that a test can replay them.  */
#ifndef LINK_TESTS_RECORDER_H
#define LINK_TESTS_RECORDER_H

#include <stdlib.h>
#include <string.h>

#include "tests/core/link/world.h"

#define RECORDS 512

struct record
{
  unsigned from, to;
  size_t bytes;
  uint8_t data[1500];
};

struct recorder
{
  struct record *record;
  unsigned count;
};

static inline bool
record_all (struct world *w, unsigned from, unsigned to, const uint8_t *data, size_t bytes,
            void *ctx)
{
  struct recorder *r = ctx;
  if (r->count < RECORDS)
    {
      struct record *one = &r->record[r->count++];
      one->from = from;
      one->to = to;
      one->bytes = bytes;
      memcpy (one->data, data, bytes);
    }
  return true;
}

static inline void
record (struct world *w, struct recorder *r)
{
  r->record = calloc (RECORDS, sizeof *r->record);
  r->count = 0;
  w->tap = record_all;
  w->ctx = r;
}

/* Finds the next recorded datagram of a kind from FROM, starting at *AT.  */
static inline const struct record *
find (const struct recorder *r, unsigned *at, unsigned from, unsigned kind)
{
  while (*at < r->count)
    {
      const struct record *one = &r->record[(*at)++];
      if (one->from == from && one->data[0] == kind)
        return one;
    }
  return NULL;
}

static inline struct link_counters
count (struct world *w, unsigned node)
{
  struct link_counters c;
  link_counters (w->node[node].link, &c);
  return c;
}

#endif
