/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory calls of traps.S.  They do what the calls without `trap_' do, but return
   MACH_SEND_INTERRUPTED if TASK is not a task of this kernel.  */
#ifndef MACH_VM_TRAPS_H
#define MACH_VM_TRAPS_H

#include <mach.h>

kern_return_t trap_vm_map (mach_port_t task, vm_offset_t *address, vm_size_t size, vm_offset_t mask,
                           boolean_t anywhere, mach_port_t object, vm_offset_t offset,
                           boolean_t copy, vm_prot_t protection, vm_prot_t max_protection,
                           vm_inherit_t inheritance);
kern_return_t trap_vm_allocate (mach_port_t task, vm_offset_t *address, vm_size_t size,
                                boolean_t anywhere);
kern_return_t trap_vm_deallocate (mach_port_t task, vm_offset_t address, vm_size_t size);

#endif
