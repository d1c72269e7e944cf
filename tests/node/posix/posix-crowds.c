/* SPDX-License-Identifier: GPL-2.0-or-later */
/* More requests wait for one thing than the file server has threads for.  All succeed later.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd_abi.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>
#include "check.h"

enum { CROWD = 100, ARRIVAL_US = 300000 };

static const char path[] = "/tmp/crowded";
static int file;
static pthread_barrier_t start;

static void *
look_up (void *unused)
{
  pthread_barrier_wait (&start);
  return (void *)(long)(access (path, F_OK) == 0 ? 0 : errno);
}

static void *
append (void *unused)
{
  pthread_barrier_wait (&start);
  return (void *)(long)(write (file, "x", 1) == 1 ? 0 : errno);
}

/* Runs REQUEST in many threads.  They wait until this function destroys the right OBSTACLE.  */
static void
test_crowd (const char *name, void *(*request) (void *), mach_port_t obstacle)
{
  pthread_t threads[CROWD];
  int failed = 0;
  long last_error = 0;

  for (int i = 0; i < CROWD; i++)
    pthread_create (&threads[i], NULL, request, NULL);
  pthread_barrier_wait (&start);
  usleep (ARRIVAL_US);
  mach_port_destroy (mach_task_self (), obstacle);
  for (int i = 0; i < CROWD; i++)
    {
      void *error;

      pthread_join (threads[i], &error);
      failed += error != NULL;
      last_error = error ? (long)error : last_error;
    }
  check (failed == 0, name, "%d failed, the last with errno %ld", failed, last_error);
}

int
main (void)
{
  mach_port_t writer, control = mach_reply_port ();
  struct stat status = { 0 };
  int error;

  pthread_barrier_init (&start, NULL, CROWD + 1);
  file = open (path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0600);
  writer = file_name_lookup (path, O_WRONLY, 0);
  error = io_get_conch (writer);
  check (error == 0, "a long write begins", "error %x", error);
  test_crowd ("many writes wait for it", append, writer);
  fstat (file, &status);
  check (status.st_size == CROWD, "... and each is made once", "%ld bytes", status.st_size);

  error = file_set_translator (getdport (file), 0, HURD_FS_TRANS_SET, 0, NULL, 0, control,
                               MACH_MSG_TYPE_MAKE_SEND);
  check (error == 0, "a translator that does not answer", "error %x", error);
  test_crowd ("many lookups wait for its end", look_up, control);
  unlink (path);
  return check_result ("posix-crowds");
}
