/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "device_numbers.h"

#include "core/cache/promise_types.h"
#include "core/wire/wire.h"
#include "hurd_numbers.h"

#include <hurd/hurd_types.h>
#include <stddef.h>
#include <string.h>
#include <sys/stat.h>

/* Returns the upper half for the machine with KEY.  It is never 0, and the number stays positive
   for programs that keep it with a sign.  */
static uint64_t
mark_of (const uint8_t *key)
{
  uint32_t part;

  memcpy (&part, key, sizeof part);
  return (uint64_t)(part % INT32_MAX + 1) << 32;
}

/* Returns the status in MESSAGE, or NULL.  In all these replies, the items before it are short.  */
static uint8_t *
find_status (mach_msg_header_t *message)
{
  uint8_t *body = (uint8_t *)message + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;

  if (message->msgh_id != IO_STAT + REPLY_OFFSET
      && message->msgh_id != IDENTITY_STATUS + REPLY_OFFSET
      && message->msgh_id != PROMISE_LOOKUP + REPLY_OFFSET)
    return NULL;
  wire_walk (&walk, body, message->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (item.is_inline && !item.ports && item.bytes == sizeof (io_statbuf_t))
      return body + item.data_offset;
  return NULL;
}

void
device_numbers_translate (mach_msg_header_t *message, const uint8_t *sender, const uint8_t *own)
{
  uint8_t *status = find_status (message);
  uint64_t number;

  if (status == NULL)
    return;
  memcpy (&number, status + offsetof (io_statbuf_t, st_fsid), sizeof number);
  if (number < WIRE_FSID_RANDOM)
    number |= mark_of (sender);
  if ((number ^ mark_of (own)) < WIRE_FSID_RANDOM)
    number ^= mark_of (own);
  memcpy (status + offsetof (io_statbuf_t, st_fsid), &number, sizeof number);
}
