/* SPDX-License-Identifier: GPL-2.0-or-later */
/* descriptors COUNT PROGRAM [ARGUMENT...]: executes PROGRAM with COUNT more descriptors. Each is at
   another position of its file. descriptors COUNT: checks them, and prints how many are right.  */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { FIRST = 10, THREADS = 16 };

struct check
{
  int count;
  _Atomic int next, right;
};

static void *
check_some (void *argument)
{
  struct check *check = argument;

  for (int i; (i = check->next++) < check->count;)
    check->right += lseek (FIRST + i, 0, SEEK_CUR) == i;
  return NULL;
}

/* Each look takes a round trip to the file's node, so several threads look at once.  */
static int
count_right (int count)
{
  struct check check = { count };
  pthread_t threads[THREADS];
  int started = 0;

  while (started < THREADS && pthread_create (&threads[started], NULL, check_some, &check) == 0)
    started++;
  while (started > 0)
    pthread_join (threads[--started], NULL);
  return check.right;
}

int
main (int argc, char **argv)
{
  int count = argc > 1 ? atoi (argv[1]) : 0;

  if (argc <= 2)
    {
      printf ("%d\n", count_right (count));
      return 0;
    }
  for (int i = 0; i < count; i++)
    {
      int fd = open ("/etc/hostname", O_RDONLY);

      if (fd < 0 || dup2 (fd, FIRST + i) < 0 || lseek (FIRST + i, i, SEEK_SET) < 0)
        return 2;
      if (fd < FIRST)
        close (fd);
    }
  execvp (argv[2], argv + 2);
  return 2;
}
