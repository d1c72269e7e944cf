/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maps memory objects that may die.  vm_map takes a dead name for no object, and maps zeroes.  */
#ifndef DR_MACH_MAPPING_H
#define DR_MACH_MAPPING_H

#include "mach/dead_port.h"

/* Checks the new mapping of OBJECT at ADDRESS in TASK.  Returns false and unmaps BYTES if OBJECT is
   dead.  OBJECT is null for anonymous memory.  The rights stay the caller's.  */
static inline bool
mapping_confirm (mach_port_t task, vm_address_t address, vm_size_t bytes, mach_port_t object)
{
  if (object == MACH_PORT_NULL || !port_is_dead (object))
    return true;
  vm_deallocate (task, address, bytes);
  return false;
}

/* Maps BYTES at OFFSET of OBJECT into this task, with ACCESS, and stores the *ADDRESS.  Children do
   not inherit the mapping.  Returns what vm_map returns, or KERN_INVALID_RIGHT if OBJECT is
   dead.  */
static inline kern_return_t
mapping_make (mach_port_t object, vm_offset_t offset, vm_size_t bytes, vm_prot_t access,
              vm_address_t *address)
{
  *address = 0;
  kern_return_t error = vm_map (mach_task_self (), address, bytes, 0, TRUE, object, offset, FALSE,
                                access, access, VM_INHERIT_NONE);
  if (error == KERN_SUCCESS && !mapping_confirm (mach_task_self (), *address, bytes, object))
    return KERN_INVALID_RIGHT;
  return error;
}

#endif
