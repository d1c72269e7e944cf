/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disks of a machine are larger than its memory.  They answer ENOSPC in time, and only
   then.  */
#define _GNU_SOURCE
#include <stdlib.h>
#include <string.h>
#include "disks.h"
#include "shortage.h"

enum {
  EMPTY_DISKS = 60,
  IDLE_DISKS = 28,
  IDLE_ROWS = 64,
  IDLE_ROW_BYTES = 62 * PAGE_BYTES, /* with one more page, it fills an arena of tmpfs */
};

/* Two files on DISK grow in turns, and the longer one is removed.  Its pages then lie idle between
   the other's.  Returns 0 or the error of a write.  */
static int
leave_idle_pages (int disk)
{
  static char bytes[IDLE_ROW_BYTES];
  int fds[2], error = 0;
  char path[40];

  for (int i = 0; i < 2; i++)
    {
      sprintf (path, "/tmp/idle/%d/%d", disk, i);
      fds[i] = open (path, O_WRONLY | O_CREAT, 0600);
    }
  unlink (path);
  for (int row = 0; row < IDLE_ROWS && error == 0; row++)
    if (write (fds[0], bytes, PAGE_BYTES) < 0 || write (fds[1], bytes, sizeof bytes) < 0)
      error = errno;
  close (fds[0]), close (fds[1]);
  return error;
}

static void
test_idle_pages (void)
{
  bool have_started = start_disks ("/tmp/idle", IDLE_DISKS);
  int error = 0;

  for (int disk = 1; disk <= IDLE_DISKS && error == 0 && available_percent () >= ENOUGH_PERCENT;
       disk++)
    error = leave_idle_pages (disk);
  check (have_started && error == ENOSPC && available_percent () >= ENOUGH_PERCENT,
         "the idle pages of many disks count together", "errno %d, %u %% left", error,
         available_percent ());
  end_disks ("/tmp/idle");
}

/* The disks start while memory is free.  CHANGE gets each as $i, after the root disk is full.  */
static void
test_empty_disks (const char *change, const char *name)
{
  char command[300];

  bool have_started = start_disks ("/tmp/empty", EMPTY_DISKS);
  int disk = fill_root_disk ();
  sprintf (command,
           "for i in /tmp/empty/*; do %s; done 2>&1 | grep 'No space left' >/dev/null"
           " && [ -s /tmp/empty/1/file ]",
           change);
  bool have_filled = have_started && system (command) == 0;
  check (have_filled && available_percent () >= ENOUGH_PERCENT, name, "filled %d, %u %% left",
         have_filled, available_percent ());
  close (disk);
  end_disks ("/tmp/empty");
}

/* Runs SCRIPT in an empty disk, from which the program `sleep' of 60 MiB runs.  A write to that
   program makes the disk copy it.  */
static void
test_running_program (const char *script, const char *name)
{
  char command[400];

  sprintf (command,
           "settrans -ac /tmp/disk /hurd/tmpfs && cd /tmp/disk && cp /bin/busybox sleep"
           " && dd if=/dev/zero bs=1M count=60 >>sleep 2>/dev/null || exit;"
           " ./sleep 100 & sleep 1; cat /dev/zero >/tmp/full 2>/dev/null; %s",
           script);
  int status = system (command);
  check (status == 0 && available_percent () >= ENOUGH_PERCENT, name, "status %#x, %u %% left",
         status, available_percent ());
  system ("killall sleep; settrans -fg /tmp/disk; rm -f /tmp/disk /tmp/full");
}

int
main (void)
{
  test_idle_pages ();
  test_empty_disks ("dd if=/dev/zero of=$i/file bs=64k",
                    "empty disks take little beside a full one");
  test_empty_disks ("[ $i != /tmp/empty/1 ] || cat /dev/zero >$i/file;"
                    " dd if=/dev/zero of=$i/far bs=1 count=1 seek=63G",
                    "... also for the index of a sparse file");
  test_running_program ("echo | cat 2>&1 >>sleep | grep -q 'Text file busy'",
                        "a running program is not copied beside a full disk");
  test_running_program ("truncate -s $(($(stat -c %s /tmp/full) - 20000000)) /tmp/full"
                        " && df . >/dev/null && rm /tmp/full && echo >>sleep",
                        "... but as soon as that disk is empty");
  return check_result ("posix-shortage-disks");
}
