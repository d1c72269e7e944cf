/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds and ends the tasks of a peer's program.  */
#ifndef NETMSG_PROGRAM_TASKS_H
#define NETMSG_PROGRAM_TASKS_H

#include <mach.h>
#include <stdbool.h>

/* Tells whether the receive right PORT has senders.  Each task that has registered it is one.  */
bool program_tasks_exist (mach_port_t port);

/* Takes the registered port away from TASK.  The right to TASK stays the caller's.  False: TASK has
   ended.  */
bool program_tasks_remove (mach_port_t task);

/* Ends all tasks that have registered PORT.  The right stays the caller's.  */
void program_tasks_end (mach_port_t port);

#endif
