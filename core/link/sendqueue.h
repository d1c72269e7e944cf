/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The messages that a session has to send.  The queue decides which fragment is next (small
   messages first, streams in turn), which parts are sent again, and how much the receiver may
   be holding.  A stream repeats its lost parts before it sends new ones, except to finish a small
   message.  Its losses do not stop other streams.

   A message gets its number when its first byte is sent.  When it and all earlier messages of
   its stream are acknowledged, the receiver has handed it up, and the stream needs no memory
   any more.  */
#ifndef DR_LINK_SENDQUEUE_H
#define DR_LINK_SENDQUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/alloc.h"
#include "core/base/buf.h"
#include "core/base/status.h"
#include "core/base/table.h"
#include "core/link/fragment.h"
#include "core/link/packet.h"

struct out_stream;

struct out_message
{
  struct out_stream *stream;
  struct out_message *next;          /* in the stream's queue, not yet wholly sent */
  struct out_message *successor;     /* begun after this one in the same stream */
  struct out_message *older, *newer; /* begun and not known handed up, by number */
  uint64_t number;                   /* 0: not begun */
  uint64_t previous;
  uint32_t total;
  uint32_t sent; /* bytes that went at least once */
  uint32_t acked;
  bool acked_whole;     /* empty messages have no bytes to count */
  bool waits;           /* the one before it is not known handed up */
  uint32_t slice;       /* where `sent` is in the slices */
  uint32_t slice_start; /* message offset of that slice */
  uint32_t slices;
  struct dr_slice slice_of[];
};

struct out_stream
{
  struct dr_entry entry; /* must come first */
  uint64_t id;
  struct out_stream *next;         /* in the one turn list it is in */
  struct out_message *head, *tail; /* not wholly sent */
  struct out_message *last;        /* begun last, not known handed up; or NULL */
  struct fragment_list lost;
  struct out_stream *next_lost; /* streams with lost fragments */
};

struct stream_list
{
  struct out_stream *head, *tail;
};

struct sendqueue
{
  const struct dr_alloc *alloc;
  uint64_t assembly_max; /* receiver's bound */
  uint64_t message_max;  /* bytes of one message */
  uint64_t bytes_max;    /* our queue's bounds */
  uint32_t messages_max;

  struct dr_table streams; /* by id */
  uint64_t salt;

  /* Every stream with something left to send for the first time is in exactly one of these
     lists, by its first such message.  */
  struct stream_list small;         /* up to LINK_SMALL_BYTES */
  struct stream_list bulk;          /* begun */
  struct stream_list bulk_waiting;  /* not begun */
  struct stream_list giant_waiting; /* larger than half of assembly_max */
  uint32_t bulk_active;
  bool giant_active;
  uint32_t small_bytes; /* sent since bulk had its turn */
  bool starved;         /* the last take failed for lack of memory */
  uint32_t partly_sent; /* messages of which a part was sent, and not yet all */

  struct out_stream *lost_head, *lost_tail; /* with lost fragments */
  bool resent;                              /* the last fragment was a lost one */

  struct out_message *oldest, *newest; /* begun and not known handed up */
  uint64_t next_number;
  uint64_t small_held, bulk_held; /* charges the receiver may hold */

  uint64_t bytes, messages;    /* queued and not acknowledged */
  uint64_t small_bytes_queued; /* of these, of small messages */
  uint64_t bulk_messages;
  bool refused, writable; /* DR_LIMIT was said; room came since */
  struct fragment *free_fragments;
  uint32_t free_count;
  uint64_t messages_sent, bytes_sent; /* acknowledged messages; first sendings */
};

/* SALT is random.  Q may not be moved afterwards.  */
void sendqueue_init (struct sendqueue *q, const struct dr_alloc *alloc, uint64_t assembly_max,
                     uint64_t message_max, uint64_t bytes_max, uint32_t messages_max,
                     uint64_t salt);

/* Drops all messages.  FLYING has the fragments that were handed out.  */
void sendqueue_free (struct sendqueue *q, struct fragment_list *flying);

/* Queues a message, as link_send does.  */
enum dr_status sendqueue_push (struct sendqueue *q, uint64_t stream, const struct dr_slice *slices,
                               size_t count);

/* Returns whether every byte was sent at least once.  */
bool sendqueue_idle (const struct sendqueue *q);

/* Returns whether sendqueue_take can return a fragment now.  */
bool sendqueue_ready (const struct sendqueue *q);

/* Returns the next fragment that fits into ROOM bytes with its frame's head, and fills in *FRAME
   except `data`.  EMPTY: the datagram has no contents yet, so it is better to split a message than
   to wait for more room.  NULL: nothing fits, or there is no memory.  The caller gives the fragment
   back with sendqueue_acked or sendqueue_lost.  */
struct fragment *sendqueue_take (struct sendqueue *q, size_t room, bool empty, struct frame *frame);

/* Copies the fragment's bytes to TO.  */
void sendqueue_copy (struct fragment *fragment, uint8_t *to);

void sendqueue_acked (struct sendqueue *q, struct fragment_list *list);
void sendqueue_lost (struct sendqueue *q, struct fragment_list *list);

#endif
