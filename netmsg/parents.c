/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "parents.h"

#include "core/wire/wire.h"
#include "hurd_numbers.h"

bool
parents_have (const struct parents *parents, mach_port_t port)
{
  for (unsigned i = 0; i < PARENTS_KEPT; i++)
    if (parents->ports[i] == port)
      return MACH_PORT_VALID (port);
  return false;
}

static void
add (struct parents *parents, mach_port_t port)
{
  mach_port_t *place = &parents->ports[parents->next];

  if (parents_have (parents, port)
      || mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return;
  if (MACH_PORT_VALID (*place))
    mach_port_deallocate (mach_task_self (), *place);
  *place = port;
  parents->next = (parents->next + 1) % PARENTS_KEPT;
}

void
parents_note (struct parents *parents, const mach_msg_header_t *message)
{
  const uint8_t *body = (const uint8_t *)message + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;

  if (message->msgh_id != FILE_REPARENT || !(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return;
  wire_walk (&walk, body, message->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (item.ports && item.is_inline && item.number == 1)
      {
        mach_port_t port = wire_get_port (body, &item, 0);

        if (MACH_PORT_VALID (port))
          add (parents, port);
      }
}
