/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Message queues, as mq_open gives them.  */
#ifndef POSIX_QUEUES_H
#define POSIX_QUEUES_H

/* The mapping of a queue's file.  */
struct queue;

/* Ends this process's use of QUEUE, whose last descriptor was closed.  */
void queue_free (struct queue *queue);

/* Returns POLLIN and POLLRDNORM if QUEUE has a message, and POLLOUT and POLLWRNORM if it has room.
   POLLERR: its file is lost.  */
short queue_events (const struct queue *queue);

/* For mq_notify's thread: waits until the registration NOTICE of the queue FD ends.  Returns 1 if a
   message has come, 0 if the program has ended the registration.  */
int posix_mq_await (int fd, long notice);

#endif
