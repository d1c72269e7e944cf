/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef NETMSG_DROP_MESSAGE_H
#define NETMSG_DROP_MESSAGE_H

#include "mach/drop_port.h"

#include <stdbool.h>

/* Destroys the first message at PORT, a receive right or a port set.  If there is none, it waits
   for one only with WAITS.  The kernel itself destroys a message that has a body, so none comes in
   part.  */
static inline void
drop_message (mach_port_t port, bool waits)
{
  mach_msg_header_t message;

  if (mach_msg (&message, MACH_RCV_MSG | (waits ? 0 : MACH_RCV_TIMEOUT), 0, sizeof message, port, 0,
                MACH_PORT_NULL)
      == MACH_MSG_SUCCESS)
    drop_port (message.msgh_remote_port);
}

#endif
