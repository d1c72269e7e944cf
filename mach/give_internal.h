/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by give_build.c and give.c.  */
#ifndef DR_MACH_GIVE_INTERNAL_H
#define DR_MACH_GIVE_INTERNAL_H

#include "mach/carried_port.h"
#include "mach/give.h"

static inline void *
body_of (mach_msg_header_t *message)
{
  return (uint8_t *)message + WIRE_HEADER_BYTES;
}

static inline bool
is_lent (const struct given *given, vm_address_t address)
{
  return given->lent != NULL && address == (vm_address_t)given->lent->data;
}

/* Frees the out-of-line memory that was allocated.  Addresses that were not set yet are zero.  */
static inline void
free_memory (const struct given *given, uint8_t *body, size_t bytes)
{
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, body, bytes);
  while (wire_next (&walk, &item))
    if (!item.is_inline && item.bytes > 0 && wire_get_address (body, &item) != 0
        && !is_lent (given, wire_get_address (body, &item)))
      vm_deallocate (mach_task_self (), wire_get_address (body, &item), item.bytes);
}

static inline void
drop_lent (struct given *given)
{
  if (given->lent != NULL)
    dr_buf_drop (given->lent);
  given->lent = NULL;
}

static inline void
destroy_port (mach_port_t name, mach_msg_type_name_t disposition)
{
  if (!MACH_PORT_VALID (name))
    return;
  if (disposition == MACH_MSG_TYPE_MOVE_RECEIVE)
    destroy_carried_port (name);
  else if (disposition == MACH_MSG_TYPE_MOVE_SEND || disposition == MACH_MSG_TYPE_MOVE_SEND_ONCE)
    mach_port_deallocate (mach_task_self (), name);
}

#endif
