/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Memory for the contents and arguments of programs.

   The kernel joins neighbours from vm_allocate into one object, and frees no page of it before the
   last one is unmapped.  One kept program could so hold all pages of a burst of requests.  */
#ifndef DROVE_ALLOCATE_H
#define DROVE_ALLOCATE_H

#include <mach.h>

/* Stores in *ADDRESS new zeroed pages of this task for BYTES, which must not be 0.  The caller
   frees them by vm_deallocate.  KERN_NO_SPACE if there is no room.  */
kern_return_t allocate_apart (vm_address_t *address, vm_size_t bytes);

#endif
