/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "locks.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "limits.h"

static unsigned held_on_all_files;

static void
count_held (struct record_locks *locks, int more)
{
  locks->held_count += (unsigned)more;
  held_on_all_files += (unsigned)more;
}

static bool
overlap (const struct record_lock *lock, uint64_t start, uint64_t end)
{
  return lock->start < end && start < lock->end;
}

static bool
bars (const struct record_lock *lock, const struct record_lock *wanted)
{
  return wanted->kind != LOCK_NONE && lock->owner != wanted->owner
         && overlap (lock, wanted->start, wanted->end)
         && (wanted->kind == LOCK_WRITE || lock->kind == LOCK_WRITE);
}

const struct record_lock *
locks_conflict (const struct record_locks *locks, const void *owner, enum lock_kind kind,
                uint64_t start, uint64_t end)
{
  const struct record_lock wanted = { NULL, owner, kind, start, end, NULL }, *first = NULL;
  for (const struct record_lock *lock = locks->held; lock; lock = lock->next)
    if (bars (lock, &wanted) && (!first || lock->start < first->start))
      first = lock;
  return first;
}

struct search
{
  const struct record_locks *all;
  const void *origin;
  unsigned steps, depth; /* how many more may be taken */
};

static bool
take_step (struct search *search)
{
  search->steps -= search->steps > 0;
  return search->steps > 0;
}

/* Tells whether an owner that waits for WANTED waits, directly or through others, for the
   origin.  */
static bool
waits_for (struct search *search, const struct record_locks *locks,
           const struct record_lock *wanted)
{
  bool found = false;
  if (!search->depth)
    return false;
  search->depth--;
  for (const struct record_lock *lock = locks->held; lock && !found && take_step (search);
       lock = lock->next)
    {
      if (!bars (lock, wanted))
        continue;
      found = lock->owner == search->origin;
      for (const struct record_locks *each = search->all; each && !found && take_step (search);
           each = each->next)
        for (const struct lock_wait *wait = each->waiting; wait && !found && take_step (search);
             wait = wait->next)
          found = wait->wanted.owner == lock->owner && waits_for (search, each, &wait->wanted);
    }
  search->depth++;
  return found;
}

bool
locks_would_deadlock (const struct record_locks *all, const struct record_locks *locks,
                      const void *owner, enum lock_kind kind, uint64_t start, uint64_t end)
{
  const struct record_lock wanted = { NULL, owner, kind, start, end, NULL };
  struct search search = { all, owner, TMPFS_LOCK_CYCLE_STEPS_MAX, TMPFS_LOCK_CYCLE_OWNERS_MAX };
  return waits_for (&search, locks, &wanted);
}

/* Removes [START, END) from OWNER's locks.  SPARE is used if a lock is cut into two.  */
static void
clear (struct record_locks *locks, const void *owner, uint64_t start, uint64_t end,
       struct record_lock **spare)
{
  for (struct record_lock **link = &locks->held; *link;)
    {
      struct record_lock *lock = *link;
      if (lock->owner != owner || !overlap (lock, start, end))
        {
          link = &lock->next;
          continue;
        }
      locks->releases++;
      if (lock->start >= start && lock->end <= end)
        {
          *link = lock->next;
          free (lock);
          count_held (locks, -1);
        }
      else if (lock->start < start && lock->end > end)
        {
          struct record_lock *tail = *spare;
          *spare = NULL;
          *tail = *lock;
          tail->start = end;
          lock->end = start;
          lock->next = tail;
          count_held (locks, 1);
          return; /* the owner's other locks do not overlap this one */
        }
      else
        {
          if (lock->start < start)
            lock->end = start;
          else
            lock->start = end;
          link = &lock->next;
        }
    }
}

/* Removes OWNER's other locks of this KIND that touch [*START, *END), and makes the range longer by
   them.  So a process that locks a file byte by byte has one lock.  */
static void
join (struct record_locks *locks, const void *owner, enum lock_kind kind, uint64_t *start,
      uint64_t *end)
{
  for (struct record_lock **link = &locks->held, *lock; (lock = *link);)
    {
      if (lock->owner != owner || lock->kind != kind
          || (lock->end != *start && lock->start != *end))
        {
          link = &lock->next;
          continue;
        }
      *start = lock->start < *start ? lock->start : *start;
      *end = lock->end > *end ? lock->end : *end;
      *link = lock->next;
      free (lock);
      count_held (locks, -1);
    }
}

bool
locks_would_grow (const struct record_locks *locks, const void *owner, enum lock_kind kind,
                  uint64_t start, uint64_t end)
{
  const struct record_lock *lock = kind == LOCK_NONE ? locks->held : NULL;
  while (lock && (lock->owner != owner || lock->start >= start || lock->end <= end))
    lock = lock->next;
  return lock || kind != LOCK_NONE;
}

int
locks_set (struct record_locks *locks, const void *owner, enum lock_kind kind, uint64_t start,
           uint64_t end)
{
  assert (start < end); /* nothing would remove an empty lock */
  if ((locks->held_count >= TMPFS_LOCKS_HELD_MAX || held_on_all_files >= TMPFS_LOCKS_ALL_MAX)
      && locks_would_grow (locks, owner, kind, start, end))
    return ENOMEM;
  struct record_lock *spare = malloc (sizeof (*spare));
  struct record_lock *added = kind == LOCK_NONE ? NULL : malloc (sizeof (*added));
  if (!spare || (kind != LOCK_NONE && !added))
    {
      free (spare);
      free (added);
      return ENOMEM;
    }
  clear (locks, owner, start, end, &spare);
  free (spare);
  if (added)
    {
      join (locks, owner, kind, &start, &end);
      *added = (struct record_lock){ locks->held, owner, kind, start, end, NULL };
      locks->held = added;
      count_held (locks, 1);
    }
  return 0;
}

void
locks_end (struct record_locks *locks, const void *owner)
{
  struct record_lock *none = NULL; /* no lock is cut into two */
  clear (locks, owner, 0, LOCK_TO_THE_END, &none);
}

int
locks_wait (struct record_locks *locks, const void *owner, enum lock_kind kind, uint64_t start,
            uint64_t end, void *reply)
{
  struct lock_wait *wait = malloc (sizeof (*wait)), **link = &locks->waiting;
  if (!wait)
    return ENOMEM;
  *wait = (struct lock_wait){ .wanted = { NULL, owner, kind, start, end, NULL },
                              .reply = reply,
                              .releases = locks->releases - 1 };
  while (*link)
    link = &(*link)->next;
  *link = wait;
  return 0;
}

struct lock_wait *
locks_next_granted (struct record_locks *locks)
{
  for (struct lock_wait **link = &locks->waiting; *link; link = &(*link)->next)
    {
      const struct record_lock *wanted = &(*link)->wanted;
      if ((*link)->releases == locks->releases)
        continue;
      if (locks_conflict (locks, wanted->owner, wanted->kind, wanted->start, wanted->end))
        {
          (*link)->releases = locks->releases;
          continue;
        }
      struct lock_wait *ended = *link;
      *link = ended->next;
      ended->error = locks_set (locks, wanted->owner, wanted->kind, wanted->start, wanted->end);
      if (!ended->error)
        locks_note_use (locks, wanted->owner, wanted->through, wanted->user);
      return ended;
    }
  return NULL;
}

struct lock_wait *
locks_next_of (struct record_locks *locks, const void *source)
{
  for (struct lock_wait **link = &locks->waiting; *link; link = &(*link)->next)
    if ((*link)->wanted.owner == source || (*link)->wanted.through == source)
      {
        struct lock_wait *found = *link;
        *link = found->next;
        return found;
      }
  return NULL;
}

struct lock_wait *
locks_next_that (struct record_locks *locks, bool (*test) (const struct lock_wait *wait))
{
  for (struct lock_wait **link = &locks->waiting; *link; link = &(*link)->next)
    if (test (*link))
      {
        struct lock_wait *found = *link;
        *link = found->next;
        return found;
      }
  return NULL;
}

void
locks_note_use (struct record_locks *locks, const void *owner, const void *through, uint32_t user)
{
  for (struct record_lock *lock = locks->held; lock; lock = lock->next)
    if (lock->owner == owner)
      {
        if (!lock->through)
          lock->user = user;
        lock->through = through;
      }
}

void
locks_note_wait (struct record_locks *locks, const void *through, uint32_t user)
{
  for (struct lock_wait *wait = locks->waiting; wait; wait = wait->next)
    if (!wait->wanted.through)
      {
        wait->wanted.user = user;
        wait->wanted.through = through;
      }
}

const void *
locks_owner_through (const struct record_locks *locks, const void *through)
{
  for (const struct record_lock *lock = locks->held; lock; lock = lock->next)
    if (lock->through == through)
      return lock->owner;
  return NULL;
}

bool
locks_are_unused (const struct record_locks *locks)
{
  return !locks->held && !locks->waiting;
}
