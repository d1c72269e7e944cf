/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the process server that its arguments lie in a silent pager's page.  Then prints a line,
   and waits for a signal.  With the argument "copy", even vm_read waits for that pager.  */
#include "tests/node/posix/silent.h"

#include <hurd/process.h>
#include <stdio.h>

/* The pager of a private copy is the original's, and never becomes ready.  */
static char *
map_unready_copy (void)
{
  mach_port_t pager = silent_port (), control;
  vm_address_t copy = 0;

  map_shared (pager, MEMORY_OBJECT_COPY_CALL, &control);
  vm_map (mach_task_self (), &copy, vm_page_size, 0, TRUE, pager, 0, TRUE, VM_PROT_READ,
          VM_PROT_ALL, VM_INHERIT_NONE);
  return (char *)copy;
}

int
main (int argc, char **argv)
{
  mach_port_t control;
  char *page = argc > 1 ? map_unready_copy ()
                        : map_shared (silent_port (), MEMORY_OBJECT_COPY_DELAY, &control);

  if (proc_set_arg_locations (getproc (), (vm_address_t)page, 0) != 0)
    return 1;
  puts ("told");
  fflush (stdout);
  pause ();
}
