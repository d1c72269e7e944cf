/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/receive.h"

#include "mach/whole.h"

#include <mach/notify.h>
#include <stdlib.h>

bool
receiver_init (struct receiver *receiver, void (*destroy) (mach_msg_header_t *))
{
  receiver->destroy = destroy;
  receiver->bytes = RECEIVE_BYTES_FIRST;
  receiver->buffer = malloc (RECEIVE_BYTES_FIRST);
  return receiver->buffer != NULL;
}

void
receiver_free (struct receiver *receiver)
{
  free (receiver->buffer);
  receiver->buffer = NULL;
}

/* Makes the buffer large enough for the message that the kernel has kept.  False: the message is
   too long, or there is no memory.  */
static bool
grow (struct receiver *receiver)
{
  mach_msg_size_t wanted = receiver->buffer->msgh_size;
  mach_msg_size_t bytes = receiver->bytes;
  mach_msg_header_t *larger;

  if (wanted > RECEIVE_BYTES_MAX)
    return false;
  while (bytes < wanted)
    bytes *= 2;
  larger = malloc (bytes);
  if (larger == NULL)
    return false;
  free (receiver->buffer);
  receiver->buffer = larger;
  receiver->bytes = bytes;
  return true;
}

/* Replaces the header of a LOST message by the notification that its send-once right has ended.
   False: it came by a send right.  */
static bool
make_notification (mach_msg_header_t *lost)
{
  if (MACH_MSGH_BITS_LOCAL (lost->msgh_bits) != MACH_MSG_TYPE_PORT_SEND_ONCE)
    return false;
  lost->msgh_bits = MACH_MSGH_BITS (0, MACH_MSG_TYPE_PORT_SEND_ONCE);
  lost->msgh_size = sizeof *lost;
  lost->msgh_remote_port = MACH_PORT_NULL;
  lost->msgh_id = MACH_NOTIFY_SEND_ONCE;
  return true;
}

mach_msg_return_t
receiver_next (struct receiver *receiver, mach_port_t from, mach_msg_option_t option,
               mach_msg_timeout_t timeout_ms)
{
  mach_msg_option_t keep = MACH_RCV_LARGE;

  for (;;)
    {
      mach_msg_return_t result = mach_msg (receiver->buffer, MACH_RCV_MSG | keep | option, 0,
                                           receiver->bytes, from, timeout_ms, MACH_PORT_NULL);

      whole_destroy_part (receiver->buffer, result, receiver->destroy);
      if (result == MACH_RCV_TOO_LARGE && keep)
        {
          if (!grow (receiver))
            keep = 0; /* the next receive destroys the message */
          continue;
        }
      keep = MACH_RCV_LARGE;
      if (result == MACH_RCV_INTERRUPTED)
        continue;
      if (!whole_had_no_room (result) && result != MACH_RCV_TOO_LARGE)
        return result;
      if (make_notification (receiver->buffer))
        return MACH_MSG_SUCCESS;
    }
}

mach_msg_return_t
receiver_await (mach_port_t from, mach_msg_timeout_t timeout_ms)
{
  mach_msg_header_t header; /* the kernel writes only the size */
  mach_msg_return_t result;

  do
    result = mach_msg (&header, MACH_RCV_MSG | MACH_RCV_LARGE | MACH_RCV_TIMEOUT, 0, 0, from,
                       timeout_ms, MACH_PORT_NULL);
  while (result == MACH_RCV_INTERRUPTED);
  return result == MACH_RCV_TOO_LARGE ? MACH_MSG_SUCCESS : result;
}
