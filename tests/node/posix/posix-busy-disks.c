/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk ends only when a user asks for that, because its files end with it.  */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
#include "check.h"

static void
test_inner_disk (void)
{
  system ("settrans -ac outer /hurd/tmpfs && settrans -ac outer/inner /hurd/tmpfs"
          " && : >outer/inner/file && mkfifo outer/fifo && : 3<>outer/fifo");
  check (system ("settrans -g outer 2>/dev/null") != 0 && access ("outer/inner/file", F_OK) == 0,
         "a disk with another disk in it is busy", "it has ended");
  check (system ("settrans -g outer/inner && settrans -g outer") == 0,
         "... until that one has ended, also if it has a named pipe", "it is still busy");
}

static void
test_mount_point (void)
{
  system ("settrans -ac disk /hurd/tmpfs && : >disk/file");
  check (unlink ("disk") < 0 && errno == EBUSY && access ("disk/file", F_OK) == 0,
         "unlink refuses the file on which a disk runs", "errno %d", errno);
  check (system ("settrans -g disk") == 0 && unlink ("disk") == 0, "... until the disk has ended",
         "errno %d", errno);
}

int
main (void)
{
  if (system ("mkdir /tmp/busy-disks") || chdir ("/tmp/busy-disks"))
    return 1;
  test_inner_disk ();
  test_mount_point ();
  system ("rm -r /tmp/busy-disks");
  return check_result ("posix-busy-disks");
}
