/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Message queues: opening, sending and receiving.  */
#define _GNU_SOURCE
#include "queue_file.h"
#include "guard.h"
#include "process.h"
#include "prototypes.h"
#include "resources.h"
#include <errno.h>
#include <fcntl.h>
#include <hurd/io.h>
#include <limits.h>
#include <mqueue.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define FOLDER "/dev/mqueue/"

enum {
  FUTEX_WAIT_TIME_OF_DAY = 9 | 256, /* FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME */
  FUTEX_WAKE = 1,
  MAGIC = 0x6d717565,
  PRIORITIES = 32768,
  QUEUE_BYTES_MAX = 64 << 20,
  DEFAULT_MESSAGES = 10,
  DEFAULT_MESSAGE_BYTES = 8192,
};

static size_t
slot_bytes (int message_bytes)
{
  return (sizeof (struct slot) + message_bytes + 15) & -16ul;
}

static size_t
file_bytes (int messages_max, int message_bytes)
{
  return sizeof (struct queue_file) + messages_max * slot_bytes (message_bytes);
}

/* The caller has the lock, and goes through the slots in order.  Each new page renews the lock.  */
static struct slot *
slot_at (const struct queue *queue, int index)
{
  size_t bytes = slot_bytes (queue->message_bytes);
  char *slot = (char *)queue->file->slots + index * bytes;

  if ((unsigned long)slot % POSIX_PAGE_SIZE < bytes)
    common_lock_renew (&queue->file->lock);
  return (struct slot *)slot;
}

static int
count_messages (const struct queue *queue)
{
  int count = 0;

  for (int i = 0; i < queue->messages_max; i++)
    count += slot_at (queue, i)->order != 0;
  return count;
}

/* Takes no lock.  That would write to the file, and take its page from other machines.  */
short
queue_events (const struct queue *queue)
{
  const short in = POLLIN | POLLRDNORM, out = POLLOUT | POLLWRNORM;
  const char *slot = (char *)queue->file->slots;
  short events = 0;

  for (int i = 0; i < queue->messages_max && events != (in | out); i++)
    {
      struct slot head;

      if (posix_guarded_copy (&head, slot + i * slot_bytes (queue->message_bytes), sizeof head))
        return POLLERR;
      events |= head.order ? in : out;
    }
  return events;
}

/* ---- opening */

/* Maps the queue file FD.  -errno if it is none.  */
static long
map_queue (int fd, int access, struct queue **result)
{
  struct stat status;
  struct queue_file *file;
  struct queue *queue = NULL;
  vm_address_t page;
  long address, error = sys_fstat (fd, &status);

  if (error)
    return error;
  if ((size_t)status.st_size < sizeof *file || status.st_size > QUEUE_BYTES_MAX)
    return -EINVAL;
  address
      = sys_mmap (NULL, status.st_size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_OF_LIBRARY, fd, 0);
  if (address < 0 && address > -(long)POSIX_PAGE_SIZE)
    return address;
  file = (struct queue_file *)address;
  /* No malloc: an exec closes the queue while a waiting fork can hold malloc's lock.  */
  if (vm_allocate (mach_task_self (), &page, sizeof *queue, TRUE) == KERN_SUCCESS)
    {
      queue = (struct queue *)page;
      *queue = (struct queue){ file, file->messages_max, file->message_bytes, access, 1 };
    }
  if (queue && file->magic == MAGIC && queue->messages_max > 0 && queue->message_bytes > 0
      && (size_t)status.st_size == file_bytes (queue->messages_max, queue->message_bytes))
    {
      *result = queue;
      return 0;
    }
  error = queue ? -EINVAL : -ENOMEM;
  if (queue)
    vm_deallocate (mach_task_self (), page, sizeof *queue);
  sys_munmap (file, status.st_size);
  return error;
}

/* Gives the new file FD its size and its first bytes.  */
static long
write_queue (int fd, const struct mq_attr *attributes)
{
  struct queue_file file = { .magic = MAGIC,
                             .messages_max = attributes->mq_maxmsg,
                             .message_bytes = attributes->mq_msgsize };
  long result;

  posix_self ()->ignores_limits = true;
  result = posix_file_extend (fd, file_bytes (file.messages_max, file.message_bytes));
  if (result == 0)
    result = sys_pwrite64 (fd, &file, sizeof file, 0);
  posix_self ()->ignores_limits = false;
  return result < 0 ? result : 0;
}

/* Makes FD a descriptor of the queue in its file.  */
static long
attach_queue (int fd, int flags)
{
  struct open_port *open_port = fd_get (fd);
  long error;

  if (!open_port)
    return -EBADF;
  error = map_queue (fd, flags & O_ACCMODE, &open_port->queue);
  open_port_put (open_port);
  return error;
}

static long
open_queue (const char *path, int flags)
{
  long fd = sys_open (path, O_RDWR | O_CLOEXEC | (flags & O_NONBLOCK), 0);
  long error = fd < 0 ? 0 : attach_queue (fd, flags);

  if (error)
    sys_close (fd);
  return error ? error : fd;
}

/* Makes the queue PATH, and returns a descriptor.  The queue gets its name in the last step.  So
   nobody opens a part of one, and a call that a signal restarts has made nothing.  */
static long
create_queue (const char *path, int flags, unsigned mode, const struct mq_attr *attributes)
{
  long fd, error;

  if (file_bytes (attributes->mq_maxmsg, attributes->mq_msgsize)
      > resource_limits[RLIMIT_MSGQUEUE].rlim_cur)
    return -EMFILE;
  fd = sys_open (FOLDER, O_RDWR | O_TMPFILE | O_CLOEXEC | (flags & O_NONBLOCK), mode & 0777);
  if (fd < 0)
    return fd;
  error = write_queue (fd, attributes);
  if (error == 0)
    error = attach_queue (fd, flags);
  if (error == 0)
    error = sys_linkat (fd, "", AT_FDCWD, path, AT_EMPTY_PATH);
  if (error)
    sys_close (fd);
  return error ? error : fd;
}

static bool
is_good_size (const struct mq_attr *attributes)
{
  return attributes->mq_maxmsg > 0 && attributes->mq_maxmsg <= QUEUE_BYTES_MAX
         && attributes->mq_msgsize > 0 && attributes->mq_msgsize <= QUEUE_BYTES_MAX
         && attributes->mq_maxmsg
                <= (long)(QUEUE_BYTES_MAX / (attributes->mq_msgsize + 2 * sizeof (struct slot)));
}

/* musl has removed a slash at the beginning of NAME.  */
static long
path_of_queue (const char *name, char path[])
{
  if (*name == '\0' || strcmp (name, ".") == 0 || strcmp (name, "..") == 0)
    return -EINVAL;
  if (strchr (name, '/'))
    return -EACCES;
  if (strlen (name) > NAME_MAX)
    return -ENAMETOOLONG;
  strcpy (path, FOLDER);
  strcat (path, name);
  return 0;
}

long
sys_mq_open (const char *name, int flags, unsigned mode, const struct mq_attr *wanted)
{
  const struct mq_attr usual
      = { .mq_maxmsg = DEFAULT_MESSAGES, .mq_msgsize = DEFAULT_MESSAGE_BYTES };
  char path[sizeof FOLDER + NAME_MAX];
  long error = path_of_queue (name, path), fd;

  if (error)
    return error;
  if (flags & O_CREAT && wanted && !is_good_size (wanted))
    return -EINVAL;
  do
    {
      fd = flags & O_CREAT && flags & O_EXCL ? -ENOENT : open_queue (path, flags);
      if (fd == -ENOENT && flags & O_CREAT)
        fd = create_queue (path, flags, mode, wanted ? wanted : &usual);
    }
  while (fd == -EEXIST && !(flags & O_EXCL)); /* another process has just made it */
  return fd;
}

long
sys_mq_unlink (const char *name)
{
  char path[sizeof FOLDER + NAME_MAX];
  long error = path_of_queue (name, path);

  return error ? error : sys_unlink (path);
}

/* ---- messages */

int
queue_access (const struct queue *queue)
{
  return queue->access;
}

/* Returns O_NONBLOCK, 0 or -errno.  The server keeps the flag, because a fork shares it.  */
static long
nonblocking_flag (const struct open_port *open_port)
{
  int modes = 0, error = PERSISTENT (io_get_openmodes (open_port->port, &modes));

  return error ? posix_error (error) : modes & HURD_O_NONBLOCK ? O_NONBLOCK : 0;
}

/* Waits until COUNTER is no longer SEEN.  UNTIL is a time of day, or NULL.  */
static long
wait_for_change (const struct open_port *open_port, struct common_wait *wait, volatile int *counter,
                 int seen, const struct timespec *until)
{
  const struct queue *queue = open_port->queue;
  const long flag = nonblocking_flag (open_port);

  if (flag)
    return flag < 0 ? flag : -EAGAIN;
  if (until && !posix_is_time (until))
    return -EINVAL;
  return common_await_change (&queue->file->lock, wait, counter, seen, FUTEX_WAIT_TIME_OF_DAY,
                              until);
}

void
queue_count_up (volatile int *counter)
{
  __atomic_add_fetch (counter, 1, __ATOMIC_SEQ_CST);
  sys_futex (counter, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

void
queue_leave (struct queue *queue)
{
  if (__atomic_sub_fetch (&queue->users, 1, __ATOMIC_SEQ_CST) > 0)
    return;
  sys_munmap (queue->file, file_bytes (queue->messages_max, queue->message_bytes));
  vm_deallocate (mach_task_self (), (vm_address_t)queue, sizeof *queue);
}

/* Replaces one entry FROM by TO.  */
static void
note_receiver (struct queue_file *file, int from, int to)
{
  for (int i = 0; i < RECEIVERS_MAX; i++)
    if (file->receivers[i] == from)
      {
        file->receivers[i] = to;
        return;
      }
}

/* Returns how many threads wait for a message.  A process that was killed meanwhile is still
   noted.  */
static int
count_receivers (struct queue_file *file)
{
  int count = 0;

  for (int i = 0; i < RECEIVERS_MAX; i++)
    if (file->receivers[i])
      {
        bool lives = process_lives (file->receivers[i]);

        if (common_lock_renew (&file->lock) && !lives)
          file->receivers[i] = 0;
        count += lives;
      }
  return count;
}

static struct slot *
find_free (const struct queue *queue)
{
  for (int i = 0; i < queue->messages_max; i++)
    if (slot_at (queue, i)->order == 0)
      return slot_at (queue, i);
  return NULL;
}

/* Returns the message that leaves next, or NULL.  */
static struct slot *
find_next (const struct queue *queue)
{
  struct slot *next = NULL;

  for (int i = 0; i < queue->messages_max; i++)
    {
      struct slot *slot = slot_at (queue, i);

      if (slot->order != 0
          && (!next || slot->priority > next->priority
              || (slot->priority == next->priority && slot->order < next->order)))
        next = slot;
    }
  return next;
}

/* Changes COUNTER before the queue changes.  This process may be killed before it wakes the waiting
   threads, but they look at the counter by themselves.  */
static void
announce (struct queue_file *file, volatile int *counter)
{
  common_lock_note_change (&file->lock);
  __atomic_add_fetch (counter, 1, __ATOMIC_SEQ_CST);
}

static long
send_message (struct open_port *open_port, const char *data, size_t size, unsigned priority,
              const struct timespec *until)
{
  struct queue *queue = open_port->queue;
  struct queue_file *file = queue->file;
  struct kernel_sigevent event;
  struct common_wait wait = {};
  int pid = 0, seen;
  long error;

  if (queue->access == O_RDONLY)
    return -EBADF;
  if (priority >= PRIORITIES)
    return -EINVAL;
  if (size > (size_t)queue->message_bytes)
    return -EMSGSIZE;
  if (!posix_guarded_read_all (data, size)) /* nobody waits for slow memory with the lock */
    return -EFAULT;
  for (;;)
    {
      struct slot *slot;

      common_lock_in_turn (&queue->file->lock, &wait);
      seen = file->received;
      slot = find_free (queue);
      error = slot ? common_lock_copy (&file->lock, slot->data, data, size) : -EAGAIN;
      /* The queue counts as empty if each message has a receiver already.  */
      if (!error && file->notified && count_messages (queue) == count_receivers (file)
          && common_lock_renew (&file->lock))
        event = notice_take (open_port, &pid);
      if (!common_lock_renew (&file->lock))
        error = COMMON_LOCK_LOST;
      if (!error)
        {
          slot->priority = priority;
          slot->bytes = size;
          announce (file, &file->sent);
          __atomic_store_n (&slot->order, ++file->last_order, __ATOMIC_RELEASE);
          common_unlock (&queue->file->lock);
          queue_count_up (&file->sent);
          if (pid)
            notice_send (pid, &event);
          return 0;
        }
      common_unlock (&queue->file->lock);
      if (error == -EAGAIN)
        error = wait_for_change (open_port, &wait, &file->received, seen, until);
      if (error && error != COMMON_LOCK_LOST)
        {
          common_wait_end (&file->lock, &wait);
          return error;
        }
    }
}

static long
receive_message (struct open_port *open_port, char *data, size_t size, unsigned *priority,
                 const struct timespec *until)
{
  struct queue *queue = open_port->queue;
  struct queue_file *file = queue->file;
  struct common_wait wait = {};
  long result = 0;
  int seen;

  if (queue->access == O_WRONLY)
    return -EBADF;
  if (size < (size_t)queue->message_bytes)
    return -EMSGSIZE;
  /* As much as is there: the buffer may be smaller than the program says.  */
  posix_guarded_write_all (data, queue->message_bytes);
  common_lock (&queue->file->lock);
  for (;;)
    {
      struct slot *slot = find_next (queue);
      long bytes = 0;

      if (slot)
        {
          bytes = slot->bytes;
          if (bytes > queue->message_bytes)
            bytes = queue->message_bytes;
          if (common_lock_copy (&file->lock, data, slot->data, bytes) == -EFAULT)
            {
              common_unlock (&queue->file->lock);
              return -EFAULT;
            }
          if (priority)
            *priority = slot->priority;
        }
      seen = file->sent;
      if (!common_lock_renew (&file->lock))
        {
          common_unlock (&queue->file->lock);
          common_lock (&queue->file->lock);
          continue;
        }
      if (slot)
        {
          announce (file, &file->received);
          __atomic_store_n (&slot->order, 0, __ATOMIC_RELEASE);
          common_unlock (&queue->file->lock);
          queue_count_up (&file->received);
          return bytes;
        }
      if (result) /* the wait has ended, and no sender counts on this thread any more */
        break;
      note_receiver (file, 0, sys_getpid ());
      common_unlock (&queue->file->lock);
      result = wait_for_change (open_port, &wait, &file->sent, seen, until);
      common_lock_in_turn (&queue->file->lock, &wait);
      note_receiver (file, sys_getpid (), 0);
    }
  common_unlock (&queue->file->lock);
  return result;
}

/* ---- calls */

struct queue *
queue_of (int fd, struct open_port **open_port)
{
  *open_port = fd_get (fd);
  if (!*open_port || (*open_port)->queue)
    return *open_port ? (*open_port)->queue : NULL;
  open_port_put (*open_port);
  return NULL;
}

bool
fd_is_queue (int fd)
{
  struct open_port *open_port;

  if (!queue_of (fd, &open_port))
    return false;
  open_port_put (open_port);
  return true;
}

long
sys_mq_timedsend (int fd, const char *data, size_t size, unsigned priority,
                  const struct timespec *until)
{
  struct open_port *open_port;
  struct queue *queue = queue_of (fd, &open_port);
  long result;

  if (!queue)
    return -EBADF;
  result = send_message (open_port, data, size, priority, until);
  open_port_put (open_port);
  return result;
}

long
sys_mq_timedreceive (int fd, char *data, size_t size, unsigned *priority,
                     const struct timespec *until)
{
  struct open_port *open_port;
  struct queue *queue = queue_of (fd, &open_port);
  long result;

  if (!queue)
    return -EBADF;
  result = receive_message (open_port, data, size, priority, until);
  open_port_put (open_port);
  return result;
}

long
sys_mq_getsetattr (int fd, const struct mq_attr *new, struct mq_attr *old)
{
  struct open_port *open_port;
  struct queue *queue = queue_of (fd, &open_port);

  if (!queue)
    return -EBADF;
  const int wanted = new ? new->mq_flags : 0; /* OLD may be the same */
  long result = old ? nonblocking_flag (open_port) : 0;
  if (old && result >= 0)
    {
      common_lock (&queue->file->lock);
      *old = (struct mq_attr){ .mq_flags = result,
                               .mq_maxmsg = queue->messages_max,
                               .mq_msgsize = queue->message_bytes,
                               .mq_curmsgs = count_messages (queue) };
      common_unlock (&queue->file->lock);
    }
  if (new && result >= 0)
    result = sys_fcntl (fd, F_SETFL, wanted & O_NONBLOCK);
  open_port_put (open_port);
  return result < 0 ? result : 0;
}
