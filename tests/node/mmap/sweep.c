/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sweep FILE MIB ROUND: goes once through a shared mapping of FILE's first MIB mebibytes.  Expects
   the marks of the round before, and leaves those of this one.  A file of zeroes has had round 0.
   Prints how many marks were wrong, and how much of the mapping is in memory before and after
   msync.  With `leave` it ends without msync.  With `stay` it reads all pages before it writes, and
   keeps the mapping until it is killed.  With `watch` it then reads its last page again and again,
   until that gives SIGBUS.  With `close` it waits for the end of its input, and fails if the close
   of FILE does.  */
#include <mach.h>
#include <string.h>
#include "map.h"

enum { WATCH_PAUSE_US = 20000 };

static long
mark (long page, long round)
{
  return (page + 1) * round;
}

static long
resident_mib (void)
{
  struct task_basic_info info = {};

  task_info (mach_task_self (), TASK_BASIC_INFO, (task_info_t)&info,
             &(unsigned){ TASK_BASIC_INFO_COUNT });
  return info.resident_size >> 20;
}

int
main (int argc, char **argv)
{
  if (argc != 4 && argc != 5)
    {
      fputs ("usage: sweep FILE MIB ROUND [leave|stay|watch|close]\n", stderr);
      return 2;
    }
  long bytes = atol (argv[2]) << 20, round = atol (argv[3]), wrong = 0;
  int fd;
  char *mapped = map_file (argv[1], bytes, true, &fd);
  bool watches = argc == 5 && strcmp (argv[4], "watch") == 0;
  bool stays = watches || (argc == 5 && strcmp (argv[4], "stay") == 0);
  bool closes = argc == 5 && strcmp (argv[4], "close") == 0;

  if (closes) /* later stores can still get lost */
    fsync (fd);
  for (long page = 0; stays && page < bytes / MAP_PAGE; page++)
    (void)*(volatile char *)(mapped + page * MAP_PAGE);
  for (long page = 0; page < bytes / MAP_PAGE; page++)
    wrong += __atomic_exchange_n ((long *)(void *)(mapped + page * MAP_PAGE), mark (page, round),
                                  __ATOMIC_RELAXED)
             != mark (page, round - 1);
  /* A scenario gets a line only when the next one begins.  */
  printf ("wrong %ld, MiB %ld\nsyncing\n", wrong, resident_mib ());
  fflush (stdout);
  for (; watches; usleep (WATCH_PAUSE_US))
    (void)*(volatile char *)(mapped + bytes - 1);
  if (stays)
    pause ();
  if (closes)
    return getchar () != EOF || close (fd) != 0;
  if (argc == 4 && msync (mapped, bytes, MS_SYNC) != 0)
    return 1;
  printf ("synced, MiB %ld\n", resident_mib ());
  return 0;
}
