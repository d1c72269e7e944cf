/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The box's mapping of a memory object.  Children touch it, because a fault may never end.  */
#ifndef RIGHTS_MAPPING_H
#define RIGHTS_MAPPING_H

#include "box.h"

#include <mach.h>
#include <stdbool.h>
#include <sys/types.h>

enum { MAPPING_CHILDREN_MAX = 64 };

struct mapping
{
  vm_address_t address; /* 0: nothing is mapped */
  pid_t children[MAPPING_CHILDREN_MAX];
  int children_count;
};

/* Maps BOX_MAPPED_PAGES of OBJECT.  The caller keeps the right.  */
kern_return_t mapping_begin (struct mapping *mapping, mach_port_t object);
/* Starts a child that touches page number PAGE.  False: there is no room for another child.  */
bool mapping_touch (struct mapping *mapping, int page, enum box_touch how);
/* Waits for a child that reads PAGE.  Returns the signal that ended it, 0 for none, or -1.  */
int mapping_probe (const struct mapping *mapping, int page);
kern_return_t mapping_wire (const struct mapping *mapping, int page);
kern_return_t mapping_copy (const struct mapping *mapping, int page);
/* Kills the children of mapping_touch.  mapping_end also unmaps the object.  */
void mapping_end_touches (struct mapping *mapping);
void mapping_end (struct mapping *mapping);

#endif
