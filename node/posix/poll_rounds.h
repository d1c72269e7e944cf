/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A round asks the server of each descriptor once.  WAITED, FDS and COUNT are as for poll_wait, and
   the ports stay the caller's.  */
#ifndef POSIX_POLL_ROUNDS_H
#define POSIX_POLL_ROUNDS_H

#include "poll_wait.h"

enum {
  SHORT_WAIT_NS = 100 * NS_PER_MS,    /* a server may need longer to answer */
  ANSWER_LIMIT_NS = 1000 * NS_PER_MS, /* for a direct question; then the server is late */
};

/* Waits for an event until END_NS, a monotonic time or FOREVER.  Returns the number of ready
   descriptors; if there are none, 0 or -errno.  *HAS_PAUSED_LONG tells whether a server without
   room went unasked for more than SHORT_WAIT_NS.  */
int poll_round (struct waited *waited, struct pollfd *fds, unsigned count, long end_ns,
                bool *has_paused_long);
/* Asks all servers directly, and returns as poll_round.  A descriptor that is ready is asked so in
   the next poll, too.  */
int poll_directly (struct waited *waited, struct pollfd *fds, unsigned count);

unsigned poll_count_ready (const struct pollfd *fds, unsigned count);
/* Returns whether the server of PORT has lately left a direct question unanswered.  */
bool poll_is_late (const struct open_port *port);

#endif
