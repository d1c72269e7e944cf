/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts and ends many disks.  */
#ifndef NODE_TESTS_DISKS_H
#define NODE_TESTS_DISKS_H

#include <stdio.h>
#include <stdlib.h>

/* Starts the disks 1 to COUNT in the new DIRECTORY.  Returns whether all of them run.  */
static inline bool
start_disks (const char *directory, int count)
{
  char command[200];

  sprintf (command,
           "mkdir %s && cd %s && for i in $(seq %d); do settrans -ac $i /hurd/tmpfs || exit; done",
           directory, directory, count);
  return system (command) == 0;
}

static inline void
end_disks (const char *directory)
{
  char command[200];

  sprintf (command, "for i in %s/*; do settrans -fg $i; done; rm -r %s", directory, directory);
  system (command);
}

#endif
