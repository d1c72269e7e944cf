/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets a port outlive its task, so that another task can clean up.  */
#ifndef DR_MACH_WILL_H
#define DR_MACH_WILL_H

#include "mach/drop_port.h"

#include <mach/notify.h>

/* Has the kernel send our receive right PORT to WILL, also ours, instead of destroying it.  The
   request stays with the port if a program gets the right.  WILL null: withdraws the request.  */
static inline void
port_set_will (mach_port_t port, mach_port_t will)
{
  mach_port_t previous = MACH_PORT_NULL;

  mach_port_request_notification (mach_task_self (), port, MACH_NOTIFY_PORT_DESTROYED, 0, will,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  drop_port (previous);
}

#endif
