/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the servers of the machine where the program runs.

   A program that `on' started has the files of another machine.  But its clock, host name, sockets
   and exec server are those of the machine where it runs.  They are found from that machine's root
   directory, which fork and exec hand on.  After chroot, a program finds its servers in the same
   way.  */
#define _GNU_SOURCE
#include "files.h"
#include "process.h"
#include <fcntl.h>
#include <hurd.h>
#include <hurd/process_identity.h>

static struct
{
  mach_port_t root; /* null: the program's own root directory is the machine's */
  bool elsewhere;   /* setmachine has named another machine for the next program */
  bool has_changed; /* ... or machine_return_home has */
} machine, kept;    /* `kept' is the parent's, while this thread runs a child of vfork */

void
machine_start (mach_port_t root)
{
  machine.root = root;
}

void
machine_hold_root (void)
{
  mach_port_t none = MACH_PORT_NULL, root = root_directory ();

  if (!__atomic_compare_exchange_n (&machine.root, &none, root, false, __ATOMIC_SEQ_CST,
                                    __ATOMIC_SEQ_CST))
    drop_port (root);
}

void
machine_keep (void)
{
  kept = machine;
  refer_port (kept.root);
}

void
machine_return (void)
{
  drop_port (machine.root);
  machine = kept;
}

void
machine_forget_kept (void)
{
  drop_port (kept.root);
}

mach_port_t
machine_root (void)
{
  return machine.root;
}

bool
machine_is_elsewhere (void)
{
  return machine.elsewhere;
}

bool
machine_has_changed (void)
{
  return machine.has_changed;
}

int
machine_lookup_to (const char *path, int flags, mach_port_t *port)
{
  return MACH_PORT_VALID (machine.root) ? lookup_from (machine.root, path + 1, flags, 0644, port)
                                        : path_lookup (AT_FDCWD, path, flags, 0644, port);
}

int
machine_lookup (const char *path, mach_port_t *port)
{
  return machine_lookup_to (path, 0, port);
}

long
machine_read (const char *path, void *buffer, size_t size)
{
  mach_port_t port;
  long result = posix_error (machine_lookup_to (path, HURD_O_READ, &port));

  if (result)
    return result;
  result = read_from_start (port, buffer, size);
  drop_port (port);
  return result;
}

void
machine_return_home (void)
{
  proc_set_machine (posix_process.proc, "", MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND);
  drop_port (machine.root);
  machine.root = MACH_PORT_NULL;
  machine.elsewhere = false;
  machine.has_changed = true;
}

file_t
getmachine (void)
{
  if (!MACH_PORT_VALID (machine.root))
    return root_directory ();
  refer_port (machine.root);
  return machine.root;
}

int
setmachine (file_t root)
{
  drop_port (machine.root);
  machine.root = root;
  machine.elsewhere = machine.has_changed = true;
  return 0;
}
