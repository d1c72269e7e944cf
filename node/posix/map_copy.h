/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes private mappings of files that keep their pages.

   The kernel's copy of a file has the size of the file's first mapping.  If a longer mapping uses
   that copy directly, the kernel can free pages that are still mapped.  So each mapping gets a
   shadow object at once, which has the right size.  See patches/gnumach-copy-size.patch.  */
#ifndef POSIX_MAP_COPY_H
#define POSIX_MAP_COPY_H

#include "posix.h"
#include <mach/gnumach.h>

/* Maps a copy of SIZE bytes of OBJECT into this task.  The parameters and errors are those of
   vm_map.  The right stays the caller's.  */
static inline kern_return_t
map_copy (vm_address_t *at, size_t size, bool anywhere, mach_port_t object, vm_offset_t offset,
          vm_prot_t prot)
{
  enum { KEY_IS_OBJECT = 0x1, FOR_WRITING = 0x10 }; /* GSYNC_SHARED, GSYNC_MUTATE */
  const vm_address_t never_mapped = -sizeof (int);
  kern_return_t error = syscall_vm_map (mach_task_self (), at, size, 0, anywhere, object, offset,
                                        TRUE, VM_PROT_DEFAULT, VM_PROT_ALL, VM_INHERIT_COPY);

  if (error)
    return error;
  /* This call makes the shadow as a write would, but touches no page.  It must then fail at its
     second address: the kernel damages its lists of waiters if it finds no thread to move.  */
  gsync_requeue (mach_task_self (), *at, never_mapped, FALSE, FOR_WRITING | KEY_IS_OBJECT);
  if (prot != VM_PROT_DEFAULT)
    vm_protect (mach_task_self (), *at, size, FALSE, prot);
  return KERN_SUCCESS;
}

#endif
