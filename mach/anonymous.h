/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells who is the pager of this task's memory.  Anonymous memory has no program as its pager.  */
#ifndef DR_MACH_ANONYMOUS_H
#define DR_MACH_ANONYMOUS_H

#include "mach/drop_port.h"
#include "mach/limits.h"
#include "mach/name_port.h"

/* An object that its pager has destroyed has no name, but still has an ADDRESS in the kernel.  */
static inline bool
anonymous_is_named (vm_offset_t address, mach_port_t name)
{
  return address == 0 || name != MACH_PORT_NULL;
}

/* Returns whether the kernel has made OBJECT and all objects that it shadows.  The right is used
   up.  Each object takes one of *LOOKS.  */
static inline bool
anonymous_chain (mach_port_t object, unsigned *looks)
{
  bool internal = true;

  while (internal && object != MACH_PORT_NULL && *looks > 0)
    {
      mach_port_t shadow = MACH_PORT_NULL;
      vm_object_info_t info;

      --*looks;
      internal = name_port_info (object, &info, &shadow) == KERN_SUCCESS
                 && info.voi_state & VOI_STATE_INTERNAL
                 && anonymous_is_named (info.voi_shadow, shadow);
      drop_port (object);
      object = shadow;
    }
  drop_port (object);
  return internal && object == MACH_PORT_NULL;
}

/* Returns whether all BYTES at ADDRESS are anonymous.  That cannot change later.  False also if the
   kernel does not tell, or if the memory has too many pieces.  */
static inline bool
anonymous_now (vm_address_t address, size_t bytes)
{
  unsigned looks = ANONYMOUS_LOOKS_MAX;
  vm_region_info_t region;
  mach_port_t object;

  for (vm_address_t at = address; at < address + bytes; at = region.vri_end)
    if (looks-- == 0 || mach_vm_region_info (mach_task_self (), at, &region, &object)
        || !anonymous_is_named (region.vri_object, object) || !anonymous_chain (object, &looks))
      return false;
  return true;
}

/* Returns whether a write to the region at *ADDRESS goes to an object of the kernel's own.  Moves
   *ADDRESS behind the region.  True also if the kernel does not tell.  */
static inline bool
anonymous_region_after_write (vm_address_t *address)
{
  vm_address_t at = *address;
  vm_region_info_t region;
  vm_object_info_t info;
  mach_port_t object;

  *address = (vm_address_t)-1;
  if (mach_vm_region_info (mach_task_self (), at, &region, &object))
    return true;
  *address = region.vri_end;
  bool has_no_top = region.vri_needs_copy || region.vri_object == 0;
  bool is_told = !has_no_top && object != MACH_PORT_NULL && !name_port_info (object, &info, NULL);

  drop_port (object);
  if (has_no_top || is_told)
    return has_no_top || info.voi_state & VOI_STATE_INTERNAL;
  /* The pager may have destroyed the object just now.  */
  if (mach_vm_region_info (mach_task_self (), at, &region, &object))
    return false;
  drop_port (object);
  return object != MACH_PORT_NULL;
}

/* Returns whether a write makes each page of the BYTES at ADDRESS anonymous.  That holds for nearly
   all memory that comes in a message.  But a pager that has chosen MEMORY_OBJECT_COPY_CALL is also
   the pager of the copy.  It can take back a page that was written.  */
static inline bool
anonymous_after_write (vm_address_t address, size_t bytes)
{
  for (vm_address_t at = address; at < address + bytes;)
    if (!anonymous_region_after_write (&at))
      return false;
  return true;
}

#endif
