/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "own_right.h"

#include "file_answers.h"
#include "hurd_numbers.h"
#include "items.h"
#include "mach/whole.h"
#include "service.h"

struct own_right
own_right_ask (struct service *service, uint32_t number, mach_port_t proxy, int id)
{
  struct own_right asked = { mach_reply_port (), id };
  mach_msg_header_t request = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_PORT_SEND_ONCE, MACH_MSG_TYPE_PORT_SEND),
    .msgh_size = sizeof request,
    .msgh_local_port = proxy,
    .msgh_id = id,
  };
  mach_msg_type_name_t type;
  mach_port_t once;

  if (mach_port_extract_right (mach_task_self (), asked.reply, MACH_MSG_TYPE_MAKE_SEND_ONCE, &once,
                               &type)
      == KERN_SUCCESS)
    {
      request.msgh_remote_port = once;
      bridge_pass_on (service->bridge, number, &request);
    }
  return asked;
}

int
own_right_await (const struct service *service, const struct own_right *asked, mach_port_t *right)
{
  unsigned limit_ms = (service->options->silence_seconds + 1) * 1000;
  struct wire_item more;
  union reply answer;
  int error = whole_msg (&answer.head.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof answer,
                         asked->reply, limit_ms, MACH_PORT_NULL);

  mach_port_mod_refs (mach_task_self (), asked->reply, MACH_PORT_RIGHT_RECEIVE, -1);
  *right = MACH_PORT_NULL;
  if (error != MACH_MSG_SUCCESS)
    return WIRE_EIO;
  /* Anything besides the code and the right would stay here.  */
  if (reply_is_good (&answer, asked->id) && !MACH_PORT_VALID (answer.head.Head.msgh_remote_port)
      && !message_item (&answer.head.Head, 2, &more)
      && (*right = message_send_right (&answer.head.Head, 1)) != MACH_PORT_NULL)
    return 0;
  error = reply_error (&answer.head.Head);
  answer.head.Head.msgh_local_port = MACH_PORT_NULL;
  mach_msg_destroy (&answer.head.Head);
  return error;
}
