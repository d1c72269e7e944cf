/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk does not take the disks in it along, because their files would be lost.  */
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

int
main (void)
{
  if (system ("mkdir /tmp/busy-disks") || chdir ("/tmp/busy-disks"))
    return 1;
  test_inner_disk ();
  system ("rm -r /tmp/busy-disks");
  return check_result ("posix-busy-disks");
}
