/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mapped files need memory beside their contents.  The disks of a machine leave room for it.  */
#define _GNU_SOURCE
#include <string.h>
#include "disks.h"
#include "shortage.h"

/* Returns a descriptor of a new file in DIRECTORY.  The file has no name.  */
static int
open_nameless (const char *directory)
{
  return open (directory, O_RDWR | O_TMPFILE, 0600);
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

int
main (void)
{
  test_reserved_pages ();
  test_promised_room ();
  test_busy_servers ();
  return check_result ("posix-shortage-disk-maps");
}
