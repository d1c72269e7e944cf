/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes memory calls by trap. The trap accepts only the kernel's own task ports. For a proxy port,
   as a tracer or another node gives, it returns MACH_SEND_INTERRUPTED. Then the same call goes as a
   message.  */
#include "vm_traps.h"

kern_return_t
syscall_vm_map (mach_port_t task, vm_offset_t *address, vm_size_t size, vm_offset_t mask,
                boolean_t anywhere, mach_port_t object, vm_offset_t offset, boolean_t copy,
                vm_prot_t protection, vm_prot_t max_protection, vm_inherit_t inheritance)
{
  kern_return_t result = trap_vm_map (task, address, size, mask, anywhere, object, offset, copy,
                                      protection, max_protection, inheritance);

  return result != MACH_SEND_INTERRUPTED
             ? result
             : vm_map (task, address, size, mask, anywhere, object, offset, copy, protection,
                       max_protection, inheritance);
}

kern_return_t
syscall_vm_allocate (mach_port_t task, vm_offset_t *address, vm_size_t size, boolean_t anywhere)
{
  kern_return_t result = trap_vm_allocate (task, address, size, anywhere);

  return result != MACH_SEND_INTERRUPTED ? result : vm_allocate (task, address, size, anywhere);
}

kern_return_t
syscall_vm_deallocate (mach_port_t task, vm_offset_t address, vm_size_t size)
{
  kern_return_t result = trap_vm_deallocate (task, address, size);

  return result != MACH_SEND_INTERRUPTED ? result : vm_deallocate (task, address, size);
}
