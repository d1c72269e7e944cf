/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stops tasks, ends their waits, and looks at their threads.  These functions need no lock.  */
#ifndef INTERPOSE_STOP_TASK_H
#define INTERPOSE_STOP_TASK_H

#include <mach.h>
#include <stdbool.h>

/* Returns whether FITS is true for a thread of TASK.  False if TASK has ended.  The right stays the
   caller's.  */
bool task_has_thread (mach_port_t task, bool (*fits) (const thread_basic_info_data_t *info));

/* Suspends TASK.  task_suspend waits until each thread can stop, and a thread that waits in the
   kernel for a silent pager never can.  Returns false after STOP_S seconds; TASK then runs as
   before.  */
bool stop_task (mach_port_t task);

/* Makes the threads of TASK, which is stopped, return from the kernel.  When TASK is resumed, each
   repeats its call, with the rights that its names stand for then.  Returns false if a thread stays
   in the kernel for STOP_S seconds.  The caller must not hold the lock (abort_thread.h).  */
bool stop_waits (mach_port_t task);

#endif
