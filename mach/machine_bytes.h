/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The size of the machine's memory.  */
#ifndef DR_MACH_MACHINE_BYTES_H
#define DR_MACH_MACHINE_BYTES_H

#include <mach.h>
#include <mach/mach_host.h>

/* Returns all memory of the machine in bytes, or 0 if the kernel does not tell.  The sum of the
   pages in vm_statistics is less, and shrinks when the kernel takes pages for itself.  */
static inline vm_size_t
machine_bytes (void)
{
  struct host_basic_info info = {};
  mach_msg_type_number_t count = HOST_BASIC_INFO_COUNT;
  mach_port_t host = mach_host_self ();

  host_info (host, HOST_BASIC_INFO, (host_info_t)&info, &count);
  mach_port_deallocate (mach_task_self (), host);
  return info.memory_size;
}

#endif
