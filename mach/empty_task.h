/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prepares a task for its end.  */
#ifndef MACH_EMPTY_TASK_H
#define MACH_EMPTY_TASK_H

#include "mach/priority.h"

#include <mach.h>
#include <mach/mach_host.h>
#include <mach/vm_param.h>
#include <stdbool.h>
#include <stddef.h>

/* Suspends TASK for its end.  Each thread must run once more in order to end, and a nice one gets
   no turn on a busy machine.  False: TASK has ended.  */
static inline bool
suspend_for_end (mach_port_t task)
{
  task_priority (task, USUAL_PRIORITY, TRUE);
  return task_suspend (task) == KERN_SUCCESS;
}

/* Brings the threads of the suspended TASK out of the kernel.  The kernel ends threads in order,
   and spins for ever if a later one is suspended inside a call about an earlier one.  The second
   thread is usually the signal thread.  It goes first, because thread_abort can wait for its
   call.  */
static inline void
abort_threads (mach_port_t task)
{
  thread_array_t threads = NULL;
  mach_msg_type_number_t count = 0;

  if (task_threads (task, &threads, &count) != KERN_SUCCESS)
    return;
  for (mach_msg_type_number_t i = 0; i < count; i++)
    {
      thread_t thread = threads[count >= 2 && i < 2 ? 1 - i : i];

      thread_abort (thread);
      mach_port_deallocate (mach_task_self (), thread);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
}

/* Takes all memory of TASK away, and leaves an unusable page at address 0.  A thread of TASK can
   still receive a message on its way to its end.  In an empty address space, the kernel would put
   that message's array of rights at address 0, and panic.  */
static inline void
unmap_task (mach_port_t task)
{
  const vm_address_t second_page = VM_MIN_ADDRESS + vm_page_size;
  vm_address_t first_page = VM_MIN_ADDRESS;

  vm_map (task, &first_page, vm_page_size, 0, FALSE, MACH_PORT_NULL, 0, FALSE, VM_PROT_NONE,
          VM_PROT_NONE, VM_INHERIT_NONE);
  vm_deallocate (task, second_page, VM_MAX_ADDRESS - second_page);
}

/* Stops TASK, a task of this kernel, and takes its memory away.  Call this before task_terminate.
   The kernel cannot end a thread for which it reads a page of a silent pager, until that page is
   unmapped.  This call may itself wait without end.  The right stays the caller's.  */
static inline void
empty_task (mach_port_t task)
{
  if (!suspend_for_end (task))
    return;
  unmap_task (task);
  abort_threads (task);
}

#endif
