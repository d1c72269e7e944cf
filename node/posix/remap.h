/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maps pages of a file again, for mremap and madvise.  Addresses and sizes are in bytes, and are
   multiples of a page.  The right in SOURCE stays the caller's.  */
#ifndef POSIX_REMAP_H
#define POSIX_REMAP_H

#include "shared.h"

/* Makes the mapping of SOURCE's file at AT longer.  Returns its new address, or -errno: ENOMEM if
   there is no room, EFAULT if its pages differ in protection, or an error of the file's server.  */
long remap_grow (unsigned long at, size_t old_size, size_t new_size, bool may_move,
                 const struct range_source *source);
/* Drops the changes to SIZE bytes at AT, a private copy of SOURCE's file with the protection PROT.
   Returns 0, -ENOMEM, or -EIO if the file's server is lost.  */
long remap_refresh (unsigned long at, size_t size, vm_prot_t prot,
                    const struct range_source *source);

#endif
