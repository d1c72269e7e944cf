/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The identity of the machine and the user: uname, sysinfo, user ids.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <mach/vm_statistics.h>
#include "files.h"
#include "guard.h"
#include "machine_page.h"
#include "mach/machine_bytes.h"

/* Reads the first word of /etc/hostname; "drove" if there is none.  Returns 0 or -EINTR.  */
static long
read_node_name (char *name, size_t size)
{
  long got = machine_read ("/etc/hostname", name, size - 1);

  name[got > 0 ? got : 0] = '\0';
  name[strcspn (name, " \t\r\n")] = '\0';
  if (!name[0])
    strcpy (name, "drove");
  return got == -EINTR ? got : 0;
}

long
sys_uname (struct utsname *out)
{
  memset (out, 0, sizeof *out);
  strcpy (out->sysname, "Drove");
  strcpy (out->release, "0.1");
  strcpy (out->machine, "x86_64");

  mach_port_t host = mach_host_self ();
  kernel_version_t version = "";
  if (host_get_kernel_version (host, version))
    strcpy (version, "GNU Mach");
  mach_port_deallocate (mach_task_self (), host);
  snprintf (out->version, sizeof out->version, "%s", version);
  return read_node_name (out->nodename, sizeof out->nodename);
}

/* The new name is written over the old one, and ends with a newline.  So nobody reads a part of
   it.  */
long
sys_sethostname (const char *name, size_t size)
{
  char line[HOST_NAME_MAX + 1];
  mach_port_t file;
  vm_size_t written = 0;

  if (size > HOST_NAME_MAX)
    return -EINVAL;
  memcpy (line, name, size);
  line[size++] = '\n';
  int error = machine_lookup_to ("/etc/hostname", HURD_O_WRITE | HURD_O_CREAT, &file);
  if (error)
    return posix_error (error);
  error = PERSISTENT (io_write (file, line, size, 0, &written));
  if (error == 0)
    error = PERSISTENT (file_set_size (file, size));
  drop_port (file);
  return posix_error (error);
}

static void
get_loads (unsigned long loads[3])
{
  struct machine_load load;

  posix_machine_load (&load);
  for (int i = 0; i < 3; i++)
    loads[i] = ((unsigned long)load.averages[i] << SI_LOAD_SHIFT) / MACHINE_LOAD_SCALE;
}

long
sys_sysinfo (struct sysinfo *out)
{
  vm_statistics_data_t pages;
  memset (out, 0, sizeof *out);
  if (vm_statistics (mach_task_self (), &pages))
    return -EFAULT;
  out->uptime = posix_uptime_ns () / NS_PER_SECOND;
  get_loads (out->loads);
  out->mem_unit = 1;
  out->freeram = (unsigned long)pages.free_count * pages.pagesize;
  out->totalram = machine_bytes ();
  return 0;
}

/* Each process of a node acts as its administrator.  Servers restrict what a port allows, by
   io_restrict_auth and file_reparent.  */
long
sys_getuid (void)
{
  return 0;
}

long
sys_geteuid (void)
{
  return 0;
}

long
sys_getgid (void)
{
  return 0;
}

long
sys_getegid (void)
{
  return 0;
}

long
sys_getgroups (int size, unsigned *groups)
{
  if (size < 0)
    return -EINVAL;
  if (size > 0 && !posix_guarded_write_all (groups, sizeof *groups))
    return -EFAULT;
  if (size > 0)
    groups[0] = 0;
  return 1;
}

/* Each process runs as root for good, so the only id that it can choose is 0.  */
static long
choose (unsigned first, unsigned second, unsigned third)
{
  const unsigned as_before = -1;

  return (first == 0 || first == as_before) && (second == 0 || second == as_before)
                 && (third == 0 || third == as_before)
             ? 0
             : -EPERM;
}

long
sys_setuid (unsigned id)
{
  return choose (id, 0, 0);
}

long
sys_setgid (unsigned id)
{
  return choose (id, 0, 0);
}

long
sys_setreuid (unsigned real, unsigned effective)
{
  return choose (real, effective, 0);
}

long
sys_setregid (unsigned real, unsigned effective)
{
  return choose (real, effective, 0);
}

long
sys_setresuid (unsigned real, unsigned effective, unsigned saved)
{
  return choose (real, effective, saved);
}

long
sys_setresgid (unsigned real, unsigned effective, unsigned saved)
{
  return choose (real, effective, saved);
}

long
sys_getresuid (unsigned *real, unsigned *effective, unsigned *saved)
{
  *real = *effective = *saved = 0;
  return 0;
}

long
sys_getresgid (unsigned *real, unsigned *effective, unsigned *saved)
{
  return sys_getresuid (real, effective, saved);
}

long
sys_setgroups (size_t count, const unsigned *groups)
{
  return count == 0 || (count == 1 && groups[0] == 0) ? 0 : -EPERM;
}
