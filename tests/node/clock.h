/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The clock by which tests on a node measure durations.  */
#ifndef NODE_TESTS_CLOCK_H
#define NODE_TESTS_CLOCK_H

#include <time.h>

static inline long
now_ms (void)
{
  struct timespec now;
  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

#endif
