/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds and ends the tasks of a peer's program.  */
#ifndef NETMSG_PROGRAM_TASKS_H
#define NETMSG_PROGRAM_TASKS_H

#include <mach.h>

/* Ends all tasks that have registered PORT.  The right stays the caller's.  */
void program_tasks_end (mach_port_t port);

#endif
