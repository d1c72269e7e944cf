/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "directory_entries.h"

#include "hurd_numbers.h"
#include "items.h"

#include <string.h>

enum { NAME_LENGTH_MAX = 255 };

/* The Hurd's struct dirent up to its name, which ends with a zero byte.  */
struct [[gnu::packed]] entry_head
{
  uint64_t number; /* 0: the entry is empty */
  uint16_t bytes;  /* with the name and its padding */
  uint8_t type, name_length;
};

static bool
is_file_name (const char *name, size_t room)
{
  size_t length = strnlen (name, room);

  return length > 0 && length < room && length <= NAME_LENGTH_MAX && !memchr (name, '/', length);
}

static bool
are_entries (const char *data, size_t bytes)
{
  struct entry_head head;

  for (; bytes >= sizeof head; data += head.bytes, bytes -= head.bytes)
    {
      memcpy (&head, data, sizeof head);
      if (head.bytes < sizeof head || head.bytes > bytes
          || (head.number != 0 && !is_file_name (data + sizeof head, head.bytes - sizeof head)))
        return false;
    }
  return bytes == 0;
}

void
directory_entries_check (mach_msg_header_t *message)
{
  const int32_t error = WIRE_EIO;
  uint8_t *body = (uint8_t *)message + WIRE_HEADER_BYTES;
  struct wire_item code, list;

  if (message->msgh_id != DIR_READDIR + REPLY_OFFSET || !message_item (message, 1, &list)
      || list.ports || !message_item (message, 0, &code) || !code.is_inline || code.ports
      || code.bytes != sizeof error)
    return; /* it has no entries, or the client's stub refuses it */
  const void *data = list.is_inline ? body + list.data_offset
                                    : (const void *)(uintptr_t)wire_get_address (body, &list);
  if (!are_entries (data, list.bytes))
    memcpy (body + code.data_offset, &error, sizeof error);
}
