/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prepares a task for its end.  */
#ifndef MACH_EMPTY_TASK_H
#define MACH_EMPTY_TASK_H

#include <mach.h>
#include <mach/vm_param.h>

/* Stops TASK, a task of this kernel, and takes its memory away.  Call this before task_terminate.
   The kernel cannot end a thread for which it reads a page of a silent pager, until that page is
   unmapped.  This call may itself wait without end.  The right stays the caller's.  */
static inline void
empty_task (mach_port_t task)
{
  if (task_suspend (task) == KERN_SUCCESS)
    vm_deallocate (task, VM_MIN_ADDRESS, VM_MAX_ADDRESS - VM_MIN_ADDRESS);
}

#endif
