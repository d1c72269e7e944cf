/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by line.c and line_timer.c.  */
#ifndef LIBPAGER_LINE_H
#define LIBPAGER_LINE_H

#include "libpager/internal.h"

enum {
  /* Data in the lines of one bucket.  Above the first limit only a line that is longer than those
     of true kernels is cut.  */
  BYTES_MAX = 64 << 20,
  BYTES_MOST = 256 << 20,
  LINE_BYTES_MAX = 4 << 20,
};

static inline uint64_t
limit_us (void)
{
  return (uint64_t)libpager_answer_ms * 1000;
}

/* The caller holds the lock of REQUESTS.  */
static inline void
not_slow (struct pager_requests *requests, struct line *line)
{
  requests->slow -= line->slow;
  line->slow = false;
}

#endif
