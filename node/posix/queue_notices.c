/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mq_notify tells a process when a message comes to an empty queue: by a signal, or by a thread
   that waits in posix_mq_await.

   A pid outlasts an exec, but a registration must not.  So the program also takes a record lock on
   one byte of the queue's file, at the offset of its pid.  That lock ends when the queue is closed,
   also by an exec.  */
#define _GNU_SOURCE
#include "queue_file.h"
#include "process.h"
#include "prototypes.h"
#include <fcntl.h>
#include <limits.h>

enum { FUTEX_WAIT = 0, LONG_BITS = 64 };

void
notice_end (struct queue *queue)
{
  common_lock (&queue->file->lock);
  if (queue->file->notified == sys_getpid ())
    queue->file->notified = 0;
  common_unlock (&queue->file->lock);
  queue_count_up (&queue->file->sent);
}

/* Tells whether the program that has registered still has the queue of OPEN_PORT open.  F_GETLK
   would not see a lock of this process.  */
static bool
registration_holds (struct open_port *open_port)
{
  struct flock lock
      = { .l_type = F_WRLCK, .l_start = open_port->queue->file->notified, .l_len = 1 };

  return record_lock (open_port, F_OFD_GETLK, &lock) != 0 || lock.l_type != F_UNLCK;
}

struct kernel_sigevent
notice_take (struct open_port *open_port, int *pid)
{
  struct queue_file *file = open_port->queue->file;
  struct kernel_sigevent event = file->event;

  *pid = event.notify == SIGEV_SIGNAL && registration_holds (open_port) ? file->notified : 0;
  file->notified = 0;
  file->answered |= 1;
  return event;
}

void
notice_send (int pid, const struct kernel_sigevent *event)
{
  siginfo_t info = signal_info_from_self (event->signal);

  info.si_code = SI_MESGQ;
  info.si_value = event->value;
  sys_rt_sigqueueinfo (pid, event->signal, &info);
}

/* Registers this process.  Returns the number of the registration.  */
static long
set_notice (struct open_port *open_port, const struct kernel_sigevent *event)
{
  struct queue_file *file = open_port->queue->file;
  struct flock lock = { .l_type = F_RDLCK, .l_start = sys_getpid (), .l_len = 1 };
  long error;

  if (file->notified && process_lives (file->notified) && registration_holds (open_port))
    return -EBUSY;
  error = record_lock (open_port, F_SETLK, &lock);
  if (error)
    return error;
  file->notified = sys_getpid ();
  file->event = *event;
  file->answered <<= 1;
  return file->notices = (file->notices + 1) & INT_MAX;
}

/* With SIGEV_THREAD, the result is for posix_mq_await.  */
long
sys_mq_notify (int fd, const struct kernel_sigevent *event)
{
  struct open_port *open_port;
  struct queue *queue;
  long result = 0;

  if (event && event->notify != SIGEV_NONE && event->notify != SIGEV_THREAD
      && (event->notify != SIGEV_SIGNAL || event->signal < 0 || event->signal > SIGNAL_MAX))
    return -EINVAL;
  queue = queue_of (fd, &open_port);
  if (!queue)
    return -EBADF;
  if (event)
    {
      common_lock (&queue->file->lock);
      result = set_notice (open_port, event);
      common_unlock (&queue->file->lock);
    }
  /* Another thread may have closed FD before the registration was there.  */
  bool is_closed = result > 0 && !fd_stands_for (fd, open_port);
  if (!event || is_closed)
    notice_end (queue);
  open_port_put (open_port);
  if (is_closed)
    return -EBADF;
  return result > 0 && event->notify != SIGEV_THREAD ? 0 : result;
}

int
posix_mq_await (int fd, long notice, sem_t *registered)
{
  struct open_port *open_port;
  struct queue *queue = queue_of (fd, &open_port);
  bool waits = true, answered = false;

  if (!queue)
    {
      sem_post (registered);
      return false;
    }
  __atomic_add_fetch (&queue->users, 1, __ATOMIC_SEQ_CST);
  open_port_put (open_port); /* the program may close the queue, which ends the registration */
  sem_post (registered);
  while (waits)
    {
      struct queue_file *file = queue->file;

      common_lock (&queue->file->lock);
      int seen = file->sent, later = file->notices - notice;
      waits = later == 0 && file->notified == sys_getpid ();
      answered = later >= 0 && later < LONG_BITS && file->answered >> later & 1;
      common_unlock (&queue->file->lock);
      if (waits)
        sys_futex (&file->sent, FUTEX_WAIT, seen, NULL, NULL, 0);
    }
  queue_leave (queue);
  return answered;
}
