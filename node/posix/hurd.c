/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The functions of <hurd.h>.  */
#define _GNU_SOURCE
#include <hurd.h>
#include "files.h"
#include "process.h"
#include "prototypes.h"
#include "signals.h"
#include <hurd/process.h>

static int
flags_to_hurd (int flags)
{
  int hurd_flags = hurd_open_flags (flags & ~(O_NOTRANS | O_NOLINK));

  if (flags & O_NOTRANS)
    hurd_flags |= HURD_O_NOTRANS;
  if (flags & O_NOLINK)
    hurd_flags |= HURD_O_NOLINK;
  return hurd_flags;
}

/* Returns PORT, or null with errno set after an error.  */
static mach_port_t
result (int error, mach_port_t port)
{
  if (error == 0)
    return port;
  errno = hurd_to_errno (error);
  return MACH_PORT_NULL;
}

file_t
file_name_lookup (const char *name, int flags, mode_t mode)
{
  mach_port_t port = MACH_PORT_NULL;
  int error = AS_CALL (path_lookup (AT_FDCWD, name, flags_to_hurd (flags), mode, &port));

  return result (error, port);
}

file_t
file_name_lookup_under (file_t start, const char *name, int flags, mode_t mode)
{
  mach_port_t port = MACH_PORT_NULL;
  int error;

  if (*name == '/')
    return file_name_lookup (name, flags, mode);
  error
      = AS_CALL (lookup_from (start, name, flags_to_hurd (flags), mode & ~current_umask (), &port));
  return result (error, port);
}

file_t
file_name_split (const char *name, char **last)
{
  struct last_name part = { MACH_PORT_NULL };
  int error = AS_CALL (path_lookup_last (AT_FDCWD, name, &part));
  const char *slash = NULL;

  for (const char *at = name; *at; at++)
    if (*at == '/' && at[1] != '\0')
      slash = at;
  *last = (char *)(slash ? slash + 1 : name);
  return result (error, part.directory);
}

file_t
getdport (int fd)
{
  mach_port_t port = fd_share (fd);

  if (port == MACH_PORT_NULL)
    errno = EBADF;
  return port;
}

file_t
getcrdir (void)
{
  return root_directory ();
}
file_t
getcwdir (void)
{
  return current_directory ();
}
auth_t
getauth (void)
{
  return MACH_PORT_NULL;
}

process_t
getproc (void)
{
  if (MACH_PORT_VALID (posix_process.proc))
    refer_port (posix_process.proc);
  return posix_process.proc;
}

int
setcrdir (file_t root)
{
  set_root_directory (root);
  return 0;
}

int
setcwdir (file_t directory)
{
  set_current_directory (directory);
  return 0;
}

int
openport (io_t port, int flags)
{
  long fd;

  /* fd_install takes the right over even if the table is full.  This reference keeps the caller's
     right.  */
  refer_port (port);
  fd = fd_install (port, flags & O_CLOEXEC, 0);
  if (fd >= 0)
    {
      drop_port (port);
      return fd;
    }
  errno = -fd;
  return -1;
}

error_t
get_privileged_ports (mach_port_t *host_priv, mach_port_t *device_master)
{
  mach_port_t host = posix_boot_host_priv, device = posix_boot_device_master;
  error_t error = 0;

  if (MACH_PORT_VALID (host))
    { /* the first task got them from the boot script */
      mach_port_mod_refs (mach_task_self (), host, MACH_PORT_RIGHT_SEND, 1);
      mach_port_mod_refs (mach_task_self (), device, MACH_PORT_RIGHT_SEND, 1);
    }
  else if (posix_process.proc)
    {
      error = proc_getprivports (posix_process.proc, &host, &device);
    }
  else
    {
      error = HURD_EPERM;
    }
  if (error)
    return error;
  if (host_priv)
    *host_priv = host;
  else
    drop_port (host);
  if (device_master)
    *device_master = device;
  else
    drop_port (device);
  return 0;
}
