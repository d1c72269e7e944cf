/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Advisory locks on ranges of a file, and the requests that wait for them.  It calls nothing of
   Mach's, so that it can be tested on the host.  */
#ifndef TMPFS_LOCKS_H
#define TMPFS_LOCKS_H

#include <stdbool.h>
#include <stdint.h>

enum lock_kind { LOCK_NONE, LOCK_READ, LOCK_WRITE };

#define LOCK_TO_THE_END ((uint64_t)INT64_MAX + 1) /* one past the highest offset */

struct record_lock
{
  struct record_lock *next;
  const void *owner; /* identifies the owner; only compared */
  enum lock_kind kind;
  uint64_t start, end; /* in bytes; END is not included */
  const void *through; /* what the owner used last, see locks_note_use; only compared */
  uint32_t user;       /* of the first use */
};

struct lock_wait
{
  struct lock_wait *next;
  struct record_lock wanted;
  void *reply;       /* belongs to the server */
  unsigned releases; /* it had a conflict when the file had so many */
  int error;         /* see locks_next_granted */
};

struct record_locks
{
  struct record_locks *next, **link; /* links all files with locks; kept by the server */
  struct record_locks **slot;        /* points to this struct; kept by the server */
  struct node *node;                 /* the locked file; kept by the server */
  struct record_lock *held;          /* the locks of one owner do not overlap */
  unsigned held_count;
  unsigned releases;         /* how often a lock has ended, at least in part */
  struct lock_wait *waiting; /* the oldest request comes first */
};

/* Returns the lock with the lowest start that prevents OWNER from getting this one, or NULL.  */
const struct record_lock *locks_conflict (const struct record_locks *locks, const void *owner,
                                          enum lock_kind kind, uint64_t start, uint64_t end);
/* Gives OWNER the lock on the bytes from START to END; LOCK_NONE removes the owner's lock there.
   The range may not be empty, and there must be no conflict.  Returns 0, or ENOMEM if nothing has
   changed: there is no memory, or there would be too many locks.  */
int locks_set (struct record_locks *locks, const void *owner, enum lock_kind kind, uint64_t start,
               uint64_t end);
/* Tells whether locks_set may add a lock.  An unlock does if it cuts one into two.  */
bool locks_would_grow (const struct record_locks *locks, const void *owner, enum lock_kind kind,
                       uint64_t start, uint64_t end);
/* Removes all locks of OWNER.  This needs no memory.  */
void locks_end (struct record_locks *locks, const void *owner);
/* Adds a request that waits.  Returns 0 or ENOMEM.  */
int locks_wait (struct record_locks *locks, const void *owner, enum lock_kind kind, uint64_t start,
                uint64_t end, void *reply);
/* Returns the next waiting request whose conflict is gone, or NULL.  It leaves the list, and the
   caller frees it.  It gets its lock, unless its `error` is ENOMEM: there was no room.  After a
   lock was removed, call this until it returns NULL.  */
struct lock_wait *locks_next_granted (struct record_locks *locks);
/* Removes the next waiting request of SOURCE from the list and returns it, or NULL.  SOURCE is the
   request's owner or its open file.  The caller frees the request.  */
struct lock_wait *locks_next_of (struct record_locks *locks, const void *source);
/* The same for the next waiting request for which TEST returns true.  */
struct lock_wait *locks_next_that (struct record_locks *locks,
                                   bool (*test) (const struct lock_wait *wait));
/* Notes that OWNER has locked the file through the open file THROUGH.  All its locks here get this
   value.  New locks count against USER.  */
void locks_note_use (struct record_locks *locks, const void *owner, const void *through,
                     uint32_t user);
/* Notes that the new wait came through the open file THROUGH, and counts against USER.  The owner's
   locks and older waits keep their own open files, because they must outlast THROUGH.  */
void locks_note_wait (struct record_locks *locks, const void *through, uint32_t user);
/* Returns an owner that has set its last lock through THROUGH, or NULL.  */
const void *locks_owner_through (const struct record_locks *locks, const void *through);
/* Tells whether OWNER would wait for itself if it waited for this lock: it waits for another owner,
   who waits for a lock in ALL, and so on.  A search that takes too many steps returns false.  */
bool locks_would_deadlock (const struct record_locks *all, const struct record_locks *locks,
                           const void *owner, enum lock_kind kind, uint64_t start, uint64_t end);
bool locks_are_unused (const struct record_locks *locks);

#endif
