/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "duplicate.h"

#include "hurd_numbers.h"
#include "items.h"
#include "service.h"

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
  file = reply_is_good (&answer, IO_DUPLICATE)
                 && !MACH_PORT_VALID (answer.head.Head.msgh_remote_port)
                 && !message_item (&answer.head.Head, 2, &more)
             ? message_send_right (&answer.head.Head, 1)
             : MACH_PORT_NULL;
  if (file == MACH_PORT_NULL)
    mach_msg_destroy (&answer.head.Head);
  return file;
}
