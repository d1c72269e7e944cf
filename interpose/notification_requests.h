/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A task's notification requests.  They belong to its names, and must survive when the rights are
   replaced.  */
#ifndef INTERPOSE_NOTIFICATION_REQUESTS_H
#define INTERPOSE_NOTIFICATION_REQUESTS_H

#include <mach.h>
#include <stdbool.h>

/* Cancels TASK's request for notification KIND about NAME.  Returns the send-once right of the
   request, which the caller owns, or null if there was no request.  The right can be
   MACH_PORT_DEAD.  */
mach_port_t request_take (mach_port_t task, mach_port_t name, mach_msg_id_t kind);

/* Cancels such a request of ours and drops its send-once right.  */
void request_drop (mach_port_t name, mach_msg_id_t kind);

/* Makes such a request, and consumes NOTIFY, a send-once right that may be dead.  NOTIFY null: does
   nothing.  */
void request_put (mach_port_t task, mach_port_t name, mach_msg_id_t kind, mach_port_mscount_t sync,
                  mach_port_t notify);

/* Returns the SYNC argument for a no-senders request that moves here from a port with STATUS.  If
   that port had no senders, the request still waits for the first one.  */
mach_port_mscount_t request_sync (const mach_port_status_t *status);

/* Returns whether a right is still ours after a call that moves it into the kernel and returned
   RESULT. After any other result the kernel has taken or destroyed the right, and its name may mean
   another one.  */
bool right_was_refused (kern_return_t result);

#endif
