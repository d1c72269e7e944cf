/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/world/forger.h"

#include <string.h>

#include "core/rights/frames.h"
#include "core/rights/imports.h"
#include "core/rights/limits.h"

enum { GUESSED_MAX = 24 };

uint32_t world_roll (struct world *, uint32_t n);

static uint64_t
guess (struct forger *c)
{
  return 1 + world_roll (c->world, GUESSED_MAX);
}

struct pick
{
  struct forger *forger;
  struct identity identity;
  uint32_t seen;
};

static void
pick_port (void *ctx, const struct rights_queue_status *q)
{
  struct pick *p = ctx;
  if (!q->once && world_roll (p->forger->world, ++p->seen) == 0)
    p->identity = (struct identity){ q->origin, q->epoch, q->serial };
}

/* Returns a port that the node's engine knows, or sometimes an invented one.  */
static struct identity
some_port (struct forger *c)
{
  struct pick p = { .forger = c };
  unsigned node = world_roll (c->world, c->nodes);
  if (world_roll (c->world, 4) != 0)
    rights_each_queue (c->engine, pick_port, &p);
  if (p.seen > 0)
    return p.identity;
  p.identity.origin.bytes[0] = (uint8_t)(node + 1);
  p.identity.seal = c->epoch[node];
  p.identity.serial = guess (c);
  return p.identity;
}

/* Returns one of a few handles, so that a later lie is often about the same port.  */
static uint64_t
own_handle (struct forger *c)
{
  return 1000000 + world_roll (c->world, 4);
}

void
forger_alter (struct forger *c, uint8_t *frame, size_t bytes)
{
  static const uint8_t zeros[RIGHTS_KEY_BYTES - 1];
  const size_t identity = RIGHTS_KEY_BYTES + 16;
  for (size_t at = 0; at + identity <= bytes; at++)
    {
      uint8_t *p = frame + at;
      if (p[0] == 0 || p[0] > c->nodes || memcmp (p + 1, zeros, sizeof zeros) != 0
          || world_roll (c->world, 2))
        continue;
      struct dr_out epoch = dr_out (p + RIGHTS_KEY_BYTES, 8),
                    serial = dr_out (p + RIGHTS_KEY_BYTES + 8, 8);
      unsigned node = world_roll (c->world, c->nodes);
      if (world_roll (c->world, 2))
        {
          p[0] = (uint8_t)(node + 1);
          dr_out_u64 (&epoch, c->epoch[node]);
        }
      if (world_roll (c->world, 2))
        dr_out_u64 (&serial, guess (c));
      at += identity - 1;
    }
}

uint64_t
forger_handle (const uint8_t *frame, size_t bytes)
{
  struct dr_in in = dr_in (frame, bytes);
  struct message_head head;
  return message_head_read (&in, &head) ? head.handle : 0;
}

bool
forger_answers (const uint8_t *frame, size_t bytes)
{
  static const uint8_t types[] = {
    FRAME_CREDIT,       FRAME_FORGET,        FRAME_TAKEN,        FRAME_CLAIMED,
    FRAME_CLAIM_FAILED, FRAME_CLAIM_REFUSED, FRAME_DONE,         FRAME_RELAYED,
    FRAME_RELAY_FAILED, FRAME_ACCEPT,        FRAME_FLUSHED,      FRAME_ENTRUSTED,
    FRAME_SPARES_OFFER, FRAME_SPARE,         FRAME_CLAIMED_BACK,
  };
  return bytes > 0 && memchr (types, frame[0], sizeof types) != NULL;
}

/* Writes a message to HANDLE that carries the one right D.  Returns its size in bytes.  */
static size_t
write_message (uint8_t bytes[FORGER_BYTES_MAX], uint64_t handle, const struct desc *d)
{
  struct dr_out out = dr_out (bytes, FORGER_BYTES_MAX);
  struct message_head head = { .id = 500,
                               .handle = handle,
                               .complex = true,
                               .homed = d->senders,
                               .once = d->send_onces == 1,
                               .seal = d->identity.seal,
                               .rights = 1,
                               .receives = d->kind == DESC_RECEIVE,
                               .body_bytes = 16 };
  struct desc none = { .kind = DESC_NULL };
  message_head_write (&out, &head);
  desc_write (&out, &none);
  desc_write (&out, d);
  for (uint32_t i = 0; i < 2 * head.receives; i++)
    desc_write (&out, &none);
  while ((size_t)(out.at - bytes) % 8 != 0)
    dr_out_u8 (&out, 0);
  /* The body holds one inline right.  */
  dr_out_u32 (&out, d->disposition | 64u << 8 | 1u << 29);
  dr_out_u32 (&out, 1);
  dr_out_u64 (&out, 0);
  return (size_t)(out.at - bytes);
}

size_t
forger_message (struct forger *c, uint8_t bytes[FORGER_BYTES_MAX], uint64_t handle)
{
  static const uint8_t kinds[] = { DESC_MINE_FOREIGN, DESC_MINE_FOREIGN, DESC_OTHER, DESC_RECEIVE };
  struct desc d = { .kind = kinds[world_roll (c->world, sizeof kinds)], .queue_limit = 5 };
  unsigned home = world_roll (c->world, c->nodes - 1);
  d.disposition = d.kind == DESC_RECEIVE ? WIRE_RECEIVE : WIRE_SEND;
  d.identity = some_port (c);
  d.handle = own_handle (c);
  d.senders = world_roll (c->world, 2);
  d.send_onces = world_roll (c->world, 3);
  d.handoff = 1000000 + 1000 * guess (c) + guess (c);
  d.at.home.bytes[0] = (uint8_t)(home + 1);
  d.at.number = guess (c);
  return write_message (bytes, handle, &d);
}

static void
pick_newest (void *ctx, const struct rights_queue_status *q)
{
  struct pick *p = ctx;
  if (q->once || q->origin.bytes[0] == p->forger->nodes || q->serial < p->identity.serial)
    return;
  p->seen++;
  p->identity = (struct identity){ q->origin, q->epoch, q->serial };
}

size_t
forger_lie (struct forger *c, enum lie what, bool newest, uint8_t bytes[FORGER_BYTES_MAX],
            uint64_t handle, uint64_t *stream)
{
  struct pick p = { .forger = c };
  struct desc d = { .queue_limit = 5 };
  struct frame f = {};
  rights_each_queue (c->engine, newest ? pick_newest : pick_port, &p);
  if (p.seen == 0 || (what < LIE_TAKEN && handle == 0))
    return 0;
  d.identity = f.identity = p.identity;
  d.handle = f.handle = c->lie;
  *stream = what < LIE_TAKEN ? handle : 0;
  d.kind = what == LIE_HOME ? DESC_MINE_FOREIGN : DESC_RECEIVE;
  d.disposition = what == LIE_HOME ? WIRE_SEND : WIRE_RECEIVE;
  f.type = what == LIE_TAKEN ? FRAME_ACCEPT : FRAME_DEAD;
  return what < LIE_TAKEN ? write_message (bytes, handle, &d) : frame_write (&f, bytes);
}

/* A guessed secret names no known port, so this lie takes the true one from the engine.  */
size_t
forger_ring (struct forger *c, unsigned peer, uint8_t bytes[FORGER_BYTES_MAX], uint64_t *stream)
{
  LIST_EACH (port, &c->engine->ports, struct port, node)
    if (port->arriving && port->route && port->route->session->key.bytes[0] == peer + 1)
      {
        struct desc d = { .kind = DESC_RECEIVE,
                          .disposition = WIRE_RECEIVE,
                          .identity = port->identity,
                          .secret = port->secret,
                          .queue_limit = 5 };
        *stream = port->route->handle;
        return write_message (bytes, *stream, &d);
      }
  return 0;
}

size_t
forger_invent (struct forger *c, uint8_t bytes[FORGER_BYTES_MAX], uint64_t *stream)
{
  static const uint8_t types[] = {
    FRAME_CLAIM,   FRAME_CLAIM,  FRAME_UNCLAIM, FRAME_UNGRANT,      FRAME_FLUSHED,
    FRAME_FLUSHED, FRAME_CREDIT, FRAME_MOVED,   FRAME_ACCEPT,       FRAME_ACCEPT,
    FRAME_DEAD,    FRAME_DEAD,   FRAME_FLUSH,   FRAME_SPARES_QUERY, FRAME_SPARES_WANTED,
    FRAME_SPARE,   FRAME_HOPS,
  };
  unsigned node = world_roll (c->world, c->nodes);
  struct frame f = { .type = types[world_roll (c->world, sizeof types)], .credits_count = 1 };
  bool is_about_own = f.type == FRAME_ACCEPT || f.type == FRAME_DEAD || f.type == FRAME_HOPS;
  f.handle = is_about_own ? own_handle (c) : guess (c);
  f.count = f.type == FRAME_HOPS ? LOOP_HOPS - world_roll (c->world, 2) : guess (c);
  f.id = guess (c);
  /* Any node but the last, which is the hostile one.  */
  f.key.bytes[0] = (uint8_t)(1 + node % (c->nodes - 1));
  f.at.home.bytes[0] = f.key.bytes[0];
  f.identity = some_port (c);
  f.seal = f.identity.seal;
  f.at.number = guess (c);
  f.credits[0] = (struct credit){ guess (c), 1, 256, f.id % 2 };
  *stream = f.type < FRAME_CREDIT ? f.handle : 0;
  return frame_write (&f, bytes);
}
