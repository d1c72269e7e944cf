/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A job on another node can write its result through a shared mapping, as linkers do.

   The kernel returns the changed pages when the file's last mapping ends, and does not wait for
   them.  If the job's exit status overtook them and the node failed, make would keep a broken file.
   So the job waits until the pager has the pages.  file_sync would also take the pages that other
   programs still use.  */
#ifndef POSIX_MAPPED_OUTPUT_H
#define POSIX_MAPPED_OUTPUT_H

#include <mach.h>

/* Unmaps the memory from START to UNTIL, which are multiples of the page size.  While *WAITS is
   true, it waits for each output in there.  A silent server clears *WAITS, or else it would cost
   its time limit for each of its mappings.  Returns the error of vm_deallocate.  */
kern_return_t mapped_output_unmap (unsigned long start, unsigned long until, bool *waits);

/* Unmaps all output and waits for it, until a server is silent.  The caller is the only thread,
   and is about to exit.  */
void mapped_output_end (void);

#endif
