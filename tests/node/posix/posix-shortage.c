/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A large program that takes all memory of the machine is ended.  Disks leave enough memory.  */
#define _GNU_SOURCE
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <stdlib.h>
#include <mach_debug/mach_debug.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include "mach/kernel_caches.h"
#include "shortage.h"
#include "tasks.h"

enum { SECOND_PERCENT = 35 }; /* the size of a second disk */

static void *
make_init_fork (void *unused)
{
  fsys_forward (file_name_lookup ("/servers/startup", 0, 0), silent_port (),
                MACH_MSG_TYPE_COPY_SEND, "/bin/true", sizeof "/bin/true");
  return NULL;
}

/* The kernel cannot end the largest program, so init needs another thread.  Meanwhile a fork of
   init waits, as it does for a free page, and keeps the C library's locks.  This test comes first,
   because init keeps its threads.  */
static void
test_unstoppable (void)
{
  mach_port_t control, server = task_of ("/hurd/proc");
  pid_t large = start_unstoppable (ENOUGH_PERCENT, &control), small;
  int ends[2];
  char byte = 0;

  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  if ((small = fork ()) == 0)
    {
      write (ends[1], &byte, 1);
      read (ends[1], &byte, 1);
      take_slowly ();
    }
  close (ends[1]);
  read (ends[0], &byte, 1);
  bool is_suspended = task_suspend (server) == KERN_SUCCESS;
  start_thread (make_init_fork, NULL);
  write (ends[0], &byte, 1);
  read (ends[0], &byte, 1);
  task_resume (server);
  close (ends[0]);
  check (is_suspended && status_in_time (small) == SIGKILL,
         "a program is ended while the kernel waits for a larger one, and init forks", "it lives");
  supply_zeroes (control);
  check (status_in_time (large) == SIGKILL, "... and the larger one afterwards", "it lives");
}

/* Returns available_percent.  If that is too low, it first prints where the memory is.  The cause
   can be an earlier program, or a longer ramdisk.  */
static unsigned
percent_left (void)
{
  unsigned left = available_percent ();
  cache_info_t *caches = NULL;
  mach_msg_type_number_t count = 0;
  unsigned long bytes = 0, idle_bytes = 0;

  if (left >= ENOUGH_PERCENT)
    return left;
  host_slab_info (mach_host_self (), &caches, &count);
  for (unsigned i = 0; i < count; i++)
    {
      bytes += caches[i].nr_slabs * caches[i].slab_size;
      idle_bytes += caches[i].nr_free_slabs * caches[i].slab_size;
    }
  printf ("# the kernel's caches have %lu KiB, %lu of them idle\n", bytes >> 10, idle_bytes >> 10);
  fflush (stdout);
  system ("ps | sort -rnk 5 | head -n 5");
  return left;
}

/* The sizes of two disks leave too little memory.  ROOT_FILE fills the root disk.  */
static void
test_two_disks (int root_file)
{
  struct sysinfo now;
  struct statvfs alone, beside, after;
  char command[80], first = 0;

  sysinfo (&now);
  fstatvfs (root_file, &alone);
  sprintf (command, "settrans -ac /tmp/second /hurd/tmpfs %lu",
           now.totalram / 100 * SECOND_PERCENT);
  system (command);
  int fd = open ("/tmp/second/file", O_RDWR | O_CREAT, 0600);
  fill (fd);
  int error = fill (root_file);
  unsigned left = percent_left ();
  fstatvfs (root_file, &beside);
  check (error == ENOSPC && left >= ENOUGH_PERCENT && beside.f_blocks < alone.f_blocks,
         "a disk beside a full one is full in time", "errno %d, %u %% left", error, left);
  test_ended (take_all, "a program is ended beside two full disks");
  check (pread (fd, &first, 1, 0) == 1 && first == 1, "... and not the larger server of a disk",
         "errno %d", errno);
  ftruncate (fd, 0);
  close (fd);
  fill (root_file);
  fstatvfs (root_file, &after);
  check (after.f_blocks * 100 >= alone.f_blocks * 99 && after.f_bfree < after.f_blocks / 100,
         "a disk gets the room that another one has freed", "%lu of %lu blocks", after.f_blocks,
         alone.f_blocks);
  system ("settrans -fg /tmp/second; rm /tmp/second");
}

static void
resize_disk (unsigned long bytes)
{
  mach_port_t control = MACH_PORT_NULL;
  char option[64];

  file_getcontrol (getcrdir (), &control);
  fsys_set_options (control, option, sprintf (option, "--max-bytes=%lu", bytes) + 1, false);
}

static void
test_huge_disk (int full_disk)
{
  off_t end = lseek (full_disk, 0, SEEK_END);
  struct statvfs disk;

  fstatvfs (full_disk, &disk);
  resize_disk (4 * disk.f_blocks * disk.f_frsize);
  int error = fill (full_disk);
  unsigned left = percent_left ();
  check (error == ENOSPC && left >= ENOUGH_PERCENT,
         "a disk that is to be larger than the memory is full in time", "errno %d, %u %% left",
         error, left);
  ftruncate (full_disk, end);
  resize_disk (disk.f_blocks * disk.f_frsize);
}

int
main (void)
{
  /* Earlier programs can leave 1/16 of the memory there, which no disk could make up for.  */
  kernel_caches_empty ();
  test_unstoppable ();
  test_ended (take_all, "a program that takes all memory is ended");
  int fd = open ("/tmp/posix-shortage", O_RDWR | O_CREAT, 0600);
  unlink ("/tmp/posix-shortage");
  test_two_disks (fd);
  test_huge_disk (fd);
  close (fd);
  return check_result ("posix-shortage");
}
