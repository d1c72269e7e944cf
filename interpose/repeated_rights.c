/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/repeated_rights.h"

#include "core/wire/wire.h"
#include "interpose/limits.h"
#include "interpose/ports_internal.h"

/* Counts in COUNTS how often each name stands in ITEM.  */
static void
count_names (struct map *counts, const void *body, const struct wire_item *item)
{
  for (uint32_t i = 0; i < item->number; i++)
    {
      mach_port_t name = wire_get_name (body, item, i);

      if (MACH_PORT_VALID (name))
        ports_map_put (counts, name, (void *)((uintptr_t)map_get (counts, name) + 1));
    }
}

/* Adds SIGN references for each repetition of a send right in MESSAGE.  */
static void
change_references (const mach_msg_header_t *message, int sign)
{
  mach_port_t self = mach_task_self ();
  struct map counts = {};
  struct wire_walk walk;
  struct wire_item item;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return;
  wire_walk (&walk, message + 1, message->msgh_size - sizeof *message);
  while (wire_next (&walk, &item))
    if (item.ports && item.disposition == WIRE_SEND)
      count_names (&counts, walk.body, &item);
  for (size_t i = 0; i < counts.slots; i++)
    {
      mach_port_t name = counts.keys[i];
      int repeats = name != MACH_PORT_NULL ? (uintptr_t)counts.values[i] - 1 : 0;

      if (repeats > 0 && repeats <= UREFS_COUNTED_MAX
          && mach_port_mod_refs (self, name, MACH_PORT_RIGHT_SEND, sign * repeats) != KERN_SUCCESS)
        mach_port_mod_refs (self, name, MACH_PORT_RIGHT_DEAD_NAME, sign * repeats);
    }
  map_free (&counts);
}

void
repeated_rights_drop (const mach_msg_header_t *message)
{
  change_references (message, -1);
}

void
repeated_rights_restore (const mach_msg_header_t *message)
{
  change_references (message, 1);
}
