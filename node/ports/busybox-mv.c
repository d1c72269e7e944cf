/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets busybox's mv replace an empty directory on another file system, as POSIX demands.  It
   removes the old file with unlink alone.  */
#include "busybox-wrap.h"
#include <errno.h>
#include <unistd.h>

int __real_unlink (const char *path);
int __wrap_unlink (const char *path);

int
__wrap_unlink (const char *path)
{
  int result = __real_unlink (path);

  return result != 0 && errno == EISDIR && command_is ("mv") ? rmdir (path) : result;
}
