/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a process's current directory, root directory and umask.  */
#include "files.h"
#include "process.h"
#include "prototypes.h"

struct places
{
  posix_lock_t lock;
  mach_port_t current, root;
  unsigned umask;
};
static struct places places = { .umask = 022 }, kept;

static mach_port_t
reference (const mach_port_t *place)
{
  mach_port_t port;

  posix_lock (&places.lock);
  port = *place;
  if (MACH_PORT_VALID (port))
    refer_port (port);
  posix_unlock (&places.lock);
  return port;
}

static void
replace (mach_port_t *place, mach_port_t port)
{
  mach_port_t old;

  posix_lock (&places.lock);
  old = *place;
  *place = port;
  posix_unlock (&places.lock);
  drop_port (old);
}

mach_port_t
current_directory (void)
{
  return reference (&places.current);
}
mach_port_t
root_directory (void)
{
  return reference (&places.root);
}
void
set_current_directory (mach_port_t port)
{
  replace (&places.current, port);
}
void
set_root_directory (mach_port_t port)
{
  replace (&places.root, port);
}
unsigned
current_umask (void)
{
  return places.umask;
}

long
sys_umask (int mask)
{
  return __atomic_exchange_n (&places.umask, mask & 0777, __ATOMIC_RELAXED);
}

static mach_port_t
initial_port (const struct posix_startup *startup, int which)
{
  return which < (int)startup->port_count ? startup->ports[which] : MACH_PORT_NULL;
}

void
posix_files_start (const struct posix_startup *startup)
{
  places.current = initial_port (startup, INIT_PORT_CWDIR);
  places.root = initial_port (startup, INIT_PORT_CRDIR);
  if (startup->int_count > INIT_UMASK)
    places.umask = startup->ints[INIT_UMASK] & 0777;
  fd_table_start (startup->fds, startup->fd_count);
}

void
posix_files_fork_prepare (void)
{
  posix_lock (&places.lock);
  fd_table_lock ();
}

void
posix_files_fork_done (void)
{
  fd_table_unlock ();
  posix_unlock (&places.lock);
}

void
posix_files_keep (void)
{
  kept = places;
  refer_port (kept.current);
  refer_port (kept.root);
  fd_table_keep ();
}

void
posix_files_return (void)
{
  drop_port (places.current);
  drop_port (places.root);
  places = kept;
  fd_table_return ();
}

void
posix_files_forget_kept (void)
{
  drop_port (kept.current);
  drop_port (kept.root);
}
