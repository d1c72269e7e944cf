/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One short life of a world. Tasks act at random, in any order of events. Then all rights are
   dropped, and all tables must be empty.  */
#ifndef RUN_H
#define RUN_H

#include "model.h"

struct run
{
  bool (*makes_end_awaited) (int32_t id); /* see rights.h */
  uint64_t (*answer_bytes) (const struct wire_message *request);
  int operations;
  bool faults;                 /* sessions end and begin */
  bool unreachable;            /* nodes 0 and 2 reach each other only through node 1 */
  bool hostile;                /* the frames of one node are changed on the way */
  unsigned fail_every;         /* on average, one allocation in so many fails; 0: none */
  long fail_at;                /* the one allocation that fails; 0: none */
  uint32_t exports_max;        /* 0 for the default */
  uint64_t waiting_bytes_max;  /* 0 for the default */
  uint64_t reserved_bytes_max; /* 0 for the default */
};

struct world *run_new (uint64_t seed, const struct run *run);
/* Returns the right of a task of NODE to the root of node OF, and stores the task in *TASK.  */
struct port *run_way (struct world *w, int node, int of, int *task);
/* Lets TASK of node FROM send its right to P to the root task of node TO, with disposition HOW.
   Returns the port that arrives.  */
struct port *run_pass (struct world *w, int from, int task, int to, struct port *p, uint8_t how);
/* Returns what went wrong, or NULL.  */
const char *run_life (struct world *w, const struct run *run);
/* Frees the world. Returns the same as run_life.  */
const char *run_end (struct world *w);
/* Drops all rights, and frees the world. Fails the test if something went wrong.  */
void run_finish (struct world *w);
/* Runs the seeds from FROM to TO - 1. Fails the test with the number of the first seed that
   fails.  */
void run_seeds (const struct run *run, uint64_t from, uint64_t to);

#endif
