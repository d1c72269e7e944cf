/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The functions of the lwIP port that the rest of the server uses.  */
#ifndef INET_PORT_H
#define INET_PORT_H

#include <stddef.h>
#include <stdint.h>
#include <lwip/stats.h>
#include "node/heap/heap.h"

enum {
  port_memory_limit_bytes = 32 << 20,
  port_heap_limit_bytes = 48 << 20, /* with the holes between the blocks */
  port_unused_bytes_max = 1 << 20,  /* of freed blocks that are kept besides, in each of 7 sizes */
  /* A larger heap gets all freed blocks back, because each could keep a whole slab for ever.  */
  port_keeping_heap_bytes = port_heap_limit_bytes / 4,
  port_out_of_order_buffers_max = 2048, /* of all TCP connections; each holds one frame */
};

size_t port_memory_used (void); /* bytes handed out, rounded up to size classes */
/* Returns whether more than PARTS / WHOLE of the bytes are in use, of the heap, or of lwIP's TCP
   segments.  A peer that asks for small segments uses up the segments first.  */
static inline int
port_memory_exceeds (size_t parts, size_t whole)
{
  return port_memory_used () > port_memory_limit_bytes / whole * parts
         || heap.used > port_heap_limit_bytes / whole * parts
         || lwip_stats.memp[MEMP_TCP_SEG]->used > MEMP_NUM_TCP_SEG / whole * parts;
}
/* Then a socket may keep only little that nobody reads, so that all others still work.  */
static inline int
port_memory_is_scarce (void)
{
  return port_memory_exceeds (1, 2);
}
/* Then the rest is for root's sockets.  */
static inline int
port_memory_is_reserved (void)
{
  return port_memory_exceeds (3, 4);
}
/* Then no stream may send more.  The rest is for the packets that empty the queues.  */
static inline int
port_memory_is_exhausted (void)
{
  return port_memory_exceeds (31, 32);
}
uint64_t port_milliseconds (void); /* monotonic */

/* lwIP's timer calls this in place of tcp_split_unsent_seg (part.mk).  That function leaves a FIN
   on both pieces, so the peer would lose the end of the stream.  */
struct tcp_pcb;
int8_t port_split_segment (struct tcp_pcb *tcp, uint16_t bytes);

#endif
