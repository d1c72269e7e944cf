/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds this node's netmsg, and starts it if there is none.  */
#ifndef NETMSG_FIND_H
#define NETMSG_FIND_H

#include "options.h"

#include <mach/port.h>

#define CONTROL_FILE "/servers/netmsg"

/* Returns a send right to the running server's control port, or MACH_PORT_NULL.  The caller owns
   the right.  If the server has begun to stop, the function waits for its end.  */
mach_port_t find_server (void);

/* The same for the machine where this program runs, and without that wait.  Under `on`, find_server
   finds the server of the home node.  */
mach_port_t find_machine_server (void);

/* Waits until the server of CONTROL has ended, which frees its UDP port and CONTROL_FILE.  False:
   it is still there after STOP_WAIT_US.  */
bool await_server_end (mach_port_t control);

/* Like find_server, after the start of a server has failed.  Another process may be starting one
   just now, so the function waits a moment for it.  */
mach_port_t find_rival_server (void);

/* Like find_server, but starts a server in the background with these options if there is none.  If
   a server runs already, its port and files must be those in OPTIONS, unless OPTIONS has the
   defaults.  */
mach_port_t find_or_start_server (const struct options *options, struct complaint *complaint);

/* Starts the server in a process of its own that outlives this one, and waits until it is ready.
   SERVED is as for daemon_run.  False: COMPLAINT has the reason.  */
bool start_server (const struct options *options, const char *served, struct complaint *complaint);

#endif
