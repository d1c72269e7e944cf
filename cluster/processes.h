/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Facts about processes, as ps shows them and as the spread servers send them.  */
#ifndef DROVE_PROCESSES_H
#define DROVE_PROCESSES_H

#include <mach.h>
#include <hurd/process.h>
#include <stdbool.h>
#include <stdint.h>

enum { PROCESS_NODE_BYTES = 64, PROCESS_PROGRAM_BYTES = 64, PROCESS_COMMAND_BYTES = 512 };

/* Part of the answer of node_processes, so no member may change.  Strings end with a zero byte.  */
struct process_facts
{
  int32_t pid, parent, group;
  uint32_t threads;
  uint64_t resident_kb, centiseconds;
  char node[PROCESS_NODE_BYTES];       /* where it runs; empty: on its home node */
  char program[PROCESS_PROGRAM_BYTES]; /* the name of the file */
  char command[PROCESS_COMMAND_BYTES]; /* the arguments */
};

/* Looks at the processes of the process server PROC for which WANTED returns true, or at all if
   WANTED is NULL.  The call waits at most PATIENCE_MS for processes on other nodes, and for those
   whose memory does not come.  Facts that are not known by then are missing.  On success *FACTS is
   memory from vm_allocate, which the caller frees.  Returns 0 or an error of the process
   server.  */
error_t processes_look (process_t proc, bool (*wanted) (pid_t), unsigned patience_ms,
                        struct process_facts **facts, unsigned *count);

#endif
