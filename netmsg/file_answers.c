/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "file_answers.h"

#include "file_messages.h"
#include "items.h"
#include "mach/unsent.h"
#include "netmsg/limits.h"

#include <hurd/hurd_types.h>
#include <mach/mig_errors.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define STRING_BYTES 1024

bool
asker_may_wait (const mach_msg_header_t *message)
{
  return MACH_PORT_VALID (message->msgh_remote_port)
         && MACH_MSGH_BITS_REMOTE (message->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE;
}

struct asker
asker_of (mach_msg_header_t *message)
{
  struct asker asker
      = { message->msgh_remote_port, MACH_MSGH_BITS_REMOTE (message->msgh_bits), message->msgh_id };

  message->msgh_remote_port = MACH_PORT_NULL;
  return asker;
}

/* Sends REPLY, which contains everything but its header.  The receiver may take no messages.  */
static mach_msg_return_t
try_answer (const struct asker *asker, mach_msg_header_t *reply, size_t bytes, bool complex)
{
  *reply = (mach_msg_header_t){ .msgh_bits = (complex ? MACH_MSGH_BITS_COMPLEX : 0)
                                             | MACH_MSGH_BITS (asker->disposition, 0),
                                .msgh_size = bytes,
                                .msgh_remote_port = asker->reply,
                                .msgh_id = asker->request + REPLY_OFFSET };
  return mach_msg (reply, MACH_SEND_MSG | MACH_SEND_TIMEOUT, bytes, 0, MACH_PORT_NULL, 0,
                   MACH_PORT_NULL);
}

void
answer_with (const struct asker *asker, mach_msg_header_t *reply, size_t bytes, bool complex)
{
  mach_msg_return_t result = try_answer (asker, reply, bytes, complex);

  if (result != MACH_MSG_SUCCESS)
    unsent_destroy (reply, result);
}

void
answer_error (const struct asker *asker, int error)
{
  struct
  {
    mach_msg_header_t header;
    struct int_item result;
  } reply = { .result = int_item (error) };

  answer_with (asker, &reply.header, sizeof reply, false);
}

void
answer_number (const struct asker *asker, int64_t number)
{
  struct
  {
    mach_msg_header_t header;
    struct int_item result;
    mach_msg_type_t type;
    int64_t number;
  } reply = { .result = int_item (0),
              .type = ITEM_TYPE (MACH_MSG_TYPE_INTEGER_64, 64, 1),
              .number = number };

  answer_with (asker, &reply.header, sizeof reply, false);
}

bool
answer_read (const struct asker *asker, const char *data, uint32_t bytes, bool shared)
{
  struct
  {
    mach_msg_header_t header;
    struct int_item result;
    mach_msg_type_long_t type;
    union
    {
      char data[FILE_READ_BYTES_INLINE];
      void *memory;
    };
  } reply = { .result = int_item (0),
              .type = { .msgtl_header = { .msgt_name = MACH_MSG_TYPE_CHAR,
                                          .msgt_size = 8,
                                          .msgt_inline = TRUE,
                                          .msgt_longform = TRUE } } };
  size_t start = offsetof (typeof (reply), data);
  mach_msg_return_t result;
  vm_address_t copy;

  reply.type.msgtl_number = bytes;
  if (bytes <= sizeof reply.data)
    {
      memcpy (reply.data, data, bytes);
      answer_with (asker, &reply.header, start + ((bytes + 7) & ~7u), false);
      return true;
    }
  reply.type.msgtl_header.msgt_inline = FALSE;
  if (shared)
    {
      reply.memory = (void *)(uintptr_t)data;
      result = try_answer (asker, &reply.header, start + sizeof reply.memory, true);
      if (result != MACH_MSG_SUCCESS && result != MACH_SEND_TIMED_OUT)
        reply.type.msgtl_number = 0; /* the kernel has not made another name for the memory */
      if (result != MACH_MSG_SUCCESS)
        mach_msg_destroy (&reply.header);
      return true;
    }
  if (vm_allocate (mach_task_self (), &copy, bytes, TRUE) != KERN_SUCCESS)
    {
      answer_error (asker, WIRE_ENOMEM);
      return false;
    }
  memcpy ((void *)copy, data, bytes);
  reply.memory = (void *)copy;
  reply.type.msgtl_header.msgt_deallocate = TRUE;
  answer_with (asker, &reply.header, start + sizeof reply.memory, true);
  return true;
}

void
answer_lookup (const struct asker *asker, uint32_t retry, const char *retry_name,
               mach_port_t result, mach_msg_type_name_t disposition)
{
  struct
  {
    mach_msg_header_t header;
    struct int_item result, retry;
    mach_msg_type_t name_type;
    char name[STRING_BYTES];
    mach_msg_type_t port_type;
    mach_port_name_inlined_t port;
  } reply = { .result = int_item (0),
              .retry = int_item (0),
              .name_type = ITEM_TYPE (MACH_MSG_TYPE_STRING_C, 8, STRING_BYTES),
              .port_type = ITEM_TYPE (disposition, 8 * sizeof reply.port, 1) };

  reply.retry.number = retry;
  strncpy (reply.name, retry_name, sizeof reply.name - 1);
  reply.port.name = result;
  answer_with (asker, &reply.header, sizeof reply, true);
}

void
answer_received (const struct asker *asker, mach_msg_header_t *reply)
{
  struct wire_walk walk;
  struct wire_item item;
  uint8_t *body = (uint8_t *)reply + WIRE_HEADER_BYTES;
  bool complex = reply->msgh_bits & MACH_MSGH_BITS_COMPLEX;

  wire_walk (&walk, body, reply->msgh_size - WIRE_HEADER_BYTES);
  while (complex && wire_next (&walk, &item))
    if (!item.is_inline) /* the memory is freed here when it is sent */
      wire_set_item (body, &item, item.name, item.bytes > 0);
  answer_with (asker, reply, reply->msgh_size, complex);
}

/* --- Answers that are kept: the length of the body, the body, and the contents of its memory
   ---  */

static bool
is_success (const mach_msg_header_t *reply)
{
  const mig_reply_header_t *head = (const mig_reply_header_t *)reply;

  return reply->msgh_size >= sizeof *head && head->RetCode == KERN_SUCCESS;
}

int
reply_error (const mach_msg_header_t *reply)
{
  const mig_reply_header_t *head = (const mig_reply_header_t *)reply;

  return reply->msgh_size >= sizeof *head && head->RetCode != 0 ? head->RetCode : WIRE_EIO;
}

/* Finds the only item of a message that is not plain data: memory, or one send right.  SPECIAL has
   no bytes if there is none.  False: there are several such items, or other rights.  */
static bool
find_special (const void *body, size_t bytes, bool complex, struct wire_item *special)
{
  struct wire_walk walk;
  struct wire_item item;

  special->bytes = 0;
  wire_walk (&walk, body, bytes);
  while (complex && wire_next (&walk, &item))
    {
      if (item.is_inline && !item.ports)
        continue;
      if (special->bytes > 0
          || (item.ports
              && (!item.is_inline || item.number != 1 || item.name != MACH_MSG_TYPE_PORT_SEND)))
        return false;
      *special = item;
    }
  return !walk.bad;
}

bool
keep_reply (const mach_msg_header_t *reply, struct answers_answer *kept, void **made)
{
  const uint8_t *body = (const uint8_t *)reply + WIRE_HEADER_BYTES;
  uint32_t bytes = reply->msgh_size - WIRE_HEADER_BYTES;
  struct wire_item special;
  uint64_t memory_bytes;
  uint32_t port = 0;
  uint8_t *to;

  if (!is_success (reply) || bytes > FILE_ANSWER_BYTES
      || !find_special (body, bytes, reply->msgh_bits & MACH_MSGH_BITS_COMPLEX, &special))
    return false;
  memory_bytes = special.bytes > 0 && !special.is_inline ? special.bytes : 0;
  if (special.bytes > 0 && special.is_inline
      && !MACH_PORT_VALID (port = wire_get_port (body, &special, 0)))
    return false;
  if (memory_bytes > FILE_MEMORY_KEPT_MAX
      || (to = malloc (sizeof bytes + bytes + memory_bytes)) == NULL)
    return false;
  memcpy (to, &bytes, sizeof bytes);
  memcpy (to + sizeof bytes, body, bytes);
  if (memory_bytes > 0)
    memcpy (to + sizeof bytes + bytes, (const void *)(uintptr_t)wire_get_address (body, &special),
            memory_bytes);
  *made = to;
  *kept = (struct answers_answer){ to, sizeof bytes + bytes + memory_bytes, port };
  return true;
}

bool
answer_kept (const struct asker *asker, const struct answers_answer *kept)
{
  union
  {
    mach_msg_header_t header;
    uint8_t bytes[WIRE_HEADER_BYTES + FILE_ANSWER_BYTES];
  } reply;
  const uint8_t *from = kept->bytes;
  uint8_t *body = reply.bytes + WIRE_HEADER_BYTES;
  struct wire_item special = {};
  uint32_t bytes;
  vm_address_t copy;
  bool has_memory;

  memcpy (&bytes, from, sizeof bytes);
  memcpy (body, from + sizeof bytes, bytes);
  has_memory = kept->length > sizeof bytes + bytes;
  if (has_memory || kept->port != 0)
    find_special (body, bytes, true, &special);
  if (kept->port != 0)
    wire_set_item (body, &special, MACH_MSG_TYPE_COPY_SEND, false);
  if (has_memory)
    {
      if (vm_allocate (mach_task_self (), &copy, special.bytes, TRUE) != KERN_SUCCESS)
        return false;
      memcpy ((void *)copy, from + sizeof bytes + bytes, special.bytes);
      wire_set_address (body, &special, copy);
      wire_set_item (body, &special, special.name, true);
    }
  answer_with (asker, &reply.header, WIRE_HEADER_BYTES + bytes, has_memory || kept->port != 0);
  return true;
}

int
read_data (const mach_msg_header_t *reply, const char **data, size_t *bytes)
{
  const uint8_t *body = (const uint8_t *)reply + WIRE_HEADER_BYTES;
  struct wire_item item;

  if (!is_success (reply))
    return reply_error (reply);
  if (!message_item (reply, 1, &item) || item.ports)
    return WIRE_EIO;
  *bytes = item.bytes;
  *data = item.is_inline ? (const char *)body + item.data_offset
                         : (const char *)(uintptr_t)wire_get_address (body, &item);
  return 0;
}

/* --- Replies to promise.defs ------------------------------------------------------------------ */

bool
read_numbers (const mach_msg_header_t *message, bool is_reply, uint64_t *numbers, unsigned count)
{
  const uint8_t *body = (const uint8_t *)message + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, body, message->msgh_size - WIRE_HEADER_BYTES);
  if (is_reply && (!is_success (message) || !wire_next (&walk, &item)))
    return false;
  for (unsigned i = 0; i < count; i++)
    {
      if (!wire_next (&walk, &item) || item.ports || !item.is_inline
          || item.bytes != sizeof *numbers)
        return false;
      memcpy (&numbers[i], body + item.data_offset, sizeof *numbers);
    }
  return true;
}

/* The items of the reply, in the order of promise.defs.  */
enum {
  RESULT,
  PORT,
  ERROR,
  RETRY,
  VIEW,
  STAMP,
  LEASE,
  GRANTED,
  WHOLE,
  STATUS,
  NODE_COUNT,
  NODES,
  CONTENTS,
  RETRY_NAME,
  ITEMS
};

static bool
has_bytes (const struct wire_item *item, size_t bytes)
{
  return item->is_inline && !item->ports && item->bytes == bytes;
}

/* Checks the lengths of all items.  */
static bool
is_lookup_reply (const uint8_t *body, const struct wire_item *items)
{
  static const uint16_t lengths[ITEMS] = {
    [RESULT] = 4, [ERROR] = 4,   [RETRY] = 4, [VIEW] = 8,       [STAMP] = 8,
    [LEASE] = 8,  [GRANTED] = 4, [WHOLE] = 4, [NODE_COUNT] = 4, [NODES] = 8 * PROMISE_NODES_MAX
  };
  const struct wire_item *contents = &items[CONTENTS], *name = &items[RETRY_NAME];

  for (int i = 0; i < ITEMS; i++)
    if (lengths[i] > 0 && !has_bytes (&items[i], lengths[i]))
      return false;
  return items[PORT].ports && items[PORT].is_inline && items[PORT].number == 1
         && items[PORT].disposition == WIRE_SEND && items[STATUS].is_inline && !items[STATUS].ports
         && items[STATUS].bytes <= FILE_ANSWER_BYTES / 2 && has_bytes (contents, contents->number)
         && contents->number <= PROMISE_CONTENTS_BYTES && has_bytes (name, name->number)
         && name->number > 0 && name->number <= PROMISE_NAME_BYTES
         && memchr (body + name->data_offset, 0, name->number) != NULL;
}

/* Writes the answer to io_stat that belongs to the STATUS of a lookup, and the file's length.  */
static void
make_status (const uint8_t *body, const struct wire_item *status, struct lookup_reply *reply)
{
  size_t bytes = status->data_offset + status->bytes - status->offset;
  const struct int_item success = int_item (0);
  uint32_t length = sizeof success + bytes;
  io_statbuf_t file = {};

  if (status->bytes >= sizeof file)
    memcpy (&file, body + status->data_offset, sizeof file);
  reply->file_bytes = S_ISREG (file.st_mode) && file.st_size > 0 ? file.st_size : 0;

  memcpy (reply->status, &length, sizeof length);
  memcpy (reply->status + sizeof length, &success, sizeof success);
  memcpy (reply->status + sizeof length + sizeof success, body + status->offset, bytes);
  reply->status_length = sizeof length + length;
}

bool
read_lookup_reply (const mach_msg_header_t *message, struct lookup_reply *reply)
{
  const uint8_t *body = (const uint8_t *)message + WIRE_HEADER_BYTES;
  struct wire_item items[ITEMS];
  struct wire_walk walk;
  int32_t granted, whole, node_count;

  if (message->msgh_size < sizeof (mig_reply_header_t))
    return false;
  reply->result = ((const mig_reply_header_t *)message)->RetCode;
  if (reply->result != KERN_SUCCESS)
    return true;
  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return false; /* the number of its port would be the sender's */
  wire_walk (&walk, body, message->msgh_size - WIRE_HEADER_BYTES);
  for (int i = 0; i < ITEMS; i++)
    if (!wire_next (&walk, &items[i]))
      return false;
  if (!is_lookup_reply (body, items) || wire_next (&walk, &(struct wire_item){}))
    return false;
  reply->port = wire_get_port (body, &items[PORT], 0);
  memcpy (&reply->error, body + items[ERROR].data_offset, sizeof reply->error);
  memcpy (&reply->retry, body + items[RETRY].data_offset, sizeof reply->retry);
  memcpy (&reply->view, body + items[VIEW].data_offset, sizeof reply->view);
  memcpy (&reply->promise.stamp, body + items[STAMP].data_offset, sizeof reply->promise.stamp);
  memcpy (&reply->promise.lease_us, body + items[LEASE].data_offset,
          sizeof reply->promise.lease_us);
  memcpy (&granted, body + items[GRANTED].data_offset, sizeof granted);
  reply->promise.granted = granted != 0;
  memcpy (&whole, body + items[WHOLE].data_offset, sizeof whole);
  reply->whole = whole != 0;
  reply->contents = (const char *)body + items[CONTENTS].data_offset;
  reply->contents_length = items[CONTENTS].number;
  memcpy (&node_count, body + items[NODE_COUNT].data_offset, sizeof node_count);
  if (node_count < 0 || node_count > PROMISE_NODES_MAX)
    return false;
  reply->node_count = node_count;
  memcpy (reply->nodes, body + items[NODES].data_offset, items[NODES].bytes);
  reply->retry_name = (const char *)body + items[RETRY_NAME].data_offset;
  make_status (body, &items[STATUS], reply);
  return true;
}
