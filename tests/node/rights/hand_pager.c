/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hand_pager.h"

#include "core/pages/many.h"

#include <signal.h>
#include <unistd.h>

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
take_question (void)
{
  CHECK (kernel_sends (PAGES_ARE_FOR_MANY, WAIT_MS));
  mach_msg_destroy (&message.header);
  return true;
}

bool
take_init (void)
{
  mach_msg_type_name_t disposition;

  CHECK (kernel_sends (INIT, WAIT_MS));
  CHECK (message_next_right (&message, &control, &disposition));
  CHECK (message_next_right (&message, &name, &disposition));
  return true;
}

bool
answer_init (void)
{
  CHECK (take_init ());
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
  static alignas (PAGE_BYTES) char pages[BOX_MAPPED_PAGES * PAGE_BYTES];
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

bool
leave_request (int page)
{
  CHECK (ask_ints (box, BOX_TOUCH, 0, NULL, 2, page, BOX_READS));
  CHECK (kernel_sends (DATA_REQUEST, WAIT_MS));
  mach_msg_destroy (&message.header);
  return ask_ints (box, BOX_END_TOUCHES, 0, NULL, 0);
}

bool
leave_refusal (int page)
{
  CHECK (leave_request (page));
  CHECK (refuse (page * PAGE_BYTES, PAGE_BYTES) == KERN_SUCCESS);
  return true;
}

bool
becomes_an_error (int page)
{
  int32_t signal = 0;

  for (int ms = 0; signal == 0 && ms < WAIT_MS; ms += SHORT_MS)
    {
      usleep (SHORT_MS * 1000);
      CHECK (ask_ints (box, BOX_PROBE, 1, &signal, 1, page));
    }
  CHECK (signal == SIGBUS);
  return true;
}
