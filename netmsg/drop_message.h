/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef NETMSG_DROP_MESSAGE_H
#define NETMSG_DROP_MESSAGE_H

#include "mach/drop_port.h"

/* Destroys the first message that waits at the receive right PORT, if there is one.  The kernel
   itself destroys one that has a body, so no message comes in part.  */
static inline void
drop_message (mach_port_t port)
{
  mach_msg_header_t message;

  if (mach_msg (&message, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message, port, 0,
                MACH_PORT_NULL)
      == MACH_MSG_SUCCESS)
    drop_port (message.msgh_remote_port);
}

#endif
