/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives the exec server's blocks from the fuzzer's memory, which finds leaks and can fail.  */
#include "node/proc/allocate.h"

kern_return_t
allocate_apart (vm_address_t *address, vm_size_t bytes)
{
  return vm_allocate (mach_task_self (), address, bytes, TRUE);
}
