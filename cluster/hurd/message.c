/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "message.h"

#include "core/wire/wire.h"
#include "mach/refer_port.h"
#include "mach/reply.h"
#include "mach/unsent.h"

#include <string.h>

enum { ROOM_WAIT_MS = 1000 };

mach_port_t
right_copy (mach_port_t name)
{
  refer_port (name);
  return name;
}

void
right_drop (mach_port_t name)
{
  if (MACH_PORT_VALID (name))
    mach_port_deallocate (mach_task_self (), name);
}

static void
begin_walk (const mach_msg_header_t *message, struct wire_walk *walk)
{
  wire_walk (walk, message + 1, message->msgh_size - sizeof *message);
}

static bool
find_item (const mach_msg_header_t *message, unsigned index, struct wire_item *item)
{
  struct wire_walk walk;

  for (begin_walk (message, &walk); wire_next (&walk, item);)
    if (index-- == 0)
      return true;
  return false;
}

/* Returns the right of ITEM if it has just one, of this KIND.  Only a complex message has rights:
   in others, the sender chooses the numbers.  */
static mach_port_t
right_of (const mach_msg_header_t *message, const struct wire_item *item,
          enum wire_disposition kind)
{
  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX) || !item->ports || !item->is_inline
      || item->number != 1 || item->disposition != kind)
    return MACH_PORT_NULL;
  return wire_get_port (message + 1, item, 0);
}

mach_port_t
message_right (const mach_msg_header_t *message, unsigned index)
{
  struct wire_item item;

  return find_item (message, index, &item) ? right_of (message, &item, WIRE_SEND) : MACH_PORT_NULL;
}

mach_port_t
message_take_port (mach_msg_header_t *message, unsigned index)
{
  struct wire_item item;
  mach_port_t port = find_item (message, index, &item) ? right_of (message, &item, WIRE_RECEIVE)
                                                       : MACH_PORT_NULL;

  if (!MACH_PORT_VALID (port))
    return MACH_PORT_NULL;
  wire_set_port (message + 1, &item, 0, MACH_PORT_NULL);
  return port;
}

size_t
message_data (const mach_msg_header_t *message, unsigned index, void *data, size_t room)
{
  struct wire_item item;

  if (!find_item (message, index, &item) || item.ports || !item.is_inline || item.bytes > room)
    return 0;
  memcpy (data, (const char *)(message + 1) + item.data_offset, item.bytes);
  return item.bytes;
}

void
message_replace (mach_msg_header_t *message, mach_port_t old, mach_port_t new)
{
  struct wire_walk walk;
  struct wire_item item;

  for (begin_walk (message, &walk); MACH_PORT_VALID (old) && wire_next (&walk, &item);)
    if (right_of (message, &item, WIRE_SEND) == old)
      {
        wire_set_port (message + 1, &item, 0, right_copy (new));
        right_drop (old);
      }
}

void
message_pass_on (mach_msg_header_t *message, mach_port_t to)
{
  /* The kernel has marked received memory, so that it is freed here when it is sent.  */
  message->msgh_bits
      = (message->msgh_bits & MACH_MSGH_BITS_COMPLEX)
        | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSGH_BITS_REMOTE (message->msgh_bits));
  message->msgh_local_port = message->msgh_remote_port;
  message->msgh_remote_port = to;
  send_or_destroy (message, ROOM_WAIT_MS);
}

/* Destroys REQUEST, and returns the start of its reply, which has the reply port.  */
static mig_reply_header_t
turn_into_reply (mach_msg_header_t *request, error_t error)
{
  mig_reply_header_t reply = reply_with_code (request->msgh_id, request->msgh_remote_port,
                                              MACH_MSGH_BITS_REMOTE (request->msgh_bits), error);

  request->msgh_remote_port = MACH_PORT_NULL;
  mach_msg_destroy (request);
  return reply;
}

void
message_answer (mach_msg_header_t *request, error_t error)
{
  mig_reply_header_t reply = turn_into_reply (request, error);

  if (MACH_PORT_VALID (reply.Head.msgh_remote_port))
    send_or_destroy (&reply.Head, ROOM_WAIT_MS);
}

void
message_answer_right (mach_msg_header_t *request, error_t error, mach_port_t right,
                      mach_msg_type_name_t how)
{
  struct
  {
    mig_reply_header_t start;
    mach_msg_type_t type;
    mach_port_name_inlined_t right;
  } reply = { .start = turn_into_reply (request, error),
              .type = { .msgt_name = how,
                        .msgt_size = 8 * sizeof reply.right,
                        .msgt_number = 1,
                        .msgt_inline = TRUE } };

  reply.right.name = right;
  if (!error)
    {
      reply.start.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
      reply.start.Head.msgh_size = sizeof reply;
    }
  if (MACH_PORT_VALID (reply.start.Head.msgh_remote_port))
    send_or_destroy (&reply.start.Head, ROOM_WAIT_MS);
}
