/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lock_owners.h"

#include <stdlib.h>

#include "limits.h"

struct lock_owner *
lock_owner_of_port (mach_port_t port)
{
  struct lock_owner *owner = server.lock_owners.first;
  while (owner && owner->port != port)
    owner = owner->next;
  return owner;
}

const struct lock_owner *
lock_owner_find (const void *owner)
{
  for (const struct lock_owner *each = server.lock_owners.first; each; each = each->next)
    if (each == owner)
      return each;
  return NULL;
}

/* Frees the owner in *LINK, which has no locks.  */
static void
forget (struct lock_owner **link)
{
  struct lock_owner *owner = *link;
  *link = owner->next;
  server.lock_owners.count--;
  mach_port_deallocate (mach_task_self (), owner->port);
  free (owner);
}

void
lock_owner_free (struct lock_owner *owner)
{
  struct lock_owner **link = &server.lock_owners.first;
  while (*link != owner)
    link = &(*link)->next;
  forget (link);
}

static bool
holds_write_lock (const struct record_locks *locks, const void *owner)
{
  for (const struct record_lock *lock = locks ? locks->held : NULL; lock; lock = lock->next)
    if (lock->owner == owner && lock->kind == LOCK_WRITE)
      return true;
  return false;
}

static void
stop_writer (struct object *object, void *dead)
{
  const struct lock_owner *owner = dead;
  open_t open = (open_t)object;
  if (object->kind == OBJECT_OPEN && open->writer.owner == owner->serial
      && holds_write_lock (open_node (open)->locks, owner))
    open->writer.lost_lock = true;
}

void
lock_owner_stop_writers (struct lock_owner *owner, const struct record_locks *all_locks)
{
  const struct record_locks *written = all_locks;
  while (written && !holds_write_lock (written, owner))
    written = written->next;
  if (written)
    objects_for_each (stop_writer, owner);
}

/* Notes that the owner of LOCK has a lock.  An open file is its own owner, and used through
   itself.  */
static void
note_owner (struct record_lock *lock)
{
  if (lock->owner != lock->through)
    ((struct lock_owner *)lock->owner)->has_lock = true;
}

static void
forget_idle_owners (struct record_locks *all_locks)
{
  for (struct lock_owner *owner = server.lock_owners.first; owner; owner = owner->next)
    owner->has_lock = false;
  for (struct record_locks *locks = all_locks; locks; locks = locks->next)
    {
      for (struct record_lock *lock = locks->held; lock; lock = lock->next)
        note_owner (lock);
      for (struct lock_wait *wait = locks->waiting; wait; wait = wait->next)
        note_owner (&wait->wanted);
    }
  for (struct lock_owner **link = &server.lock_owners.first; *link;)
    if ((*link)->has_lock)
      link = &(*link)->next;
    else
      forget (link);
}

static bool
may_add_owner (const struct ids *ids)
{
  struct share share = { 0, server.lock_owners.count };
  for (const struct lock_owner *owner = server.lock_owners.first; owner; owner = owner->next)
    share.own += owner->user == ids_user (ids);
  return locks_leave_room (ids, share.own) && ids_may_add (ids, share, TMPFS_LOCK_OWNERS_MAX);
}

struct lock_owner *
lock_owner_make (mach_port_t port, pid_t pid, const struct ids *ids, struct record_locks *all_locks)
{
  mach_port_t previous = MACH_PORT_NULL;
  if (!may_add_owner (ids))
    forget_idle_owners (all_locks);
  struct lock_owner *owner = may_add_owner (ids) ? malloc (sizeof (*owner)) : NULL;
  if (!owner)
    return NULL;
  if (mach_port_request_notification (mach_task_self (), port, MACH_NOTIFY_DEAD_NAME, 1,
                                      server.notify_port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous))
    {
      free (owner);
      return NULL;
    }
  if (MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
  *owner = (struct lock_owner){ .next = server.lock_owners.first,
                                .port = port,
                                .pid = pid,
                                .user = ids_user (ids),
                                .payer = ids->payer,
                                .serial = ++server.lock_owners.last_serial };
  server.lock_owners.first = owner;
  server.lock_owners.count++;
  return owner;
}
