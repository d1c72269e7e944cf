/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests receive rights that move, and rights that are passed on to a third node.  */
#include "paged.h"
#include "steps.h"

#include "mach/proxies.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

/* --- receive rights -------------------------------------------------------------------------- */

static bool
a_receive_right_moves_with_its_queue (void)
{
  mach_port_t port = new_pair ();
  int32_t place, answer[2];

  for (int i = 0; i < 3; i++)
    CHECK (send_value (port, i, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  for (int i = 3; i < 5; i++)
    CHECK (send_value (port, i, WAIT_MS) == MACH_MSG_SUCCESS);
  for (int i = 0; i < 5; i++)
    {
      CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place, WAIT_MS));
      CHECK (answer[0] == ID_PLAIN && answer[1] == i);
    }
  drop (port);
  CHECK (clear (box));
  return true;
}

/* Only an administrator may send this request, and the peer is one.  */
static bool
a_request_for_a_control_port_moves_with_its_port (void)
{
  enum { ID_FILE_GETCONTROL = 20011 };
  mach_port_t port = new_pair ();
  int32_t place, id;

  message_begin (&message, ID_FILE_GETCONTROL);
  CHECK (message_send (&message, port, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == ID_FILE_GETCONTROL);
  drop (port);
  return clear (box);
}

static bool
a_receive_right_comes_home_under_its_name (void)
{
  mach_port_t port = new_pair (), right;
  int32_t place, value;

  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  for (int i = 0; i < 4; i++)
    CHECK (send_value (port, i, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &right));
  CHECK (right == port && refs (port, MACH_PORT_RIGHT_RECEIVE) == 1);
  CHECK (send_value (port, 4, WAIT_MS) == MACH_MSG_SUCCESS);
  for (int i = 0; i < 5; i++)
    CHECK (arrived (port, WAIT_MS, &value) == ID_PLAIN && value == i);
  CHECK (clear (box));
  drop (port);
  destroy_receive (port);
  return true;
}

static bool
a_port_comes_home_with_its_new_queue_limit (void)
{
  mach_port_t port = new_pair ();
  mach_port_status_t status;
  int32_t place;

  mach_port_set_qlimit (mach_task_self (), port, 0);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (ask_ints (box, BOX_LIMIT, 0, NULL, 2, place, 2));
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &port));
  CHECK (mach_port_get_receive_status (mach_task_self (), port, &status) == KERN_SUCCESS);
  CHECK (status.mps_qlimit == 2 && clear (box));
  drop (port);
  destroy_receive (port);
  return true;
}

static bool
a_port_that_left_with_no_room_takes_messages_later (void)
{
  mach_port_t port = new_pair ();
  int32_t place, id;

  mach_port_set_qlimit (mach_task_self (), port, 0);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (ask_ints (box, BOX_LIMIT, 0, NULL, 2, place, 2));
  CHECK (send_value (port, 0, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == ID_PLAIN);
  drop (port);
  return clear (box);
}

static bool
no_senders_requested_before_the_move_still_comes (void)
{
  mach_port_t port = new_pair (), notices = new_port ();
  int32_t place, value;

  request_notice (port, MACH_NOTIFY_NO_SENDERS, notices);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (arrived (notices, SHORT_MS, &value) == 0);
  drop (port);
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_NO_SENDERS);
  CHECK (clear (box));
  destroy_receive (notices);
  return true;
}

/* Each port of the Hurd's libports has such a request.  */
static bool
no_senders_comes_to_the_moved_port_itself (void)
{
  mach_port_t port = new_pair (), right;
  int32_t place, value;

  request_notice (port, MACH_NOTIFY_NO_SENDERS, port);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &right) && right == port);
  drop (port);
  CHECK (arrived (port, WAIT_MS, &value) == MACH_NOTIFY_NO_SENDERS);
  CHECK (clear (box));
  destroy_receive (port);
  return true;
}

/* The port's last send right is that of a message in its queue.  */
static bool
no_senders_follows_the_last_message_of_a_moved_port (void)
{
  mach_port_t port = new_pair ();
  int32_t place, first, second, value;

  request_notice (port, MACH_NOTIFY_NO_SENDERS, port);
  CHECK (send_value (port, 0, WAIT_MS) == MACH_MSG_SUCCESS);
  drop (port);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &port));
  first = arrived (port, WAIT_MS, &value);
  second = arrived (port, WAIT_MS, &value);
  CHECK (first == ID_PLAIN && second == MACH_NOTIFY_NO_SENDERS);
  CHECK (clear (box));
  destroy_receive (port);
  return true;
}

static bool
no_senders_waits_for_the_first_send_right_of_a_moved_port (void)
{
  mach_port_t port = new_port ();
  int32_t place, value;

  request_notice (port, MACH_NOTIFY_NO_SENDERS, port);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &port));
  CHECK (arrived (port, SHORT_MS, &value) == 0);
  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  drop (port);
  CHECK (arrived (port, WAIT_MS, &value) == MACH_NOTIFY_NO_SENDERS);
  CHECK (clear (box));
  destroy_receive (port);
  return true;
}

/* Sends VALUE by the send-once right ONCE.  */
static bool
send_value_once (mach_port_t once, int32_t value)
{
  message_begin (&message, ID_PLAIN);
  message_add_int (&message, value);
  return message_send_disposed (&message, once, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, 0)
         == MACH_MSG_SUCCESS;
}

/* Makes a port with three send-once rights, and moves it to the third node by way of the box.  The
   port then has no send right.  */
static bool
move_far_with_onces (mach_port_t onces[3], int32_t *there)
{
  mach_port_t port = new_pair (), notices = new_port ();
  int32_t place, third_place, value;

  for (int i = 0; i < 3; i++)
    onces[i] = send_once_right (port);
  request_notice (port, MACH_NOTIFY_NO_SENDERS, notices);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (keep (box, third, MACH_MSG_TYPE_COPY_SEND, &third_place));
  CHECK (ask_ints (box, BOX_PASS, 1, there, 3, place, third_place, MACH_MSG_TYPE_MOVE_RECEIVE));
  drop (port);
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_NO_SENDERS);
  destroy_receive (notices);
  return true;
}

/* One right is used, one is destroyed, and one outlives the port.  */
static bool
send_once_rights_of_a_moved_port_are_no_senders (void)
{
  mach_port_t onces[3], notices = new_port ();
  int32_t there, answer[2];

  CHECK (move_far_with_onces (onces, &there) && send_value_once (onces[0], 7));
  CHECK (ask_ints (third, BOX_RECEIVE, 2, answer, 2, there, WAIT_MS));
  CHECK (answer[0] == ID_PLAIN && answer[1] == 7);
  drop (onces[1]);
  CHECK (ask_ints (third, BOX_RECEIVE, 1, answer, 2, there, WAIT_MS));
  CHECK (answer[0] == MACH_NOTIFY_SEND_ONCE);
  request_notice (onces[2], MACH_NOTIFY_DEAD_NAME, notices);
  CHECK (clear (box) && clear (third));
  CHECK (arrived (notices, WAIT_MS, answer) == MACH_NOTIFY_DEAD_NAME);
  mach_port_destroy (mach_task_self (), onces[2]);
  destroy_receive (notices);
  return true;
}

/* No task of the third node has given the right to this node, so the message is no answer.  */
static bool
an_old_send_once_right_brings_no_forbidden_request (void)
{
  enum { ID_PROC_GETPRIVPORTS = 24004 };
  mach_port_t onces[3];
  int32_t there, id;

  CHECK (move_far_with_onces (onces, &there));
  message_begin (&message, ID_PROC_GETPRIVPORTS);
  CHECK (message_send_disposed (&message, onces[0], MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, 0)
         == MACH_MSG_SUCCESS);
  CHECK (ask_ints (third, BOX_RECEIVE, 1, &id, 2, there, WAIT_MS) && id == MACH_NOTIFY_SEND_ONCE);
  drop (onces[1]);
  drop (onces[2]);
  return clear (box) && clear (third);
}

/* This node's netmsg answers the request by itself, because its file is on this machine.  */
static bool
an_old_send_once_right_ends_with_a_refused_request (void)
{
  enum { ID_DIR_LINK = 20023 };
  mach_port_t onces[3], reply = new_port (), file = file_name_lookup ("/etc/hostname", O_RDONLY, 0);
  int32_t there, id;

  CHECK (move_far_with_onces (onces, &there));
  message_begin (&message, ID_DIR_LINK);
  message_add_right (&message, file, MACH_MSG_TYPE_MOVE_SEND);
  CHECK (message_send_disposed (&message, onces[0], MACH_MSG_TYPE_MOVE_SEND_ONCE, reply, 0)
         == MACH_MSG_SUCCESS);
  CHECK (ask_ints (third, BOX_RECEIVE, 1, &id, 2, there, WAIT_MS) && id == MACH_NOTIFY_SEND_ONCE);
  drop (onces[1]);
  drop (onces[2]);
  destroy_receive (reply);
  return clear (box) && clear (third);
}

/* The task keeps a send right, so its send-once right leads to the port itself again.  */
static bool
a_port_comes_home_with_just_its_own_send_once_right (void)
{
  mach_port_t port = new_pair (), once = send_once_right (port);
  mach_port_status_t status;
  int32_t place, value;

  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &port));
  CHECK (mach_port_get_receive_status (mach_task_self (), port, &status) == KERN_SUCCESS);
  CHECK (status.mps_sorights == 1 && status.mps_msgcount == 0);
  CHECK (send_value_once (once, 7) && arrived (port, WAIT_MS, &value) == ID_PLAIN && value == 7);
  drop (port);
  destroy_receive (port);
  return clear (box);
}

/* netmsg cannot read the message, so the port gets the kernel's notification for its right.  */
static bool
no_senders_comes_after_a_lost_message_by_a_send_once_right (void)
{
  mach_port_t port = new_pair (), once = send_once_right (port), notices = new_port ();
  vm_address_t address;
  struct paged *paged = paged_new (PAGED_FAILS, vm_page_size, &address);
  int32_t place, id;

  request_notice (port, MACH_NOTIFY_NO_SENDERS, notices);
  CHECK (paged != NULL && keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  message_begin (&message, ID_PLAIN);
  message_add_memory (&message, (void *)address, vm_page_size, false);
  CHECK (message_send_disposed (&message, once, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, 0)
         == MACH_MSG_SUCCESS);
  drop (port);
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == MACH_NOTIFY_SEND_ONCE);
  CHECK (arrived (notices, WAIT_MS, &id) == MACH_NOTIFY_NO_SENDERS);
  CHECK (paged_end (paged, WAIT_MS));
  destroy_receive (notices);
  return clear (box);
}

/* Sends the receive right of PORT by the send-once right TO, which ignores the queue limit.  */
static bool
put_in (mach_port_t to, mach_port_t port)
{
  message_begin (&message, ID_PLAIN + 1);
  message_add_right (&message, port, MACH_MSG_TYPE_MOVE_RECEIVE);
  return message_send_disposed (&message, to, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, WAIT_MS)
         == MACH_MSG_SUCCESS;
}

/* Receives from PORT until the message of put_in comes.  */
static bool
take_out (mach_port_t port, mach_port_t *inner)
{
  mach_msg_type_name_t disposition;

  do
    CHECK (message_receive (&message, port, WAIT_MS) == MACH_MSG_SUCCESS);
  while (message.header.msgh_id == ID_PLAIN);
  return message_next_right (&message, inner, &disposition);
}

/* The inner ports wait for the full one, and so never leave this node.  netmsg then gives the
   innermost one back just when it hears that this port has no send rights.  */
static bool
a_port_that_stays_gets_no_message_of_netmsg (void)
{
  mach_port_t full = new_pair (), middle = new_port (), inner = new_port ();
  mach_port_t to_full = send_once_right (full), to_inner = send_once_right (inner);
  int32_t place, value;

  CHECK (keep (box, full, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  while (send_value (full, 0, SHORT_MS) == MACH_MSG_SUCCESS)
    continue;
  CHECK (put_in (send_once_right (middle), inner) && put_in (to_full, middle));
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &full));
  CHECK (take_out (full, &middle) && take_out (middle, &inner));
  drop (to_inner);
  CHECK (arrived (inner, WAIT_MS, &value) == MACH_NOTIFY_SEND_ONCE);
  mach_port_destroy (mach_task_self (), full);
  destroy_receive (middle);
  destroy_receive (inner);
  return clear (box);
}

/* netmsg's receive thread may have a notification for the proxy of a moved port, while another
   thread ends that proxy and makes the next one.  */
static bool
a_new_proxy_gets_no_notification_of_an_ended_one (void)
{
  struct proxies proxies;
  struct proxy *ended, *next;
  mach_port_t set, notified;

  CHECK (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &set) == KERN_SUCCESS);
  proxies_init (&proxies, set, MACH_PORT_NULL);
  CHECK ((ended = proxies_adopt (&proxies, 1, new_port ())) != NULL);
  notified = ended->notify;
  proxies_destroy (&proxies, ended, false);
  CHECK ((next = proxies_create (&proxies, 2, false)) != NULL);
  CHECK (proxies_by_port (&proxies, notified) != next);
  proxies_destroy (&proxies, next, false);
  proxies_bury (&proxies);
  proxies_free (&proxies);
  return mach_port_destroy (mach_task_self (), set) == KERN_SUCCESS;
}

/* One notification waits in the port's queue when it moves.  The other comes afterwards.  */
static bool
notifications_follow_their_port (void)
{
  mach_port_t notices = new_port (), early = new_pair (), late = new_pair ();
  int32_t place, id;

  request_notice (early, MACH_NOTIFY_NO_SENDERS, notices);
  request_notice (late, MACH_NOTIFY_DEAD_NAME, notices);
  drop (early);
  CHECK (keep (box, notices, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == MACH_NOTIFY_NO_SENDERS);
  destroy_receive (late);
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == MACH_NOTIFY_DEAD_NAME);
  CHECK (clear (box));
  destroy_receive (early);
  mach_port_destroy (mach_task_self (), late);
  return true;
}

static bool
a_right_moved_to_the_port_it_is_sent_to (void)
{
  mach_port_t right, port = new_pair (), notices = new_port ();
  mach_msg_type_name_t disposition;
  int32_t place, id;

  /* Send a right to a port of the other node to this very port.  */
  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  message_begin (&message, ID_PLAIN);
  message_add_right (&message, right, MACH_MSG_TYPE_COPY_SEND);
  CHECK (message_send (&message, right, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == ID_PLAIN);
  drop (right);
  CHECK (clear (box));
  destroy_receive (notices);
  drop (port);
  destroy_receive (port);
  return true;
}

/* --- three nodes ------------------------------------------------------------------------------ */

static bool
a_right_passed_on_to_a_third_node_is_direct_and_the_same (void)
{
  mach_port_t port = new_pair (), right;
  int32_t place, third_place, answer[2], same, value;

  CHECK (keep (box, port, MACH_MSG_TYPE_COPY_SEND, &place));
  CHECK (keep (box, third, MACH_MSG_TYPE_COPY_SEND, &third_place));
  CHECK (ask_ints (box, BOX_PASS, 1, answer, 3, place, third_place, MACH_MSG_TYPE_MOVE_SEND));
  message_begin (&message, BOX_SAME);
  message_add_right (&message, port, MACH_MSG_TYPE_COPY_SEND);
  CHECK (ask (third, 1, &same) && same == answer[0]);
  CHECK (ask_ints (third, BOX_SEND, 0, NULL, 4, answer[0], ID_PLAIN, 31, 1));
  CHECK (arrived (port, WAIT_MS, &value) == ID_PLAIN && value == 31);
  CHECK (give (third, answer[0], MACH_MSG_TYPE_COPY_SEND, &right) && right == port);
  drop (port);
  CHECK (clear (box) && clear (third));
  drop (port);
  destroy_receive (port);
  return true;
}

static bool
a_receive_right_moves_on_to_a_third_node (void)
{
  mach_port_t port = new_pair (), right;
  int32_t place, third_place, there, answer[2];

  CHECK (send_value (port, 0, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (keep (box, port, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (send_value (port, 1, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (keep (box, third, MACH_MSG_TYPE_COPY_SEND, &third_place));
  CHECK (ask_ints (box, BOX_PASS, 1, &there, 3, place, third_place, MACH_MSG_TYPE_MOVE_RECEIVE));
  CHECK (send_value (port, 2, WAIT_MS) == MACH_MSG_SUCCESS);
  for (int i = 0; i < 3; i++)
    {
      CHECK (ask_ints (third, BOX_RECEIVE, 2, answer, 2, there, WAIT_MS));
      CHECK (answer[0] == ID_PLAIN && answer[1] == i);
    }
  CHECK (give (third, there, MACH_MSG_TYPE_MOVE_RECEIVE, &right) && right == port);
  CHECK (clear (box) && clear (third));
  drop (port);
  destroy_receive (port);
  return true;
}

/* This node has neither made the port nor sent it to its last home, and keeps a send right.  */
static bool
a_notification_follows_its_port_from_any_former_home (void)
{
  mach_port_t notices, watched = new_pair ();
  mach_msg_type_name_t disposition;
  int32_t place, box_place, id;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &notices, &disposition));
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &notices));
  request_notice (watched, MACH_NOTIFY_NO_SENDERS, notices);
  CHECK (keep (third, notices, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (keep (third, box, MACH_MSG_TYPE_COPY_SEND, &box_place));
  CHECK (ask_ints (third, BOX_PASS, 1, &place, 3, place, box_place, MACH_MSG_TYPE_MOVE_RECEIVE));
  /* Meanwhile this node's route changes to the last home.  */
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, SHORT_MS) && id == 0);
  drop (watched);
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == MACH_NOTIFY_NO_SENDERS);
  drop (notices);
  destroy_receive (watched);
  return clear (box) && clear (third);
}

/* A relay's request looks the same to the file's node.  */
static bool
notices_of_changes_reach_a_third_node (void)
{
  mach_port_t file = file_name_lookup (box_path, O_NOTRANS, 0), watcher;
  mach_msg_type_name_t disposition;
  int32_t place, id;

  CHECK (ask_ints (third, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &watcher, &disposition));
  CHECK (file_notice_changes (file, watcher, MACH_MSG_TYPE_MOVE_SEND) == KERN_SUCCESS);
  CHECK (ask_ints (third, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id != 0);
  drop (file);
  return clear (third);
}

/* Returns the wait status of a child that reads PAGE.  */
static int
status_of_reader (vm_address_t page)
{
  int status = -1;
  pid_t reader = fork ();

  if (reader == 0)
    _exit (*(volatile char *)page);
  waitpid (reader, &status, 0);
  return status;
}

/* No message of the kernel passes netmsg, so netmsg must notice the mapping at the move.  */
static bool
a_mapped_object_that_has_moved_becomes_an_error_when_it_dies (void)
{
  mach_port_t object = new_pair (), control;
  vm_address_t page = 0, zeros = 0;
  mach_msg_type_name_t disposition;
  int32_t place;

  CHECK (vm_map (mach_task_self (), &page, vm_page_size, 0, TRUE, object, 0, FALSE, VM_PROT_READ,
                 VM_PROT_READ, VM_INHERIT_SHARE)
         == 0);
  CHECK (message_receive (&message, object, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next_right (&message, &control, &disposition));
  CHECK (memory_object_ready (control, FALSE, MEMORY_OBJECT_COPY_DELAY) == 0);
  CHECK (vm_allocate (mach_task_self (), &zeros, vm_page_size, TRUE) == 0);
  CHECK (memory_object_data_supply (control, 0, zeros, vm_page_size, TRUE, 0, FALSE, 0) == 0);
  mach_msg_destroy (&message.header);
  CHECK (keep (box, object, MACH_MSG_TYPE_MOVE_RECEIVE, &place) && status_of_reader (page) == 0);
  CHECK (clear (box));
  for (int ms = 0; WTERMSIG (status_of_reader (page)) != SIGBUS; ms += SHORT_MS)
    CHECK (ms < WAIT_MS && usleep (SHORT_MS * 1000) == 0);
  vm_deallocate (mach_task_self (), page, vm_page_size);
  drop (object);
  return true;
}

const struct test move_tests[] = {
  TEST (a_receive_right_moves_with_its_queue),
  TEST_OF_NODES (a_request_for_a_control_port_moves_with_its_port),
  TEST (a_receive_right_comes_home_under_its_name),
  TEST_OF_NODES (a_port_comes_home_with_its_new_queue_limit),
  TEST (a_port_that_left_with_no_room_takes_messages_later),
  TEST (no_senders_requested_before_the_move_still_comes),
  TEST_OF_NODES (no_senders_comes_to_the_moved_port_itself),
  TEST (no_senders_follows_the_last_message_of_a_moved_port),
  TEST_OF_NODES (no_senders_waits_for_the_first_send_right_of_a_moved_port),
  TEST_OF_NODES (send_once_rights_of_a_moved_port_are_no_senders),
  TEST_OF_NODES (an_old_send_once_right_brings_no_forbidden_request),
  TEST_OF_NODES (an_old_send_once_right_ends_with_a_refused_request),
  TEST_OF_NODES (a_port_comes_home_with_just_its_own_send_once_right),
  TEST_OF_NODES (no_senders_comes_after_a_lost_message_by_a_send_once_right),
  TEST_OF_NODES (a_port_that_stays_gets_no_message_of_netmsg),
  TEST (a_new_proxy_gets_no_notification_of_an_ended_one),
  TEST_OF_NODES (notifications_follow_their_port),
  TEST (a_right_moved_to_the_port_it_is_sent_to),
  TEST_OF_NODES (a_right_passed_on_to_a_third_node_is_direct_and_the_same),
  TEST_OF_NODES (a_receive_right_moves_on_to_a_third_node),
  TEST_OF_NODES (a_notification_follows_its_port_from_any_former_home),
  TEST_OF_NODES (notices_of_changes_reach_a_third_node),
  TEST_OF_NODES (a_mapped_object_that_has_moved_becomes_an_error_when_it_dies),
  { NULL, NULL, false },
};
