/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests receive rights whose message arrives late, or never.  */
#include "steps.h"

#include "core/wire/wire.h"

#include <unistd.h>

/* Makes a port in the box, for which one message waits in netmsg.  Later ones wait behind it.  */
static bool
make_full_port (mach_port_t *full, int32_t *place)
{
  mach_msg_type_name_t disposition;

  CHECK (ask_ints (box, BOX_NEW, 1, place, 0));
  CHECK (message_next_right (&message, full, &disposition));
  CHECK (ask_ints (box, BOX_LIMIT, 0, NULL, 2, *place, 0));
  return send_value (*full, 1, WAIT_MS) == MACH_MSG_SUCCESS;
}

static bool
a_port_dies_after_a_slow_arrival (void)
{
  mach_port_t full, port = new_pair (), notices = new_port ();
  int32_t place, value;

  CHECK (make_full_port (&full, &place));
  request_notice (port, MACH_NOTIFY_DEAD_NAME, notices);
  message_begin (&message, ID_PLAIN);
  message_add_right (&message, port, MACH_MSG_TYPE_MOVE_RECEIVE);
  CHECK (message_send (&message, full, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (arrived (notices, SHORT_MS, &value) == 0);
  CHECK (ask_ints (box, BOX_LIMIT, 0, NULL, 2, place, MACH_PORT_QLIMIT_DEFAULT));
  CHECK (arrived (notices, SHORT_MS, &value) == 0);
  CHECK (clear (box));
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_DEAD_NAME);
  mach_port_destroy (mach_task_self (), port);
  destroy_receive (notices);
  drop (full);
  return true;
}

/* Sends a receive right to TO, beside so many NULLS.  netmsg must destroy that message by the time
   the box is cleared.  A port-destroyed request brings the right back.  */
static bool
a_saved_port_keeps_its_senders (mach_port_t to, unsigned nulls)
{
  static const mach_port_t none[WIRE_RIGHTS_MAX];
  mach_port_t port = new_pair (), heir = new_port (), back;
  mach_msg_type_name_t disposition;
  int32_t place, value;

  CHECK (keep (third, port, MACH_MSG_TYPE_COPY_SEND, &place));
  CHECK (mach_port_request_notification (mach_task_self (), port, MACH_NOTIFY_PORT_DESTROYED, 0,
                                         heir, MACH_MSG_TYPE_MAKE_SEND_ONCE, &back)
         == KERN_SUCCESS);
  message_begin (&message, ID_PLAIN);
  message_add_right (&message, port, MACH_MSG_TYPE_MOVE_RECEIVE);
  message_add_rights (&message, none, nulls, MACH_MSG_TYPE_COPY_SEND, false);
  CHECK (message_send (&message, to, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  usleep (SHORT_MS * 1000);
  CHECK (clear (box));
  CHECK (message_receive (&message, heir, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next_right (&message, &back, &disposition) && back == port);
  CHECK (ask_ints (third, BOX_SEND, 0, NULL, 4, place, ID_PLAIN, 7, 1));
  CHECK (arrived (port, WAIT_MS, &value) == ID_PLAIN && value == 7);
  mach_port_destroy (mach_task_self (), port);
  destroy_receive (heir);
  return clear (third);
}

static bool
a_port_is_saved_from_a_dead_destination (void)
{
  mach_port_t full;
  int32_t place;

  CHECK (make_full_port (&full, &place));
  bool is_saved = a_saved_port_keeps_its_senders (full, 0);
  drop (full);
  return is_saved;
}

static bool
a_port_is_saved_from_a_refused_message (void)
{
  return a_saved_port_keeps_its_senders (box, WIRE_RIGHTS_MAX);
}

/* Sends a receive right to a port of the box, while the box sends that port to ours.  On a slow
   network the two messages cross, and no kernel sees the ring.  */
static bool
a_ring_between_two_nodes_dies (void)
{
  enum { BOX_START_US = 20000 };
  mach_port_t ours = new_pair (), theirs, notices = new_port ();
  mach_msg_type_name_t disposition;
  int32_t our_place, their_place, value;

  CHECK (keep (box, ours, MACH_MSG_TYPE_COPY_SEND, &our_place));
  CHECK (ask_ints (box, BOX_NEW, 1, &their_place, 0));
  CHECK (message_next_right (&message, &theirs, &disposition));
  request_notice (ours, MACH_NOTIFY_DEAD_NAME, notices);
  request_notice (theirs, MACH_NOTIFY_DEAD_NAME, notices);
  message_begin (&message, BOX_PASS);
  message_add_int (&message, their_place);
  message_add_int (&message, our_place);
  message_add_int (&message, MACH_MSG_TYPE_MOVE_RECEIVE);
  CHECK (message_send (&message, box, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  usleep (BOX_START_US);
  message_begin (&message, ID_PLAIN);
  message_add_right (&message, ours, MACH_MSG_TYPE_MOVE_RECEIVE);
  CHECK (message_send (&message, theirs, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_DEAD_NAME);
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_DEAD_NAME);
  mach_port_destroy (mach_task_self (), ours);
  mach_port_destroy (mach_task_self (), theirs);
  destroy_receive (notices);
  return clear (box);
}

const struct test hindered_move_tests[] = {
  TEST_OF_NODES (a_port_dies_after_a_slow_arrival),
  TEST_OF_NODES (a_port_is_saved_from_a_dead_destination),
  TEST_OF_NODES (a_port_is_saved_from_a_refused_message),
  TEST_OF_NODES (a_ring_between_two_nodes_dies),
  { NULL, NULL, false },
};
