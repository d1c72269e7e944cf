/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/kernel_receives.h"

#include "mach/kernel_object.h"
#include "mach/reply.h"
#include "mach/unsent.h"
#include "mach/whole.h"

enum { ID_VM_STATISTICS = 2030 }; /* changes nothing, and fails on all but a living task */

/* The kernel answers while the request is sent.  A task's answer comes too late, or has another
   code.  */
static bool
kernel_answers (mach_port_t name, mach_port_t reply)
{
  mig_reply_header_t message
      = { .Head = {
              .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
              .msgh_size = sizeof message.Head,
              .msgh_remote_port = name,
              .msgh_local_port = reply,
              .msgh_id = ID_VM_STATISTICS,
          } };
  mach_msg_return_t result = whole_msg (
      &message.Head, MACH_SEND_MSG | MACH_SEND_TIMEOUT | MACH_RCV_MSG | MACH_RCV_TIMEOUT,
      sizeof message.Head, sizeof message, reply, 0, MACH_PORT_NULL);

  if (unsent_came_back (result))
    unsent_destroy (&message.Head, result);
  if (result != MACH_MSG_SUCCESS)
    return result == MACH_SEND_NO_BUFFER;
  bool answers = message.Head.msgh_id == ID_VM_STATISTICS + MIG_REPLY_OFFSET
                 && message.RetCode == KERN_INVALID_ARGUMENT;
  mach_msg_destroy (&message.Head);
  return answers;
}

bool
kernel_receives (mach_port_t name)
{
  mach_port_t reply;

  if (!kernel_object_may_be_a_tasks (kernel_object_kind (name))
      || (reply = mach_reply_port ()) == MACH_PORT_NULL)
    return true;
  bool answers = kernel_answers (name, reply);
  mach_port_mod_refs (mach_task_self (), reply, MACH_PORT_RIGHT_RECEIVE, -1);
  return answers;
}
