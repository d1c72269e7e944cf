/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libports serves a bucket with a limited number of threads.  More requests wait in the queue.  */
#include <hurd/ports.h>
#include <semaphore.h>
#include <unistd.h>
#include "tests/node/posix/check.h"

enum { ONE_MORE_US = 300000 };

static sem_t came, may_return;

static int
hold (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  sem_post (&came);
  sem_wait (&may_return);
  return TRUE;
}

static void *
serve (void *bucket)
{
  ports_manage_port_operations_multithread (bucket, hold, 0, 0, NULL);
  return NULL;
}

int
main (void)
{
  struct port_bucket *bucket = ports_create_bucket ();
  mach_msg_header_t request = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0) };
  struct port_info *port;
  pthread_t thread;

  sem_init (&came, 0, 0);
  sem_init (&may_return, 0, 0);
  ports_create_port (ports_create_class (NULL, NULL), bucket, sizeof *port, &port);
  request.msgh_remote_port = ports_get_send_right (port);
  pthread_create (&thread, NULL, serve, bucket);
  for (int i = 0; i <= PORTS_THREADS_MAX; i++)
    mach_msg (&request, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  for (int i = 0; i < PORTS_THREADS_MAX; i++)
    sem_wait (&came);
  usleep (ONE_MORE_US);
  bool waits = sem_trywait (&came) != 0;
  sem_post (&may_return);
  check (waits && sem_wait (&came) == 0, "one more request waits for a thread", "it got a new one");
  return check_result ("libports-threads");
}
