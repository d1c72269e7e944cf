/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Destroys a receive right that another task has put in a message.  */
#ifndef DR_MACH_CARRIED_PORT_H
#define DR_MACH_CARRIED_PORT_H

#include <mach.h>

/* Destroys the receive right PORT.  A send right of the same name stays valid if a port-destroyed
   request saves the port.  mach_port_mod_refs would make it a dead name even then.  So the right
   dies in the queue of another port, unless the kernel has no memory for that.  */
static inline void
destroy_carried_port (mach_port_t port)
{
  mach_port_t self = mach_task_self (), grave;
  mach_msg_return_t result = MACH_SEND_NO_BUFFER;

  if (mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &grave) == KERN_SUCCESS)
    {
      struct
      {
        mach_msg_header_t head;
        mach_msg_type_t type;
        mach_port_name_inlined_t right;
      } message = {
        .head = { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND, 0),
                  .msgh_size = sizeof message,
                  .msgh_remote_port = grave },
        .type = { .msgt_name = MACH_MSG_TYPE_MOVE_RECEIVE,
                  .msgt_size = 8 * sizeof message.right,
                  .msgt_number = 1,
                  .msgt_inline = TRUE },
        .right.name = port,
      };

      result = mach_msg (&message.head, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0,
                         MACH_PORT_NULL);
      mach_port_mod_refs (self, grave, MACH_PORT_RIGHT_RECEIVE, -1);
    }
  if (result != MACH_MSG_SUCCESS)
    mach_port_mod_refs (self, port, MACH_PORT_RIGHT_RECEIVE, -1);
}

#endif
