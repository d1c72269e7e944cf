/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A port arrives from one peer, while another peer sends to it.  Neither can harm the other.  */
#include "lone_engine.h"

#include "core/rights/port.h"

enum { PORT = 5, OTHER_PORT = 7, BUDGET_MESSAGES = 100 };

/* GIVER sends us the receive right of its port, and lets HOLDER claim the port here.  Our marker is
   still under way.  The peers' next messages go to that port.  */
static void
begin_arrival (enum peer giver, enum peer holder)
{
  struct desc slots[4] = { [1] = port_of (giver, PORT, WIRE_RECEIVE) };
  struct frame grant = { .type = FRAME_GRANT, .key = key_of (holder), .id = 1 };
  struct frame claim
      = { .type = FRAME_CLAIM, .key = key_of (giver), .count = SESSION_NUMBER, .id = 1 };
  slots[1].senders = true;
  slots[1].send_onces = 1;
  assert_int_equal (give_message (giver, slots, 1, 1), DR_OK);
  node.root = grant.handle = node.last[giver][FRAME_ACCEPT].handle;
  assert_false (give_frame (giver, grant) || give_frame (holder, claim));
}

static void
return_marker (enum peer giver)
{
  struct frame marker = node.last[giver][FRAME_FLUSH];
  marker.handle = node.root;
  assert_int_equal (give_frame (giver, marker), DR_OK);
}

/* The holder says that it is a former home node, and that its message belongs to the port's queue.
   That message never gets ready.  */
static void
a_holder_cannot_stop_the_arrival (void **state)
{
  begin ((struct rights_budget){});
  begin_arrival (HONEST, HOSTILE);
  assert_int_equal (give_stuck_message (OTHER_PORT, 1), DR_OK);
  return_marker (HONEST);
  assert_int_equal (node.delivered, 1);
  end ();
}

/* Both holders send while the receive right waits at a full port.  */
static void
a_holder_stops_nobody_after_the_arrival (void **state)
{
  struct rights_action carrier = {};
  begin ((struct rights_budget){});
  begin_arrival (HONEST, HOSTILE);
  node.stopped = &carrier;
  return_marker (HONEST);
  node.stopped = NULL;
  assert_int_equal (give_stuck_message (OTHER_PORT, 1), DR_OK);
  assert_int_equal (give_message (HONEST, &(struct desc){}, 0, 0), DR_OK);
  rights_delivered (node.rights, node.now_us, carrier.ticket, RIGHTS_DELIVERED);
  act ();
  assert_int_equal (node.delivered, 1);
  end ();
}

/* The honest peer sends one message.  Returns for how many messages it then gets a credit.  */
static unsigned
send_for_credits (void)
{
  struct credit *credit = node.last[HONEST][FRAME_CREDIT].credits;
  credit->messages = 0;
  assert_int_equal (give_message (HONEST, &(struct desc){}, 0, 0), DR_OK);
  node.now_us += node.config.credit_us;
  rights_tick (node.rights, node.now_us);
  act ();
  return credit->messages;
}

/* Our route leads to the third node, so the hostile peer's receive right will be in doubt.  */
static void
hold_port_from_third_node (void)
{
  struct desc right = port_of (HOSTILE, PORT, WIRE_SEND);
  right.kind = DESC_MINE_FOREIGN;
  assert_int_equal (give_message (THIRD, &right, 0, 0), DR_OK);
}

/* The holder sends as long as it gets credits, and must stay within its budget.  */
static void
send_beside_silent_giver (bool in_doubt, bool former_home)
{
  begin ((struct rights_budget){ .waiting_messages_max = BUDGET_MESSAGES });
  if (in_doubt)
    hold_port_from_third_node ();
  begin_arrival (HOSTILE, HONEST);
  node.never_homed = !former_home;
  for (int i = 0; send_for_credits (); i++)
    assert_in_range (i, 0, BUDGET_MESSAGES);
  end ();
}

static void
a_silent_giver_ends_no_holders_session (void **state)
{
  send_beside_silent_giver (false, false);
  send_beside_silent_giver (false, true);
  send_beside_silent_giver (true, false);
}

/* The former home node has two names for the port, and cannot tell for which one a credit is.  */
static void
a_former_home_node_keeps_its_window_for_our_marker (void **state)
{
  begin ((struct rights_budget){});
  hold_port_from_third_node ();
  begin_arrival (HOSTILE, HONEST);
  unsigned credits = 0;
  for (int i = 0; i < 3; i++)
    {
      node.never_homed = i != 1;
      credits += send_for_credits ();
    }
  assert_int_equal (credits, 3);
  end ();
}

/* --- No task gets a port whose queue may have lost a notification (R3) --------------------- */

/* The honest peer's session ends.  Checks that no task gets a message of it, and ends the
   engine.  */
static void
check_port_ends_with_session (void)
{
  node.delivered = 0;
  meet (HONEST);
  assert_int_equal (node.delivered, 0);
  assert_int_equal (node.sent[HOSTILE][FRAME_DEAD], 1);
  end ();
}

static void
a_port_is_lost_with_its_queue (void **state)
{
  begin ((struct rights_budget){});
  begin_arrival (HONEST, HOSTILE);
  check_port_ends_with_session ();
}

/* The third node, an earlier home node, names the honest peer's port HANDLE.  Our marker will go
   there.  */
static void
hold_by_old_route (uint64_t handle)
{
  struct desc right = port_of (HONEST, handle, WIRE_SEND);
  right.kind = DESC_MINE_FOREIGN;
  assert_int_equal (give_message (THIRD, &right, 0, 0), DR_OK);
}

/* The honest peer sends us the receive right of its port HANDLE, which has no senders.  */
static void
give_plain_port (uint64_t handle)
{
  struct desc slots[4] = { [1] = port_of (HONEST, handle, WIRE_RECEIVE) };
  assert_int_equal (give_message (HONEST, slots, 1, 1), DR_OK);
}

/* The port's queue has a receive right that waits for the third node.  The engine has known the
   port for longer than its carrier, so it looks at the queue first.  */
static void
a_port_is_lost_with_a_part_of_its_queue (void **state)
{
  enum { CARRIER_PORT = 9 };
  begin ((struct rights_budget){});
  struct desc right = port_of (HONEST, PORT, WIRE_SEND);
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  hold_by_old_route (OTHER_PORT);
  give_plain_port (CARRIER_PORT);
  node.root = node.last[HONEST][FRAME_ACCEPT].handle;
  begin_arrival (HONEST, HOSTILE);
  give_plain_port (OTHER_PORT);
  return_marker (HONEST);
  check_port_ends_with_session ();
}

static void
begin_arrival_beside_route (void)
{
  begin ((struct rights_budget){});
  hold_by_old_route (PORT);
  node.delivered = 0;
  begin_arrival (HONEST, HOSTILE);
}

static void
check_port_waits_for_giver (void)
{
  assert_int_equal (node.delivered, 0);
  return_marker (HONEST);
  assert_int_equal (node.delivered, 1);
  end ();
}

static void
the_end_of_our_route_does_not_cut_the_queue (void **state)
{
  begin_arrival_beside_route ();
  uint64_t port = node.root;
  meet (THIRD);
  node.root = port;
  check_port_waits_for_giver ();
}

static void
the_death_of_our_route_does_not_cut_the_queue (void **state)
{
  begin_arrival_beside_route ();
  assert_false (give_frame (THIRD, (struct frame){ .type = FRAME_DEAD, .handle = PORT }));
  check_port_waits_for_giver ();
}

/* The third node has lost its session with the giver, and passes our marker on by another
   route.  */
static void
a_marker_that_misses_the_giver_does_not_cut_the_queue (void **state)
{
  begin_arrival_beside_route ();
  struct frame marker = node.last[THIRD][FRAME_FLUSH];
  marker.handle = node.root;
  assert_int_equal (give_frame (HOSTILE, marker), DR_OK);
  check_port_waits_for_giver ();
}

/* --- A forger ------------------------------------------------------------------------------- */

/* A task sends the receive right of a new port to the hostile peer.  Returns the port's secret,
   which that peer knows from now on.  */
static struct rights_secret
reveal_a_secret (void)
{
  enum { MOVING_NAME = 50 };
  struct desc dest = port_of (HOSTILE, OTHER_PORT, WIRE_SEND);
  assert_int_equal (give_message (HOSTILE, &dest, 0, 0), DR_OK);
  send_receive_right_to (node.reply_proxy, MOVING_NAME, (struct wire_receive){});
  return port_by_name (node.rights, MOVING_NAME)->secret;
}

/* A former home node forges a move again and again, and returns our marker by itself.  It guesses
   the token from the secret of another port.  */
static void
a_ports_secret_tells_no_token (void **state)
{
  enum { FORGERIES = 20 };
  static const struct rights_key nobody;
  begin ((struct rights_budget){});
  struct desc right = port_of (HONEST, PORT, WIRE_SEND);
  struct desc forged[4] = { [1] = port_of (HONEST, PORT, WIRE_RECEIVE) };
  struct rights_secret secret = reveal_a_secret ();
  struct frame marker = { .type = FRAME_FLUSH,
                          .seal = seal_of (SELF),
                          .id = name_seal (node.rights, &secret, &nobody) };
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  for (int i = 0; i < FORGERIES; i++)
    {
      assert_int_equal (give_message (HOSTILE, forged, 1, 1), DR_OK);
      struct frame answer = { .type = FRAME_FLUSHED, .id = node.last[HONEST][FRAME_FLUSH].count };
      marker.handle = node.last[HOSTILE][FRAME_ACCEPT].handle;
      assert_false (give_frame (HOSTILE, marker) || give_frame (HONEST, answer));
      assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 0);
    }
  assert_int_equal (node.sent[HONEST][FRAME_FLUSH], FORGERIES);
  end ();
}

/* The honest peer is the port's home on our route, and GIVER sends us the receive right.  Then the
   session of LEAVER ends.  */
static void
check_arrival_outlasts (enum peer giver, enum peer leaver)
{
  begin ((struct rights_budget){});
  struct desc right = port_of (HONEST, PORT, WIRE_SEND);
  struct desc slots[4] = { [1] = port_of (HONEST, PORT, WIRE_RECEIVE) };
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  assert_int_equal (give_message (giver, slots, 1, 1), DR_OK);
  struct frame marker = node.last[HONEST][FRAME_FLUSH];
  marker.handle = node.last[giver][FRAME_ACCEPT].handle;
  struct frame grant
      = { .type = FRAME_GRANT, .handle = marker.handle, .key = key_of (HOSTILE), .id = 1 };
  struct frame claim
      = { .type = FRAME_CLAIM, .key = key_of (giver), .count = SESSION_NUMBER, .id = 1 };
  assert_int_equal (give_frame (giver, grant), DR_OK);
  assert_int_equal (give_frame (HOSTILE, claim), DR_OK);
  meet (leaver);
  if (leaver != giver)
    assert_int_equal (give_frame (giver, marker), DR_OK);
  assert_int_not_equal (node.closed_name, 0);
  end ();
}

static void
only_a_doubtful_givers_end_refuses_its_right (void **state)
{
  check_arrival_outlasts (THIRD, HOSTILE);
  check_arrival_outlasts (HONEST, HONEST);
}

/* Ignores the second half of the secret.  */
static void
weak_hash (const struct rights_secret *key, const void *data, size_t bytes,
           struct rights_secret *out)
{
  *out = *key;
  out->bytes[0] ^= *(const uint8_t *)data;
}

/* The honest peer passes on two ports of a liar, whose secrets give us one seal.  */
static void
two_secrets_with_one_seal_are_no_fault (void **state)
{
  struct rights_action delivery = {};
  begin ((struct rights_budget){});
  node.rights->config.hash = weak_hash;
  struct desc slots[7] = {
    [1] = port_of (HOSTILE, PORT, WIRE_RECEIVE), [2] = port_of (HOSTILE, PORT, WIRE_RECEIVE)
  };
  assert_int_equal (give_message (THIRD, slots, 2, 2), DR_PEER_FAULT);
  slots[2].secret.bytes[RIGHTS_SECRET_BYTES - 1] = 1;
  node.stopped = &delivery;
  assert_int_equal (give_message (HONEST, slots, 2, 2), DR_OK);
  assert_non_null (delivery.message);
  assert_int_equal (delivery.message->rights[0].reference, WIRE_PROXY);
  assert_int_equal (delivery.message->rights[1].reference, WIRE_DEAD);
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  end ();
}

/* The root is the one port that the peer may hold.  */
static void
a_port_beyond_the_limit_arrives_dead (void **state)
{
  struct rights_action delivery = {};
  begin ((struct rights_budget){ .ports_held_max = 1 });
  struct desc slots[4] = { [1] = port_of (HONEST, PORT, WIRE_RECEIVE) };
  slots[1].senders = true;
  node.stopped = &delivery;
  assert_int_equal (give_message (HONEST, slots, 1, 1), DR_OK);
  assert_non_null (delivery.message);
  assert_int_equal (delivery.message->rights[0].reference, WIRE_DEAD);
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  act ();
  assert_int_equal (node.sent[HONEST][FRAME_ACCEPT], 1);
  assert_int_equal (node.last[HONEST][FRAME_ACCEPT].handle, 0);
  assert_int_equal (node.last[HONEST][FRAME_RELEASE].handle, PORT);
  end ();
}

static void
a_port_that_is_not_accepted_ends (void **state)
{
  enum { NAME = 500 };
  begin ((struct rights_budget){});
  struct desc dest = port_of (HONEST, PORT, WIRE_SEND);
  assert_int_equal (give_message (HONEST, &dest, 0, 0), DR_OK);
  send_receive_right_to (node.reply_proxy, NAME, (struct wire_receive){ .senders = true });
  const struct port *port = port_by_name (node.rights, NAME);
  struct frame refusal = { .type = FRAME_ACCEPT, .identity = port->identity };
  uint64_t handle = port->handle;
  assert_int_equal (give_frame (HOSTILE, refusal), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_DEAD], 0);
  assert_int_equal (give_frame (HONEST, refusal), DR_OK);
  assert_int_equal (node.last[HONEST][FRAME_DEAD].handle, handle);
  end ();
}

/* The peer has sent DEAD because it took us for a forger.  Its port lives, and it names it again
   after its FORGET.  */
static void
a_naming_may_overtake_forget (void **state)
{
  begin ((struct rights_budget){});
  struct desc right = port_of (HONEST, PORT, WIRE_SEND);
  assert_int_equal (give_frame (HONEST, (struct frame){ .type = FRAME_DEAD, .handle = PORT }),
                    DR_OK);
  node.in_datagram = true;
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  node.in_datagram = false;
  assert_int_equal (give_frame (HONEST, (struct frame){ .type = FRAME_FORGET, .handle = PORT }),
                    DR_OK);
  assert_int_equal (node.last[HONEST][FRAME_RELEASE].handle, PORT);
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  assert_int_not_equal (node.reply_proxy, 0);
  end ();
}

/* A third node can keep the peer's frames waiting, and so their claims.  */
static void
a_right_beyond_the_limit_of_claims_arrives_dead (void **state)
{
  struct rights_action delivery = {};
  begin ((struct rights_budget){ .ports_named_max = 1 });
  struct desc slots[3] = { [1] = passed_on (THIRD, 1), [2] = passed_on (THIRD, 2) };
  struct frame claimed = { .type = FRAME_CLAIMED,
                           .handle = PORT,
                           .key = key_of (HONEST),
                           .id = 1,
                           .identity = port_of (THIRD, PORT, WIRE_SEND).identity };
  node.stopped = &delivery;
  assert_int_equal (give_message (HONEST, slots, 2, 0), DR_OK);
  assert_int_equal (give_frame (THIRD, claimed), DR_OK);
  assert_non_null (delivery.message);
  assert_int_equal (delivery.message->rights[0].reference, WIRE_PROXY);
  assert_int_equal (delivery.message->rights[1].reference, WIRE_DEAD);
  assert_int_equal (node.sent[HONEST][FRAME_DONE], 2);
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  end ();
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_holder_cannot_stop_the_arrival),
    cmocka_unit_test (a_holder_stops_nobody_after_the_arrival),
    cmocka_unit_test (a_silent_giver_ends_no_holders_session),
    cmocka_unit_test (a_former_home_node_keeps_its_window_for_our_marker),
    cmocka_unit_test (a_port_is_lost_with_its_queue),
    cmocka_unit_test (a_port_is_lost_with_a_part_of_its_queue),
    cmocka_unit_test (the_end_of_our_route_does_not_cut_the_queue),
    cmocka_unit_test (the_death_of_our_route_does_not_cut_the_queue),
    cmocka_unit_test (a_marker_that_misses_the_giver_does_not_cut_the_queue),
    cmocka_unit_test (a_ports_secret_tells_no_token),
    cmocka_unit_test (only_a_doubtful_givers_end_refuses_its_right),
    cmocka_unit_test (two_secrets_with_one_seal_are_no_fault),
    cmocka_unit_test (a_port_beyond_the_limit_arrives_dead),
    cmocka_unit_test (a_port_that_is_not_accepted_ends),
    cmocka_unit_test (a_naming_may_overtake_forget),
    cmocka_unit_test (a_right_beyond_the_limit_of_claims_arrives_dead),
  };
  return cmocka_run_group_tests_name ("rights: arrival", tests, NULL, NULL);
}
