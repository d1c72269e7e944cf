/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The bare node's C library and process server know other nodes, and do the work.  */
#define _GNU_SOURCE
#include "remote.h"

#include <errno.h>
#include <hurd.h>
#include <hurd/process_identity.h>
#include <unistd.h>

bool
remote_choose (const char *name, mach_port_t root)
{
  process_t process = getproc ();
  error_t error = proc_set_machine (process, (char *)name, root, MACH_MSG_TYPE_COPY_SEND);

  mach_port_deallocate (mach_task_self (), process);
  if (error)
    {
      errno = hurd_to_errno (error);
      return false;
    }
  return setmachine (root) == 0;
}

void
remote_execute (char **words)
{
  execvp (words[0], words);
}
