/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hand_pager.h"

mach_port_t object, control, name;
enum reply_to_lie reply_to_lie;

bool
kernel_sends (mach_msg_id_t id, unsigned timeout_ms)
{
  while (message_receive (&message, object, timeout_ms) == MACH_MSG_SUCCESS)
    {
      if (message.header.msgh_id == id)
        return true;
      mach_msg_destroy (&message.header);
    }
  return false;
}

bool
answer_init (void)
{
  mach_msg_type_name_t disposition;

  CHECK (kernel_sends (INIT, WAIT_MS));
  CHECK (message_next_right (&message, &control, &disposition));
  CHECK (message_next_right (&message, &name, &disposition));
  CHECK (memory_object_ready (control, FALSE, MEMORY_OBJECT_COPY_DELAY) == KERN_SUCCESS);
  return true;
}

bool
begin_object (void)
{
  int32_t place;

  object = new_port ();
  CHECK (keep (box, object, MACH_MSG_TYPE_MAKE_SEND, &place));
  CHECK (ask_ints (box, BOX_MAP, 0, NULL, 1, place));
  return answer_init ();
}

bool
end_object (void)
{
  destroy_receive (object);
  drop (control);
  drop (name);
  return clear (box);
}

void
add_word (uint64_t value)
{
  message_add (&message, MACH_MSG_TYPE_INTEGER_64, 64, 1, &value);
}

void
add_boolean (boolean_t value)
{
  message_add (&message, MACH_MSG_TYPE_BOOLEAN, 32, 1, &value);
}

static void
add_reply_to (bool wanted)
{
  if (reply_to_lie == REPLY_TO_NUMBER)
    add_word (PAGE_BYTES);
  else if (reply_to_lie == REPLY_TO_RECEIVE)
    message_add_right (&message, new_port (), MACH_MSG_TYPE_MOVE_RECEIVE);
  else
    message_add_right (&message, wanted ? object : MACH_PORT_NULL, MACH_MSG_TYPE_MAKE_SEND_ONCE);
}

void
begin_range (mach_msg_id_t id, uint64_t offset, uint64_t bytes)
{
  message_begin (&message, id);
  add_word (offset);
  add_word (bytes);
}

int32_t
result_of (mach_port_t to)
{
  int32_t code = BOX_NOTHING;

  if (message_call (&message, to, WAIT_MS) == MACH_MSG_SUCCESS)
    message_next_int (&message, &code);
  return code;
}

int32_t
supply_as (uint64_t offset, size_t bytes, bool reply, vm_prot_t locked, bool precious)
{
  static _Alignas (PAGE_BYTES) char pages[BOX_MAPPED_PAGES * PAGE_BYTES];
  mach_msg_type_t *data;

  message_begin (&message, DATA_SUPPLY);
  add_word (offset);
  data = (mach_msg_type_t *)(message.bytes + message.header.msgh_size);
  message_add_memory (&message, pages, bytes, false);
  data->msgt_longform = TRUE;
  message_add_int (&message, locked);
  add_boolean (precious);
  add_reply_to (reply);
  return result_of (control);
}

int32_t
supply (uint64_t offset, size_t bytes, bool reply)
{
  return supply_as (offset, bytes, reply, VM_PROT_NONE, false);
}

int32_t
refuse (uint64_t offset, uint64_t bytes)
{
  begin_range (DATA_ERROR, offset, bytes);
  message_add_int (&message, KERN_FAILURE);
  return result_of (control);
}

int32_t
lack (uint64_t offset, uint64_t bytes)
{
  begin_range (DATA_UNAVAILABLE, offset, bytes);
  return result_of (control);
}

int32_t
lock_as (uint64_t offset, uint64_t bytes, int returned, bool flush, vm_prot_t locked)
{
  begin_range (LOCK_REQUEST, offset, bytes);
  message_add_int (&message, returned);
  add_boolean (flush);
  message_add_int (&message, locked);
  add_reply_to (true);
  return result_of (control);
}

int32_t
flush (uint64_t offset, uint64_t bytes)
{
  return lock_as (offset, bytes, MEMORY_OBJECT_RETURN_NONE, true, VM_PROT_NO_CHANGE);
}

int32_t
change (mach_port_t to, bool may_cache, int32_t strategy)
{
  message_begin (&message, CHANGE_ATTRIBUTES);
  add_boolean (may_cache);
  message_add_int (&message, strategy);
  add_reply_to (true);
  return result_of (to);
}
