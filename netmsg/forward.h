/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ports of ours whose messages are sent on to other rights of this task, in order.  */
#ifndef NETMSG_FORWARD_H
#define NETMSG_FORWARD_H

#include <mach.h>
#include <stdbool.h>

struct forwards;

/* Creates the table and its thread.  NULL: no port, thread or memory.  */
struct forwards *forwards_create (void);

/* Sends the messages that come to PORT on to TO.  PORT is a receive right for which one send right
   was made, and from which nothing was received yet.  TO is a send right.  The function owns both
   from now on; if it fails, it destroys them.  PORT lives as long as it has senders and TO is
   alive.  If TO has another dead-name request, only the next message shows its death.
   False: there is no memory, or TO is a port of the kernel.  */
bool forwards_add (struct forwards *forwards, mach_port_t port, mach_port_t to);

/* Marks the out-of-line memory of HEADER, a received message, so that it is freed here when the
   message is sent on.  */
void forward_memory (mach_msg_header_t *header);

#endif
