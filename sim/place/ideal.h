/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An ideal scheduler, for comparison.  It has one queue for the whole cluster and no delays, and it
   knows which nodes are slow.  It does not know how long a job will take.  */
#ifndef SIM_PLACE_IDEAL_H
#define SIM_PLACE_IDEAL_H

#include "sim/place/speeds.h"

struct ideal_job
{
  uint64_t arrives_us, length_us;
};

/* Returns the average time from arrival to end, in microseconds.  JOBS are sorted by time.  The
   scheduler uses slow nodes only if USE_SLOW.  */
double ideal_average (const struct ideal_job *jobs, uint32_t jobs_count,
                      const struct speeds *speeds, uint32_t nodes, uint32_t slots, bool use_slow);

#endif
