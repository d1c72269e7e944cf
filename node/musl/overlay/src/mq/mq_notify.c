/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For SIGEV_THREAD, the thread that will call the function registers itself, and waits for the
   message in node/posix/queue_notices.c.  */
#include <errno.h>
#include <mqueue.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stddef.h>
#include "syscall.h"

int posix_mq_await (int queue, long notice, sem_t *registered);

struct registration
{
  mqd_t queue;
  const struct sigevent *event;
  sem_t done;
  long result;
};

static void *
wait_for_message (void *argument)
{
  struct registration *registration = argument;
  struct sigevent event = *registration->event;
  mqd_t queue = registration->queue;
  long notice = __syscall (SYS_mq_notify, queue, &event);

  registration->result = notice;
  /* After the post the caller goes on, and REGISTRATION is gone.  */
  if (notice < 0)
    sem_post (&registration->done);
  else if (posix_mq_await (queue, notice, &registration->done))
    event.sigev_notify_function (event.sigev_value);
  return NULL;
}

int
mq_notify (mqd_t queue, const struct sigevent *event)
{
  struct registration registration = { .queue = queue, .event = event };
  pthread_attr_t attributes;
  pthread_t thread;
  sigset_t all, before;
  int error;

  if (!event || event->sigev_notify != SIGEV_THREAD)
    return syscall (SYS_mq_notify, queue, event);
  if (event->sigev_notify_attributes)
    attributes = *event->sigev_notify_attributes;
  else
    pthread_attr_init (&attributes);
  pthread_attr_setdetachstate (&attributes, PTHREAD_CREATE_DETACHED);
  sem_init (&registration.done, 0, 0);
  /* The program's signals are for its own threads.  */
  sigfillset (&all);
  pthread_sigmask (SIG_BLOCK, &all, &before);
  error = pthread_create (&thread, &attributes, wait_for_message, &registration);
  while (!error && sem_wait (&registration.done))
    ;
  pthread_sigmask (SIG_SETMASK, &before, NULL);
  return __syscall_ret (error ? -EAGAIN : registration.result < 0 ? registration.result : 0);
}
