/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A time limit for the calls that a thread makes to servers.  */
#ifndef REQUEST_LIMIT_H
#define REQUEST_LIMIT_H

#include <stdbool.h>

/* From now on each RPC of the calling thread returns MACH_SEND_TIMED_OUT or MACH_RCV_TIMED_OUT when
   LIMIT_MS milliseconds have passed without an answer.  0: there is no limit, as at first.
   Signals can make that time twice as long.  */
void posix_limit_requests (unsigned limit_ms);
/* The same for all RPCs of the calling thread together, from now on.  mach_memory_copy also ends
   then, with KERN_MEMORY_ERROR.  */
void posix_limit_all_requests (unsigned limit_ms);
/* Tells whether the time that posix_limit_all_requests has set is over.  */
bool posix_request_time_is_over (void);

#endif
