/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/kernel_message.h"

#include "mach/unsent.h"

#include <string.h>

enum {
  LOCK_REQUEST = 2044,
  DATA_ERROR = 2090,
  DESTROY = 2092,
  DATA_SUPPLY = 2093,
  READY = 2094,
  CHANGE_ATTRIBUTES = 2095,
};

/* Items as they are in a message.  */
struct offset_item
{
  mach_msg_type_t type;
  vm_offset_t value;
};
struct int_item
{
  mach_msg_type_t type;
  int value;
} __attribute__ ((aligned (__alignof__ (mach_msg_type_t))));
struct port_item
{
  mach_msg_type_t type;
  mach_port_name_inlined_t port;
};
struct memory_item
{
  mach_msg_type_long_t type;
  vm_offset_t data;
};

_Static_assert (7 * sizeof (struct memory_item) <= MESSAGE_BODY_BYTES, "room for each message");

static void
begin (struct kernel_message *m, mach_msg_id_t id, mach_port_t control)
{
  m->returned = false;
  m->memory = 0;
  m->head = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
    .msgh_size = sizeof m->head,
    .msgh_remote_port = control,
    .msgh_id = id,
  };
}

static void *
more (struct kernel_message *m, size_t bytes)
{
  void *at = (char *)m + m->head.msgh_size;
  memset (at, 0, bytes);
  m->head.msgh_size += bytes;
  return at;
}

static const mach_msg_type_t inline_item = { .msgt_number = 1, .msgt_inline = TRUE };

static void
put_offset (struct kernel_message *m, uint64_t value)
{
  struct offset_item *item = more (m, sizeof *item);
  item->type = inline_item;
  item->type.msgt_name
      = sizeof item->value == 8 ? MACH_MSG_TYPE_INTEGER_64 : MACH_MSG_TYPE_INTEGER_32;
  item->type.msgt_size = 8 * sizeof item->value;
  item->value = value;
}

static void
put_int (struct kernel_message *m, unsigned name, int value)
{
  struct int_item *item = more (m, sizeof *item);
  item->type = inline_item;
  item->type.msgt_name = name;
  item->type.msgt_size = 32;
  item->value = value;
}

static void
put_right (struct kernel_message *m, mach_port_t port)
{
  struct port_item *item = more (m, sizeof *item);
  item->type = inline_item;
  item->type.msgt_name = MACH_MSG_TYPE_COPY_SEND;
  item->type.msgt_size = 8 * sizeof item->port;
  item->port.name = port;
  m->head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
}

/* Returns the only out-of-line data of M.  */
static struct memory_item *
memory_of (struct kernel_message *m)
{
  return (struct memory_item *)((char *)m + m->memory);
}

static void
set_deallocate (struct memory_item *item)
{
  item->type.msgtl_header.msgt_deallocate = TRUE;
}

/* The kernel has not taken M.  */
static void
not_taken (struct kernel_message *m)
{
  if (m->returned)
    mach_msg_destroy (&m->head);
  else if (m->memory && memory_of (m)->type.msgtl_header.msgt_deallocate)
    vm_deallocate (mach_task_self (), memory_of (m)->data, m->memory_bytes);
}

mach_msg_return_t
message_send (struct kernel_message *m, mach_msg_timeout_t ms)
{
  mach_msg_return_t result = mach_msg (&m->head, MACH_SEND_MSG | MACH_SEND_TIMEOUT,
                                       m->head.msgh_size, 0, MACH_PORT_NULL, ms, MACH_PORT_NULL);
  if (unsent_came_back (result) && !(result & MACH_MSG_MASK))
    {
      /* The kernel returned the message, which now owns its rights and memory.  */
      m->returned = true;
      if (m->memory)
        set_deallocate (memory_of (m));
      return MACH_SEND_TIMED_OUT;
    }
  if (unsent_came_back (result))
    unsent_destroy (&m->head, result);
  /* After MACH_SEND_INVALID_RIGHT nothing is left, because the right is the last item.  */
  else if (result == MACH_SEND_INVALID_DEST || result == MACH_SEND_NO_BUFFER)
    not_taken (m);
  return result;
}

void
message_drop (struct kernel_message *m)
{
  mach_msg_destroy (&m->head);
}

void
message_ready (struct kernel_message *m, mach_port_t control, bool may_cache, int copy_strategy)
{
  begin (m, READY, control);
  put_int (m, MACH_MSG_TYPE_BOOLEAN, may_cache);
  put_int (m, MACH_MSG_TYPE_INTEGER_32, copy_strategy);
}

void
message_supply (struct kernel_message *m, mach_port_t control, uint64_t offset, vm_address_t data,
                vm_size_t bytes, bool dealloc, int prot, bool precious, mach_port_t reply_to)
{
  struct memory_item *item;
  begin (m, DATA_SUPPLY, control);
  put_offset (m, offset);
  m->memory = m->head.msgh_size;
  m->memory_bytes = bytes;
  item = more (m, sizeof *item);
  item->type.msgtl_header.msgt_longform = TRUE;
  item->type.msgtl_header.msgt_deallocate = dealloc;
#ifdef __LP64__
  item->type.msgtl_header.msgt_name = MACH_MSG_TYPE_BYTE;
  item->type.msgtl_header.msgt_size = 8;
#else
  item->type.msgtl_name = MACH_MSG_TYPE_BYTE;
  item->type.msgtl_size = 8;
#endif
  item->type.msgtl_number = bytes;
  item->data = data;
  put_int (m, MACH_MSG_TYPE_INTEGER_32, prot);
  put_int (m, MACH_MSG_TYPE_BOOLEAN, precious);
  put_right (m, reply_to);
}

void
message_error (struct kernel_message *m, mach_port_t control, uint64_t offset, uint64_t length,
               int error)
{
  begin (m, DATA_ERROR, control);
  put_offset (m, offset);
  put_offset (m, length);
  put_int (m, MACH_MSG_TYPE_INTEGER_32, error);
}

void
message_lock (struct kernel_message *m, mach_port_t control, uint64_t offset, uint64_t length,
              int should_return, bool flush, int prot, mach_port_t reply_to)
{
  begin (m, LOCK_REQUEST, control);
  put_offset (m, offset);
  put_offset (m, length);
  put_int (m, MACH_MSG_TYPE_INTEGER_32, should_return);
  put_int (m, MACH_MSG_TYPE_BOOLEAN, flush);
  put_int (m, MACH_MSG_TYPE_INTEGER_32, prot);
  put_right (m, reply_to);
}

void
message_attributes (struct kernel_message *m, mach_port_t control, bool may_cache,
                    int copy_strategy, mach_port_t reply_to)
{
  begin (m, CHANGE_ATTRIBUTES, control);
  put_int (m, MACH_MSG_TYPE_BOOLEAN, may_cache);
  put_int (m, MACH_MSG_TYPE_INTEGER_32, copy_strategy);
  put_right (m, reply_to);
}

void
message_destroy (struct kernel_message *m, mach_port_t control)
{
  begin (m, DESTROY, control);
  put_int (m, MACH_MSG_TYPE_INTEGER_32, KERN_FAILURE);
}

void
message_destroy_by_name (struct kernel_message *m, mach_port_t name, mach_port_t control)
{
  message_destroy (m, name);
  put_right (m, control);
}

void
message_try (struct kernel_message *m)
{
  if (message_send (m, 0) == MACH_SEND_TIMED_OUT)
    message_drop (m);
}
