/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent handles these messages to the ports of a stand-in.  Each function consumes
   MESSAGE, and may wait for the other node.  Errors go to the sender.  */
#ifndef CLUSTER_HURD_REQUESTS_H
#define CLUSTER_HURD_REQUESTS_H

#include "stand_ins.h"

/* Serves a request of a remote task to the process server.  */
void requests_serve_process (struct stand_ins *all, struct stand_in *stand_in,
                             mach_msg_header_t *message);

/* Passes a signal, or another request of <hurd/msg.defs>, on to the remote task.  */
void requests_serve_signal (const struct stand_in *stand_in, mach_msg_header_t *message);

/* Ends the process by SIGSEGV, and frees STAND_IN, if MESSAGE reports a fault of its signal
   thread.  That happens when the stack has no room for a handler.  */
void requests_serve_fault (struct stand_ins *all, struct stand_in *stand_in,
                           mach_msg_header_t *message);

#endif
