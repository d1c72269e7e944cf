/* SPDX-License-Identifier: GPL-2.0-or-later */
/* /proc/mounts is a plain file here. settrans writes it, and df reads it. The C library leaves out
   the mounts that have died or moved since (node/posix/proc_mounts.c).  */
#ifndef MOUNT_TABLE_H
#define MOUNT_TABLE_H

#include <stdbool.h>

/* Records that PROGRAM, with its arguments, serves a file system at NODE, a result of node_path.
   PROGRAM NULL removes the entry. STARTED: PROGRAM runs already. Does nothing if the caller may not
   change the table. Lifts the caller's RLIMIT_FSIZE.  */
void mount_table_set (const char *node, char **program, bool started);

#endif
