/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One thread receives for all pagers of a bucket.  It can be far behind, as when a kernel returns
   all pages of a large object.  A client whose answer waits behind these is not silent.

   So before a client is dropped, the messages that wait for its pager must have been received.
   Later messages do not count, so that a flood cannot keep a silent client.  */
#include "libpager/internal.h"

enum { LOOKS_PER_LIMIT = 20 }; /* the limit is the time for which a kernel may be silent */

/* Returns whether PORT's BACKLOG needs more time.  It gets one more look after its last message is
   received, because that message must still be handled.  */
static bool
needs_time (const struct port_info *port, struct backlog *backlog, bool is_first_look)
{
  mach_port_status_t status;
  bool waited = backlog->waits && !is_first_look;
  if (mach_port_get_receive_status (mach_task_self (), port->port_right, &status))
    return false;
  if (is_first_look)
    backlog->end = status.mps_seqno + status.mps_msgcount;
  backlog->waits = status.mps_msgcount > 0 && (int)(backlog->end - status.mps_seqno) > 0;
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
