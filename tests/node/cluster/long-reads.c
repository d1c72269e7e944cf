/* SPDX-License-Identifier: GPL-2.0-or-later */
/* long-reads FILE COUNT BYTES: opens FILE COUNT times, and reads BYTES from all of them at the same
   moment.  Prints how many reads were complete.  */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct crowd
{
  pthread_barrier_t start;
  const char *path;
  char *buffer; /* one for all, because all read the same bytes */
  ssize_t bytes;
};

static void *
read_once (void *argument)
{
  struct crowd *crowd = argument;
  int fd = open (crowd->path, O_RDWR); /* a mount keeps no contents of such a file */

  pthread_barrier_wait (&crowd->start);
  return read (fd, crowd->buffer, (size_t)crowd->bytes) == crowd->bytes ? crowd : NULL;
}

int
main (int argc, char **argv)
{
  if (argc != 4)
    return 2;
  int count = atoi (argv[2]), complete = 0;
  struct crowd crowd = { .path = argv[1], .bytes = atol (argv[3]) };
  pthread_t *threads = calloc ((size_t)count, sizeof *threads);

  crowd.buffer = malloc ((size_t)crowd.bytes);
  if (!threads || !crowd.buffer || pthread_barrier_init (&crowd.start, NULL, (unsigned)count))
    return 1;
  for (int i = 0; i < count; i++)
    if (pthread_create (&threads[i], NULL, read_once, &crowd))
      return 1;
  for (int i = 0; i < count; i++)
    {
      void *good = NULL;
      pthread_join (threads[i], &good);
      complete += good != NULL;
    }
  printf ("%d of %d\n", complete, count);
  return 0;
}
