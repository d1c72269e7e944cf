/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the ports of the kernel that look like a task's.

   A port's kind (kernel_object.h) does not always tell who receives from it.  The kernel takes the
   kind from its ports before it ends their object, task or thread, and may wait in between.  A
   local pager can make that wait endless by memory_object_destroy.  A device's memory object has
   the same kinds as a task's.  */
#ifndef DR_MACH_KERNEL_RECEIVES_H
#define DR_MACH_KERNEL_RECEIVES_H

#include <mach.h>
#include <stdbool.h>

/* Returns whether the kernel receives from the send right NAME, or has no memory to tell.  A result
   of false holds as long as the port lives.  Never waits.  A task that receives from the port gets
   a request that it need not answer, so ask only before a message that would harm the kernel.  */
bool kernel_receives (mach_port_t name);

#endif
