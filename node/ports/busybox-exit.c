/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes each command of busybox fail if its output is lost, as on a full disk or a dead mount.

   Many of them, such as grep, awk and find, never check a write.  So the linker puts these
   functions before exit, and before the function by which musl's streams write.  */
#include <err.h>
#include <errno.h>
#include <stdio.h>

enum { STATUS_TROUBLE = 2 }; /* for grep, cmp and diff, 1 is an answer */

size_t __real___stdio_write (FILE *file, const unsigned char *bytes, size_t count);
size_t __wrap___stdio_write (FILE *file, const unsigned char *bytes, size_t count);
_Noreturn void __real_exit (int status);
_Noreturn void __wrap_exit (int status);

static int write_error; /* the errno of the first write that has failed */

size_t
__wrap___stdio_write (FILE *file, const unsigned char *bytes, size_t count)
{
  size_t written = __real___stdio_write (file, bytes, count);

  if (file != stderr && write_error == 0 && ferror (file))
    write_error = errno;
  return written;
}

void
__wrap_exit (int status)
{
  fflush (NULL);
  if (status == 0 && write_error != 0)
    {
      errno = write_error;
      warn ("write error");
      status = STATUS_TROUBLE;
    }
  __real_exit (status);
}
