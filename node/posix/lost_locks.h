/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a process that has lost a write lock away from the files that the lock may guard.

   A lock on another machine's file ends with the session, and its descriptor is dead.  But paths
   work again in the next session.  SQLite would then overwrite the journal of the lock's next
   holder.  */
#ifndef POSIX_LOST_LOCKS_H
#define POSIX_LOST_LOCKS_H

#include <mach.h>

/* Checks whether the process may change files through DIRECTORY, which stays the caller's.  It
   takes a port and no path, because a session can end during a lookup.  Returns 0, or the Hurd's
   EIO if a dead descriptor had a write lock in DIRECTORY's file system.  DIRECTORY is asked only
   after the loss of a lock; an error of that request is returned, too.  */
int lost_locks_check (mach_port_t directory);

#endif
