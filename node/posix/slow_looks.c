/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "slow_looks.h"
#include <sys/param.h>

enum { LOOK_MS_MIN = 1000, LOOK_PER_THREAD_MS = 2 };

static _Atomic int threads;

void
slow_looks_begin (void)
{
  threads++;
}

void
slow_looks_end (void)
{
  threads--;
}

unsigned
slow_looks_ms (void)
{
  const int crowd_ms = threads * LOOK_PER_THREAD_MS;

  return MAX (crowd_ms, LOOK_MS_MIN);
}

void
slow_looks_after_fork (void)
{
  threads = 0;
}
