/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a pager that lies to the kernel of the box's node.  */
#include "steps.h"

#include <mach/gnumach.h>
#include <mach/mig_errors.h>

#define ENDLESS_BYTES (UINT64_C (1) << 62)

enum {
  DATA_SUPPLY = 2093,
  READY = 2094,
  CHANGE_ATTRIBUTES = 2095,
  INIT = 2200,
  DATA_REQUEST = 2203,
  DATA_UNLOCK = 2204
};

static mach_port_t control, name, proxy;

static bool
begin (void)
{
  mach_msg_type_name_t disposition;

  CHECK (ask_ints (box, BOX_OBJECT, 0, NULL, 0));
  CHECK (message_next_right (&message, &control, &disposition));
  CHECK (message_next_right (&message, &name, &disposition));
  CHECK (message_next_right (&message, &proxy, &disposition));
  CHECK (memory_object_ready (control, FALSE, MEMORY_OBJECT_COPY_DELAY) == KERN_SUCCESS);
  return true;
}

static bool
end (void)
{
  drop (control);
  drop (name);
  drop (proxy);
  return clear (box);
}

static void
add_word (uint64_t value)
{
  message_add (&message, MACH_MSG_TYPE_INTEGER_64, 64, 1, &value);
}

static void
add_false (void)
{
  message_add (&message, MACH_MSG_TYPE_BOOLEAN, 32, 1, &(boolean_t){ FALSE });
}

/* Ends the message with a right to REPLY_TO, sends it, and returns the code of its answer.  */
static int32_t
result_of (mach_port_t to, mach_port_t reply_to)
{
  int32_t code = BOX_NOTHING;

  message_add_right (&message, reply_to, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  if (message_call (&message, to, WAIT_MS) == MACH_MSG_SUCCESS)
    message_next_int (&message, &code);
  return code;
}

static int32_t
supply (uint64_t offset, size_t bytes, mach_port_t reply_to)
{
  static _Alignas (4096) char page[4096];
  mach_msg_type_t *data;

  message_begin (&message, DATA_SUPPLY);
  add_word (offset);
  data = (mach_msg_type_t *)(message.bytes + message.header.msgh_size);
  message_add_memory (&message, page, bytes, false);
  data->msgt_longform = TRUE;
  message_add_int (&message, VM_PROT_NONE);
  add_false ();
  return result_of (control, reply_to);
}

static bool
a_supply_must_have_whole_pages (void)
{
  CHECK (begin ());
  CHECK (supply (0, vm_page_size, MACH_PORT_NULL) == KERN_SUCCESS);
  CHECK (supply (0, 0, MACH_PORT_NULL) == MIG_BAD_ARGUMENTS);
  CHECK (supply (1, vm_page_size, MACH_PORT_NULL) == MIG_BAD_ARGUMENTS);
  return end ();
}

static int32_t
change (mach_port_t to, int32_t strategy)
{
  message_begin (&message, CHANGE_ATTRIBUTES);
  add_false ();
  message_add_int (&message, strategy);
  return result_of (to, MACH_PORT_NULL);
}

static bool
a_change_that_would_fail_is_refused (void)
{
  CHECK (begin ());
  CHECK (change (control, MEMORY_OBJECT_COPY_DELAY) == KERN_SUCCESS);
  CHECK (change (control, -1) == MIG_BAD_ARGUMENTS);
  CHECK (change (name, MEMORY_OBJECT_COPY_DELAY) == MIG_BAD_ARGUMENTS);
  return end ();
}

static bool
an_endless_sync_is_refused (void)
{
  CHECK (begin ());
  CHECK (vm_object_sync (name, 0, vm_page_size, FALSE, FALSE, FALSE) == KERN_SUCCESS);
  CHECK (vm_object_sync (name, 0, ENDLESS_BYTES, FALSE, FALSE, FALSE) == MIG_BAD_ARGUMENTS);
  return end ();
}

static bool
tell_stand_in (mach_msg_id_t id, mach_port_t kernel, uint64_t bytes)
{
  message_begin (&message, id);
  message_add_right (&message, kernel, MACH_MSG_TYPE_COPY_SEND);
  add_word (0);
  add_word (bytes);
  message_add_int (&message, VM_PROT_READ);
  return message_send (&message, proxy, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS;
}

static bool
a_stand_in_repeats_no_endless_range (void)
{
  mach_port_t own = new_pair ();
  int32_t value;

  CHECK (begin ());
  CHECK (tell_stand_in (INIT, own, 0) && arrived (own, WAIT_MS, &value) == READY);
  CHECK (tell_stand_in (DATA_REQUEST, control, ENDLESS_BYTES));
  CHECK (tell_stand_in (DATA_UNLOCK, control, ENDLESS_BYTES));
  CHECK (tell_stand_in (INIT, own, 0) && arrived (own, WAIT_MS, &value) == READY);
  drop (own);
  destroy_receive (own);
  return end ();
}

const struct test pager_tests[] = {
  TEST_OF_NODES (a_supply_must_have_whole_pages),
  TEST_OF_NODES (a_change_that_would_fail_is_refused),
  TEST_OF_NODES (an_endless_sync_is_refused),
  TEST_OF_NODES (a_stand_in_repeats_no_endless_range),
  { NULL, NULL, false },
};
