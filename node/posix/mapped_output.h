/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A job on another node can write its result through a shared mapping, as linkers do.

   The kernel returns the changed pages when the file's last mapping ends, and does not wait for
   them.  If the job's exit status overtook them and the node failed, make would keep a broken file.
   So the job waits until the pager has the pages.  file_sync would also take the pages that other
   programs still use.  */
#ifndef POSIX_MAPPED_OUTPUT_H
#define POSIX_MAPPED_OUTPUT_H

#include <mach.h>

/* Returns a send right to the memory object of the lowest output between START and *END, or null.
   Lowers *END to the end of that output.  Give the right to mapped_output_await after that memory
   is unmapped.  */
mach_port_t mapped_output_object (unsigned long start, unsigned long *end);

/* Waits until OBJECT's pager has the pages that the kernel has sent so far, and drops the right.
   OBJECT may be null.  */
void mapped_output_await (mach_port_t object);

/* Unmaps all output, and waits for it.  The caller is the only thread, and is about to exit.  */
void mapped_output_end (void);

#endif
