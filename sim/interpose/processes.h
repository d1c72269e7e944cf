/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The processes that interpose tasks.  */
#ifndef SIM_INTERPOSE_PROCESSES_H
#define SIM_INTERPOSE_PROCESSES_H

#include "interpose/limits.h"
#include "sim/interpose/machine.h"

enum { PROCESSES_MAX = 3 };
/* If nothing happens for so long, nothing ever will, */
#define PROCESSES_REST_NS ((uint64_t)(YOUNG_TICKS + 2) * TICK_MS * 1000000)
/* unless an interposer lingers.  */
#define PROCESSES_LINGER_NS ((uint64_t)(ADOPTED_ASK_TICKS + 2) * TICK_MS * 1000000)

struct process;
struct processes
{
  struct machine *machine;
  struct process *all[PROCESSES_MAX];
  unsigned attached; /* tasks */
};

void processes_begin (struct processes *processes, struct machine *machine);
/* Frees all of their memory, after their threads have ended.  */
void processes_end (struct processes *processes);

/* Lets an interposer attach to TASK, or start to.  CHANCE decides which.  Returns false if all are
   busy.  */
bool processes_attach (struct processes *processes, struct machine_task *task, uint64_t chance);
/* Lets all interposers detach, and end when they are not needed any more.  Returns false if there
   are none.  */
bool processes_detach (struct processes *processes);

/* Ends the processes that are not needed.  Returns whether there were any.  */
bool processes_reap (struct processes *processes);
bool processes_are_busy (const struct processes *processes);
bool processes_all_left (const struct processes *processes);
/* Returns whether an interposer waits for PROCESSES_LINGER_NS before it asks the kernel again.  */
bool processes_linger (const struct processes *processes);

/* Returns whether an interposer has not yet received a message ID, whose send-once right leads
   through an interposer that does not interpose TASK.  */
bool processes_pass_for_outside (const struct processes *processes, const struct machine_task *task,
                                 int32_t id);

#endif
