/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A cluster of placement engines with random jobs, network delays and faults.  The invariants are
   checked after every event:

   S0  No honest message is called a fault, and no deadline stays after its tick.
   S1  A slot has one user at a time.
   S2  Every job ends once, or is reported lost once.
   S3  No slot is free while a job waits, for longer than two round trips.
   S4  When all jobs have ended, all slots are free.
   S5  A node that has been slow for a moment grants no slot.  S3 does not hold for its slots.

   Without faults the average time from a job's arrival to its end is compared with that of an ideal
   scheduler (sim/place/ideal.h).  */
#ifndef SIM_PLACE_WORLD_H
#define SIM_PLACE_WORLD_H

#include <stdbool.h>
#include <stdint.h>

struct place_world
{
  uint64_t seed;
  uint32_t nodes;
  uint32_t slots;     /* of each node */
  uint32_t jobs;      /* in all */
  double load;        /* the processors' part that the jobs need: 0 to 1 */
  uint64_t length_us; /* of a job, on average */
  bool faults;        /* nodes die and return, or fall silent while they hold offers */
  bool slow;          /* nodes slow down and recover */
};

struct place_result
{
  char violated[8]; /* "" if all held */
  char what[160];
  uint64_t messages, lost;
  double average_us, ideal_us; /* from arrival to end; 0 with faults */
};

/* Runs the world.  True: all invariants held.  */
bool place_world_run (const struct place_world *world, struct place_result *result);

#endif
