/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends a task, also when the machine has no free page.  */
#include <mach/thread_info.h>
#include "init.h"
#include "mach/empty_task.h"

static vm_size_t
terminate (mach_port_t task)
{
  empty_task (task);
  task_terminate (task);
  return 0;
}

static bool
is_suspended (mach_port_t task)
{
  struct task_basic_info info;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;

  return task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &count) == KERN_SUCCESS
         && info.suspend_count > 0;
}

/* Returns whether some threads of TASK have not stopped, and none of these has a kernel stack.  A
   program's own page fault waits for a free page without one.  A thread with a stack may be copying
   a message, and the kernel panics if that memory goes away.  */
static bool
only_waits_for_pages (mach_port_t task)
{
  thread_array_t threads = NULL;
  mach_msg_type_number_t count = 0;
  unsigned unstopped = 0, without_stack = 0;

  if (task_threads (task, &threads, &count) != KERN_SUCCESS)
    return false;
  for (mach_msg_type_number_t i = 0; i < count; i++)
    {
      struct thread_basic_info info;
      mach_msg_type_number_t size = THREAD_BASIC_INFO_COUNT;

      if (thread_info (threads[i], THREAD_BASIC_INFO, (thread_info_t)&info, &size) == KERN_SUCCESS
          && (info.run_state == TH_STATE_UNINTERRUPTIBLE || info.run_state == TH_STATE_RUNNING))
        {
          unstopped++;
          without_stack += (info.flags & TH_FLAGS_SWAPPED) != 0;
        }
    }
  release_ports (threads, count);
  return unstopped > 0 && without_stack == unstopped;
}

static vm_size_t
take_memory (mach_port_t task)
{
  if (is_suspended (task) && only_waits_for_pages (task))
    unmap_task (task);
  return 0;
}

/* task_suspend holds all threads at once, but does not return while one of them waits for a free
   page.  That page may have to come from TASK itself.  So a second errand takes TASK's memory.  */
void
end_task (mach_port_t task)
{
  errand_run_briefly (terminate, task);
  if (errand_waits_for (task))
    errand_run_briefly (take_memory, task);
}
