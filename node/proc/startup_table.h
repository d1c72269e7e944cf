/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The arguments of new tasks that have not asked for them yet, by boot port.  Several threads may
   use this at the same time.  */
#ifndef DROVE_STARTUP_TABLE_H
#define DROVE_STARTUP_TABLE_H

#include "new_task.h"

#define STARTUP_TABLE_MAX 512 /* entries */

/* Counts BYTES that a program sends to another one.  FALSE: too many are counted.  A task may never
   ask for its arguments, and they are this task's memory until then.  So entries that have waited
   for some seconds are freed to make room.  NOW is in seconds, on the monotonic clock.  */
boolean_t startup_claim (size_t bytes, int64_t now);
/* Ends the claim of STARTUP.  */
void startup_unclaim (struct startup *startup);

/* Moves *STARTUP into the table and clears it.  A full table frees its oldest entry.  FALSE if
   there is no memory; then nothing has moved.  */
boolean_t startup_table_add (mach_port_t boot_port, struct startup *startup);
/* Moves the entry of BOOT_PORT to *STARTUP.  FALSE if there is none.  */
boolean_t startup_table_take (mach_port_t boot_port, struct startup *startup);

#endif
