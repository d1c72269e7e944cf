/* SPDX-License-Identifier: GPL-2.0-or-later */
/* file_lock and file_record_lock.  The two kinds do not affect each other.  A request that waits is
   kept with its reply right, so it needs no thread.

   A lock of file_lock belongs to the open file description.  So does one of file_record_lock,
   unless the request contains a rendezvous port.  Then the lock belongs to the task that has that
   port's receive right: the process server, which keeps one for each process and file server.  The
   lock ends when the process unlocks it through any port of the file, or when the process ends.  */
#include <stdckdint.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>
#include <hurd_abi.h>

#include "fs_S.h"
#include "interrupt_S.h"
#include "filemap.h"
#include "limits.h"
#include "lock_owners.h"
#include "locks.h"
#include "mach/dead_port.h"
#include "objects.h"

/* Everything that the reply to a waiting request needs.  */
struct parked
{
  mach_port_t reply;
  mach_msg_type_name_t reply_type;
  mach_msg_id_t id;
  mach_port_t port; /* the port that received the request */
  bool has_record;
  flock_t record;
};

struct lock_reply
{
  mach_msg_header_t header;
  mach_msg_type_t result_type;
  int result;
  int result_pad;
  mach_msg_type_t record_type;
  flock_t record;
};

static size_t locks_waiting;
static struct record_locks *all_locks; /* of all files */

static void
answer (struct parked *parked, error_t result)
{
  bool record = parked->has_record && !result;
  struct lock_reply message
      = { .header
          = { .msgh_bits = MACH_MSGH_BITS (parked->reply_type, 0),
              .msgh_size = record ? sizeof (message) : offsetof (struct lock_reply, record_type),
              .msgh_id = parked->id },
          .result_type = { .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                           .msgt_size = 32,
                           .msgt_number = 1,
                           .msgt_inline = TRUE },
          .result = result,
          .record_type = { .msgt_name = MACH_MSG_TYPE_INTEGER_64,
                           .msgt_size = 64,
                           .msgt_number = sizeof (flock_t) / 8,
                           .msgt_inline = TRUE },
          .record = parked->record };
  message.header.msgh_remote_port = parked->reply;
  if (mach_msg (&message.header, MACH_SEND_MSG | MACH_SEND_TIMEOUT, message.header.msgh_size, 0,
                MACH_PORT_NULL, 0, MACH_PORT_NULL))
    mach_msg_destroy (&message.header);
  free (parked);
}

static void
finish (struct lock_wait *wait, error_t result)
{
  answer (wait->reply, result);
  free (wait);
  locks_waiting--;
}

/* Returns the locks in *SLOT, a member of NODE, and makes them if there are none.  */
static struct record_locks *
locks_make (struct node *node, struct record_locks **slot)
{
  struct record_locks *locks = *slot;
  if (locks)
    return locks;
  locks = calloc (1, sizeof (*locks));
  if (!locks)
    return NULL;
  locks->next = all_locks;
  locks->link = &all_locks;
  if (locks->next)
    locks->next->link = &locks->next;
  all_locks = locks;
  locks->slot = slot;
  locks->node = node;
  return *slot = locks;
}

/* Tells whether the client of a waiting request has died.  */
static bool
is_forsaken (const struct lock_wait *wait)
{
  const struct parked *parked = wait->reply;
  return port_is_dead (parked->reply);
}

static void
end_forsaken_waits (struct record_locks *locks)
{
  struct lock_wait *wait;
  while ((wait = locks_next_that (locks, is_forsaken)))
    finish (wait, HURD_EINTR);
}

static void
after_change (struct record_locks *locks)
{
  struct lock_wait *wait;
  /* A lock that belongs to an open file would outlive a client that cannot use it.  */
  end_forsaken_waits (locks);
  filemap_follow_locks (locks->node); /* the next holder need not inherit the losses */
  while ((wait = locks_next_granted (locks)))
    finish (wait, wait->error ? HURD_ENOLCK : 0);
  filemap_follow_locks (locks->node);
  if (!locks_are_unused (locks))
    return;
  *locks->link = locks->next;
  if (locks->next)
    locks->next->link = locks->link;
  *locks->slot = NULL;
  free (locks);
}

/* OWNER is a process or an open file.  The waits of processes through an open file end with it.
   Thousands of owners can end at once, and after_change costs a call of the kernel for each wait.
   So an owner that had nothing here changes nothing.  */
static void
end_owner (struct record_locks *locks, const void *owner)
{
  struct lock_wait *wait;
  if (!locks)
    return;
  unsigned releases = locks->releases;
  while ((wait = locks_next_of (locks, owner)))
    finish (wait, HURD_EBADF);
  locks_end (locks, owner);
  if (locks->releases != releases || locks_are_unused (locks))
    after_change (locks);
}

void
record_locks_close (struct description *description)
{
  struct node *node = description->node;
  const void *owner;
  end_owner (node->locks, description);
  end_owner (node->flocks, description);
  /* Nobody has this open file any more, so the processes that locked through it have closed it, or
     their machine is lost.  A process loses its locks when it closes the file.  Its waits through
     other open files go on.  */
  while (node->locks && (owner = locks_owner_through (node->locks, description)))
    {
      locks_end (node->locks, owner);
      after_change (node->locks);
    }
}

/* ---- the end of a process */

void
lock_owner_died (mach_port_t port)
{
  struct lock_owner *owner = lock_owner_of_port (port);
  if (!owner)
    return;
  lock_owner_stop_writers (owner, all_locks);
  for (struct record_locks *locks = all_locks, *next; locks; locks = next)
    {
      next = locks->next;
      end_owner (locks, owner);
    }
  lock_owner_free (owner);
}

/* Tells whether OWNER has ended, and drops its locks if so.  The kernel's notification may come
   later.  */
static bool
has_ended (const void *owner)
{
  const struct lock_owner *process = lock_owner_find (owner);
  mach_port_type_t type;
  if (!process
      || (!mach_port_type (mach_task_self (), process->port, &type)
          && !(type & MACH_PORT_TYPE_DEAD_NAME)))
    return false;
  lock_owner_died (process->port);
  return true;
}

/* ---- setting and removing locks */

/* Tells whether IDS may hold one more of LOCKS, and, if WAITS, wait for it.  */
static bool
may_add_lock (const struct record_locks *locks, const struct ids *ids, bool waits)
{
  struct share here = { 0, locks->held_count }, anywhere = {}, waiting = { 0, locks_waiting };
  uint32_t user = ids_user (ids);
  if (ids_are_unlimited (ids))
    return true; /* locks_set and park keep the limits */
  for (const struct record_locks *each = all_locks; each; each = each->next)
    {
      anywhere.all += each->held_count;
      for (const struct record_lock *lock = each->held; lock; lock = lock->next)
        {
          anywhere.own += lock->user == user;
          here.own += lock->user == user && each == locks;
        }
      for (const struct lock_wait *wait = each->waiting; wait; wait = wait->next)
        waiting.own += wait->wanted.user == user;
    }
  return locks_leave_room (ids, anywhere.own + waiting.own)
         && ids_may_add (ids, here, TMPFS_LOCKS_HELD_MAX)
         && ids_may_add (ids, anywhere, TMPFS_LOCKS_ALL_MAX)
         && (!waits || ids_may_add (ids, waiting, TMPFS_LOCKS_WAITING_MAX));
}

static error_t
park (struct record_locks *locks, const void *owner, enum lock_kind kind, uint64_t start,
      uint64_t end, const struct parked *what)
{
  if (locks_waiting >= TMPFS_LOCKS_WAITING_MAX)
    return HURD_EUSERS; /* the client asks again */
  struct parked *parked = malloc (sizeof (*parked));
  if (!parked)
    return HURD_ENOLCK;
  *parked = *what;
  if (locks_wait (locks, owner, kind, start, end, parked))
    {
      free (parked);
      return HURD_ENOLCK;
    }
  locks_waiting++;
  return MIG_NO_REPLY;
}

/* Like locks_would_deadlock, but only living threads count.  An exec ends the waiting threads of a
   process, and keeps its locks.  */
static bool
would_deadlock (const struct record_locks *locks, const void *owner, enum lock_kind kind,
                uint64_t start, uint64_t end)
{
  if (!locks_would_deadlock (all_locks, locks, owner, kind, start, end))
    return false;
  for (struct record_locks *each = all_locks; each; each = each->next)
    end_forsaken_waits (each);
  return locks_would_deadlock (all_locks, locks, owner, kind, start, end);
}

/* Sets or removes a lock of OWNER through OPEN.  SLOT is a member of its node.  WHAT is NULL
   if the caller does not want to wait.  */
static error_t
change (struct record_locks **slot, open_t open, const void *owner, enum lock_kind kind,
        uint64_t start, uint64_t end, const struct parked *what)
{
  const struct record_lock *barrier;
  error_t error;
  while (*slot && (barrier = locks_conflict (*slot, owner, kind, start, end))
         && has_ended (barrier->owner))
    ;
  if (!*slot && kind == LOCK_NONE)
    return 0;
  struct record_locks *locks = locks_make (open_node (open), slot);
  if (!locks)
    return HURD_ENOLCK;
  if (!locks_conflict (locks, owner, kind, start, end))
    error = (locks_would_grow (locks, owner, kind, start, end)
             && !may_add_lock (locks, open->ids, false))
                    || locks_set (locks, owner, kind, start, end)
                ? HURD_ENOLCK
                : 0;
  else if (!what)
    error = HURD_EAGAIN;
  else if (lock_owner_find (owner) && would_deadlock (locks, owner, kind, start, end))
    error = HURD_EDEADLK;
  else if (!may_add_lock (locks, open->ids, true))
    error = HURD_ENOLCK;
  else
    error = park (locks, owner, kind, start, end, what);
  /* An unlock by close() does not say through which open file the other threads lock.  */
  if (kind != LOCK_NONE && !error)
    locks_note_use (locks, owner, open->description, ids_user (open->ids));
  else if (error == MIG_NO_REPLY)
    locks_note_wait (locks, open->description, ids_user (open->ids));
  after_change (locks);
  return error;
}

/* close() does not wait for this server, so the next request can overtake the end of an open file.
   A request that would fail for such a file's lock first waits for the no-senders message.  */
static error_t
await_closing (open_t open, const struct record_locks *locks, enum lock_kind kind, uint64_t start,
               uint64_t end)
{
  const struct record_lock *lock
      = locks ? locks_conflict (locks, open->description, kind, start, end) : NULL;
  if (lock && lock->owner == lock->through && server_wait_begin () == 0)
    {
      usleep (TMPFS_CLOSING_US);
      server_wait_end ();
      if (server_may_go_on (0))
        return HURD_EINTR;
    }
  return open->object.port == MACH_PORT_NULL ? HURD_EBADF : 0;
}

kern_return_t
S_file_lock (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, int flags)
{
  struct parked parked = { .reply = reply,
                           .reply_type = reply_type,
                           .id = 20107,
                           .port = open ? open->object.port : MACH_PORT_NULL };
  enum lock_kind kind;
  if (!open)
    return HURD_EOPNOTSUPP;
  switch (flags & (HURD_LOCK_SH | HURD_LOCK_EX | HURD_LOCK_UN))
    {
    case HURD_LOCK_UN:
      kind = LOCK_NONE;
      break;
    case HURD_LOCK_EX:
      kind = LOCK_WRITE;
      break;
    case HURD_LOCK_SH:
      kind = LOCK_READ;
      break;
    default:
      return HURD_EINVAL;
    }
  /* Anybody may open a file without permissions, to ask about it.  */
  if (!(open->description->flags & (HURD_O_READ | HURD_O_WRITE)))
    return HURD_EBADF;
  const struct description *owner = open->description;
  struct record_locks **slot = &open_node (open)->flocks;
  bool waits = !(flags & HURD_LOCK_NB);
  if (!waits && await_closing (open, *slot, kind, 0, LOCK_TO_THE_END))
    return HURD_EBADF;
  /* Two owners of a shared lock may both want it alone.  So an owner that waits gives up its old
     lock.  */
  if (waits && kind == LOCK_WRITE && *slot
      && locks_conflict (*slot, owner, kind, 0, LOCK_TO_THE_END))
    change (slot, open, owner, LOCK_NONE, 0, LOCK_TO_THE_END, NULL);
  return change (slot, open, owner, kind, 0, LOCK_TO_THE_END, waits ? &parked : NULL);
}

static int
lock_status (const struct record_lock *lock)
{
  return !lock ? HURD_LOCK_UN : lock->kind == LOCK_WRITE ? HURD_LOCK_EX : HURD_LOCK_SH;
}

kern_return_t
S_file_lock_stat (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, int *mine,
                  int *others)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  *mine = *others = HURD_LOCK_UN;
  if (!open_node (open)->flocks)
    return 0;
  for (const struct record_lock *lock = open_node (open)->flocks->held; lock; lock = lock->next)
    *(lock->owner == open->description ? mine : others) = lock_status (lock);
  return 0;
}

/* Converts RECORD to a range of at least one byte.  HURD_EOVERFLOW if its first or last byte lies
   beyond the highest offset, as POSIX says.  */
static error_t
range (open_t open, const flock_t *record, uint64_t *start, uint64_t *end)
{
  int64_t base = record->l_whence == 0   ? 0
                 : record->l_whence == 1 ? open->description->offset
                 : record->l_whence == 2 ? (int64_t)filemap_size (open_node (open))
                                         : -1;
  int64_t from, length = record->l_len;
  if (base < 0)
    return HURD_EINVAL;
  if (ckd_add (&from, base, record->l_start))
    return HURD_EOVERFLOW;
  if (from < 0 || (length < 0 && from + length < 0))
    return HURD_EINVAL;
  *start = length < 0 ? from + length : from;
  *end = length < 0 ? (uint64_t)from : length > 0 ? *start + length : LOCK_TO_THE_END;
  return *end > LOCK_TO_THE_END ? HURD_EOVERFLOW : 0;
}

static void
report_conflict (open_t open, const void *owner, enum lock_kind kind, uint64_t start, uint64_t end,
                 flock_t *record)
{
  const struct record_lock *lock = NULL;
  do
    lock = open_node (open)->locks
               ? locks_conflict (open_node (open)->locks, owner, kind, start, end)
               : NULL;
  while (lock && has_ended (lock->owner));
  if (!lock)
    {
      record->l_type = HURD_F_UNLCK;
      return;
    }
  record->l_type = lock->kind == LOCK_WRITE ? HURD_F_WRLCK : HURD_F_RDLCK;
  record->l_whence = 0;
  record->l_start = lock->start;
  record->l_len = lock->end == LOCK_TO_THE_END ? 0 : lock->end - lock->start;
  record->l_pid = lock_owner_find (lock->owner) ? lock_owner_find (lock->owner)->pid : -1;
}

kern_return_t
S_file_record_lock (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, int command,
                    flock_t *record, mach_port_t rendezvous)
{
  uint64_t start, end;
  if (!open)
    return HURD_EOPNOTSUPP;
  enum lock_kind kind = record->l_type == HURD_F_WRLCK   ? LOCK_WRITE
                        : record->l_type == HURD_F_RDLCK ? LOCK_READ
                                                         : LOCK_NONE;
  if (kind == LOCK_NONE && record->l_type != HURD_F_UNLCK)
    return HURD_EINVAL;
  error_t error = range (open, record, &start, &end);
  if (error)
    return error;
  if (!lock_owner_of_port (rendezvous)
      && port_may_keep_file (rendezvous)) /* a known owner was checked */
    return HURD_EINVAL;
  if (rendezvous == MACH_PORT_DEAD) /* the process has ended; its open file may live on */
    return HURD_EINVAL;
  int flags = open->description->flags;
  /* The close of an O_PATH descriptor must not end the process's locks.  */
  if (!(flags & (HURD_O_READ | HURD_O_WRITE)))
    return HURD_EBADF;
  if (command != HURD_F_GETLK64
      && ((kind == LOCK_WRITE && !(flags & HURD_O_WRITE))
          || (kind == LOCK_READ && !(flags & HURD_O_READ))))
    return HURD_EBADF;
  struct parked parked = { reply, reply_type, 20136, open->object.port, true, *record };
  struct record_locks **slot = &open_node (open)->locks;
  if (command == HURD_F_SETLK64 && await_closing (open, *slot, kind, start, end))
    return HURD_EBADF;
  bool named = MACH_PORT_VALID (rendezvous);
  struct lock_owner *process = named ? lock_owner_of_port (rendezvous) : NULL;
  /* An owner without locks needs no record to ask about locks or to unlock.  */
  bool made = named && !process && command != HURD_F_GETLK64 && kind != LOCK_NONE;
  if (made && !(process = lock_owner_make (rendezvous, record->l_pid, open->ids, all_locks)))
    return HURD_ENOLCK;
  if (process && open->writer.is_writer)
    open->writer.owner = process->serial;
  const void *owner = named ? (const void *)process : open->description;
  switch (command)
    {
    case HURD_F_GETLK64:
      report_conflict (open, owner, kind, start, end, record);
      break;
    case HURD_F_SETLK64:
      error = owner ? change (slot, open, owner, kind, start, end, NULL) : 0;
      break;
    case HURD_F_SETLKW64:
      error = owner ? change (slot, open, owner, kind, start, end, &parked) : 0;
      break;
    default:
      error = HURD_EINVAL;
    }
  /* On an error the stub's caller frees the request's rights.  */
  bool ours = !error || error == MIG_NO_REPLY;
  if (made && !ours) /* the owner keeps one reference, the request is freed with the other */
    refer_port (rendezvous);
  else if (named && ours && !made)
    mach_port_deallocate (mach_task_self (), rendezvous);
  return error;
}

static void
interrupt (struct record_locks *locks, mach_port_t port)
{
  if (!locks)
    return;
  for (struct lock_wait **link = &locks->waiting, *wait; (wait = *link);)
    {
      if (((struct parked *)wait->reply)->port != port)
        {
          link = &wait->next;
          continue;
        }
      *link = wait->next;
      finish (wait, HURD_EINTR);
    }
  after_change (locks);
}

/* Ends the waits for locks of requests to PORT.  The server's other waits are for translators, and
   clients can interrupt those themselves.  */
kern_return_t
S_interrupt_operation (mach_port_t port, mach_port_seqno_t seqno)
{
  struct object *object = object_of_port (port);
  if (!object || object->kind != OBJECT_OPEN)
    return HURD_EOPNOTSUPP;
  interrupt (open_node ((open_t)object)->locks, port);
  interrupt (open_node ((open_t)object)->flocks, port);
  return 0;
}
