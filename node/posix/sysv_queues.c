/* SPDX-License-Identifier: GPL-2.0-or-later */
/* System V message queues.  A queue's file has two rooms, and one of them is in use.  New messages
   go to the end of it.  When it is full, the messages that nobody has received yet are copied to
   the other room.

   Each step takes effect by one assignment: to `end', or to a message's `received'.  */
#define _GNU_SOURCE
#include "sysv.h"
#include "guard.h"
#include <string.h>
#include <sys/msg.h>

#define MSG_COPY 040000 /* musl does not define it */

struct message
{
  long type;
  unsigned bytes;
  volatile int received;
  char data[];
};

struct queue_rooms
{
  struct sysv_file common;
  volatile unsigned end;            /* the used bytes of the room in use, plus its number: 0 or 1 */
  volatile int sender, receiver;    /* the last ones' pids */
  volatile int received_type;       /* the lower half of the last received message's type */
  volatile long sent_s, received_s; /* the last time, in seconds since 1970 */
  volatile unsigned long bytes_max; /* of all messages; 0 means SYSV_QUEUE_BYTES */
  char rooms[2][SYSV_ROOM_BYTES] __attribute__ ((aligned (8)));
};

static struct queue_rooms *
rooms_of (const struct sysv_object *object)
{
  return (struct queue_rooms *)object->file;
}

const size_t sysv_queue_file_bytes = sizeof (struct queue_rooms);

/* The length of a message in the room, a multiple of 8.  */
static unsigned
room_bytes (unsigned bytes)
{
  return (sizeof (struct message) + bytes + 7) & -8u;
}

/* Returns the length of MESSAGE's data.  Any process can write to the file, at any time.  So each
   number in it is read once, and is limited.  */
static unsigned
data_bytes (const struct message *message)
{
  unsigned bytes = __atomic_load_n (&message->bytes, __ATOMIC_RELAXED);

  return bytes < SYSV_MESSAGE_BYTES ? bytes : SYSV_MESSAGE_BYTES;
}

/* Returns the first message behind PREVIOUS that nobody has received; NULL means the first of all.
   Returns NULL if there is none.  Each new page renews the caller's lock.  */
static struct message *
next_message (struct queue_rooms *queue, const struct message *previous)
{
  unsigned now = queue->end, end = now & -8u;
  char *room = queue->rooms[now & 1];
  unsigned at = previous ? (char *)previous - room + room_bytes (data_bytes (previous)) : 0;

  if (end > SYSV_ROOM_BYTES)
    end = SYSV_ROOM_BYTES;
  while (at < end)
    {
      struct message *message = (struct message *)(room + at);
      unsigned page = at / POSIX_PAGE_SIZE;

      at += room_bytes (data_bytes (message));
      if (at / POSIX_PAGE_SIZE != page)
        common_lock_renew (&queue->common.lock);
      if (at <= end && !message->received)
        return message;
    }
  return NULL;
}

/* Returns the bytes of all messages, and their number in *COUNT.  */
static unsigned long
count_bytes (struct queue_rooms *queue, unsigned long *count)
{
  unsigned long bytes = 0;

  *count = 0;
  for (struct message *at = next_message (queue, NULL); at; at = next_message (queue, at))
    {
      bytes += data_bytes (at);
      ++*count;
    }
  return bytes;
}

static unsigned long
bytes_max (const struct queue_rooms *queue)
{
  return queue->bytes_max ? queue->bytes_max : SYSV_QUEUE_BYTES;
}

static void
change_room (struct queue_rooms *queue)
{
  unsigned other = !(queue->end & 1), used = 0;

  for (struct message *at = next_message (queue, NULL); at; at = next_message (queue, at))
    {
      unsigned bytes = room_bytes (data_bytes (at));

      if (bytes > SYSV_ROOM_BYTES - used || !common_lock_renew (&queue->common.lock))
        break;
      memcpy (queue->rooms[other] + used, at, bytes);
      used += bytes;
    }
  if (common_lock_renew (&queue->common.lock))
    __atomic_store_n (&queue->end, used | other, __ATOMIC_RELEASE);
}

/* Returns the place for a message of BYTES, or NULL if the queue is full.  */
static struct message *
find_place (struct queue_rooms *queue, size_t bytes)
{
  unsigned long count;
  unsigned end, most = SYSV_ROOM_BYTES - room_bytes (bytes);

  if (count_bytes (queue, &count) + bytes > bytes_max (queue))
    return NULL;
  if ((queue->end & -8u) > most)
    change_room (queue);
  end = queue->end;
  return (end & -8u) > most ? NULL : (struct message *)(queue->rooms[end & 1] + (end & -8u));
}

/* Returns the message that a caller of msgrcv with TYPE and FLAGS gets, or NULL.  With MSG_COPY,
   TYPE is the message's place in the queue.  */
static struct message *
find_message (struct queue_rooms *queue, long type, int flags)
{
  struct message *found = NULL;

  for (struct message *at = next_message (queue, NULL); at; at = next_message (queue, at))
    if (flags & MSG_COPY)
      {
        if (type-- == 0)
          return at;
      }
    else if (type < 0)
      {
        if (at->type <= -type && (!found || at->type < found->type))
          found = at;
      }
    else if (type == 0 || (at->type == type) == !(flags & MSG_EXCEPT))
      return at;
  return found;
}

long
sys_msgget (key_t key, int flags)
{
  return sysv_get (SYSV_QUEUE, key, flags, SYSV_QUEUE_BYTES, sizeof (struct queue_rooms));
}

/* Sends a message if there is room.  The queue is locked.  */
static long
try_to_send (struct queue_rooms *queue, const long *message, size_t bytes)
{
  struct message *place = find_place (queue, bytes);
  struct common_lock *lock = &queue->common.lock;
  long error;

  if (!place)
    return common_lock_renew (lock) ? -EAGAIN : COMMON_LOCK_LOST;
  error = common_lock_copy (lock, place->data, message + 1, bytes);
  if (error)
    return error;
  place->type = *message;
  place->bytes = bytes;
  place->received = 0;
  if (!common_lock_renew (lock))
    return COMMON_LOCK_LOST;
  __atomic_store_n (&queue->end, queue->end + room_bytes (bytes), __ATOMIC_RELEASE);
  queue->sender = sys_getpid ();
  queue->sent_s = posix_realtime_ns () / NS_PER_SECOND;
  return 0;
}

/* Receives a message if there is one.  The queue is locked.  */
static long
try_to_receive (struct queue_rooms *queue, long *message, size_t size, long type, int flags)
{
  struct message *found = find_message (queue, type, flags);
  size_t bytes;
  long error;

  if (!common_lock_renew (&queue->common.lock))
    return COMMON_LOCK_LOST;
  if (!found)
    return -ENOMSG;
  bytes = data_bytes (found);
  if (bytes > size && !(flags & MSG_NOERROR))
    return -E2BIG;
  if (bytes > size)
    bytes = size;
  type = found->type;
  error = common_lock_copy (&queue->common.lock, message + 1, found->data, bytes);
  if (error)
    return error;
  *message = type;
  if (flags & MSG_COPY)
    return bytes;
  found->received = 1;
  queue->received_type = type;
  queue->receiver = sys_getpid ();
  queue->received_s = posix_realtime_ns () / NS_PER_SECOND;
  return bytes;
}

long
sys_msgsnd (int id, const long *message, size_t bytes, int flags)
{
  struct sysv_object *object;
  struct common_wait wait = {};
  long result;

  if (bytes > SYSV_MESSAGE_BYTES || *message < 1)
    return -EINVAL;
  if (!posix_guarded_read_all (message + 1, bytes)) /* nobody waits for slow memory with the lock */
    return -EFAULT;
  result = sysv_open (SYSV_QUEUE, id, &object);
  if (result)
    return result;
  while ((result = sysv_lock (object, &wait)) == 0)
    {
      int seen = object->file->changes;

      result = try_to_send (rooms_of (object), message, bytes);
      sysv_unlock (object, result == 0);
      if (result == COMMON_LOCK_LOST)
        continue;
      if (result != -EAGAIN || flags & IPC_NOWAIT)
        break;
      result = sysv_wait (object, &wait, seen, LONG_MAX);
      if (result)
        break;
    }
  sysv_close (object);
  return result;
}

long
sys_msgrcv (int id, long *message, size_t size, long type, int flags)
{
  struct sysv_object *object;
  struct common_wait wait = {};
  long result;

  if ((long)size < 0 || (flags & MSG_COPY && (flags & MSG_EXCEPT || !(flags & IPC_NOWAIT))))
    return -EINVAL;
  /* As much as is there: the buffer may be smaller than the program says.  */
  posix_guarded_write_all (message + 1, size < SYSV_MESSAGE_BYTES ? size : SYSV_MESSAGE_BYTES);
  result = sysv_open (SYSV_QUEUE, id, &object);
  if (result)
    return result;
  while ((result = sysv_lock (object, &wait)) == 0)
    {
      int seen = object->file->changes;

      result = try_to_receive (rooms_of (object), message, size, type, flags);
      if (type > 0 && !(flags & MSG_EXCEPT) && rooms_of (object)->received_type != (int)type)
        common_wait_missed_nothing (&wait, seen);
      sysv_unlock (object, result >= 0);
      if (result == COMMON_LOCK_LOST)
        continue;
      if (result != -ENOMSG || flags & IPC_NOWAIT)
        break;
      result = sysv_wait (object, &wait, seen, LONG_MAX);
      if (result)
        break;
    }
  sysv_close (object);
  return result;
}

/* ---- msgctl */

static long
write_status (struct sysv_object *object, void *buffer)
{
  struct queue_rooms *queue = rooms_of (object);
  struct msqid_ds status = { .msg_perm = object->file->owner,
                             .msg_stime = queue->sent_s,
                             .msg_rtime = queue->received_s,
                             .msg_ctime = object->file->changed_s,
                             .msg_qbytes = bytes_max (queue),
                             .msg_lspid = queue->sender,
                             .msg_lrpid = queue->receiver };
  long error = sysv_lock (object, NULL);

  if (error)
    return error;
  status.msg_cbytes = count_bytes (queue, &status.msg_qnum);
  sysv_unlock (object, false);
  return posix_guarded_copy (buffer, &status, sizeof status) ? -EFAULT : 0;
}

static long
change_status (struct sysv_object *object, const struct msqid_ds *status)
{
  unsigned long bytes;
  long error;

  if (posix_guarded_copy (&bytes, &status->msg_qbytes, sizeof bytes))
    return -EFAULT;
  if (bytes > SYSV_QUEUE_BYTES)
    return -EPERM;
  error = sysv_lock (object, NULL);
  if (error)
    return error;
  rooms_of (object)->bytes_max = bytes;
  sysv_unlock (object, true);
  return sysv_set_owner (object, status);
}

static long
control (struct sysv_object *object, int command, void *buffer)
{
  long error;

  switch (command)
    {
    case IPC_RMID:
      return sysv_remove (object);
    case IPC_SET:
      return change_status (object, buffer);
    case IPC_STAT:
      return write_status (object, buffer);
    case MSG_STAT:
    case MSG_STAT_ANY:
      error = write_status (object, buffer);
      return error ? error : object->id;
    default:
      return -EINVAL;
    }
}

/* Returns the last index in use, for ipcs.  */
static long
write_limits (int command, void *buffer)
{
  int count;
  long last = sysv_last_index (SYSV_QUEUE, &count);
  struct msginfo limits
      = { .msgmax = SYSV_MESSAGE_BYTES, .msgmnb = SYSV_QUEUE_BYTES, .msgmni = SYSV_OBJECTS_MAX };

  if (command == MSG_INFO)
    limits.msgpool = count;
  return posix_guarded_copy (buffer, &limits, sizeof limits) ? -EFAULT : last;
}

long
sys_msgctl (int id, int command, void *buffer)
{
  struct sysv_object *object;
  long result;

  if (command == IPC_INFO || command == MSG_INFO)
    return write_limits (command, buffer);
  if (command == MSG_STAT || command == MSG_STAT_ANY)
    id = sysv_id_at (SYSV_QUEUE, id);
  result = sysv_open (SYSV_QUEUE, id, &object);
  if (result)
    return result;
  result = control (object, command, buffer);
  sysv_close (object);
  return result;
}
