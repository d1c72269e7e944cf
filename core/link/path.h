/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out how large a session's datagrams may be: path MTU discovery for datagram transports (RFC
   8899).  A datagram without contents tries each larger size; its loss is no sign of congestion. If
   datagrams above the base size get lost again and again, the route has changed, and the size goes
   back to the base.  If one of them arrives after all, the old size holds again.  */
#ifndef DR_LINK_PATH_H
#define DR_LINK_PATH_H

#include <stdbool.h>
#include <stdint.h>

#include "core/link/limits.h"

struct path
{
  uint32_t base, most; /* the base size surely passes; the largest size that is tried */
  uint32_t bytes;      /* what datagrams may have now */
  uint32_t given_up;   /* the size before the last return to the base; 0: none */
  uint32_t trying;     /* a datagram of this size is under way; 0: none */
  unsigned tries;      /* of the next size that got lost */
  unsigned lost;       /* datagrams larger than the base, in a row */
  uint64_t at;         /* when the next size may be tried */
  bool announced;      /* datagrams above the base size are announced */
};

/* Starts with datagrams of BASE bytes.  If MOST is not above BASE, no size is tried.  */
void path_init (struct path *p, uint32_t base, uint32_t most);

/* Lets datagrams have MOST bytes at once, without a search.  They are announced: see
   link_peer_raise.  If they do not pass, the size goes back to the base and stays there.  */
void path_raise (struct path *p, uint32_t most);

/* Returns the size to try now, which counts as sent; 0: none.  */
uint32_t path_try (struct path *p, uint64_t now);

/* Record that a datagram that tried a size has arrived, with BYTES, or is lost.  */
void path_passed (struct path *p, uint64_t now, uint32_t bytes);
void path_failed (struct path *p, uint64_t now);

/* Counts the other datagrams above the base size that arrived or got lost.  */
void path_used (struct path *p, uint64_t now, unsigned arrived, unsigned lost);

/* Returns when to call path_try; UINT64_MAX: not before another event.  */
uint64_t path_deadline (const struct path *p);

#endif
