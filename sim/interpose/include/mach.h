/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls of Mach that the interposer uses.  sim/interpose/calls.c answers it.  */
#ifndef SIM_INTERPOSE_MACH_H
#define SIM_INTERPOSE_MACH_H

#include "fuzz/include/mach.h"

mach_port_t mach_thread_self (void);

kern_return_t mach_port_allocate_name (mach_port_t task, mach_port_right_t right, mach_port_t name);
kern_return_t mach_port_set_mscount (mach_port_t task, mach_port_t name, mach_port_mscount_t count);
kern_return_t mach_port_set_seqno (mach_port_t task, mach_port_t name, mach_port_seqno_t seqno);

kern_return_t task_resume (mach_port_t task);
kern_return_t task_suspend (mach_port_t task);
kern_return_t task_threads (mach_port_t task, thread_array_t *threads,
                            mach_msg_type_number_t *count);
kern_return_t thread_abort (mach_port_t thread);
kern_return_t thread_info (mach_port_t thread, int flavor, thread_info_t info,
                           mach_msg_type_number_t *count);
kern_return_t thread_set_special_port (mach_port_t thread, int which, mach_port_t port);
kern_return_t thread_suspend (mach_port_t thread);
kern_return_t vm_region (mach_port_t task, vm_address_t *address, vm_size_t *bytes,
                         vm_prot_t *current, vm_prot_t *most, vm_inherit_t *inheritance,
                         boolean_t *shared, mach_port_t *object, vm_offset_t *offset);

#endif
