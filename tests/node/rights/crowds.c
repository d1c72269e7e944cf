/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests messages with as many rights as netmsg takes, and with more.  */
#include "steps.h"

#include "mach/proxies.h"
#include "netmsg/hurd_numbers.h"

#include <fcntl.h>
#include <hurd.h>
#include <unistd.h>

#define CROWD_SMALL 40    /* too many for netmsg's control ports */
#define CROWD_TAKEN 16384 /* rights that one message can carry */
#define CROWD_MAX 70000
#define CROWD_FOR_ROUNDS (3 * PROXIES_DEPARTURES_MAX) /* see mach/bridge_rounds.c */
#define BOX_NETMSG "/n1/servers/netmsg"               /* as tests/cluster/rights.sh mounts it */

/* The kernel counts at most 65534 references to a name. PORT is sent so often that the receiver
   GRAVE exceeds that number. A right that the box keeps must survive.  */
static bool
a_crowd_leaves_a_right_alone (mach_port_t grave, unsigned number)
{
  static mach_port_t rights[CROWD_MAX];
  mach_port_t port = new_pair ();
  int32_t place, value;

  CHECK (keep (box, port, MACH_MSG_TYPE_COPY_SEND, &place));
  for (unsigned i = 0; i < number; i++)
    rights[i] = port;
  message_begin (&message, ID_PLAIN);
  message_add_rights (&message, rights, number, MACH_MSG_TYPE_COPY_SEND, false);
  CHECK (message_send (&message, grave, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (an_empty_message_is_answered ());
  CHECK (ask_ints (box, BOX_SEND, 0, NULL, 4, place, ID_PLAIN, 7, 1));
  CHECK (arrived (port, WAIT_MS, &value) == ID_PLAIN && value == 7);
  drop (grave);
  CHECK (clear (box));
  drop (port);
  destroy_receive (port);
  return true;
}

static bool
a_crowd_at_a_port_there (unsigned number)
{
  mach_msg_type_name_t disposition;
  mach_port_t grave;
  int32_t place;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &grave, &disposition));
  return a_crowd_leaves_a_right_alone (grave, number);
}

static bool
a_right_is_there_often_in_a_message (void)
{
  return a_crowd_at_a_port_there (CROWD_TAKEN);
}
static bool
a_right_is_there_too_often_in_a_message (void)
{
  return a_crowd_at_a_port_there (CROWD_MAX);
}

/* netmsg itself is the receiver. Any program can send to it, and it has all rights in one name
   space.  */
static bool
a_right_is_there_too_often_at_netmsg_itself (void)
{
  mach_port_t netmsg = file_name_lookup ("/servers/netmsg", O_RDONLY, 0);

  CHECK (netmsg != MACH_PORT_NULL);
  return a_crowd_leaves_a_right_alone (netmsg, CROWD_MAX);
}

/* Sends TO a message with NUMBER rights.  COPIES of them lead to one port, the others are null.  */
static bool
a_refused_crowd_loses_its_right (mach_port_t to, unsigned number, unsigned copies)
{
  static mach_port_t rights[CROWD_MAX];
  mach_port_t port = new_pair ();
  int32_t value;

  request_notice (port, MACH_NOTIFY_NO_SENDERS, port);
  for (unsigned i = 0; i < number; i++)
    rights[i] = i < copies ? port : MACH_PORT_NULL;
  message_begin (&message, ID_PLAIN);
  message_add_rights (&message, rights, number, MACH_MSG_TYPE_COPY_SEND, false);
  CHECK (message_send (&message, to, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  drop (port);
  CHECK (arrived (port, WAIT_MS, &value) == MACH_NOTIFY_NO_SENDERS);
  destroy_receive (port);
  return true;
}

static bool
netmsg_keeps_no_right_of_a_refused_crowd (void)
{
  mach_port_t netmsg = file_name_lookup ("/servers/netmsg", O_RDONLY, 0);
  bool lost = a_refused_crowd_loses_its_right (netmsg, CROWD_SMALL, 1);

  drop (netmsg);
  return lost && a_refused_crowd_loses_its_right (box, CROWD_TAKEN + 1, 1);
}

static bool
netmsg_keeps_no_right_of_a_peers_crowd (void)
{
  mach_port_t netmsg = file_name_lookup (BOX_NETMSG, O_RDONLY, 0);

  CHECK (netmsg != MACH_PORT_NULL);
  CHECK (a_refused_crowd_loses_its_right (netmsg, CROWD_TAKEN, CROWD_TAKEN));
  drop (netmsg);
  return true;
}

/* netmsg passes a sound io_stat on to the file below its node.  */
static bool
netmsg_passes_on_no_stat_with_memory (void)
{
  mach_port_t netmsg = file_name_lookup ("/servers/netmsg", O_RDONLY, 0);
  int32_t code;

  message_begin (&message, IO_STAT);
  CHECK (message_call (&message, netmsg, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next_int (&message, &code) && code == KERN_SUCCESS);
  message_begin (&message, IO_STAT);
  message_add_memory (&message, &code, sizeof code, false);
  CHECK (message_call (&message, netmsg, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next_int (&message, &code) && code == MIG_BAD_ID);
  drop (netmsg);
  return true;
}

static bool
only_few_proxies_leave_their_set_at_once (void)
{
  struct proxies proxies;
  struct proxy *proxy;
  mach_port_t set, ports[CROWD_FOR_ROUNDS];

  CHECK (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &set) == KERN_SUCCESS);
  proxies_init (&proxies, set, MACH_PORT_NULL);
  for (int i = 0; i < CROWD_FOR_ROUNDS; i++)
    {
      CHECK ((proxy = proxies_create (&proxies, 1 + i, false)) != NULL);
      ports[i] = proxy->port;
      CHECK (i < PROXIES_DEPARTURES_MAX || !proxies_admit_close (&proxies, proxy));
      proxies_destroy (&proxies, proxy, false);
    }
  CHECK (proxies_need_round (&proxies) && proxies_next_to_close (&proxies) == NULL);
  for (int i = 0; i < CROWD_FOR_ROUNDS; i++)
    {
      if (i >= PROXIES_DEPARTURES_MAX)
        CHECK (refs (ports[i], MACH_PORT_RIGHT_RECEIVE) == 1 && proxies_end_oldest (&proxies));
      CHECK (refs (ports[i], MACH_PORT_RIGHT_DEAD_NAME) == 1);
    }
  proxies_bury (&proxies);
  proxies_free (&proxies);
  return mach_port_destroy (mach_task_self (), set) == KERN_SUCCESS;
}

static bool
many_ports_move_and_die_together (void)
{
  mach_port_t ports[CROWD_FOR_ROUNDS], notices = new_port ();
  int32_t value;

  for (int i = 0; i < CROWD_FOR_ROUNDS; i++)
    CHECK (send_value (ports[i] = new_pair (), i, 0) == MACH_MSG_SUCCESS);
  message_begin (&message, BOX_ECHO);
  message_add_rights (&message, ports, CROWD_FOR_ROUNDS, MACH_MSG_TYPE_MOVE_RECEIVE, false);
  CHECK (message_call (&message, box, WAIT_MS) == MACH_MSG_SUCCESS);
  for (int i = 0; i < CROWD_FOR_ROUNDS; i++)
    {
      CHECK (arrived (ports[i], WAIT_MS, &value) == ID_PLAIN && value == i);
      request_notice (ports[i], MACH_NOTIFY_DEAD_NAME, notices);
    }
  message_begin (&message, BOX_KEEP);
  message_add_rights (&message, ports, CROWD_FOR_ROUNDS, MACH_MSG_TYPE_MOVE_RECEIVE, false);
  CHECK (ask (box, 1, &value) && clear (box));
  for (int i = 0; i < CROWD_FOR_ROUNDS; i++)
    if (arrived (notices, WAIT_MS, &value) != MACH_NOTIFY_DEAD_NAME)
      return fail ("only %d ports have died", i);
  for (int i = 0; i < CROWD_FOR_ROUNDS; i++)
    mach_port_destroy (mach_task_self (), ports[i]);
  destroy_receive (notices);
  return true;
}

/* Each proxy gets a notification at the same moment.  If netmsg ends the proxies while these wait,
   the kernel's work grows with the square of their number.  */
static bool
very_many_proxies_end_at_once (void)
{
  enum { MESSAGES = 3, ARRIVAL_S = 8 };
  static mach_port_t ports[MESSAGES * CROWD_TAKEN];
  mach_msg_type_name_t disposition;
  mach_port_t grave;
  int32_t place;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &grave, &disposition));
  for (int i = 0; i < MESSAGES * CROWD_TAKEN; i++)
    ports[i] = new_port ();
  for (int i = 0; i < MESSAGES; i++)
    {
      message_begin (&message, ID_PLAIN);
      message_add_rights (&message, ports + i * CROWD_TAKEN, CROWD_TAKEN, MACH_MSG_TYPE_MAKE_SEND,
                          false);
      CHECK (message_send (&message, grave, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
      CHECK (an_empty_message_is_answered ());
    }
  sleep (ARRIVAL_S);
  CHECK (clear (box));
  drop (grave);
  for (int i = 0; i < MESSAGES * CROWD_TAKEN; i++)
    destroy_receive (ports[i]);
  return true;
}

const struct test crowd_tests[] = {
  TEST (a_right_is_there_often_in_a_message),
  TEST (a_right_is_there_too_often_in_a_message),
  TEST_OF_NODES (a_right_is_there_too_often_at_netmsg_itself),
  TEST_OF_NODES (netmsg_keeps_no_right_of_a_refused_crowd),
  TEST_OF_NODES (netmsg_keeps_no_right_of_a_peers_crowd),
  TEST_OF_NODES (netmsg_passes_on_no_stat_with_memory),
  TEST_OF_NODES (only_few_proxies_leave_their_set_at_once),
  TEST_OF_NODES (many_ports_move_and_die_together),
  TEST_OF_LARGE_NODES (very_many_proxies_end_at_once),
  { NULL, NULL, false },
};
