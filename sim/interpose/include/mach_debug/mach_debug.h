/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef SIM_INTERPOSE_MACH_DEBUG_H
#define SIM_INTERPOSE_MACH_DEBUG_H

#include <mach.h>

kern_return_t mach_port_kernel_object (mach_port_t task, mach_port_t name, unsigned *type,
                                       vm_offset_t *address);
kern_return_t mach_port_dnrequest_info (mach_port_t task, mach_port_t name, unsigned *room,
                                        unsigned *used);

#endif
