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
#include <semaphore.h>
#include <sys/mman.h>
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

/* Returns a new file, whose requests count for a user other than root.  */
static int
users_file (void)
{
  uid_t user = 1000;
  mach_port_t port = MACH_PORT_NULL;
  int fd = fileno (tmpfile ());

  fchmod (fd, 0666);
  io_restrict_auth (getdport (fd), &port, &user, 1, &user, 1);
  return openport (port, 0);
}

static sem_t answered;

static void *
write_once (void *port)
{
  vm_size_t written;

  io_write ((mach_port_t)(long)port, "x", 1, 0, &written);
  sem_post (&answered);
  return NULL;
}

/* Writes to other files use up a user's waits.  The first write that returns has found none.  */
static void
test_truncation_in_crowd (void)
{
  enum { FILES = 3, WRITERS = 42 };
  mach_port_t holders[FILES];
  pthread_t thread;

  sem_init (&answered, 0, 0);
  int fd = users_file ();
  write (fd, "f", 1);
  volatile char *at = mmap (NULL, 1, PROT_READ, MAP_SHARED, fd, 0);
  char before = *at;
  for (int i = 0; i < FILES; i++)
    {
      mach_port_t port = getdport (users_file ());

      io_duplicate (port, &holders[i]);
      io_get_conch (holders[i]);
      for (int k = 0; k < WRITERS; k++)
        pthread_create (&thread, NULL, write_once, (void *)(long)port);
    }
  sem_wait (&answered);
  int error = file_set_size (getdport (fd), 0);
  off_t size = lseek (fd, 0, SEEK_END);
  for (int i = 0; i < FILES; i++)
    io_release_conch (holders[i]);
  check (error ? error == HURD_EUSERS && size == 1 : size == 0,
         "a truncation that cannot wait changes nothing", "error %x, size %ld", error, size);
  bool grown = ftruncate (fd, 0) == 0 && ftruncate (fd, 1) == 0;
  check (before == 'f' && grown && *at == 0, "... and the next one takes the mapped page away",
         "byte %d", *at);
}

int
main (void)
{
  mach_port_t writer, control = mach_reply_port ();
  struct stat status = {};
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
  test_truncation_in_crowd ();
  return check_result ("posix-crowds");
}
