/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/sendable.h"

#include "core/wire/wire.h"
#include "mach/anonymous.h"

void
sendable_make (mach_msg_header_t *message)
{
  uint8_t *body = (uint8_t *)message + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return;
  wire_walk (&walk, body, message->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (!item.is_inline && !item.ports
        && !anonymous_after_write (wire_get_address (body, &item), item.bytes))
      {
        vm_deallocate (mach_task_self (), wire_get_address (body, &item), item.bytes);
        wire_set_empty (body, &item);
      }
}
