/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides which stream of a send queue is next, and how much the receiver has room for.  A quarter
   of the receiver's assembly memory is reserved for small messages, which also get most turns.
   Large messages share the rest in turn; those of one length go in order.  A message above half of
   that rest (a "giant") is sent alone, and does not count against it.  */
#ifndef DR_LINK_SCHEDULE_H
#define DR_LINK_SCHEDULE_H

#include "core/link/sendqueue.h"

/* Returns how much a message of TOTAL bytes counts against the receiver's memory.  */
uint64_t sendqueue_charge (uint32_t total);

/* Returns whether a message counts separately, at the receiver too.  */
static inline bool
schedule_is_giant (const struct sendqueue *q, uint32_t total)
{
  return sendqueue_charge (total) > q->assembly_max / 2;
}

/* Puts stream S, which has a message to send and is in no list, into the right list.  */
void schedule_stream (struct sendqueue *q, struct out_stream *s);

/* Takes fragment F, which is lost and in no list, to send it again.  */
void schedule_lost (struct sendqueue *q, struct fragment *f);

/* Returns an empty fragment, or NULL.  */
struct fragment *sendqueue_fragment (struct sendqueue *q);

#endif
