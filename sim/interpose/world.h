/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One program runs on two machines.  On the second one interposers come and go.  No task may see a
   difference, and an interposer that has left must leave nothing behind.

   One difference cannot be prevented (doc/limits.md, "Ports that move").  A task sends by a
   send-once right that leads through an interposer, and that interposer does not interpose the
   task.  Or the kernel sends a port-destroyed notification by such a right, during the task's send.
   The task's next call then *overtakes* the message.  If the step with such a call shows a
   difference, the world runs again, and the task waits before that call.  Then all must hold.  */
#ifndef SIM_INTERPOSE_WORLD_H
#define SIM_INTERPOSE_WORLD_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "sim/interpose/machine.h"

enum { TASKS_MAX = 4, STEPS_MAX = 4096, TEXT_BYTES = 2048 };

struct world_options
{
  uint64_t seed;
  unsigned steps;
  const bool *skip; /* the steps to leave out, or NULL */
  FILE *trace;      /* or NULL */
  bool strict;      /* no world runs again */
};

struct world_result
{
  unsigned steps, attached; /* ATTACHED counts tasks */
  unsigned repeated;        /* steps that made the world run again */
  char violated[16];
  char what[TEXT_BYTES];
};

/* Returns whether everything held.  Ends the process if the interposer does.  */
bool world_run (const struct world_options *options, struct world_result *result);

/* --- the program (program.c) ------------------------------------------------------------------ */

/* Each task has these names from the beginning, and keeps them.  */
enum { NAME_SELF = 1, NAME_THREAD, NAME_REPLY, NAMES_KEPT };

enum verb { NOTHING, RECEIVE, SEND, CALL, LOOK_AT_SELF, END_TASK };

/* One task does this in a step.  */
struct operation
{
  enum verb verb;
  unsigned task;
  mk_name name;                  /* RECEIVE: from this one */
  struct mk_message message;     /* SEND: this */
  mk_name port;                  /* CALL: the kernel port that it goes to */
  int32_t id;                    /* enum machine_request */
  struct machine_call call;      /* its data */
  struct mk_message_right right; /* its right */
};

/* Chooses something that task T can do.  */
void program_choose (struct machine_task *const tasks[], unsigned t, uint64_t *random,
                     struct operation *operation);

void program_describe (const struct operation *operation, char *text);

#endif
