/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells how much of the memory and of the kernel a task uses.  The right to TASK stays the
   caller's.  */
#ifndef INIT_USAGE_H
#define INIT_USAGE_H

#include <stdbool.h>
#include <stdint.h>
#include <mach.h>

#define USAGE_COUNTLESS SIZE_MAX

/* Returns the size of the pages that TASK can use without a fault.  The kernel unmaps all pages in
   its search for free ones, also those that it must keep.  This size is then 0 for every task.  */
vm_size_t usage_resident_bytes (mach_port_t task);

/* Returns how much new memory TASK has touched in its life.  */
vm_size_t usage_touched_bytes (mach_port_t task);

/* Returns how many page faults TASK has had in its life.  */
int64_t usage_faults (mach_port_t task);

/* Returns a quick estimate of TASK's memory, which also holds after such a search.  It is too high
   for a task that has lived long.  */
vm_size_t usage_possible_bytes (mach_port_t task);

/* Returns the size of all anonymous pages that TASK keeps in use.  That includes pages which others
   have touched, and unmapped pages of an object that is still partly mapped.  A shared page counts
   for each task.  The call is slow, and waits while TASK's map is locked.  */
vm_size_t usage_kept_bytes (mach_port_t task);

/* Returns how many threads TASK has; 1 if the kernel does not tell.  */
unsigned usage_threads (mach_port_t task);

/* Returns whether a thread of TASK waits as for a free page, so that nothing can interrupt it.  */
bool usage_may_wait_for_page (mach_port_t task);

/* Returns how many messages wait for TASK.  Stores in *PORTS how many port rights it has, or
   USAGE_COUNTLESS if the kernel cannot list them.  */
vm_size_t usage_messages (mach_port_t task, vm_size_t *ports);

/* Returns about how much of the kernel's memory TASK uses, if it is much.  USAGE_COUNTLESS: it has
   too many ports, messages, threads or mappings to tell.  Waits while its map is locked.  */
vm_size_t usage_kernel_bytes (mach_port_t task);

/* Returns for how many microseconds the kernel has worked for the threads of TASK.  */
int64_t usage_kernel_us (mach_port_t task);

#endif
