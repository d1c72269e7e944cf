/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets `make -l' go by the load average.

   make prefers the number of running threads in /proc/loadavg.  The bare node does not know that
   number, so make must not find the file.  */
#include <errno.h>
#include <stdarg.h>
#include <string.h>

int __real_open (const char *path, int flags, ...);

int
__wrap_open (const char *path, int flags, ...)
{
  va_list arguments;

  if (strcmp (path, "/proc/loadavg") == 0)
    {
      errno = ENOENT;
      return -1;
    }
  va_start (arguments, flags);
  int mode = va_arg (arguments, int);
  va_end (arguments);
  return __real_open (path, flags, mode);
}
