/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/resident.h"

#include "core/wire/wire.h"
#include "mach/drop_port.h"
#include "mach/limits.h"
#include "mach/memory.h"
#include "mach/name_port.h"

#include <mach_debug/mach_debug.h>
#include <setjmp.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>

/* The position where this thread goes on if its current touch fails.  */
static __thread sigjmp_buf *volatile guard;

static void
failed (int signal_number)
{
  if (guard != NULL)
    siglongjmp (*guard, 1);
  signal (signal_number, SIG_DFL); /* the same fault happens again, and ends the program */
}

void
resident_prepare (void)
{
  struct sigaction action = { .sa_handler = failed };

  sigemptyset (&action.sa_mask);
  sigaction (SIGBUS, &action, NULL);
  sigaction (SIGSEGV, &action, NULL);
}

uint64_t
resident_bytes (const mach_msg_header_t *message)
{
  struct wire_walk walk;
  struct wire_item item;
  uint64_t bytes = 0;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return 0;
  wire_walk (&walk, (uint8_t *)message + WIRE_HEADER_BYTES, message->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (!item.is_inline && !item.ports && item.bytes > 0)
      bytes += memory_page_bytes (wire_get_address (walk.body, &item), item.bytes);
  return bytes;
}

bool
resident_needed (const mach_msg_header_t *message)
{
  return resident_bytes (message) > 0;
}

/* An object that its pager has destroyed has no name, but still has an ADDRESS in the kernel.  */
static bool
is_named (vm_offset_t address, mach_port_t name)
{
  return address == 0 || name != MACH_PORT_NULL;
}

/* Returns whether the kernel has made OBJECT and all objects that it shadows.  The right is used
   up.  Each object takes one of *LOOKS.  */
static bool
is_internal (mach_port_t object, unsigned *looks)
{
  bool internal = true;

  while (internal && object != MACH_PORT_NULL && *looks > 0)
    {
      mach_port_t shadow = MACH_PORT_NULL;
      vm_object_info_t info;

      --*looks;
      internal = name_port_info (object, &info, &shadow) == KERN_SUCCESS
                 && info.voi_state & VOI_STATE_INTERNAL && is_named (info.voi_shadow, shadow);
      drop_port (object);
      object = shadow;
    }
  drop_port (object);
  return internal && object == MACH_PORT_NULL;
}

/* Returns whether no program is the pager of any of these pages.  That cannot change later.  False
   also if the kernel does not tell, or if the memory has too many pieces.  */
static bool
is_anonymous (vm_address_t address, size_t bytes)
{
  unsigned looks = RESIDENT_LOOKS_MAX;
  vm_region_info_t region;
  mach_port_t object;

  for (vm_address_t at = address; at < address + bytes; at = region.vri_end)
    if (looks-- == 0 || mach_vm_region_info (mach_task_self (), at, &region, &object)
        || !is_named (region.vri_object, object) || !is_internal (object, &looks))
      return false;
  return true;
}

/* Writes each page's own contents back to it.  This makes a copy-on-write page private.  After a
   mere read its pager could take the page away again.

   Long anonymous memory is only read, because the copy would double the memory of each write.  */
static bool
touch (vm_address_t address, size_t bytes)
{
  volatile unsigned char *end = (unsigned char *)address + bytes;
  bool copies = bytes <= RESIDENT_SHORT_BYTES || !is_anonymous (address, bytes);

  for (volatile unsigned char *at = (unsigned char *)address; at < end;
       at = (unsigned char *)trunc_page ((vm_address_t)at) + vm_page_size)
    if (copies)
      *at = *at;
    else
      (void)*at;
  return true;
}

static bool
forbid (vm_address_t address, size_t bytes)
{
  vm_protect (mach_task_self (), address, bytes, FALSE, VM_PROT_NONE);
  return true;
}

/* Calls ACT for the out-of-line memory of MESSAGE.  Returns false as soon as ACT does.  */
static bool
for_all_memory (const mach_msg_header_t *message, bool (*act) (vm_address_t, size_t))
{
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, (uint8_t *)message + WIRE_HEADER_BYTES, message->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (!item.is_inline && !item.ports && item.bytes > 0
        && !act (wire_get_address (walk.body, &item), item.bytes))
      return false;
  return true;
}

bool
resident_is_anonymous (const mach_msg_header_t *message)
{
  return for_all_memory (message, is_anonymous);
}

bool
resident_touch (const mach_msg_header_t *message)
{
  sigjmp_buf here;
  bool good = false;

  if (sigsetjmp (here, 1) == 0)
    {
      guard = &here;
      good = for_all_memory (message, touch);
    }
  guard = NULL;
  return good;
}

void
resident_forbid (const mach_msg_header_t *message)
{
  for_all_memory (message, forbid);
}

bool
resident_copy (void *to, const void *from, size_t bytes)
{
  sigjmp_buf here;
  bool good = false;

  if (sigsetjmp (here, 1) == 0)
    {
      guard = &here;
      memcpy (to, from, bytes);
      good = true;
    }
  guard = NULL;
  return good;
}
