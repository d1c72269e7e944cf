/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resource limits, processor time, priority, interval timers and signals on their way through exec.
   They travel in exec's array of integers, behind the numbers that the Hurd defines.  */
#ifndef POSIX_CARRIED_H
#define POSIX_CARRIED_H

#include <sys/time.h>
#include <hurd/hurd_types.h>

#include "resources.h"
#include "usage.h"

struct carried
{
  struct rlimit limits[RLIM_NLIMITS];
  struct usage_carried usage;
  struct itimerval timers[ITIMER_PROF + 1]; /* what is left of each */
  /* Signals, which the Hurd's numbers cannot name beyond 32.  */
  unsigned long blocked, ignored, pending;
  int spread_repeats, pid; /* 0: not known */
  int nice, unused;        /* a task on another node does not inherit its priority */
};

/* The length of exec's array of integers.  */
enum { CARRIED_INT_MAX = INIT_INT_MAX + sizeof (struct carried) / sizeof (int) };

/* Writes limits, times and timers for the next program to INTS, which has room for CARRIED_INT_MAX
   numbers.  The program's nice value is higher than this one's by NICER.  */
void carried_put (int *ints, int nicer);
/* Reads them at the start of a program.  INTS has COUNT numbers.  Missing ones leave the
   defaults.  */
void carried_take (const int *ints, unsigned count);

#endif
