/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/stow.h"

#include "core/base/status.h"
#include "core/wire/wire.h"
#include "mach/limits.h"

#include <stddef.h>

struct stowed_right
{
  mach_msg_type_t type;
  mach_port_name_inlined_t port;
};

struct parcel
{
  mach_msg_header_t header;
  struct stowed_right rights[STOW_RIGHTS_MAX];
};

struct stowing
{
  mach_port_t port;
  size_t next, count; /* of the rights in the parcel; only fetching uses `count` */
  struct parcel parcel;
};

/* Handles one right of the message, and returns the name that the message then has for it.  */
typedef mach_port_t right_visitor (struct stowing *stowing, mach_port_t name, uint8_t disposition);

static void
visit_item (struct stowing *stowing, right_visitor *visit, void *body, const struct wire_item *item)
{
  uint32_t *array = item->is_inline ? NULL : (uint32_t *)wire_get_address (body, item);

  for (uint32_t i = 0; i < item->number; i++)
    {
      mach_port_t name = wire_get_name (body, item, i);

      if (MACH_PORT_VALID (name))
        name = visit (stowing, name, item->name);
      if (item->is_inline)
        wire_set_port (body, item, i, name);
      else
        array[i] = name;
    }
  wire_set_item (body, item, item->disposition, item->deallocate);
}

/* Visits the rights in the order in which the kernel takes them.  Afterwards all dispositions move
   their rights.  */
static void
visit_rights (struct stowing *stowing, right_visitor *visit, mach_msg_header_t *message)
{
  uint8_t reply = MACH_MSGH_BITS_LOCAL (message->msgh_bits);
  struct wire_walk walk;
  struct wire_item item;

  if (MACH_PORT_VALID (message->msgh_local_port))
    message->msgh_local_port = visit (stowing, message->msgh_local_port, reply);
  if (reply == MACH_MSG_TYPE_MAKE_SEND_ONCE)
    reply = MACH_MSG_TYPE_MOVE_SEND_ONCE;
  else if (reply == MACH_MSG_TYPE_MAKE_SEND || reply == MACH_MSG_TYPE_COPY_SEND)
    reply = MACH_MSG_TYPE_MOVE_SEND;
  message->msgh_bits
      = (message->msgh_bits & ~MACH_MSGH_BITS_LOCAL_MASK) | MACH_MSGH_BITS (0, reply);
  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return;
  wire_walk (&walk, message + 1, message->msgh_size - sizeof *message);
  /* As in a received message, the bit tells that the body has rights or out-of-line memory.  */
  message->msgh_bits &= ~MACH_MSGH_BITS_COMPLEX;
  while (wire_next (&walk, &item))
    {
      if (item.ports || !item.is_inline)
        message->msgh_bits |= MACH_MSGH_BITS_COMPLEX;
      if (item.ports)
        visit_item (stowing, visit, message + 1, &item);
    }
}

/* A send-once right ignores the limit of the queue.  */
static void
send_parcel (struct stowing *stowing)
{
  mach_msg_header_t *header = &stowing->parcel.header;
  mach_msg_return_t result;

  *header = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0),
    .msgh_size = sizeof *header + stowing->next * sizeof (struct stowed_right),
    .msgh_remote_port = stowing->port,
  };
  result
      = mach_msg (header, MACH_SEND_MSG, header->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  dr_assert (result == MACH_MSG_SUCCESS);
  stowing->next = 0;
}

static void
receive_parcel (struct stowing *stowing)
{
  mach_msg_header_t *header = &stowing->parcel.header;
  mach_msg_return_t result;

  do
    result = mach_msg (header, MACH_RCV_MSG, 0, sizeof stowing->parcel, stowing->port, 0,
                       MACH_PORT_NULL);
  while (result == MACH_RCV_INTERRUPTED);
  dr_assert (result == MACH_MSG_SUCCESS);
  stowing->count = (header->msgh_size - sizeof *header) / sizeof (struct stowed_right);
  stowing->next = 0;
}

static mach_port_t
pack (struct stowing *stowing, mach_port_t name, uint8_t disposition)
{
  stowing->parcel.rights[stowing->next++] = (struct stowed_right){
    .type = { .msgt_name = disposition, .msgt_size = 64, .msgt_number = 1, .msgt_inline = TRUE },
    .port.name = name,
  };
  if (stowing->next == STOW_RIGHTS_MAX)
    send_parcel (stowing);
  return name; /* it only marks the slot as used */
}

static mach_port_t
unpack (struct stowing *stowing, mach_port_t name, uint8_t disposition)
{
  if (stowing->next == stowing->count)
    receive_parcel (stowing);
  return stowing->parcel.rights[stowing->next++].port.name;
}

void
stow_rights (mach_msg_header_t *message, mach_port_t port)
{
  struct stowing stowing = { .port = port };

  visit_rights (&stowing, pack, message);
  if (stowing.next > 0)
    send_parcel (&stowing);
}

void
stow_fetch_rights (mach_msg_header_t *message, mach_port_t port)
{
  struct stowing stowing = { .port = port };

  visit_rights (&stowing, unpack, message);
}
