/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the file systems that keep their files in memory, and tells each how much the others have.
   They limit themselves (node/tmpfs/size.c).  So init need not end them, which would lose
   files.  */
#include <stdatomic.h>
#include "init.h"
#include "disk_server.h"

enum { DISKS_MAX = 64 };

/* The answering thread changes them.  */
static struct disk
{
  _Atomic mach_port_t task; /* a send right, a dead name, or null */
  uint64_t bytes, promised_bytes;
} disks[DISKS_MAX];

static struct disk *
disk_of (mach_port_t task)
{
  for (struct disk *disk = disks; disk < disks + DISKS_MAX; disk++)
    if (disk->task == task)
      return disk;
  return NULL;
}

bool
is_disk (mach_port_t task)
{
  return MACH_PORT_VALID (task) && disk_of (task);
}

static void
forget_ended (void)
{
  mach_port_type_t type;

  for (struct disk *disk = disks; disk < disks + DISKS_MAX; disk++)
    if (disk->task != MACH_PORT_NULL && mach_port_type (mach_task_self (), disk->task, &type) == 0
        && type & MACH_PORT_TYPE_DEAD_NAME)
      {
        mach_port_deallocate (mach_task_self (), atomic_exchange (&disk->task, MACH_PORT_NULL));
        disk->bytes = disk->promised_bytes = 0;
      }
}

kern_return_t
S_disk_report (mach_port_t server, mach_port_t task, uint64_t bytes, uint64_t promised_bytes,
               uint64_t *others_bytes, uint64_t *others_promised_bytes)
{
  if (!MACH_PORT_VALID (task))
    return KERN_INVALID_ARGUMENT;
  forget_ended ();
  struct disk *own = disk_of (task);
  if (!own && (own = disk_of (MACH_PORT_NULL)))
    own->task = task;
  else
    mach_port_deallocate (mach_task_self (), task);
  if (own)
    own->bytes = bytes, own->promised_bytes = promised_bytes;
  *others_bytes = *others_promised_bytes = 0;
  for (const struct disk *disk = disks; disk < disks + DISKS_MAX; disk++)
    if (disk != own)
      {
        *others_bytes += disk->bytes;
        *others_promised_bytes += disk->promised_bytes;
      }
  return 0;
}
