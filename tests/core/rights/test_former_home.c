/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A former home node knows a port's secret, so it can send a forged receive right.  Our rights to
   the port must still lead to the true home node (T2).  And a port can come back to
   this node, as its former home, without harm.  */
#include "lone_engine.h"

enum { HANDLE = 5, FALSE_HANDLE = 6, REQUEST_HANDLE = 7, OTHER_HANDLE = 8, NEW_HANDLE = 9 };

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
  struct rights_action delivery = {};
  begin ((struct rights_budget){});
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
  begin ((struct rights_budget){});
  uint32_t proxy = hold_port ();
  give_receive_right_to_nobody (HOSTILE);
  check_port_is_at_home (proxy);
  end ();
}

static void
a_true_right_is_destroyed (void **state)
{
  begin ((struct rights_budget){});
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
  begin ((struct rights_budget){});
  uint32_t proxy = hold_port ();
  forge_with_second_route ();
  assert_int_equal (give_frame (HOSTILE, dead), DR_OK);
  check_port_is_at_home (proxy);
  end ();
}

static void
the_forger_ends_its_session (void **state)
{
  begin ((struct rights_budget){});
  uint32_t proxy = hold_port ();
  forge_with_second_route ();
  meet (HOSTILE);
  check_port_is_at_home (proxy);
  end ();
}

static void
the_true_right_follows_the_forged_one (void **state)
{
  struct rights_action delivery = {};
  begin ((struct rights_budget){});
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
  struct desc no_reply = {};
  begin ((struct rights_budget){});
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
  struct rights_action delivery = {};
  begin ((struct rights_budget){});
  give_receive_right (HOSTILE);
  node.stopped = &delivery;
  give_receive_right (THIRD);
  const struct frame *accept = &node.last[THIRD][FRAME_ACCEPT];
  assert_int_equal (accept->identity.serial, HANDLE);
  assert_int_equal (accept->identity.seal, seal_of (THIRD));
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
  struct rights_action delivery = {};
  struct desc no_reply = {};
  begin ((struct rights_budget){});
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

/* The forger cannot guess our token, and a peer that knows it cannot answer for the route.  */
static void
our_marker_is_not_forged (void **state)
{
  begin ((struct rights_budget){});
  uint32_t proxy = hold_port ();
  give_receive_right (HOSTILE);
  struct frame marker = node.last[HONEST][FRAME_FLUSH];
  struct frame answer = { .type = FRAME_FLUSHED, .id = marker.count };
  marker.handle = node.last[HOSTILE][FRAME_ACCEPT].handle;
  marker.id++;
  assert_false (give_frame (HOSTILE, marker) || give_frame (THIRD, answer));
  assert_int_equal (node.sent[HOSTILE][FRAME_DEAD], 0);
  check_port_is_at_home (proxy);
  end ();
}

static void
receive_rights_that_do_not_fit_their_message (void **state)
{
  begin ((struct rights_budget){});
  struct desc right = port_of (HOSTILE, HANDLE, WIRE_RECEIVE);
  struct desc twice[7] = { [1] = right, [2] = right }, as_reply[3] = { right };
  assert_int_equal (give_message (HOSTILE, twice, 2, 2), DR_PEER_FAULT);
  assert_int_equal (give_message (HOSTILE, twice, 2, 0), DR_PEER_FAULT);
  assert_int_equal (give_message (HOSTILE, as_reply, 0, 1), DR_PEER_FAULT);
  end ();
}

/* --- A port that comes back (R1) ---------------------------------------------------------- */

/* Begins with the port on this node.  The honest peer holds it.  Returns its handle.  */
static uint64_t
begin_as_home (void)
{
  begin ((struct rights_budget){});
  give_receive_right (HONEST);
  return node.last[HONEST][FRAME_ACCEPT].handle;
}

/* A task sends the receive right to a port of PEER, with this request for NO_SENDERS.  */
static void
send_with_request (enum peer peer, struct wire_right no_senders)
{
  struct desc dest = port_of (peer, OTHER_HANDLE, WIRE_SEND);
  assert_int_equal (give_message (peer, &dest, 0, 0), DR_OK);
  send_receive_right_to (node.reply_proxy, node.closed_name,
                         (struct wire_receive){ .senders = true, .no_senders = no_senders });
}

static void
send_receive_right (enum peer peer)
{
  send_with_request (peer, (struct wire_right){});
}

static void
give_accept (enum peer peer)
{
  struct frame f = { .type = FRAME_ACCEPT,
                     .handle = NEW_HANDLE,
                     .identity = port_of (HONEST, HANDLE, WIRE_SEND).identity };
  assert_int_equal (give_frame (peer, f), DR_OK);
}

/* PEER sends the receive right back.  */
static void
give_back (enum peer peer)
{
  struct desc slots[4] = { [1] = port_of (HONEST, HANDLE, WIRE_RECEIVE) };
  assert_int_equal (give_message (peer, slots, 1, 1), DR_OK);
}

static void
give_empty (enum peer peer, uint64_t handle)
{
  uint64_t root = node.root;
  node.root = handle;
  assert_int_equal (give_message (peer, &(struct desc){}, 0, 0), DR_OK);
  node.root = root;
}

static void
hand_to_hostile (enum peer granter, uint64_t handle)
{
  struct frame grant = { .type = FRAME_GRANT, .handle = handle, .key = key_of (HOSTILE), .id = 1 };
  struct frame claim
      = { .type = FRAME_CLAIM, .key = key_of (granter), .count = SESSION_NUMBER, .id = 1 };
  assert_false (give_frame (granter, grant) || give_frame (HOSTILE, claim));
}

/* The port visits PEER, and begins to arrive again.  A message of its old queue is still here.  */
static void
visit (enum peer peer)
{
  send_receive_right (peer);
  give_accept (peer);
  give_back (peer);
  send_empty (node.adopted_proxy);
}

/* Our marker to ROUTE comes back from PEER.  Ends the engine, and checks that the first delivery is
   from the session SOURCE.  Returns whether it has a dead right.  */
static bool
end_with_marker (enum peer route, enum peer peer, uint64_t source)
{
  struct rights_action delivery = {};
  struct frame marker = node.last[route][FRAME_FLUSH];
  marker.handle = node.last[peer][FRAME_ACCEPT].handle;
  node.stopped = &delivery;
  assert_int_equal (give_frame (peer, marker), DR_OK);
  assert_non_null (delivery.message);
  assert_int_equal (delivery.source, source);
  bool dead = delivery.message->rights_count && delivery.message->rights[0].reference == WIRE_DEAD;
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  end ();
  return dead;
}

static void
a_right_goes_round_faster_than_its_accept (void **state)
{
  begin_as_home ();
  send_receive_right (THIRD);
  give_back (HONEST);
  assert_int_equal (node.sent[HONEST][FRAME_DEAD], 0);
  give_accept (THIRD);
  assert_false (end_with_marker (THIRD, HONEST, node.session[HONEST]));
}

/* The frame of the forger must not wait for an ACCEPT that nothing waits for any more.  */
static void
a_forged_right_comes_before_the_accept (void **state)
{
  uint64_t handle = begin_as_home (), root = node.root;
  send_receive_right (THIRD);
  node.root = handle;
  give_back (HONEST);
  node.root = root;
  give_back (THIRD);
  assert_int_equal (node.sent[HONEST][FRAME_ACCEPT], 2);
  assert_int_equal (node.sent[HONEST][FRAME_DEAD], 1);
  assert_int_equal (node.sent[THIRD][FRAME_DEAD], 0);
  end ();
}

/* The true right has waited at the same port, so its export is woken once too often.  */
static void
a_needless_waking_loses_no_death (void **state)
{
  struct desc slots[4] = { passed_on (HOSTILE, 7) };
  struct frame failed = { .type = FRAME_CLAIM_FAILED, .key = key_of (THIRD), .id = 7 };
  uint8_t data[FRAME_CONTROL_BYTES_MAX];
  begin_as_home ();
  send_receive_right (THIRD);
  give_back (HONEST);
  slots[1] = port_of (HONEST, HANDLE, WIRE_RECEIVE);
  assert_int_equal (give_message (THIRD, slots, 1, 1), DR_OK);
  struct dr_buf *buf = buf_of (data, frame_write (&failed, data));
  assert_int_equal (rights_frame (node.rights, node.now_us, node.session[HOSTILE], 0, buf), DR_OK);
  dr_buf_drop (buf);
  rights_local_dead (node.rights, node.now_us, ROOT_NAME);
  act ();
  assert_int_equal (node.sent[THIRD][FRAME_DEAD], 2); /* the root, and the port in its queue */
  end ();
}

/* The old message can be the holder's own, which a former home node has passed on.  */
static void
an_old_holder_does_not_pass_the_old_queue (void **state)
{
  uint64_t handle = begin_as_home ();
  visit (THIRD);
  give_empty (HONEST, handle);
  end_with_marker (THIRD, THIRD, 0);
}

/* The holder has just changed its route to us, so it may bring the head of the old queue.  */
static void
an_old_holder_comes_first_after_its_marker (void **state)
{
  uint64_t handle = begin_as_home ();
  struct frame marker = { .type = FRAME_FLUSH, .handle = handle, .seal = seal_of (HONEST) };
  visit (THIRD);
  assert_int_equal (give_frame (THIRD, marker), DR_OK);
  give_empty (HONEST, handle);
  end_with_marker (THIRD, THIRD, node.session[HONEST]);
}

/* The hostile peer gets its right during the arrival, so its markers are answered at once.  It can
   also have the giver pass one on.  */
static void
a_holder_cannot_mark_for_another (void **state)
{
  uint64_t handle = begin_as_home ();
  struct frame marker = {
    .type = FRAME_FLUSH, .handle = handle, .seal = seal_of (HOSTILE), .key = key_of (HONEST)
  };
  visit (THIRD);
  hand_to_hostile (THIRD, handle);
  assert_false (give_frame (HOSTILE, marker) || give_frame (THIRD, marker));
  give_empty (HONEST, handle);
  end_with_marker (THIRD, THIRD, 0);
}

/* The giver is an old holder too, and has sent no marker.  */
static void
the_giver_brings_the_head_of_the_queue (void **state)
{
  uint64_t handle = begin_as_home ();
  give_empty (HONEST, handle);
  visit (HONEST);
  give_empty (HONEST, handle);
  end_with_marker (HONEST, HONEST, node.session[HONEST]);
}

/* Its earlier messages by that name wait here.  */
static void
the_giver_has_used_us_as_its_relay (void **state)
{
  uint64_t handle = begin_as_home ();
  visit (HONEST);
  node.never_homed = true;
  give_empty (HONEST, handle);
  end_with_marker (HONEST, HONEST, 0);
}

static void
only_the_new_home_node_accepts (void **state)
{
  struct frame dead = { .type = FRAME_DEAD, .handle = NEW_HANDLE };
  begin_as_home ();
  send_receive_right (THIRD);
  assert_int_equal (give_frame (HOSTILE, dead), DR_OK);
  give_accept (HOSTILE);
  assert_int_equal (node.sent[HONEST][FRAME_DEAD], 0);
  /* The port has died at its new home, and DEAD has overtaken ACCEPT.  */
  assert_int_equal (give_frame (THIRD, dead), DR_OK);
  give_accept (THIRD);
  assert_int_equal (node.sent[HONEST][FRAME_DEAD], 1);
  end ();
}

static void
a_holder_cannot_notify (void **state)
{
  struct rights_action delivery = {};
  uint64_t handle = begin_as_home ();
  hand_to_hostile (HONEST, handle);
  node.stopped = &delivery;
  give_empty (HOSTILE, handle);
  assert_int_equal (delivery.source, node.session[HOSTILE]);
  assert_false (delivery.from_former_home);
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  end ();
}

/* Moves the root port to the third peer.  All peers hold it.  */
static void
move_root (void)
{
  struct rights_secret secret = name_secret (node.rights, node.root);
  struct frame accept = { .type = FRAME_ACCEPT, .handle = NEW_HANDLE };
  accept.identity
      = (struct identity){ node.config.key, name_seal (node.rights, &secret, &node.config.key),
                           node.root };
  node.closed_name = ROOT_NAME;
  send_receive_right (THIRD);
  assert_int_equal (give_frame (THIRD, accept), DR_OK);
}

static void
a_confined_peer_does_not_learn_the_new_home (void **state)
{
  begin ((struct rights_budget){});
  rights_session_confine (node.rights, node.session[HOSTILE]);
  move_root ();
  assert_int_equal (node.sent[HOSTILE][FRAME_MOVED], 1);
  assert_int_equal (node.last[HOSTILE][FRAME_MOVED].at.home.bytes[0], 0);
  end ();
}

/* A second reference was under way when the holder changed its route.  */
static void
a_holder_that_stays_is_told_again (void **state)
{
  begin ((struct rights_budget){});
  struct frame release = { .type = FRAME_RELEASE, .handle = node.root, .count = 1 };
  assert_int_equal (give_frame (HONEST, (struct frame){ .type = FRAME_GET_ROOT }), DR_OK);
  move_root ();
  assert_int_equal (give_frame (HONEST, release), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_MOVED], 2);
  end ();
}

/* Each MOVED takes a hand-off, which stays until the holder answers.  */
static void
a_silent_holder_is_told_later (void **state)
{
  begin ((struct rights_budget){ .ports_held_max = 1 });
  struct frame done = { .type = FRAME_DONE, .id = hand_off (HONEST, HOSTILE) };
  move_root ();
  assert_int_equal (node.sent[HOSTILE][FRAME_MOVED], 0);
  assert_int_equal (give_frame (HOSTILE, done), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_MOVED], 1);
  end ();
}

static void
a_message_for_the_relay_does_not_pass_the_old_queue (void **state)
{
  struct rights_action relayed = {};
  uint64_t handle = begin_as_home ();
  send_receive_right (THIRD);
  give_accept (THIRD);
  node.stopped = &relayed;
  give_empty (HONEST, handle);
  give_empty (HONEST, handle);
  node.stopped = NULL;
  give_back (THIRD);
  rights_delivered (node.rights, node.now_us, relayed.ticket, RIGHTS_DELIVERED);
  send_empty (node.adopted_proxy);
  end_with_marker (THIRD, THIRD, 0);
}

/* The kernel tells the port that we have destroyed its own request.  The new home node makes the
   request again, so the port's receiver must not hear of that.  */
static void
the_end_of_a_moved_request_is_no_message (void **state)
{
  enum { REQUEST_NAME = 300, NOTIFY_SEND_ONCE = 71 };
  struct wire_message notice = { .id = NOTIFY_SEND_ONCE, .used = WIRE_SEND_ONCE };
  begin_as_home ();
  send_with_request (THIRD,
                     (struct wire_right){ WIRE_ITSELF, WIRE_SEND_ONCE, .name = REQUEST_NAME });
  give_accept (THIRD);
  assert_int_equal (rights_message (node.rights, node.now_us, node.adopted_proxy, &notice), DR_OK);
  act ();
  assert_int_equal (node.sent[THIRD][FRAME_MESSAGE], 1);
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
    cmocka_unit_test (our_marker_is_not_forged),
    cmocka_unit_test (receive_rights_that_do_not_fit_their_message),
    cmocka_unit_test (a_right_goes_round_faster_than_its_accept),
    cmocka_unit_test (a_forged_right_comes_before_the_accept),
    cmocka_unit_test (a_needless_waking_loses_no_death),
    cmocka_unit_test (an_old_holder_does_not_pass_the_old_queue),
    cmocka_unit_test (an_old_holder_comes_first_after_its_marker),
    cmocka_unit_test (a_holder_cannot_mark_for_another),
    cmocka_unit_test (the_giver_brings_the_head_of_the_queue),
    cmocka_unit_test (the_giver_has_used_us_as_its_relay),
    cmocka_unit_test (only_the_new_home_node_accepts),
    cmocka_unit_test (a_holder_cannot_notify),
    cmocka_unit_test (a_confined_peer_does_not_learn_the_new_home),
    cmocka_unit_test (a_holder_that_stays_is_told_again),
    cmocka_unit_test (a_silent_holder_is_told_later),
    cmocka_unit_test (a_message_for_the_relay_does_not_pass_the_old_queue),
    cmocka_unit_test (the_end_of_a_moved_request_is_no_message),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
