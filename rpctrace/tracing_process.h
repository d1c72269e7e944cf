/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The process that traces.  The user started another one, and may kill that; it only waits.  When
   it is gone, every traced task gets its own rights back.  */
#ifndef RPCTRACE_TRACING_PROCESS_H
#define RPCTRACE_TRACING_PROCESS_H

#include "rpctrace/options.h"

#define REPORT_DONE 'D'   /* the tracing process says that it is not waited for any more */
#define REPORT_UNREAD 'U' /* the same, and standard error is a pipe without a reader */

/* Traces, and returns the exit status.

   PID is the process of -p, or the child that will execute the program when it reads a byte from GO
   (-1: there is none).  CONTROL brings the program's wait status, an int, when the program has
   ended.  Tracing ends when CONTROL does, or when the lines cannot be written.
   REPORT is told when all tasks have their rights back and all lines are written.  After that only
   answers that are still to come are passed on.  */
int trace_process (const struct options *options, int pid, int go, int control, int report);

#endif
