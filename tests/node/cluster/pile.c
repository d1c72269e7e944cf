/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pile FILE COUNT fsync|append: opens FILE so often, and prints "ready".  When its input ends, one
   thread for each open file makes that call.  Prints "begun", and at last how many calls failed.
   Before an fsync it reads a byte, so that netmsg's cache has the file's position.  */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { COUNT_MAX = 1000, STACK_BYTES = 65536 };

static pthread_barrier_t start;
static bool syncs;

static void *
call (void *fd)
{
  pthread_barrier_wait (&start);
  return (void *)(long)(syncs ? fsync ((long)fd) != 0 : write ((long)fd, "x", 1) != 1);
}

int
main (int argc, char **argv)
{
  static pthread_t threads[COUNT_MAX];
  const int count = argc == 4 ? atoi (argv[2]) : 0;
  pthread_attr_t small;
  int failed = 0;
  void *result;

  if (count <= 0 || count > COUNT_MAX)
    {
      fputs ("usage: pile FILE COUNT fsync|append\n", stderr);
      return 2;
    }
  syncs = strcmp (argv[3], "fsync") == 0;
  pthread_barrier_init (&start, NULL, count + 1);
  pthread_attr_init (&small);
  pthread_attr_setstacksize (&small, STACK_BYTES);
  for (int i = 0; i < count; i++)
    {
      long fd = open (argv[1], syncs ? O_RDONLY : O_WRONLY | O_APPEND);

      if (fd < 0 || (syncs && read (fd, &(char){}, 1) != 1)
          || pthread_create (&threads[i], &small, call, (void *)fd) != 0)
        {
          perror (argv[1]);
          return 1;
        }
    }
  dprintf (STDOUT_FILENO, "ready\n");
  while (getchar () != EOF)
    continue;
  pthread_barrier_wait (&start);
  dprintf (STDOUT_FILENO, "begun\n");
  for (int i = 0; i < count; i++)
    failed += pthread_join (threads[i], &result) != 0 || result != NULL;
  printf ("%d failed\n", failed);
  return 0;
}
