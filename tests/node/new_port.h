/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A port for a test that runs on a node.  */
#ifndef NODE_TESTS_NEW_PORT_H
#define NODE_TESTS_NEW_PORT_H

#include <mach.h>

/* Returns a new receive right with one send right.  */
static inline mach_port_t
new_port (void)
{
  mach_port_t port = mach_reply_port ();

  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  return port;
}

#endif
