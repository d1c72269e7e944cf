/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resource limits, processor time, priority, clocks, interval timers and signals on their way
   through exec.  They travel in exec's array of integers, behind the Hurd's own numbers.  */
#ifndef POSIX_CARRIED_H
#define POSIX_CARRIED_H

#include <sys/time.h>
#include <hurd/hurd_types.h>

#include "files.h"
#include "resources.h"
#include "usage.h"

struct carried
{
  struct rlimit limits[RLIM_NLIMITS];
  struct usage_carried usage;
  struct carried_clocks clocks;
  struct itimerval timers[ITIMER_PROF + 1]; /* what is left of each */
  /* Signals, which the Hurd's numbers cannot name beyond 32.  */
  unsigned long blocked, ignored, pending;
  uint64_t stamp, continue_stamp; /* see struct signal_state */
  struct fd_bits names_only;      /* the descriptors with O_PATH */
  int spread_repeats, pid;        /* 0: not known */
  int nice;                       /* a task on another node does not inherit its priority */
  unsigned signal_count;          /* so many siginfo_t of pending signals follow */
};

/* The length of exec's array of integers.  */
enum { CARRIED_INT_MAX = INIT_INT_MAX + sizeof (struct carried) / sizeof (int) };

/* Writes limits, times and timers for the next program to INTS, which has room for CARRIED_INT_MAX
   numbers.  The program's nice value is higher than this one's by NICER.  */
void carried_put (int *ints, int nicer);
/* Adds the siginfo of pending signals to INTS, which carried_put has filled.  INTS has *COUNT
   numbers, and those behind struct carried stay the last ones.  Returns a longer array that the
   caller frees with vm_deallocate, and changes *COUNT.  Returns INTS if no signal is pending, or if
   there is no memory: then only the signals' numbers travel.  */
int *carried_add_signals (int *ints, unsigned *count);
/* Reads all this at the start of a program.  INTS has COUNT numbers.  Missing ones leave the
   defaults.  */
void carried_take (const int *ints, unsigned count);

#endif
