/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "items.h"

#include "hurd_numbers.h"

bool
message_item (const mach_msg_header_t *message, unsigned index, struct wire_item *item)
{
  struct wire_walk walk;

  wire_walk (&walk, (const uint8_t *)message + WIRE_HEADER_BYTES,
             message->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, item))
    if (index-- == 0)
      return (item->is_inline && !item->ports) || message->msgh_bits & MACH_MSGH_BITS_COMPLEX;
  return false;
}

mach_port_t
message_send_right (const mach_msg_header_t *message, unsigned index)
{
  struct wire_item item;

  if (!message_item (message, index, &item) || !item.ports || !item.is_inline || item.number != 1
      || item.disposition != WIRE_SEND)
    return MACH_PORT_NULL;
  return wire_get_port ((const uint8_t *)message + WIRE_HEADER_BYTES, &item, 0);
}

bool
message_each_right (void *ctx, const mach_msg_header_t *message,
                    bool (*act) (void *ctx, mach_port_t right))
{
  const uint8_t *body = (const uint8_t *)message + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;
  bool good = true;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return true;
  wire_walk (&walk, body, message->msgh_size - WIRE_HEADER_BYTES);
  while (good && wire_next (&walk, &item))
    {
      /* The kernel makes the arrays of rights, so they can be read.  */
      const uint32_t *array = item.ports && !item.is_inline && item.number > 0
                                  ? (const uint32_t *)(uintptr_t)wire_get_address (body, &item)
                                  : NULL;

      for (uint32_t i = 0; good && item.ports && item.disposition == WIRE_SEND && i < item.number;
           i++)
        good = act (ctx, array != NULL ? array[i] : wire_get_port (body, &item, i));
    }
  return good;
}

bool
reply_is_good (const union reply *reply, int32_t request)
{
  return reply->head.Head.msgh_id == request + REPLY_OFFSET
         && reply->head.Head.msgh_size >= sizeof reply->head
         && type_is_one_int (&reply->head.RetCodeType) && reply->head.RetCode == KERN_SUCCESS;
}

const void *
reply_data (const union reply *reply, unsigned index, size_t bytes)
{
  struct wire_item item;

  return message_item (&reply->head.Head, index, &item) && item.is_inline && item.bytes >= bytes
             ? reply->bytes + WIRE_HEADER_BYTES + item.data_offset
             : NULL;
}
