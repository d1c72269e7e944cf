/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the process server that its arguments lie in a silent pager's page.  Then prints a line,
   and waits for a signal.  */
#include "tests/node/posix/silent.h"

#include <hurd/process.h>
#include <stdio.h>

int
main (void)
{
  mach_port_t control;
  char *page = map_shared (silent_port (), MEMORY_OBJECT_COPY_DELAY, &control);

  if (proc_set_arg_locations (getproc (), (vm_address_t)page, 0) != 0)
    return 1;
  puts ("told");
  fflush (stdout);
  pause ();
}
