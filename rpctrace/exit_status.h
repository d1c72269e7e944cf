/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a process's status from its report to the process server.  Only a parent can wait for a
   process, and the tracing process is no parent.  */
#ifndef RPCTRACE_EXIT_STATUS_H
#define RPCTRACE_EXIT_STATUS_H

#include <mach.h>

/* Returns the status that the request HEADER reports, as wait would tell it.  Returns -1 if HEADER
   is no proc_mark_exit, or names a signal that this C library may not know.  */
int exit_status_in (const mach_msg_header_t *header);

#endif
