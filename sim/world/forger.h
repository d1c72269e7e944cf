/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frames of a hostile node that are well formed but wrong.  It changes the identities of ports and
   nodes in its own frames.  It sends frames about hand-offs, markers, deaths and windows that do
   not concern it.  Keys and numbers are small in these worlds, so a guess is often right.

   The hostile node also lies about ports that its own engine knows.  It claims to be a port's home
   node, to have taken over its receive right, or that the port is dead.

   This is a separate file because core/rights/frames.h and sim/world/internal.h both define struct
   frame.  */
#ifndef DR_SIM_FORGER_H
#define DR_SIM_FORGER_H

#include "sim/world/world.h"

#include <stddef.h>

#define FORGER_BYTES_MAX 256u

struct world;
struct forger
{
  struct world *world;
  unsigned nodes;
  uint64_t epoch[WORLD_NODES_MAX];
  const struct rights *engine; /* the engine of the hostile node */
  uint64_t lie;                /* the handle that the next lie uses */
};

/* Replaces some identities of ports and nodes in FRAME by others.  */
void forger_alter (struct forger *, uint8_t *frame, size_t bytes);
/* Returns the handle that the message in FRAME is for, or 0 if FRAME is not a message.  */
uint64_t forger_handle (const uint8_t *frame, size_t bytes);
/* Returns true if FRAME only answers another frame.  */
bool forger_answers (const uint8_t *frame, size_t bytes);
/* Writes a message to HANDLE that carries a right to another node's port.  Returns its size in
   bytes.  */
size_t forger_message (struct forger *, uint8_t frame[FORGER_BYTES_MAX], uint64_t handle);
/* Lies about a port that the node's engine knows.  A peer cannot recognise these lies.  */
enum lie {
  LIE_HOME,  /* the hostile node is the port's home node */
  LIE_MOVED, /* this message carries the port's receive right */
  LIE_TAKEN, /* the hostile node accepted the port's receive right */
  LIE_DEAD,  /* the port that was accepted is dead */
};
/* Writes a lie about a random port, or about the newest port of another node if NEWEST.  HANDLE
   is the peer's handle for a message; if it is 0, only LIE_TAKEN and LIE_DEAD are possible.
   Sets STREAM to the stream to send on.  Returns the size in bytes, or 0 if this lie is not
   possible.  */
size_t forger_lie (struct forger *, enum lie, bool newest, uint8_t frame[FORGER_BYTES_MAX],
                   uint64_t handle, uint64_t *stream);
/* Writes a message to PEER that carries a receive right back, to that right's own port.  Sets
   STREAM to the stream to send on.  Returns the size in bytes, or 0 if no port fits.  */
size_t forger_ring (struct forger *, unsigned peer, uint8_t frame[FORGER_BYTES_MAX],
                    uint64_t *stream);
/* Writes an invented frame and sets STREAM to the stream to send it on.  Returns its size in
   bytes.  */
size_t forger_invent (struct forger *, uint8_t frame[FORGER_BYTES_MAX], uint64_t *stream);

#endif
