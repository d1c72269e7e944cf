/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A mapped file gives its true contents, or an error.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/io.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include "check.h"
#include "silent.h"

enum { PAGE = 4096, READ_WRITE = PROT_READ | PROT_WRITE };

/* Returns a file without a name.  Both of its pages begin with 'f'.  */
static int
new_file (void)
{
  int fd = fileno (tmpfile ());

  pwrite (fd, "f", 1, 0);
  pwrite (fd, "f", 1, PAGE);
  return fd;
}

static void
test_forget_and_grow (void)
{
  static char data[PAGE] __attribute__ ((aligned (PAGE))) = "d";
  int fd = new_file ();
  char *at = mmap (NULL, 3 * PAGE, READ_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  char *copy = mmap (NULL, PAGE, READ_WRITE, MAP_PRIVATE, fd, 0);

  mmap (at + PAGE, PAGE, READ_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
  for (int first = 0; first < 2; first++)
    {
      at[2 * PAGE] = 1;
      madvise (at + first * PAGE, (3 - first) * PAGE, MADV_DONTNEED);
      check (at[PAGE] == 'f' && at[2 * PAGE] == 0, "MADV_DONTNEED clears only private parts",
             "from page %d", first);
    }
  madvise (copy, PAGE, MADV_DONTNEED);
  madvise (data, PAGE, MADV_DONTNEED);
  check (*copy == 'f' && *data == 'd', "copies of files do not become zeroes", "%d, %d", *copy,
         *data);
  check (mremap (copy, PAGE, 2 * PAGE, MREMAP_MAYMOVE) == MAP_FAILED,
         "a copy does not grow by zeroes", "it has grown");
  mmap (copy, PAGE, READ_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  check (madvise (copy, PAGE, MADV_DONTNEED) == 0, "a replaced copy is forgotten", "errno %d",
         errno);
}

int
main (int argc, char **argv)
{
  test_forget_and_grow ();
  return check_result ("posix-mapped-data");
}
