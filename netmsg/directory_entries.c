/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "directory_entries.h"

#include "hurd_numbers.h"
#include "items.h"

#include <string.h>

/* The Hurd's struct dirent up to its name, which ends with a zero byte.  */
struct [[gnu::packed]] entry_head
{
  uint64_t number; /* 0: the entry is empty */
  uint16_t bytes;  /* with the name and its padding */
  uint8_t type, name_length;
};

/* Some programs go by the length in HEAD, and others by the zero byte.  */
static bool
has_file_name (const struct entry_head *head, const char *name)
{
  const size_t room = head->bytes - sizeof *head, length = head->name_length;

  return length > 0 && length < room && strnlen (name, room) == length
         && !memchr (name, '/', length);
}

static bool
are_entries (const char *data, size_t bytes)
{
  struct entry_head head;

  for (; bytes >= sizeof head; data += head.bytes, bytes -= head.bytes)
    {
      memcpy (&head, data, sizeof head);
      if (head.bytes < sizeof head || head.bytes > bytes
          || (head.number != 0 && !has_file_name (&head, data + sizeof head)))
        return false;
    }
  return bytes == 0;
}

static bool
has_entries (const mach_msg_header_t *reply)
{
  const uint8_t *body = (const uint8_t *)reply + WIRE_HEADER_BYTES;
  struct wire_item list;

  if (!message_item (reply, 1, &list) || list.ports)
    return false;
  const void *data = list.is_inline ? body + list.data_offset
                                    : (const void *)(uintptr_t)wire_get_address (body, &list);
  return are_entries (data, list.bytes);
}

void
directory_entries_check (mach_msg_header_t *message)
{
  mig_reply_header_t *reply = (mig_reply_header_t *)message;

  if (message->msgh_id == DIR_READDIR + REPLY_OFFSET && message->msgh_size >= sizeof *reply
      && type_is_one_int (&reply->RetCodeType) && reply->RetCode == KERN_SUCCESS
      && !has_entries (message))
    reply->RetCode = WIRE_EIO;
}
