/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "remap.h"
#include "mach/mapping.h"
#include "map_copy.h"
#include "regions.h"
#include "resources.h"
#include <hurd/io.h>

/* Maps SIZE bytes of OBJECT with the attributes of LIKE.  If *AT is 0, the kernel chooses it.  */
static long
map_like (const struct region *like, vm_address_t *at, size_t size, mach_port_t object,
          vm_offset_t offset)
{
  if (like->inheritance != VM_INHERIT_SHARE
          ? map_copy (at, size, *at == 0, object, offset, like->prot)
          : syscall_vm_map (mach_task_self (), at, size, 0, *at == 0, object, offset, FALSE,
                            like->prot, like->max_prot, like->inheritance))
    return -ENOMEM;
  return mapping_confirm (mach_task_self (), *at, size, object) ? 0 : -EIO;
}

/* Replaces the private pages at TO, whose protection is PROT.  Other threads find no hole.  */
static long
replace_pages (vm_address_t from, size_t size, vm_address_t to, vm_prot_t prot)
{
  vm_protect (mach_task_self (), to, size, FALSE, VM_PROT_ALL);
  kern_return_t error = vm_copy (mach_task_self (), from, size, to);
  vm_protect (mach_task_self (), to, size, FALSE, prot);
  return error ? -ENOMEM : 0;
}

long
remap_refresh (unsigned long at, size_t size, vm_prot_t prot, const struct range_source *source)
{
  const struct region copy
      = { .prot = VM_PROT_READ, .max_prot = VM_PROT_ALL, .inheritance = VM_INHERIT_COPY };
  vm_address_t fresh = 0;
  long result = map_like (&copy, &fresh, size, source->port, source->offset_base + at);

  if (result)
    return result;
  result = replace_pages (fresh, size, at, prot);
  syscall_vm_deallocate (mach_task_self (), fresh, size);
  return result;
}

/* OLD shows OBJECT from OFFSET on.  Both functions return the address of the longer mapping.  */
static long
grow_in_place (const struct region *old, size_t new_size, mach_port_t object, vm_offset_t offset)
{
  const size_t old_size = old->end - old->start;
  vm_address_t tail = old->end;
  long result = map_like (old, &tail, new_size - old_size, object, offset + old_size);

  if (result)
    return result;
  if (shared_move (old->start, old->end, old->start, new_size))
    return old->start;
  syscall_vm_deallocate (mach_task_self (), tail, new_size - old_size);
  return -ENOMEM;
}

/* The kernel copies only from memory that can be read.  */
static long
copy_changes (const struct region *old, vm_address_t to)
{
  const size_t size = old->end - old->start;

  vm_protect (mach_task_self (), old->start, size, FALSE, old->prot | VM_PROT_READ);
  long result = replace_pages (old->start, size, to, old->prot);
  vm_protect (mach_task_self (), old->start, size, FALSE, old->prot);
  return result;
}

static long
grow_elsewhere (const struct region *old, size_t new_size, mach_port_t object, vm_offset_t offset)
{
  const size_t old_size = old->end - old->start;
  vm_address_t to = 0;
  long result = map_like (old, &to, new_size, object, offset);

  if (result)
    return result;
  if ((old->inheritance != VM_INHERIT_SHARE && copy_changes (old, to))
      || !shared_move (old->start, old->end, to, new_size))
    {
      syscall_vm_deallocate (mach_task_self (), to, new_size);
      return -ENOMEM;
    }
  syscall_vm_deallocate (mach_task_self (), old->start, old_size);
  return to;
}

long
remap_grow (unsigned long at, size_t old_size, size_t new_size, bool may_move,
            const struct range_source *source)
{
  mach_port_t object = source->port, readable = MACH_PORT_NULL, writable = MACH_PORT_NULL;
  struct region old;

  if (!join_regions (at, at + old_size, &old))
    return -EFAULT;
  if (!limits_allow_memory (0, new_size - old_size,
                            source->kind == RANGE_COPY && old.prot & VM_PROT_WRITE))
    return -ENOMEM;
  if (source->kind != RANGE_COPY)
    {
      int error = PERSISTENT (io_map (source->port, &readable, &writable));

      if (error)
        return posix_error (error);
      object = old.max_prot & VM_PROT_WRITE ? writable : readable;
    }
  long result = grow_in_place (&old, new_size, object, source->offset_base + at);
  if (result == -ENOMEM && may_move)
    result = grow_elsewhere (&old, new_size, object, source->offset_base + at);
  drop_port (readable);
  drop_port (writable);
  return result;
}
