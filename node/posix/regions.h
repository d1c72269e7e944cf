/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The regions of this task's address space.  */
#ifndef POSIX_REGIONS_H
#define POSIX_REGIONS_H

#include "files.h"

struct region
{
  vm_address_t start, end;
  vm_prot_t prot, max_prot;
  vm_inherit_t inheritance;
};

/* Finds the region that contains ADDRESS, or else the next one.  False: there is none.  */
static inline bool
region_from (vm_address_t address, struct region *region)
{
  mach_port_t object = MACH_PORT_NULL;
  vm_offset_t offset;
  boolean_t shared;
  vm_size_t size;

  if (vm_region (mach_task_self (), &address, &size, &region->prot, &region->max_prot,
                 &region->inheritance, &shared, &object, &offset))
    return false;
  drop_port (object);
  region->start = address;
  region->end = address + size;
  return true;
}

/* Describes the mapped memory from START to END as one region.  False if its protection varies.  */
static inline bool
join_regions (vm_address_t start, vm_address_t end, struct region *all)
{
  if (!region_from (start, all))
    return false;
  for (struct region next = *all; next.end < end;)
    if (!region_from (next.end, &next) || next.prot != all->prot)
      return false;
  all->start = start;
  all->end = end;
  return true;
}

/* Notes a call that may add a region, or split one at both ends of a range.  */
void regions_note_change (void);
/* Returns whether the kernel has the memory to copy all regions.  */
bool regions_allow_fork (void);

#endif
