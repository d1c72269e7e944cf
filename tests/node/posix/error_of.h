/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the results of calls into their errors.  */
#ifndef NODE_TESTS_ERROR_OF_H
#define NODE_TESTS_ERROR_OF_H

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/* Returns the error of a call that returned RESULT; 0 if there was none.  */
static inline int
error_of (int result)
{
  return result < 0 ? errno : 0;
}

static inline int
error_of_open (const char *path, int flags)
{
  int fd = open (path, flags, 0600);
  if (fd < 0)
    return errno;
  close (fd);
  return 0;
}

#endif
