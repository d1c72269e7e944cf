/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a memory object whose receive right moves to the node that maps it, and away again.  */
#include "hand_pager.h"

#include "core/rights/limits.h"

#include <mach/mig_errors.h>
#include <unistd.h>

static bool
move_there (int32_t *place)
{
  return keep (box, object, MACH_MSG_TYPE_MOVE_RECEIVE, place);
}

static bool
move_back (int32_t place)
{
  mach_port_status_t status;

  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &object));
  CHECK (mach_port_get_receive_status (mach_task_self (), object, &status) == KERN_SUCCESS);
  CHECK (!status.mps_pdrequest);
  return true;
}

static bool
visit (void)
{
  int32_t place;

  return move_there (&place) && move_back (place);
}

/* Has the box map a new object, and leaves memory_object_init in the queue.  */
static bool
await_init (void)
{
  mach_port_status_t status = {};
  int32_t place;

  object = new_port ();
  CHECK (keep (box, object, MACH_MSG_TYPE_MAKE_SEND, &place));
  CHECK (ask_ints (box, BOX_MAP, 0, NULL, 1, place));
  CHECK (take_question ());
  for (int ms = 0; status.mps_msgcount == 0; ms++)
    CHECK (ms < WAIT_MS && usleep (1000) == 0
           && mach_port_get_receive_status (mach_task_self (), object, &status) == KERN_SUCCESS);
  return true;
}

static bool
is_readable (int page)
{
  int32_t signal;

  CHECK (ask_ints (box, BOX_PROBE, 1, &signal, 1, page) && signal == 0);
  return true;
}

/* The kernel must lack page 0.  The second supply would stop it.  */
static bool
is_paged_as_usual (void)
{
  CHECK (supply (0, PAGE_BYTES, true) == KERN_SUCCESS && is_readable (0));
  CHECK (supply (0, PAGE_BYTES, true) == MIG_BAD_ARGUMENTS);
  CHECK (flush (0, PAGE_BYTES) == KERN_SUCCESS);
  return true;
}

static bool
a_moved_object_is_paged_as_before (void)
{
  return begin_object () && visit () && is_paged_as_usual () && visit () && is_paged_as_usual ()
         && end_object ();
}

/* A pager on the box's node could change the pages at any moment, so no check would hold there.  */
static bool
a_moved_object_keeps_its_pages_and_refusals (void)
{
  int32_t place;

  CHECK (begin_object () && leave_refusal (1) && move_there (&place));
  object = new_port (); /* the requests name it for their replies */
  CHECK (supply (2 * PAGE_BYTES, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (supply (0, PAGE_BYTES, true) == MIG_BAD_ARGUMENTS);
  CHECK (flush (0, PAGE_BYTES) == MIG_BAD_ARGUMENTS);
  CHECK (refuse (0, PAGE_BYTES) == MIG_BAD_ARGUMENTS);
  destroy_receive (object);
  CHECK (move_back (place));
  CHECK (supply (2 * PAGE_BYTES, PAGE_BYTES, true) == MIG_BAD_ARGUMENTS);
  CHECK (flush (PAGE_BYTES, PAGE_BYTES) == MIG_BAD_ARGUMENTS);
  return is_paged_as_usual () && end_object ();
}

static bool
a_moved_object_brings_its_init (void)
{
  return await_init () && visit () && answer_init () && is_paged_as_usual () && end_object ();
}

/* The box receives memory_object_init, so netmsg never sees it.  */
static bool
a_moved_object_was_mapped_at_its_home (void)
{
  mach_msg_type_name_t disposition;
  int32_t home, place;
  mach_port_t right;

  CHECK (ask_ints (box, BOX_NEW, 1, &home, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  CHECK (keep (box, right, MACH_MSG_TYPE_MOVE_SEND, &place));
  CHECK (ask_ints (box, BOX_MAP, 0, NULL, 1, place));
  CHECK (ask_ints (box, BOX_TAKE_RIGHT, 0, NULL, 1, home));
  CHECK (message_next_right (&message, &control, &disposition));
  name = MACH_PORT_NULL;
  CHECK (memory_object_ready (control, FALSE, MEMORY_OBJECT_COPY_DELAY) == KERN_SUCCESS);
  return move_back (home) && is_paged_as_usual () && end_object ();
}

static bool
send_to_object (mach_msg_id_t id, mach_port_t first, mach_port_t second)
{
  message_begin (&message, id);
  message_add_right (&message, first, MACH_MSG_TYPE_COPY_SEND);
  message_add_right (&message, second, MACH_MSG_TYPE_COPY_SEND);
  CHECK (message_send_disposed (&message, object, MACH_MSG_TYPE_MAKE_SEND, MACH_PORT_NULL, 0)
         == MACH_MSG_SUCCESS);
  return true;
}

/* The object is not ready, so the second memory_object_init looks true.  The last supply would stop
   the kernel.  */
static bool
a_moved_object_forgets_nothing_at_a_second_init (void)
{
  CHECK (await_init () && take_init () && supply (0, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (send_to_object (INIT, control, name) && visit () && kernel_sends (INIT, WAIT_MS));
  mach_msg_destroy (&message.header);
  CHECK (supply (0, PAGE_BYTES, true) == MIG_BAD_ARGUMENTS);
  return end_object ();
}

/* The box stands for a pager of that node, whose answers nobody would check.  A refused message of
   a moving port leaves a notification in its place.  */
static bool
a_moved_object_brings_no_request_about_another (void)
{
  int32_t place, id;

  CHECK (begin_object ());
  mach_port_t mapped = object;
  object = new_port ();
  CHECK (keep (box, object, MACH_MSG_TYPE_MAKE_SEND, &place));
  CHECK (send_to_object (DATA_REQUEST, control, MACH_PORT_NULL));
  CHECK (move_there (&place));
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == MACH_NOTIFY_SEND_ONCE);
  object = mapped;
  return end_object ();
}

/* Has the box send the receive right at PLACE to FULL, a port without room.  Earlier messages use
   up the port's window, so the right stays with the box's netmsg.  */
static bool
begin_to_give (int32_t place, mach_port_t full)
{
  int32_t full_place;

  CHECK (keep (box, full, MACH_MSG_TYPE_MAKE_SEND, &full_place));
  CHECK (ask_ints (box, BOX_SEND, 0, NULL, 4, full_place, ID_PLAIN, 0, DEFAULT_WINDOW_MESSAGES));
  message_begin (&message, BOX_GIVE);
  message_add_int (&message, place);
  message_add_int (&message, MACH_MSG_TYPE_MOVE_RECEIVE);
  message.header.msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND);
  message.header.msgh_remote_port = box;
  message.header.msgh_local_port = full;
  CHECK (mach_msg (&message.header, MACH_SEND_MSG, message.header.msgh_size, 0, MACH_PORT_NULL, 0,
                   MACH_PORT_NULL)
         == MACH_MSG_SUCCESS);
  return an_empty_message_is_answered ();
}

/* Only the queue of an arriving port may ask for pages for a port of the box's node.  A message by
   an old send-once right to a leaving port looks much the same there.  */
static bool
a_leaving_object_takes_no_request_for_that_node (void)
{
  mach_port_t port = new_pair (), once = send_once_right (port), full = new_port ();
  int32_t place, value;

  mach_port_set_qlimit (mach_task_self (), full, 0);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place) && begin_to_give (place, full));
  message_begin (&message, DATA_REQUEST);
  message_add_right (&message, box, MACH_MSG_TYPE_COPY_SEND);
  CHECK (message_send_disposed (&message, once, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, 0)
         == MACH_MSG_SUCCESS);
  CHECK (an_empty_message_is_answered ());
  mach_port_set_qlimit (mach_task_self (), full, 1);
  do
    CHECK (message_receive (&message, full, WAIT_MS) == MACH_MSG_SUCCESS);
  while (message.header.msgh_id == ID_PLAIN);
  CHECK (arrived (port, WAIT_MS, &value) == MACH_NOTIFY_SEND_ONCE);
  mach_port_destroy (mach_task_self (), port);
  destroy_receive (full);
  return clear (box);
}

static bool
a_moved_object_becomes_an_error_when_it_dies (void)
{
  int32_t place;

  CHECK (begin_object () && supply (0, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (move_there (&place) && is_readable (0));
  CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, place) && becomes_an_error (0));
  drop (control);
  drop (name);
  return clear (box);
}

const struct test object_move_tests[] = {
  TEST_OF_NODES (a_moved_object_is_paged_as_before),
  TEST_OF_NODES (a_moved_object_keeps_its_pages_and_refusals),
  TEST_OF_NODES (a_moved_object_brings_its_init),
  TEST_OF_NODES (a_moved_object_was_mapped_at_its_home),
  TEST_OF_NODES (a_moved_object_forgets_nothing_at_a_second_init),
  TEST_OF_NODES (a_moved_object_brings_no_request_about_another),
  TEST_OF_NODES (a_leaving_object_takes_no_request_for_that_node),
  TEST_OF_NODES (a_moved_object_becomes_an_error_when_it_dies),
  { NULL, NULL, false },
};
