/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls leave alone the locks, timers, stacks and input that they are not about.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/process_identity.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <time.h>
#include "check.h"
#include "silent.h"

static void
test_close_of_path (void)
{
  struct flock lock = { .l_type = F_WRLCK };
  int fd = open ("/tmp/locked", O_RDWR | O_CREAT, 0600);

  fcntl (fd, F_SETLK, &lock);
  close (open ("/tmp/locked", O_PATH));
  check (fcntl (fd, F_OFD_GETLK, &lock) == 0 && lock.l_type == F_WRLCK,
         "the close of an O_PATH descriptor keeps locks", "type %d", lock.l_type);
  close (fd);
  unlink ("/tmp/locked");
}

int
main (int argc, char **argv)
{
  test_close_of_path ();
  return check_result ("posix-side-effects");
}
