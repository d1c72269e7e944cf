/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command line that ps shows for a remote task.  The process server reads it from the
   stand-in's memory, so ps does not wait for the other node.  */
#ifndef CLUSTER_HURD_ARGUMENTS_H
#define CLUSTER_HURD_ARGUMENTS_H

#include "stand_ins.h"

/* Copies the arguments of the remote task into the local one, and appends "(on NODE)".  VECTOR is
   the address of argv in the remote task.  Arguments that do not fit into a page, or cannot be
   read, are left out.  */
void arguments_show (const struct stand_in *stand_in, const char *node, vm_address_t vector);

#endif
