/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Message queues, as mq_open gives them.  */
#ifndef POSIX_QUEUES_H
#define POSIX_QUEUES_H

#include <semaphore.h>

/* The mapping of a queue's file.  */
struct queue;

/* Gives back one of the queue's users.  The last one frees it.  */
void queue_leave (struct queue *queue);

/* Tells whether FD is a message queue's.  The calls for files must not change its file.  */
bool fd_is_queue (int fd);

/* Returns O_RDONLY, O_WRONLY or O_RDWR, as mq_open was asked.  */
int queue_access (const struct queue *queue);

/* Ends this process's registration by mq_notify, if it has one.  */
void notice_end (struct queue *queue);

/* Returns POLLIN and POLLRDNORM if QUEUE has a message, and POLLOUT and POLLWRNORM if it has room.
   POLLERR: its file is lost.  */
short queue_events (const struct queue *queue);

/* For mq_notify's thread: posts REGISTERED, and waits until the registration NOTICE of the queue FD
   ends.  The program may close FD after the post.  Returns 1 if a message has come, 0 if the
   program has ended the registration.  */
int posix_mq_await (int fd, long notice, sem_t *registered);

#endif
