/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A message queue is a file in /dev/mqueue that all its users map.

   The file's lock keeps the users apart.  The slots are always consistent, because a message comes
   or goes by one assignment, to its `order'.

   Only root may enter /dev/mqueue.  A sender signals the process that the file names, so a peer
   that acts as another user could have any process killed.  */
#ifndef POSIX_QUEUE_FILE_H
#define POSIX_QUEUE_FILE_H

#include "common_lock.h"
#include "files.h"
#include "queues.h"
#include "signals.h"

/* Threads that wait for a message at the same time; more do not count for mq_notify.  */
#define RECEIVERS_MAX 32

struct slot
{
  unsigned long order; /* messages of one priority leave in this order; 0: the slot is free */
  unsigned priority, bytes;
  char data[];
};

struct queue_file
{
  int magic;
  int messages_max, message_bytes;
  volatile int sent, received;  /* counters that waiting threads watch */
  int receivers[RECEIVERS_MAX]; /* for each thread that waits for a message, its process; or 0 */
  int notified;                 /* the process that mq_notify has registered, or 0 */
  struct kernel_sigevent event;
  int notices;            /* how many registrations there were */
  unsigned long answered; /* bit N: a message came for the one that is N before the last */
  unsigned long last_order;
  struct common_lock lock;
  struct slot slots[] __attribute__ ((aligned (16)));
};

/* The sizes are copies: another process can write to the file.  */
struct queue
{
  struct queue_file *file;
  int messages_max, message_bytes;
  int access;         /* O_RDONLY, O_WRONLY or O_RDWR; the file itself is open for both */
  volatile int users; /* the open port, and threads in posix_mq_await */
};

/* ---- queues.c */
/* Returns FD's queue, and its open port with a reference; or NULL.  */
struct queue *queue_of (int fd, struct open_port **open_port);
/* Changes COUNTER, which waiting threads watch, and wakes them.  */
void queue_count_up (volatile int *counter);

/* ---- queue_notices.c: mq_notify */
/* Ends the registration for OPEN_PORT's queue, because a message has come.  Returns its signal.
   PID is 0 if none is to be sent.  The caller has the lock.  */
struct kernel_sigevent notice_take (struct open_port *open_port, int *pid);
/* Sends the signal EVENT to process PID.  */
void notice_send (int pid, const struct kernel_sigevent *event);

#endif
