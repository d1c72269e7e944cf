/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "duplicate.h"

#include "hurd_numbers.h"
#include "service.h"

bool
message_item (const mach_msg_header_t *message, unsigned index, struct wire_item *item)
{
  struct wire_walk walk;

  wire_walk (&walk, (const uint8_t *)message + WIRE_HEADER_BYTES,
             message->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, item))
    if (index-- == 0)
      return true;
  return false;
}

mach_port_t
message_send_right (const mach_msg_header_t *message, unsigned index)
{
  struct wire_item item;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX) || !message_item (message, index, &item)
      || !item.ports || !item.is_inline || item.number != 1 || item.disposition != WIRE_SEND)
    return MACH_PORT_NULL;
  return wire_get_port ((const uint8_t *)message + WIRE_HEADER_BYTES, &item, 0);
}

bool
reply_is_good (const union reply *reply, int32_t request)
{
  return reply->head.Head.msgh_id == request + REPLY_OFFSET
         && reply->head.Head.msgh_size >= sizeof reply->head && reply->head.RetCode == KERN_SUCCESS;
}

bool
duplicate_ask (struct service *service, uint32_t number, mach_port_t proxy, mach_port_t reply)
{
  mach_msg_type_name_t type;
  mach_msg_header_t request = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_PORT_SEND_ONCE, MACH_MSG_TYPE_PORT_SEND),
    .msgh_size = sizeof request,
    .msgh_local_port = proxy,
    .msgh_id = IO_DUPLICATE,
  };
  mach_port_t once;

  if (mach_port_extract_right (mach_task_self (), reply, MACH_MSG_TYPE_MAKE_SEND_ONCE, &once, &type)
      != KERN_SUCCESS)
    return false;
  request.msgh_remote_port = once;
  bridge_pass_on (service->bridge, number, &request);
  return true;
}

mach_port_t
duplicate_await (const struct service *service, mach_port_t reply)
{
  unsigned limit_ms = (service->options->silence_seconds + 1) * 1000;
  struct wire_item more;
  union reply answer;
  mach_port_t file;

  if (mach_msg (&answer.head.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof answer, reply,
                limit_ms, MACH_PORT_NULL)
      != MACH_MSG_SUCCESS)
    return MACH_PORT_NULL;
  /* Anything besides the code and the right would stay here.  */
  file = reply_is_good (&answer, IO_DUPLICATE) && !message_item (&answer.head.Head, 2, &more)
             ? message_send_right (&answer.head.Head, 1)
             : MACH_PORT_NULL;
  if (file == MACH_PORT_NULL)
    mach_msg_destroy (&answer.head.Head);
  return file;
}
