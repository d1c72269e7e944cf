/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replies of another machine's file server to the cache of a mount.  The data that netmsg finds in
   a reply is the reply's own.

   Input: whether the reply says that it is complex (1 byte), then the body.  The kernel checks a
   complex body, and puts its own addresses there.  */
#include <stdlib.h>
#include <string.h>

#include "core/base/status.h"
#include "netmsg/file_answers.h"

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

enum { BODY_BYTES_MAX = 8192, MEMORY_BYTES = 1 << 17, NUMBERS = 3 };

static char memory[MEMORY_BYTES];

/* Reading a reply sends nothing.  */
mach_msg_return_t
mach_msg (mach_msg_header_t *message, mach_msg_option_t options, mach_msg_size_t bytes,
          mach_msg_size_t room, mach_port_t port, mach_msg_timeout_t limit_ms, mach_port_t notify)
{
  abort ();
}

/* Does to BODY what the kernel does.  False: no such message arrives.  */
static bool
arrive (uint8_t *body, size_t bytes)
{
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, body, bytes);
  while (wire_next (&walk, &item))
    if (!item.is_inline && item.bytes > sizeof memory)
      return false;
    else if (!item.is_inline)
      wire_set_address (body, &item, (uintptr_t)memory);
  return !walk.bad;
}

static bool
is_within (const char *data, size_t bytes, const void *whole, size_t whole_bytes)
{
  return (uintptr_t)data >= (uintptr_t)whole && bytes <= whole_bytes
         && (uintptr_t)data - (uintptr_t)whole <= whole_bytes - bytes;
}

static void
read_in_all_ways (const mach_msg_header_t *reply)
{
  struct lookup_reply lookup;
  struct answers_answer kept;
  uint64_t numbers[NUMBERS];
  const char *data;
  size_t bytes;
  void *made;

  if (read_data (reply, &data, &bytes) == 0)
    dr_assert (is_within (data, bytes, reply, reply->msgh_size)
               || is_within (data, bytes, memory, sizeof memory));
  if (read_lookup_reply (reply, &lookup) && lookup.result == 0)
    dr_assert (is_within (lookup.contents, lookup.contents_length, reply, reply->msgh_size));
  if (keep_reply (reply, &kept, &made))
    free (made);
  read_numbers (reply, true, numbers, NUMBERS);
}

int
LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
  if (size < 1 || size > BODY_BYTES_MAX)
    return 0;
  size_t body = size - 1 + 7 & ~(size_t)7;
  mach_msg_header_t *reply = calloc (1, sizeof *reply + body);
  memcpy (reply + 1, data + 1, size - 1);
  reply->msgh_bits = data[0] & 1 ? MACH_MSGH_BITS_COMPLEX : 0;
  reply->msgh_size = (mach_msg_size_t)(sizeof *reply + body);
  if (!(data[0] & 1) || arrive ((uint8_t *)(reply + 1), body))
    read_in_all_ways (reply);
  free (reply);
  return 0;
}
