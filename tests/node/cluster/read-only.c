/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints whether the file system of a file says that it is read-only, and whether the open file
   takes O_NONBLOCK.  Opens the file with O_APPEND, which asks for no write access.  */
#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>

int
main (int argc, char **argv)
{
  int fd = open (argv[1], O_RDONLY | O_APPEND);
  struct statvfs space;

  if (fd < 0 || fstatvfs (fd, &space) != 0 || fcntl (fd, F_SETFL, O_NONBLOCK) != 0)
    {
      perror ("read-only");
      return 1;
    }
  printf ("%s %s\n", space.f_flag & ST_RDONLY ? "ro" : "rw",
          fcntl (fd, F_GETFL) & O_NONBLOCK ? "nonblocking" : "blocking");
  return 0;
}
