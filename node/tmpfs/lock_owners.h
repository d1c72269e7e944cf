/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The processes that own record locks.  The server knows each by a port; see fs_locks.c.  ALL_LOCKS
   is the list of the locks of all files.  */
#ifndef TMPFS_LOCK_OWNERS_H
#define TMPFS_LOCK_OWNERS_H

#include "locks.h"
#include "objects.h"

struct lock_owner
{
  struct lock_owner *next;
  mach_port_t port; /* a send right */
  pid_t pid;        /* as the request says */
  uint32_t user, payer;
  uint64_t serial; /* never 0, and never used again */
  bool has_lock;   /* or waits for one, as forget_idle_owners has found */
};

/* Makes an owner for IDS, and may free owners without locks.  Takes the right PORT over on success.
   NULL: there is no room.  */
struct lock_owner *lock_owner_make (mach_port_t port, pid_t pid, const struct ids *ids,
                                    struct record_locks *all_locks);
/* Frees OWNER, which has no locks, and its right.  */
void lock_owner_free (struct lock_owner *owner);
/* Returns the owner that PORT identifies, or NULL.  */
struct lock_owner *lock_owner_of_port (mach_port_t port);
/* Returns OWNER, the owner of some lock, if it is a process.  NULL: it is an open file.  */
const struct lock_owner *lock_owner_find (const void *owner);
/* Makes OWNER's later changes fail with EIO, in the files where it has a write lock.  */
void lock_owner_stop_writers (struct lock_owner *owner, const struct record_locks *all_locks);

#endif
