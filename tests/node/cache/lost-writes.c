/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lost-writes DIRECTORY: writes files there until their machine is lost.  Prints which calls of
   close have reported that.  */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

enum { WRITES = 10, LOOK_US = 100000 };

static int
make_file (const char *name)
{
  int fd = open (name, O_WRONLY | O_CREAT, 0644);

  for (int i = 0; i < WRITES; i++)
    if (write (fd, "x", 1) != 1)
      return -1;
  return fd;
}

static const char *
result_of_close (int fd)
{
  return close (fd) == 0 ? "ok" : errno == EIO ? "EIO" : "another error";
}

int
main (int count, char **words)
{
  if (count != 2 || chdir (words[1]))
    return 2;
  int synced = make_file ("synced"), unsynced = make_file ("unsynced");
  fsync (synced);
  printf ("in time: %s\n", result_of_close (make_file ("closed")));
  fflush (stdout);
  while (lseek (synced, 0, SEEK_END) >= 0)
    usleep (LOOK_US);
  printf ("synced: %s\nunsynced: %s\n", result_of_close (synced), result_of_close (unsynced));
  return 0;
}
