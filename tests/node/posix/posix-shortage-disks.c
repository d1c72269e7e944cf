/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disks of a machine are larger than its memory.  They answer ENOSPC in time, and only
   then.  */
#define _GNU_SOURCE
#include <stdlib.h>
#include <string.h>
#include "shortage.h"

enum {
  EMPTY_DISKS = 60,
  IDLE_DISKS = 28,
  IDLE_ROWS = 64,
  IDLE_ROW_BYTES = 62 * PAGE_BYTES, /* with one more page, it fills an arena of tmpfs */
};

/* Returns a descriptor of a new file in DIRECTORY.  The file has no name.  */
static int
open_nameless (const char *directory)
{
  return open (directory, O_RDWR | O_TMPFILE, 0600);
}

/* Starts the disks 1 to COUNT in the new DIRECTORY.  Returns whether all of them run.  */
static bool
start_disks (const char *directory, int count)
{
  char command[200];

  sprintf (command,
           "mkdir %s && cd %s && for i in $(seq %d); do settrans -ac $i /hurd/tmpfs || exit; done",
           directory, directory, count);
  return system (command) == 0;
}

static void
end_disks (const char *directory)
{
  char command[200];

  sprintf (command, "for i in %s/*; do settrans -fg $i; done; rm -r %s", directory, directory);
  system (command);
}

/* Wiring asks the disk for writable pages, but changes none.  So the kernel never returns them.  */
static void
test_reserved_pages (void)
{
  int fd = open_nameless ("/tmp");
  unsigned before = available_percent ();
  struct sysinfo machine;
  off_t size = 0;

  sysinfo (&machine);
  for (; size < (off_t)machine.totalram / 10 && ftruncate (fd, size + PIECE_BYTES) == 0;
       size += PIECE_BYTES)
    {
      void *piece = mmap (NULL, PIECE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, size);

      vm_wire (mach_host_self (), mach_task_self (), (vm_address_t)piece, PIECE_BYTES,
               VM_PROT_READ | VM_PROT_WRITE);
      munmap (piece, PIECE_BYTES);
    }
  fsync (fd);
  check (available_percent () + 8 <= before, "pages that a disk has reserved do not look free",
         "%u %% were available, now %u %%", before, available_percent ());
  close (fd);
}

/* A disk keeps room for its records of each mapped page.  These pages are never used, so that room
   stays untouched.  A file shrinks as fast as the room grows, so the disk's total stays.  */
static void
test_promised_room (void)
{
  enum { FILES = 200, ROOM_BYTES = 512 << 10, PAGER_BYTES = 64 << 10, RECORD_BYTES = 4 };
  enum { SPARSE_BYTES = (ROOM_BYTES - PAGER_BYTES) / RECORD_BYTES * PAGE_BYTES };
  enum { PROMISED_PERCENT = 20 }; /* of 512 MiB */
  int data = open_nameless ("/tmp"), sparse[FILES];
  void *mappings[FILES];

  bool has_started = start_disks ("/tmp/promised", 1);
  for (int i = 0; i < FILES; i++)
    ftruncate (sparse[i] = open_nameless ("/tmp"), SPARSE_BYTES);
  posix_fallocate (data, 0, FILES * ROOM_BYTES);
  for (int i = FILES - 1; i >= 0; i--)
    {
      ftruncate (data, i * ROOM_BYTES);
      mappings[i] = mmap (NULL, SPARSE_BYTES, PROT_READ, MAP_SHARED, sparse[i], 0);
    }
  int other = open_nameless ("/tmp/promised/1"), error = fill (other);
  check (has_started && mappings[0] != MAP_FAILED && error == ENOSPC
             && available_percent () >= ENOUGH_PERCENT + PROMISED_PERCENT,
         "no disk takes the room that another has kept for mappings", "%p, errno %d, %u %% left",
         mappings[0], error, available_percent ());
  close (data), close (other);
  for (int i = 0; i < FILES; i++)
    munmap (mappings[i], SPARSE_BYTES), close (sparse[i]);
  end_disks ("/tmp/promised");
}

/* Each server needs memory of its own when its files are mapped, and when their pages return.  */
static void
test_busy_servers (void)
{
  enum { DISKS = 45, FILES = 10 * DISKS, FILE_BYTES = 64 << 10 };
  int files[FILES], changed = 0;
  char *mappings[FILES], path[40];

  bool have_started = start_disks ("/tmp/busy", DISKS);
  for (int i = 0; i < FILES; i++)
    {
      sprintf (path, "/tmp/busy/%d", 1 + i % DISKS);
      posix_fallocate (files[i] = open_nameless (path), 0, FILE_BYTES);
    }
  int root = fill_root_disk ();
  for (int i = 0; i < FILES; i++)
    {
      mappings[i] = mmap (NULL, FILE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, files[i], 0);
      if (mappings[i] != MAP_FAILED)
        memset (mappings[i], 1, FILE_BYTES), changed++;
    }
  for (int i = 0; i < FILES; i++)
    munmap (mappings[i], FILE_BYTES), fsync (files[i]), close (files[i]);
  check (have_started && changed == FILES && available_percent () >= ENOUGH_PERCENT,
         "a full disk leaves memory for the work of many other servers", "%d files, %u %% left",
         changed, available_percent ());
  close (root);
  end_disks ("/tmp/busy");
}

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
  test_reserved_pages ();
  test_promised_room ();
  test_busy_servers ();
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
