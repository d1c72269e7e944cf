/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Memory stays free while programs change whole disks through mappings.  */
#define _GNU_SOURCE
#include <stdlib.h>
#include "mach/kernel_caches.h"
#include "shortage.h"

enum {
  RUNNING_PERCENT = 12, /* with less free memory, all tasks may soon wait */
  WINDOW_BYTES = 4 << 20,
  SMALL_DISKS = 16,
};

static int
free_percent (void)
{
  struct sysinfo now;

  sysinfo (&now);
  return now.freeram * 100 / now.totalram;
}

/* Changes each page of FD through short mappings.  A further one keeps the pages in the kernel.
   Returns the least percentage of free memory.  */
static int
change_through_windows (int fd, off_t bytes)
{
  int least = 100;

  *(char *)mmap (NULL, PAGE_BYTES, PROT_WRITE, MAP_SHARED, fd, 0) = 2;
  for (off_t start = 0; start < bytes; start += WINDOW_BYTES)
    {
      char *window = mmap (NULL, WINDOW_BYTES, PROT_WRITE, MAP_SHARED, fd, start);
      for (int at = 0; at < WINDOW_BYTES; at += PAGE_BYTES)
        window[at] = 2;
      munmap (window, WINDOW_BYTES);
      least = MIN (least, free_percent ());
    }
  return least;
}

/* The memory has no room for a changed copy of each page.  */
static void
test_changed_pages (int full_disk)
{
  off_t bytes = lseek (full_disk, 0, SEEK_END) / WINDOW_BYTES * WINDOW_BYTES, at = 0;
  int status = -1;
  char byte = 0;
  pid_t pid = fork ();

  if (pid == 0)
    _exit (change_through_windows (full_disk, bytes));
  waitpid (pid, &status, 0);
  while (at < bytes && pread (full_disk, &byte, 1, at) == 1 && byte == 2)
    at += PIECE_BYTES;
  check (WIFEXITED (status) && WEXITSTATUS (status) >= RUNNING_PERCENT && at > 0 && at == bytes,
         "a program changes a whole disk through a mapping, and memory stays free",
         "status %x, byte %d at %lld", status, byte, (long long)at);
}

/* Maps a file on each of the small disks, and changes it.  Returns as change_through_windows.  */
static int
change_small_disks (void)
{
  int least = 100;
  char path[40];

  while (free_percent () > ENOUGH_PERCENT)
    take_piece ();
  for (int disk = 0; disk < SMALL_DISKS; disk++)
    {
      sprintf (path, "/tmp/disks/%d/file", disk);
      int left = change_through_windows (open (path, O_RDWR), WINDOW_BYTES);
      least = MIN (least, left);
    }
  return least;
}

/* No disk has much, but all together have.  */
static void
test_small_disks (void)
{
  char command[200];
  int status = -1;

  sprintf (command,
           "mkdir /tmp/disks && cd /tmp/disks && for i in $(seq 0 %d); do"
           " settrans -ac $i /hurd/tmpfs 8M && dd if=/dev/zero of=$i/file bs=%d count=1 status=none"
           " || exit; done",
           SMALL_DISKS - 1, WINDOW_BYTES);
  pid_t pid = system (command) == 0 ? fork () : -1;
  if (pid == 0)
    _exit (change_small_disks ());
  waitpid (pid, &status, 0);
  check (WIFEXITED (status) && WEXITSTATUS (status) >= RUNNING_PERCENT,
         "a program changes many small disks through mappings, and memory stays free", "status %x",
         status);
  system ("for i in /tmp/disks/*; do settrans -fg $i; done; rm -r /tmp/disks");
}

static void
test_memory_returns (int full_disk)
{
  off_t bytes = lseek (full_disk, 0, SEEK_END);
  struct sysinfo before, after;

  sysinfo (&before);
  ftruncate (full_disk, bytes / 2);
  sysinfo (&after);
  check (after.freeram > before.freeram + bytes * 2 / 5,
         "a file that shrinks gives its memory back", "%lu bytes free, then %lu", before.freeram,
         after.freeram);
}

int
main (void)
{
  kernel_caches_empty (); /* see posix-shortage.c */
  test_small_disks ();
  int fd = fill_root_disk ();
  test_changed_pages (fd);
  test_memory_returns (fd);
  close (fd);
  return check_result ("posix-shortage-changed-pages");
}
