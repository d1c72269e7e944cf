/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests send and send-once rights, their notifications, and full queues.  */
#include "steps.h"
#include "netmsg/hurd_numbers.h"

#include "mach/wait_for_room.h"

#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/socket.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define MANY_PORTS 1000
#define SOME_PORTS 40

/* --- send rights ------------------------------------------------------------------- */

static bool
null_and_dead_rights_stay_so (void)
{
  mach_port_t rights[] = { MACH_PORT_NULL, MACH_PORT_DEAD, MACH_PORT_NULL }, right;
  mach_msg_type_name_t disposition;
  struct message_item item;

  message_begin (&message, BOX_ECHO);
  message_add_right (&message, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND);
  message_add_right (&message, MACH_PORT_DEAD, MACH_MSG_TYPE_MOVE_SEND_ONCE);
  message_add_rights (&message, rights, 3, MACH_MSG_TYPE_COPY_SEND, false);
  CHECK (message_call (&message, box, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next_right (&message, &right, &disposition) && right == MACH_PORT_NULL);
  CHECK (message_next_right (&message, &right, &disposition) && right == MACH_PORT_DEAD);
  CHECK (message_next (&message, &item) && !item.is_inline && item.number == 3);
  CHECK (memcmp (item.data, rights, sizeof rights) == 0);
  vm_deallocate (mach_task_self (), (vm_address_t)item.data, sizeof rights);
  return true;
}

static bool
a_send_right_comes_back_under_its_name (void)
{
  mach_port_t port = new_pair (), right;
  mach_msg_type_name_t disposition;

  message_begin (&message, BOX_ECHO);
  message_add_right (&message, port, MACH_MSG_TYPE_COPY_SEND);
  CHECK (message_call (&message, box, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next_right (&message, &right, &disposition));
  CHECK (right == port && disposition == MACH_MSG_TYPE_MOVE_SEND);
  CHECK (refs (port, MACH_PORT_RIGHT_SEND) == 2);
  drop (port);
  drop (port);
  destroy_receive (port);
  return true;
}

static bool
the_box_itself_comes_back_under_its_name (void)
{
  unsigned before = refs (box, MACH_PORT_RIGHT_SEND);
  mach_msg_type_name_t disposition;
  mach_port_t right;

  message_begin (&message, BOX_ECHO);
  message_add_right (&message, box, MACH_MSG_TYPE_COPY_SEND);
  CHECK (message_call (&message, box, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next_right (&message, &right, &disposition) && right == box);
  CHECK (refs (box, MACH_PORT_RIGHT_SEND) == before + 1);
  drop (box);
  return true;
}

static bool
one_queue_has_one_name_there (void)
{
  mach_port_t port = new_pair (), right;
  int32_t first, second, same;

  CHECK (keep (box, port, MACH_MSG_TYPE_COPY_SEND, &first));
  CHECK (keep (box, port, MACH_MSG_TYPE_COPY_SEND, &second));
  message_begin (&message, BOX_SAME);
  message_add_right (&message, port, MACH_MSG_TYPE_MAKE_SEND);
  CHECK (ask (box, 1, &same));
  CHECK (first != second && same == second);
  CHECK (give (box, first, MACH_MSG_TYPE_COPY_SEND, &right) && right == port);
  drop (port);
  CHECK (clear (box));
  drop (port);
  destroy_receive (port);
  return true;
}

static bool
messages_through_a_passed_right_keep_their_order (void)
{
  mach_port_t port = new_pair ();
  int32_t place, value;

  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_SEND, &place));
  message_begin (&message, BOX_SEND);
  message_add_int (&message, place);
  message_add_int (&message, ID_PLAIN);
  message_add_int (&message, 100);
  message_add_int (&message, 5);
  CHECK (ask (box, 0, NULL));
  for (int i = 0; i < 5; i++)
    CHECK (arrived (port, WAIT_MS, &value) == ID_PLAIN && value == 100 + i);
  CHECK (clear (box));
  destroy_receive (port);
  return true;
}

static bool
rights_in_arrays (bool is_inline)
{
  mach_port_t ports[SOME_PORTS];
  struct message_item item;

  for (int i = 0; i < SOME_PORTS; i++)
    ports[i] = i % 7 == 3 ? MACH_PORT_NULL : i % 7 == 4 ? box : new_pair ();
  message_begin (&message, BOX_ECHO);
  message_add_rights (&message, ports, SOME_PORTS, MACH_MSG_TYPE_COPY_SEND, is_inline);
  CHECK (message_call (&message, box, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next (&message, &item) && item.number == SOME_PORTS
         && item.is_inline == is_inline);
  for (int i = 0; i < SOME_PORTS; i++)
    {
      mach_port_t right = is_inline ? ((uint64_t *)item.data)[i] : ((mach_port_t *)item.data)[i];

      CHECK (right == ports[i]);
      if (right == MACH_PORT_NULL)
        continue;
      drop (right);
      if (right == box)
        continue;
      drop (right);
      destroy_receive (right);
    }
  if (!is_inline)
    vm_deallocate (mach_task_self (), (vm_address_t)item.data, sizeof ports);
  return true;
}

static bool
rights_in_inline_arrays (void)
{
  return rights_in_arrays (true);
}
static bool
rights_in_out_of_line_arrays (void)
{
  return rights_in_arrays (false);
}

static bool
a_thousand_ports_at_once (void)
{
  static mach_port_t ports[MANY_PORTS];
  int32_t first, value;

  for (int i = 0; i < MANY_PORTS; i++)
    ports[i] = new_pair ();
  message_begin (&message, BOX_KEEP);
  message_add_rights (&message, ports, MANY_PORTS, MACH_MSG_TYPE_MOVE_SEND, false);
  CHECK (ask (box, 1, &first));
  for (int i = 0; i < MANY_PORTS; i += 111)
    {
      CHECK (ask_ints (box, BOX_SEND, 0, NULL, 4, first + i, ID_PLAIN, i, 1));
      CHECK (arrived (ports[i], WAIT_MS, &value) == ID_PLAIN && value == i);
    }
  CHECK (clear (box));
  for (int i = 0; i < MANY_PORTS; i++)
    destroy_receive (ports[i]);
  return true;
}

static bool
a_message_without_reply_port_arrives (void)
{
  mach_port_t port = new_pair ();
  int32_t same = BOX_NOTHING;

  message_begin (&message, BOX_KEEP);
  message_add_right (&message, port, MACH_MSG_TYPE_COPY_SEND);
  CHECK (message_send (&message, box, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  message_begin (&message, BOX_SAME);
  message_add_right (&message, port, MACH_MSG_TYPE_MOVE_SEND);
  CHECK (ask (box, 1, &same) && same >= 0);
  CHECK (clear (box));
  destroy_receive (port);
  return true;
}

/* --- send-once rights ----------------------------------------------------------------- */

static bool
a_send_once_right_is_used_once_there (void)
{
  mach_port_t port = new_port ();
  int32_t place, value;

  CHECK (keep (box, port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &place));
  CHECK (ask_ints (box, BOX_SEND, 0, NULL, 4, place, ID_PLAIN, 7, 1));
  CHECK (arrived (port, WAIT_MS, &value) == ID_PLAIN && value == 7);
  CHECK (arrived (port, SHORT_MS, &value) == 0);
  CHECK (clear (box));
  destroy_receive (port);
  return true;
}

static bool
a_send_once_right_destroyed_there_is_reported (void)
{
  mach_port_t port = new_port ();
  int32_t place, value;

  CHECK (keep (box, port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &place));
  CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, place));
  CHECK (arrived (port, WAIT_MS, &value) == MACH_NOTIFY_SEND_ONCE);
  CHECK (clear (box));
  destroy_receive (port);
  return true;
}

static bool
a_send_once_right_comes_back_and_works (void)
{
  mach_port_t port = new_port (), right;
  mach_msg_type_name_t disposition;
  int32_t value;

  message_begin (&message, BOX_ECHO);
  message_add_right (&message, port, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  CHECK (message_call (&message, box, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next_right (&message, &right, &disposition)
         && disposition == MACH_MSG_TYPE_MOVE_SEND_ONCE);
  message_begin (&message, ID_PLAIN);
  message_add_int (&message, 9);
  CHECK (
      message_send_disposed (&message, right, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, WAIT_MS)
      == 0);
  CHECK (arrived (port, WAIT_MS, &value) == ID_PLAIN && value == 9);
  destroy_receive (port);
  return true;
}

/* --- notifications and death ------------------------------------------------------------ */

static bool
no_senders_comes_when_the_last_right_is_gone_there (void)
{
  mach_port_t port = new_pair (), notices = new_port ();
  int32_t first, second, value;

  request_notice (port, MACH_NOTIFY_NO_SENDERS, notices);
  CHECK (keep (box, port, MACH_MSG_TYPE_COPY_SEND, &first));
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_SEND, &second));
  CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, first));
  CHECK (arrived (notices, SHORT_MS, &value) == 0);
  CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, second));
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_NO_SENDERS);
  CHECK (clear (box));
  destroy_receive (notices);
  destroy_receive (port);
  return true;
}

static bool
no_senders_is_not_lost_when_rights_cross (void)
{
  mach_port_t port = new_port (), notices = new_port ();
  int32_t place, value;

  request_notice (port, MACH_NOTIFY_NO_SENDERS, notices);
  for (int i = 0; i < 30; i++)
    {
      CHECK (keep (box, port, MACH_MSG_TYPE_MAKE_SEND, &place));
      CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, place));
    }
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_NO_SENDERS);
  CHECK (clear (box));
  destroy_receive (notices);
  destroy_receive (port);
  return true;
}

static bool
death_of_a_port_here_is_seen_there (void)
{
  mach_port_t port = new_pair ();
  int32_t place, id;

  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_SEND, &place));
  CHECK (ask_ints (box, BOX_WATCH, 0, NULL, 2, place, MACH_NOTIFY_DEAD_NAME));
  destroy_receive (port);
  CHECK (ask_ints (box, BOX_EVENT, 1, &id, 1, WAIT_MS));
  CHECK (id == MACH_NOTIFY_DEAD_NAME);
  CHECK (clear (box));
  return true;
}

static bool
death_of_a_port_there_is_seen_here (void)
{
  mach_port_t notices = new_port (), right;
  mach_msg_type_name_t disposition;
  int32_t place, value;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  request_notice (right, MACH_NOTIFY_DEAD_NAME, notices);
  CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, place));
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_DEAD_NAME);
  CHECK (send_value (right, 1, WAIT_MS) == MACH_SEND_INVALID_DEST);
  drop (right);
  drop (right); /* the reference that came with the notification */
  CHECK (clear (box));
  destroy_receive (notices);
  return true;
}

/* --- full queues --------------------------------------------------------------------------- */

static bool
a_full_queue_blocks_its_sender_and_nobody_else (void)
{
  enum { TRIES = 200 };
  mach_port_t right;
  mach_msg_type_name_t disposition;
  int32_t place, answer[2];
  int sent = 0;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  while (sent < TRIES && send_value (right, sent, SHORT_MS) == MACH_MSG_SUCCESS)
    sent++;
  CHECK (sent > 0 && sent < TRIES);
  CHECK (an_empty_message_is_answered ());
  for (int i = 0; i < sent; i++)
    {
      CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place, WAIT_MS));
      CHECK (answer[0] == ID_PLAIN && answer[1] == i);
    }
  CHECK (send_value (right, sent, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place, WAIT_MS));
  CHECK (answer[1] == sent);
  drop (right);
  CHECK (clear (box));
  return true;
}

/* More ports are full than there are threads that can wait for them.  */
static bool
full_queues_of_all_threads_hold_up_nobody (void)
{
  enum { QUEUES = 600, MESSAGES = 7 };
  static mach_port_t right[QUEUES];
  mach_msg_type_name_t disposition;
  int32_t place, answer[2];

  for (int i = 0; i < QUEUES; i++)
    {
      CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
      CHECK (message_next_right (&message, &right[i], &disposition));
      for (int k = 0; k < MESSAGES; k++)
        CHECK (send_value (right[i], k, WAIT_MS) == MACH_MSG_SUCCESS);
    }
  /* When a queue is emptied, the messages that waited for room follow.  */
  for (int k = 0; k < MESSAGES; k++)
    {
      CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place, WAIT_MS / 2));
      CHECK (answer[0] == ID_PLAIN && answer[1] == k);
    }
  for (int i = 0; i < QUEUES; i++)
    drop (right[i]);
  return clear (box);
}

/* Waiting messages hold more references to one right than the kernel can count.  Each try to send
   one takes long, but other calls still get their turn.  */
static bool
a_crowd_of_rights_waits_for_full_queues (void)
{
  enum { QUEUES = 6, ROOM = 5, RIGHTS = 16384 };
  long usual_ms = some_calls_ms ();
  static mach_port_t crowd[RIGHTS];
  mach_port_t target, right[QUEUES];
  mach_msg_type_name_t disposition;
  int32_t target_place, place[QUEUES], answer[2];

  CHECK (ask_ints (box, BOX_NEW, 1, &target_place, 0));
  CHECK (message_next_right (&message, &target, &disposition));
  for (int i = 0; i < RIGHTS; i++)
    crowd[i] = target;
  for (int i = 0; i < QUEUES; i++)
    {
      CHECK (ask_ints (box, BOX_NEW, 1, &place[i], 0));
      CHECK (message_next_right (&message, &right[i], &disposition));
      for (int k = 0; k < ROOM; k++)
        CHECK (send_value (right[i], k, WAIT_MS) == MACH_MSG_SUCCESS);
      message_begin (&message, ID_PLAIN);
      message_add_int (&message, ROOM);
      message_add_rights (&message, crowd, RIGHTS, MACH_MSG_TYPE_COPY_SEND, false);
      CHECK (message_send (&message, right[i], MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
      if (i + 1 == QUEUES / 2) /* all of them would fill the session's window */
        CHECK (calls_stay_fast (usual_ms));
    }
  usleep (SHORT_MS * 1000); /* until all messages have arrived and wait */
  for (int i = 0; i < QUEUES; i++)
    for (int k = 0; k <= ROOM; k++)
      {
        CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place[i], WAIT_MS));
        CHECK (answer[0] == ID_PLAIN && answer[1] == k);
      }
  CHECK (send_value (target, 1, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, target_place, WAIT_MS));
  CHECK (answer[0] == ID_PLAIN && answer[1] == 1);
  for (int i = 0; i < QUEUES; i++)
    drop (right[i]);
  drop (target);
  return clear (box);
}

/* A link and a rename name a file or a directory by a right.  A directory of another machine may be
   any program, which must not get it.  */
static bool
no_file_goes_to_a_directory_of_another_machine (void)
{
  mach_port_t file = file_name_lookup ("/etc/hostname", O_RDONLY, 0);
  mach_port_t directory = file_name_lookup ("/etc", O_RDONLY, 0);

  CHECK (MACH_PORT_VALID (file) && MACH_PORT_VALID (directory));
  CHECK (hurd_to_errno (dir_link (box, file, "taken", 0)) == EXDEV);
  CHECK (hurd_to_errno (dir_rename (box, "trap", directory, "taken", 0)) == EXDEV);
  drop (file);
  drop (directory);
  return true;
}

/* Anybody who has the address of a socket can connect to it.  */
static bool
no_address_goes_to_a_socket_of_another_machine (void)
{
  mach_port_t address = new_pair ();
  vm_size_t amount;

  CHECK (socket_connect (box, address) == WIRE_EADDRNOTAVAIL);
  CHECK (socket_send (box, address, 0, "", 0, NULL, MACH_MSG_TYPE_COPY_SEND, 0, NULL, 0, &amount)
         == WIRE_EADDRNOTAVAIL);
  destroy_receive (address);
  drop (address);
  return true;
}

/* Runs the job of wait_for_room at once.  */
void
workers_submit (struct workers *workers, struct job *job)
{
  job->run (job);
}

static void
message_went (void *ctx, void *port)
{
}

static bool
a_caller_learns_that_a_full_port_has_died (void)
{
  mach_port_t full = new_pair (), reply = new_port ();
  mach_msg_header_t request = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_size = sizeof request,
    .msgh_remote_port = full,
    .msgh_local_port = reply,
  };
  int32_t value;

  mach_port_set_qlimit (mach_task_self (), full, 0);
  CHECK (mach_msg (&request, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof request, 0, MACH_PORT_NULL,
                   0, MACH_PORT_NULL)
         == MACH_SEND_TIMED_OUT);
  destroy_receive (full);
  CHECK (wait_for_room (NULL, &request, message_went, NULL, NULL));
  CHECK (arrived (reply, 0, &value) == MACH_NOTIFY_SEND_ONCE);
  destroy_receive (reply);
  return true;
}

/* A server may name its own service port as the reply port of a question to another node.  */
static bool
a_forbidden_request_cannot_pose_as_an_answer (void)
{
  enum { PROC_GETPRIVPORTS = 24004 };
  mach_port_t once, reply = new_port ();
  int32_t place, id;

  CHECK (keep (box, new_port (), MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (give (box, place, MACH_MSG_TYPE_MAKE_SEND_ONCE, &once));
  message_begin (&message, PROC_GETPRIVPORTS);
  CHECK (message_send_disposed (&message, once, MACH_MSG_TYPE_MOVE_SEND_ONCE, reply, WAIT_MS) == 0);
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == MACH_NOTIFY_SEND_ONCE);
  destroy_receive (reply);
  return clear (box);
}

/* Sends the box a lookup's answer whose name has LENGTH bytes.  It must arrive with EXPECTED.  */
static bool
brings_right (int32_t place, size_t length, mach_port_t expected)
{
  enum { DIR_LOOKUP_REPLY = 20118, NAME_BYTES = 1024 };
  char name[NAME_BYTES] = "";
  mach_port_t to, right = MACH_PORT_NULL;
  mach_msg_type_name_t disposition;

  CHECK (give (box, place, MACH_MSG_TYPE_MAKE_SEND_ONCE, &to));
  message_begin (&message, DIR_LOOKUP_REPLY);
  message_add_int (&message, 0);
  message_add_int (&message, 0);
  message_add (&message, MACH_MSG_TYPE_STRING_C, 8, NAME_BYTES, memset (name, 'x', length));
  message_add_right (&message, box, MACH_MSG_TYPE_COPY_SEND);
  CHECK (message_send_disposed (&message, to, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, WAIT_MS)
         == 0);
  CHECK (ask_ints (box, BOX_TAKE_RIGHT, 0, NULL, 1, place));
  CHECK (message_next_right (&message, &right, &disposition) && right == expected);
  return right == MACH_PORT_NULL || mach_port_deallocate (mach_task_self (), right) == 0;
}

static bool
an_overrun_answer_to_a_lookup_brings_no_right (void)
{
  int32_t place;

  CHECK (keep (box, new_port (), MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (brings_right (place, 1023, box));
  CHECK (brings_right (place, 1024, MACH_PORT_NULL));
  return clear (box);
}

static bool
a_false_notification_keeps_no_reply_right (void)
{
  mach_msg_type_name_t disposition;
  mach_port_t once, reply = new_port ();
  int32_t place, value;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &once, &disposition));
  drop (once);
  CHECK (give (box, place, MACH_MSG_TYPE_MAKE_SEND_ONCE, &once));
  mach_msg_header_t notice
      = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_MSG_TYPE_MAKE_SEND_ONCE),
          .msgh_remote_port = once,
          .msgh_local_port = reply,
          .msgh_id = MACH_NOTIFY_SEND_ONCE };
  CHECK (mach_msg (&notice, MACH_SEND_MSG, sizeof notice, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
         == 0);
  CHECK (clear (box));
  CHECK (arrived (reply, WAIT_MS, &value) != 0);
  destroy_receive (reply);
  return true;
}

const struct test send_tests[] = {
  TEST_OF_NODES (a_forbidden_request_cannot_pose_as_an_answer),
  TEST_OF_NODES (an_overrun_answer_to_a_lookup_brings_no_right),
  TEST (a_caller_learns_that_a_full_port_has_died),
  TEST (null_and_dead_rights_stay_so),
  TEST (a_send_right_comes_back_under_its_name),
  TEST (the_box_itself_comes_back_under_its_name),
  TEST (one_queue_has_one_name_there),
  TEST (messages_through_a_passed_right_keep_their_order),
  TEST (rights_in_inline_arrays),
  TEST (rights_in_out_of_line_arrays),
  TEST (a_thousand_ports_at_once),
  TEST (a_message_without_reply_port_arrives),
  TEST (a_send_once_right_is_used_once_there),
  TEST (a_send_once_right_destroyed_there_is_reported),
  TEST (a_send_once_right_comes_back_and_works),
  TEST (no_senders_comes_when_the_last_right_is_gone_there),
  TEST (no_senders_is_not_lost_when_rights_cross),
  TEST (death_of_a_port_here_is_seen_there),
  TEST (death_of_a_port_there_is_seen_here),
  TEST (a_full_queue_blocks_its_sender_and_nobody_else),
  TEST_OF_NODES (full_queues_of_all_threads_hold_up_nobody),
  TEST_OF_NODES (a_crowd_of_rights_waits_for_full_queues),
  TEST_OF_NODES (no_file_goes_to_a_directory_of_another_machine),
  TEST_OF_NODES (no_address_goes_to_a_socket_of_another_machine),
  TEST (a_false_notification_keeps_no_reply_right),
  { NULL, NULL, false },
};
