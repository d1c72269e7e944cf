/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The answer to io_select, for servers that know HURD_SELECT_EDGE.

   An edge is an event that EPOLLET reports: an object has become ready, or has got more input.  A
   server counts the edges of each object, and keeps nothing for its clients.  It counts only when a
   client asks.  So traffic alone cannot make the stamp wrap around.  */
#ifndef POSIX_EDGES_H
#define POSIX_EDGES_H

#include <stdbool.h>
#include <hurd_abi.h>

enum {
  EDGES_ENDS = HURD_SELECT_HANGUP | HURD_SELECT_ERROR,
  EDGES_ALL = HURD_SELECT_READ | HURD_SELECT_WRITE | HURD_SELECT_INPUT_ENDED | EDGES_ENDS
};

/* All zero at first.  */
struct edges
{
  int counted; /* HURD_SELECT_* that were true, and have had no edge since */
  unsigned reads, writes, ends;
};

/* Gives TYPES another edge, as soon as they are true.  */
static inline void
edges_renew (struct edges *edges, int types)
{
  edges->counted &= ~types;
}

/* Returns the answer to the types of a REQUEST, or 0 if it has to wait.  READY has the types that
   are true now.  */
static inline int
edges_answer (struct edges *edges, int request, int ready)
{
  int wanted = (request & (HURD_SELECT_READ | HURD_SELECT_WRITE))
               | (request & HURD_SELECT_ENDS ? EDGES_ENDS : 0)
               | (request & HURD_SELECT_INPUT_END ? HURD_SELECT_INPUT_ENDED : 0);
  int near = request & HURD_SELECT_NEAR;

  ready &= wanted;
  if (!(request & HURD_SELECT_EDGE))
    return ready | near;
  int fresh = ready & ~edges->counted;
  edges->counted = (edges->counted & ~wanted) | ready;
  edges->reads += (fresh & HURD_SELECT_READ) != 0;
  edges->writes += (fresh & HURD_SELECT_WRITE) != 0;
  edges->ends += (fresh & (EDGES_ENDS | HURD_SELECT_INPUT_ENDED)) != 0;

  unsigned sum = edges->ends + (wanted & HURD_SELECT_READ ? edges->reads : 0)
                 + (wanted & HURD_SELECT_WRITE ? edges->writes : 0);
  int stamp = (int)(sum % (HURD_SELECT_STAMP / HURD_SELECT_STAMP_ONE) + 1) * HURD_SELECT_STAMP_ONE;
  bool is_news = !wanted || (ready && stamp != (request & HURD_SELECT_STAMP));
  return is_news ? ready | stamp | near : near;
}

#endif
