/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests messages with more memory or more rights than netmsg has room for.  */
#include "steps.h"
#include "paged.h"

#include "core/rights/rights.h"
#include "mach/limits.h"
#include "tests/node/too_much.h"

#include <stdlib.h>
#include <unistd.h>

static bool
an_answer_without_room_is_reported (void)
{
  mach_msg_type_name_t disposition;
  mach_port_t once;
  int32_t place, id;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &once, &disposition));
  drop (once);
  CHECK (give (box, place, MACH_MSG_TYPE_MAKE_SEND_ONCE, &once));
  CHECK (send_too_much (once, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL) == MACH_MSG_SUCCESS);
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS / 2) && id == MACH_NOTIFY_SEND_ONCE);
  return clear (box);
}

static size_t
machine_bytes (void)
{
  return sysconf (_SC_PHYS_PAGES) * vm_page_size;
}

/* Sends a long message to the box.  netmsg must destroy it without asking for a page.  */
static bool
is_lost_untouched (size_t bytes, size_t inline_bytes)
{
  vm_address_t address;
  struct paged *paged = paged_new (PAGED_FAILS, bytes, &address);
  mach_port_t reply = new_port ();
  int32_t value;

  CHECK (paged != NULL && send_bytes (box, reply, address, bytes, inline_bytes));
  CHECK (arrived (reply, WAIT_MS, &value) == MACH_NOTIFY_SEND_ONCE);
  CHECK (!paged_was_asked (paged, 0));
  CHECK (paged_end (paged, WAIT_MS));
  destroy_receive (reply);
  return true;
}

static bool
too_much_memory_in_one_message (void)
{
  return is_lost_untouched (machine_bytes () / 3, 0);
}

static bool
too_much_inline_in_one_message (void)
{
  return is_lost_untouched (vm_page_size, WIRE_BODY_BYTES_MAX);
}

/* Sends such a message to a new port of the box, so that it waits behind no other.  */
static bool
send_long_alone (mach_port_t reply, vm_address_t address, size_t bytes, size_t inline_bytes)
{
  mach_msg_type_name_t disposition;
  mach_port_t right;
  int32_t place;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  CHECK (send_bytes (right, reply, address, bytes, inline_bytes));
  drop (right);
  return true;
}

/* Runs STEP while two messages of BYTES each wait for their pagers.  */
static bool
while_two_wait (size_t bytes, bool (*step) (void))
{
  enum { FITTING = 2 };
  struct paged *paged[FITTING];
  vm_address_t address;

  for (int i = 0; i < FITTING; i++)
    {
      CHECK ((paged[i] = paged_new (PAGED_SILENT, bytes, &address)) != NULL);
      CHECK (send_long_alone (MACH_PORT_NULL, address, bytes, 0));
      CHECK (paged_was_asked (paged[i], WAIT_MS));
    }
  if (!step ())
    return false;
  for (int i = 0; i < FITTING; i++)
    {
      paged_give_up (paged[i]);
      CHECK (paged_end (paged[i], WAIT_MS));
    }
  return clear (box);
}

static bool
a_fifth_finds_no_room (void)
{
  return is_lost_untouched (machine_bytes () / 5, 0);
}

static bool
too_much_memory_in_all_messages (void)
{
  return while_two_wait (machine_bytes () / 5, a_fifth_finds_no_room);
}

static bool
a_twelfth_inline_finds_no_room (void)
{
  enum { INLINE_BYTES = 3 << 20 };
  vm_address_t address;
  struct paged *paged = paged_new (PAGED_SILENT, vm_page_size, &address);
  mach_port_t reply = new_port ();
  int32_t value;

  CHECK (paged != NULL);
  for (size_t sent = 0; sent < machine_bytes () / 12; sent += INLINE_BYTES)
    CHECK (send_long_alone (reply, address, vm_page_size, INLINE_BYTES));
  /* After WAIT_MS, netmsg would give up a message that waits.  */
  CHECK (arrived (reply, WAIT_MS / 2, &value) == MACH_NOTIFY_SEND_ONCE);
  paged_give_up (paged);
  CHECK (paged_end (paged, WAIT_MS));
  destroy_receive (reply);
  return true;
}

/* Half of the machine may wait.  The kernel's count of its pages varies, so leave a margin.  */
static bool
too_much_inline_in_all_messages (void)
{
  return while_two_wait (machine_bytes () / 100 * 23, a_twelfth_inline_finds_no_room);
}

/* Sends WHOLE, which takes EACH_BYTES in netmsg, to one full port of the box after another.  netmsg
   must destroy one before they add up to BYTES.  */
static bool
is_lost_before_full_ports (struct message *whole, size_t each_bytes, size_t bytes)
{
  mach_port_t reply = new_port (), right;
  mach_msg_type_name_t disposition;
  int32_t place, value;

  for (size_t sent = 0; sent < bytes; sent += each_bytes)
    {
      CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
      CHECK (message_next_right (&message, &right, &disposition));
      CHECK (ask_ints (box, BOX_LIMIT, 0, NULL, 2, place, 0));
      CHECK (send_value (right, 0, WAIT_MS) == MACH_MSG_SUCCESS);
      CHECK (message_send (whole, right, reply, WAIT_MS) == MACH_MSG_SUCCESS);
      drop (right);
    }
  CHECK (arrived (reply, WAIT_MS / 4, &value) == MACH_NOTIFY_SEND_ONCE);
  destroy_receive (reply);
  return true;
}

static bool
a_twelfth_in_rights_finds_no_room (void)
{
  static mach_port_t rights[WIRE_RIGHTS_MAX]; /* all null */
  static struct message whole;

  message_begin (&whole, ID_PLAIN);
  message_add_rights (&whole, rights, WIRE_RIGHTS_MAX, MACH_MSG_TYPE_COPY_SEND, false);
  return is_lost_before_full_ports (&whole, WIRE_RIGHTS_MAX * RIGHTS_SLOT_BYTES,
                                    machine_bytes () / 12);
}

static bool
a_twelfth_only_inline_finds_no_room (void)
{
  enum { INLINE_BYTES = 3 << 20 };
  struct message *whole = long_message_new (0, 0, INLINE_BYTES);
  bool is_lost
      = whole != NULL && is_lost_before_full_ports (whole, INLINE_BYTES, machine_bytes () / 12);

  free (whole);
  return is_lost;
}

static bool
too_many_rights_for_full_ports (void)
{
  return while_two_wait (machine_bytes () / 100 * 23, a_twelfth_in_rights_finds_no_room);
}

static bool
too_much_inline_for_full_ports (void)
{
  return while_two_wait (machine_bytes () / 100 * 23, a_twelfth_only_inline_finds_no_room);
}

/* Each message has few rights, but together they exceed the limit.  */
static bool
too_many_rights_in_all_messages (void)
{
  enum { FEW = BRIDGE_TOUCHED_RIGHTS_FEW };
  mach_port_t port = new_pair (), reply = new_port (), right;
  mach_msg_type_name_t disposition;
  vm_address_t address;
  struct paged *paged = paged_new (PAGED_SILENT, vm_page_size, &address);
  int32_t value;

  CHECK (paged != NULL);
  for (int sent = 0; sent <= BRIDGE_TOUCHED_RIGHTS_MAX; sent += FEW)
    {
      CHECK (ask_ints (box, BOX_NEW, 1, &value, 0));
      CHECK (message_next_right (&message, &right, &disposition));
      message_begin (&message, ID_PLAIN);
      for (int i = 0; i < FEW; i++)
        message_add_right (&message, port, MACH_MSG_TYPE_COPY_SEND);
      message_add_memory (&message, (void *)address, vm_page_size, false);
      CHECK (message_send (&message, right, reply, WAIT_MS) == MACH_MSG_SUCCESS);
      drop (right);
    }
  CHECK (arrived (reply, WAIT_MS / 2, &value) == MACH_NOTIFY_SEND_ONCE);
  paged_answer (paged);
  CHECK (paged_end (paged, WAIT_MS));
  mach_port_destroy (mach_task_self (), port);
  destroy_receive (reply);
  return clear (box);
}

const struct test no_room_tests[] = {
  TEST_OF_NODES (an_answer_without_room_is_reported),
  TEST_OF_NODES (too_much_memory_in_one_message),
  TEST_OF_NODES (too_much_memory_in_all_messages),
  TEST_OF_NODES (too_much_inline_in_one_message),
  TEST_OF_NODES (too_much_inline_in_all_messages),
  TEST_OF_NODES (too_many_rights_in_all_messages),
  TEST_OF_NODES (too_many_rights_for_full_ports),
  TEST_OF_NODES (too_much_inline_for_full_ports),
  { NULL, NULL, false },
};
