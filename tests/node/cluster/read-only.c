/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints whether the file system of standard input says that it is read-only, and whether the open
   file takes O_NONBLOCK.  */
#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>

int
main (void)
{
  struct statvfs space;

  if (fstatvfs (0, &space) != 0 || fcntl (0, F_SETFL, O_NONBLOCK) != 0)
    {
      perror ("read-only");
      return 1;
    }
  printf ("%s %s\n", space.f_flag & ST_RDONLY ? "ro" : "rw",
          fcntl (0, F_GETFL) & O_NONBLOCK ? "nonblocking" : "blocking");
  return 0;
}
