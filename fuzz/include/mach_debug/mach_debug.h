/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls that tell what the kernel knows about a port.  */
#ifndef FUZZ_MACH_DEBUG_H
#define FUZZ_MACH_DEBUG_H

#include <mach.h>
#include <mach_debug/vm_info.h>

kern_return_t mach_port_dnrequest_info (mach_port_t task, mach_port_t name, unsigned *room,
                                        unsigned *used);
kern_return_t mach_port_kernel_object (mach_port_t task, mach_port_t name, unsigned *type,
                                       vm_offset_t *address);

#endif
