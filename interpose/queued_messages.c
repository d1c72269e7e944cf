/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/queued_messages.h"

#include "interpose/canary.h"
#include "interpose/ports.h"
#include "interpose/repeated_rights.h"

#include <stdlib.h>
#include <string.h>

void
queue_init (struct message_queue *queue)
{
  *queue = (struct message_queue){ .last = &queue->first };
}

static void
append (struct message_queue *queue, struct queued_message *queued)
{
  queued->next = NULL;
  *queue->last = queued;
  queue->last = &queued->next;
  queue->count++;
}

static struct queued_message *
unlink_at (struct message_queue *queue, struct queued_message **link)
{
  struct queued_message *queued = *link;

  *link = queued->next;
  if (*link == NULL)
    queue->last = link;
  queue->count--;
  return queued;
}

void
queue_put (struct message_queue *queue, const mach_msg_header_t *header, struct holder *from,
           mach_port_t send_once)
{
  struct queued_message *queued = memory_or_wait (sizeof *queued + header->msgh_size);

  queued->from = from;
  queued->by_send_once = MACH_MSGH_BITS_LOCAL (header->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE;
  queued->send_once = send_once;
  holder_use (from);
  memcpy (&queued->header, header, header->msgh_size);
  repeated_rights_drop (header);
  append (queue, queued);
}

struct queued_message *
queue_take (struct message_queue *queue)
{
  struct queued_message *queued;

  if (queue->first == NULL)
    return NULL;
  queued = unlink_at (queue, &queue->first);
  repeated_rights_restore (&queued->header);
  return queued;
}

void
queue_move (struct message_queue *queue, struct queued_message **link, struct message_queue *to)
{
  append (to, unlink_at (queue, link));
}

void
queued_free (struct ports *ports, struct queued_message *queued)
{
  holder_unuse (ports, queued->from);
  free (queued);
}

void
queue_put_before (struct message_queue *queue, struct message_queue *earlier)
{
  if (earlier->first == NULL)
    return;
  if (CANARY (ORDER) && queue->first != NULL)
    {
      struct message_queue later = *queue;

      *queue = *earlier;
      *earlier = later;
    }
  *earlier->last = queue->first;
  if (queue->first == NULL)
    queue->last = earlier->last;
  queue->first = earlier->first;
  queue->count += earlier->count;
}

void
queue_make_send_onces (struct message_queue *queue, mach_port_t port)
{
  mach_msg_type_name_t type;

  for (struct queued_message *queued = queue->first; queued != NULL; queued = queued->next)
    if (queued->by_send_once && queued->send_once == MACH_PORT_NULL)
      mach_port_extract_right (mach_task_self (), port, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                               &queued->send_once, &type);
}
