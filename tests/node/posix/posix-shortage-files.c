/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pages of mapped files fill the memory.  init ends no program for them.  */
#define _GNU_SOURCE
#include "shortage.h"

/* The file is as large as the memory, but has only holes.  */
static void
test_long_mapping (void)
{
  struct sysinfo now;
  int fd = open ("/tmp/posix-shortage-files", O_RDONLY | O_CREAT, 0600), status = -1;

  sysinfo (&now);
  truncate ("/tmp/posix-shortage-files", now.totalram);
  unlink ("/tmp/posix-shortage-files");
  volatile char *file = mmap (NULL, now.totalram, PROT_READ, MAP_SHARED, fd, 0);
  if (fork () == 0)
    {
      for (size_t at = 0; at < now.totalram; at += PAGE_BYTES)
        (void)file[at];
      _exit (0);
    }
  wait (&status);
  check (status == 0, "a program can read a mapping that is as large as the memory", "status %x",
         status);
  test_ended (take_all, "a program that takes all memory beside that file's pages is ended");
  munmap ((void *)file, now.totalram);
  close (fd);
}

int
main (void)
{
  test_long_mapping ();
  return check_result ("posix-shortage-files");
}
