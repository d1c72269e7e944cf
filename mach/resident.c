/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/resident.h"

#include "core/wire/wire.h"
#include "mach/anonymous.h"
#include "mach/limits.h"
#include "mach/memory.h"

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

/* Writes each page's own contents back to it.  This makes a copy-on-write page private.  After a
   mere read its pager could take the page away again.

   Long anonymous memory is only read, because the copy would double the memory of each write.  */
static bool
touch (vm_address_t address, size_t bytes)
{
  volatile unsigned char *end = (unsigned char *)address + bytes;
  bool copies = bytes <= RESIDENT_SHORT_BYTES || !anonymous_now (address, bytes);

  if (copies && !anonymous_after_write (address, bytes))
    return false;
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

static bool
allow (vm_address_t address, size_t bytes)
{
  vm_protect (mach_task_self (), address, bytes, FALSE, VM_PROT_DEFAULT);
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
  return for_all_memory (message, anonymous_now);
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

void
resident_allow (const mach_msg_header_t *message)
{
  for_all_memory (message, allow);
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
