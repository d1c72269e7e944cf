/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The thread that receives for a pager can be far behind, as when a kernel returns all pages of a
   large object.  A client whose answer waits behind these is not silent.

   So before a client is dropped, the messages that have come for its pager must have been handled.
   Later messages do not count, so that a flood cannot keep a silent client.  */
#include "libpager/internal.h"

enum { LOOKS_PER_LIMIT = 20 }; /* the limit is the time for which a kernel may be silent */
enum { IDLE_LOOKS_MAX = 12 * LOOKS_PER_LIMIT }; /* the receiver may itself wait for the client */

static bool
is_handled (const struct backlog *backlog, mach_port_seqno_t end)
{
  return (int)(end - __atomic_load_n (&backlog->handled, __ATOMIC_RELAXED)) <= 0;
}

void
backlog_handled (struct backlog *backlog, mach_port_seqno_t number)
{
  if (!is_handled (backlog, number + 1))
    __atomic_store_n (&backlog->handled, number + 1, __ATOMIC_RELAXED);
}

bool
backlog_exists (const struct pager *pager)
{
  mach_port_status_t status;
  return !mach_port_get_receive_status (mach_task_self (), pager->port.port_right, &status)
         && !is_handled (&pager->backlog, status.mps_seqno + status.mps_msgcount);
}

/* The server's loop discards some messages unseen, such as broken ones.  They count as handled when
   this message is.  A send-once right passes the limit of the queue.  */
static void
send_empty_message (mach_port_t port)
{
  mach_msg_header_t message = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0),
                                .msgh_size = sizeof message,
                                .msgh_remote_port = port,
                                .msgh_id = NO_REQUEST_ID };
  mach_msg (&message, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Returns whether PORT's BACKLOG needs more time.  It gets one more look after its last message is
   handled, because the bare node's loop can put a message aside while its memory comes.  */
static bool
needs_time (const struct port_info *port, struct backlog *backlog, bool is_first_look)
{
  mach_port_status_t status;
  bool waited = backlog->waits && !is_first_look;
  if (mach_port_get_receive_status (mach_task_self (), port->port_right, &status))
    return false;
  if (is_first_look)
    backlog->end = status.mps_seqno + status.mps_msgcount;
  backlog->idle_looks
      = is_first_look || status.mps_seqno != backlog->received ? 0 : backlog->idle_looks + 1;
  backlog->received = status.mps_seqno;
  backlog->waits = !is_handled (backlog, backlog->end) && backlog->idle_looks < IDLE_LOOKS_MAX;
  if (backlog->waits && is_first_look)
    send_empty_message (port->port_right);
  return backlog->waits || waited;
}

void
backlog_excuse (struct pager *pager, uint64_t now)
{
  uint64_t next_look = now + (uint64_t)libpager_answer_ms * 1000 / LOOKS_PER_LIMIT;
  bool is_first_look = pager->backlogs_at == 0;
  if (!pages_finds_silence (pager->pages, now))
    return;
  if (is_first_look)
    pager->backlogs_at = now;
  bool is_behind = needs_time (&pager->port, &pager->backlog, is_first_look);
  if (pager->read_only)
    is_behind |= needs_time (&pager->read_only->port, &pager->read_only_backlog, is_first_look);
  pages_excuse (pager->pages, is_behind ? 0 : pager->backlogs_at, next_look);
  if (!is_behind)
    pager->backlogs_at = 0;
}
