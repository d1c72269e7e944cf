/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A former home node knows a port's secret, so it can send a forged receive right.  Our rights to
   the port must still lead to the true home node (T2).  */
#include "lone_engine.h"

enum { HANDLE = 5, FALSE_HANDLE = 6, REQUEST_HANDLE = 7 };

/* Has the honest peer name its port to us.  Returns the port's proxy.  */
static uint32_t
hold_port (void)
{
  struct desc right = port_of (HONEST, HANDLE, WIRE_SEND);
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  return node.reply_proxy;
}

/* Has PEER send us the receive right of that port, with a no-senders request.  */
static void
give_receive_right (enum peer peer)
{
  struct desc slots[4] = { [1] = port_of (HONEST, HANDLE, WIRE_RECEIVE),
                           [2] = port_of (peer, REQUEST_HANDLE, WIRE_SEND_ONCE) };
  assert_int_equal (give_message (peer, slots, 1, 1), DR_OK);
}

/* The same in a message to a port that has died.  */
static void
give_receive_right_to_nobody (enum peer peer)
{
  rights_local_dead (node.rights, node.now_us, ROOT_NAME);
  act ();
  give_receive_right (peer);
}

static void
send_empty (uint32_t proxy)
{
  struct wire_message m = { .used = WIRE_SEND };
  assert_int_equal (rights_message (node.rights, node.now_us, proxy, &m), DR_OK);
  act ();
}

/* The honest peer answers our marker.  Messages from before and after that must reach it.  */
static void
check_port_is_at_home (uint32_t proxy)
{
  struct frame answer = { .type = FRAME_FLUSHED, .id = node.last[HONEST][FRAME_FLUSH].count };
  send_empty (proxy);
  assert_int_equal (give_frame (HONEST, answer), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 1);
  send_empty (proxy);
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 2);
  assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 0);
  assert_int_equal (node.closed_name, 0);
}

/* Our marker comes back from PEER, behind the receive right.  */
static void
return_marker (enum peer peer)
{
  struct frame marker = node.last[HONEST][FRAME_FLUSH];
  marker.handle = node.last[peer][FRAME_ACCEPT].handle;
  assert_int_equal (give_frame (peer, marker), DR_OK);
}

static void
a_forged_right_arrives_dead (void **state)
{
  struct rights_action delivery = { 0 };
  begin ((struct rights_budget){ 0 });
  uint32_t proxy = hold_port ();
  node.stopped = &delivery;
  give_receive_right (HOSTILE);
  check_port_is_at_home (proxy);
  assert_non_null (delivery.message);
  assert_int_equal (delivery.message->rights[0].reference, WIRE_DEAD);
  assert_int_equal (node.sent[HOSTILE][FRAME_DEAD], 1);
  assert_int_equal (node.sent[HOSTILE][FRAME_ONCE_GONE], 1);
  assert_int_equal (node.sent[HONEST][FRAME_GRANT], 0);
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  end ();
}

static void
a_forged_right_is_destroyed (void **state)
{
  begin ((struct rights_budget){ 0 });
  uint32_t proxy = hold_port ();
  give_receive_right_to_nobody (HOSTILE);
  check_port_is_at_home (proxy);
  end ();
}

static void
a_true_right_is_destroyed (void **state)
{
  begin ((struct rights_budget){ 0 });
  hold_port ();
  give_receive_right_to_nobody (THIRD);
  return_marker (THIRD);
  assert_int_equal (node.last[THIRD][FRAME_DEAD].handle, node.last[THIRD][FRAME_ACCEPT].handle);
  assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 1);
  end ();
}

/* The forger also names the port as its own, and so offers a second route.  */
static void
forge_with_second_route (void)
{
  struct desc slots[4]
      = { port_of (HONEST, HANDLE, WIRE_SEND), port_of (HONEST, HANDLE, WIRE_RECEIVE) };
  slots[0].kind = DESC_MINE_FOREIGN;
  slots[0].handle = FALSE_HANDLE;
  assert_int_equal (give_message (HOSTILE, slots, 1, 1), DR_OK);
}

static void
the_forger_declares_its_route_dead (void **state)
{
  struct frame dead = { .type = FRAME_DEAD, .handle = FALSE_HANDLE };
  begin ((struct rights_budget){ 0 });
  uint32_t proxy = hold_port ();
  forge_with_second_route ();
  assert_int_equal (give_frame (HOSTILE, dead), DR_OK);
  check_port_is_at_home (proxy);
  end ();
}

static void
the_forger_ends_its_session (void **state)
{
  begin ((struct rights_budget){ 0 });
  uint32_t proxy = hold_port ();
  forge_with_second_route ();
  meet (HOSTILE);
  check_port_is_at_home (proxy);
  end ();
}

static void
the_true_right_follows_the_forged_one (void **state)
{
  struct rights_action delivery = { 0 };
  begin ((struct rights_budget){ 0 });
  uint32_t proxy = hold_port ();
  give_receive_right (HOSTILE);
  give_receive_right (HONEST);
  assert_int_equal (node.sent[HOSTILE][FRAME_DEAD], 1);
  node.stopped = &delivery;
  return_marker (HONEST);
  assert_int_equal (delivery.source, node.session[HONEST]);
  assert_int_equal (delivery.message->rights[0].proxy, proxy);
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  end ();
}

/* Our marker could otherwise wait behind such a message on another node, and that node's here.  */
static void
a_forgers_last_message_holds_up_nobody (void **state)
{
  struct desc no_reply = { 0 };
  begin ((struct rights_budget){ 0 });
  uint32_t proxy = hold_port ();
  give_receive_right (HOSTILE);
  meet (HOSTILE);
  node.delivered = 0;
  assert_int_equal (give_message (THIRD, &no_reply, 0, 0), DR_OK);
  assert_int_equal (node.delivered, 1);
  check_port_is_at_home (proxy);
  end ();
}

/* The forger has given one receive right to us and to a third node, which passes it on to us.  */
static void
a_second_receive_right_is_no_fault (void **state)
{
  struct rights_action delivery = { 0 };
  struct rights_secret secret = { 0 };
  struct rights_key third = key_of (THIRD);
  begin ((struct rights_budget){ 0 });
  give_receive_right (HOSTILE);
  node.stopped = &delivery;
  give_receive_right (THIRD);
  const struct frame *accept = &node.last[THIRD][FRAME_ACCEPT];
  assert_int_equal (accept->identity.serial, HANDLE);
  assert_int_equal (accept->identity.seal, name_seal (node.rights, &secret, &third));
  assert_int_equal (node.last[THIRD][FRAME_DEAD].handle, accept->handle);
  assert_int_equal (node.sent[HOSTILE][FRAME_DEAD], 0);
  assert_int_equal (delivery.message->rights[0].reference, WIRE_DEAD);
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  end ();
}

/* Only a node that has sent a port here may send it notifications.  */
static void
a_forger_cannot_notify (void **state)
{
  struct rights_action delivery = { 0 };
  struct desc no_reply = { 0 };
  begin ((struct rights_budget){ 0 });
  uint32_t proxy = hold_port ();
  give_receive_right_to_nobody (HOSTILE);
  node.root = node.last[HOSTILE][FRAME_ACCEPT].handle;
  node.stopped = &delivery;
  assert_int_equal (give_message (HOSTILE, &no_reply, 0, 0), DR_OK);
  check_port_is_at_home (proxy);
  assert_int_equal (delivery.source, node.session[HOSTILE]);
  assert_false (delivery.from_former_home);
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  end ();
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_forged_right_arrives_dead),
    cmocka_unit_test (a_forged_right_is_destroyed),
    cmocka_unit_test (a_true_right_is_destroyed),
    cmocka_unit_test (the_forger_declares_its_route_dead),
    cmocka_unit_test (the_forger_ends_its_session),
    cmocka_unit_test (the_true_right_follows_the_forged_one),
    cmocka_unit_test (a_forgers_last_message_holds_up_nobody),
    cmocka_unit_test (a_second_receive_right_is_no_fault),
    cmocka_unit_test (a_forger_cannot_notify),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
