/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A hostile peer gains nothing by a hand-off, and cannot make a node blame another peer for it.  */
#include "lone_engine.h"

/* The home node treats a second open claim of one hand-off as a fault.  A granter must not get us
   to send one, not even by a new session.  */
static void
a_hand_off_that_is_repeated (void **state)
{
  begin ((struct rights_budget){});
  struct desc right = passed_on (HONEST, 7);
  assert_int_equal (give_message (HOSTILE, &right, 0, 0), DR_OK);
  meet (HOSTILE);
  assert_int_equal (give_message (HOSTILE, &right, 0, 0), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_CLAIM], 1);
  assert_int_equal (node.sent[HOSTILE][FRAME_RELAY], 1);
  end ();
}

static enum dr_status
give_claim (enum peer claimant, enum peer granter, uint64_t handoff)
{
  struct frame f
      = { .type = FRAME_CLAIM, .key = key_of (granter), .count = SESSION_NUMBER, .id = handoff };
  return give_frame (claimant, f);
}

static enum dr_status
give_grant (enum peer granter, enum peer claimant, uint64_t handoff)
{
  struct frame f
      = { .type = FRAME_GRANT, .handle = node.root, .key = key_of (claimant), .id = handoff };
  return give_frame (granter, f);
}

static void
a_hand_off_gains_no_trust (void **state)
{
  begin ((struct rights_budget){});
  rights_session_trust (node.rights, node.session[HOSTILE], RIGHTS_TRUST_USUAL);
  rights_session_trust (node.rights, node.session[THIRD], RIGHTS_TRUST_USUAL);
  assert_false (give_grant (HOSTILE, HONEST, 1) || give_claim (HONEST, HOSTILE, 1));
  assert_false (give_claim (HONEST, HOSTILE, 2) || give_grant (HOSTILE, HONEST, 2));
  assert_int_equal (node.sent[HONEST][FRAME_CLAIM_REFUSED], 2);
  struct frame release = { .type = FRAME_RELEASE, .handle = node.root, .count = 2 };
  assert_int_equal (give_frame (HONEST, release), DR_PEER_FAULT);
  meet (HONEST);
  assert_false (give_grant (HOSTILE, THIRD, 3) || give_claim (THIRD, HOSTILE, 3));
  assert_int_equal (node.sent[THIRD][FRAME_CLAIMED], 1);
  rights_session_trust (node.rights, node.session[HOSTILE], RIGHTS_TRUST_NONE);
  rights_session_trust (node.rights, node.session[THIRD], RIGHTS_TRUST_NONE);
  assert_false (give_grant (HOSTILE, THIRD, 4) || give_claim (THIRD, HOSTILE, 4));
  assert_int_equal (node.sent[THIRD][FRAME_CLAIM_REFUSED], 1);
  end ();
}

/* Otherwise the honest peer's server could use our port for the hostile one.  */
static void
a_right_that_comes_back_gains_no_trust (void **state)
{
  for (enum rights_trust trust = RIGHTS_TRUST_NONE; trust <= RIGHTS_TRUST_FULL; trust++)
    {
      begin ((struct rights_budget){});
      struct desc right = passed_on (HOSTILE, 7);
      struct frame back = { .type = FRAME_CLAIMED_BACK,
                            .handle = 5,
                            .count = node.root,
                            .key = key_of (HONEST),
                            .id = 7,
                            .identity = port_of (HOSTILE, 5, WIRE_SEND).identity };
      struct rights_action delivery = {};
      node.stopped = &delivery;
      rights_session_trust (node.rights, node.session[HOSTILE], trust);
      assert_false (give_message (HONEST, &right, 0, 0) || give_frame (HOSTILE, back));
      assert_int_equal (delivery.message->reply.reference,
                        trust == RIGHTS_TRUST_FULL ? WIRE_LOCAL : WIRE_PROXY);
      rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
      end ();
    }
}

/* The hostile peer makes an honest one claim ever more, and grants nothing.  The honest peer's
   other hand-offs still work, in both directions.  */
static void
claims_that_are_never_granted (void **state)
{
  enum { MOST = 8 };
  begin ((struct rights_budget){ .ports_named_max = MOST });
  for (uint64_t id = 1; id <= 3 * MOST; id++)
    assert_int_equal (give_claim (HONEST, HOSTILE, id), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_CLAIM_FAILED], 2 * MOST);
  assert_int_equal (give_grant (HONEST, THIRD, 1), DR_OK);
  assert_int_equal (give_claim (THIRD, HONEST, 1), DR_OK);
  assert_int_equal (node.sent[THIRD][FRAME_CLAIMED], 1);
  assert_int_equal (give_claim (HONEST, THIRD, 1), DR_OK);
  assert_int_equal (give_grant (THIRD, HONEST, 1), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_CLAIMED], 1);
  end ();
}

/* An honest peer passes ever more rights to the hostile one, which claims none.  */
static void
grants_that_are_never_claimed (void **state)
{
  enum { MOST = 8 };
  struct rights_counts counts;
  begin ((struct rights_budget){ .ports_named_max = MOST });
  for (uint64_t id = 1; id <= 3 * MOST; id++)
    assert_int_equal (give_grant (HONEST, HOSTILE, id), DR_OK);
  rights_count (node.rights, &counts);
  assert_int_equal (counts.grants, MOST);
  struct desc right = passed_on (THIRD, 100);
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  end ();
}

/* A silent home node makes a peer ask for a relay.  The peer cannot know that it holds too many of
   our ports for that.  */
static void
a_relay_for_a_peer_at_its_limit (void **state)
{
  begin ((struct rights_budget){ .ports_held_max = 1 });
  struct frame relay = { .type = FRAME_RELAY, .id = hand_off (HOSTILE, HONEST) };
  assert_int_equal (give_frame (HONEST, relay), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_RELAY_FAILED], 1);
  end ();
}

/* The hostile peer says that it has claimed a right.  The grant must not stay at the home node.  */
static void
a_claim_that_was_never_made (void **state)
{
  begin ((struct rights_budget){});
  struct frame done = { .type = FRAME_DONE, .id = hand_off (HONEST, HOSTILE), .flag = true };
  assert_int_equal (give_frame (HOSTILE, done), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_UNGRANT], 1);
  end ();
}

static enum dr_status
give_moved (uint64_t handle, enum peer home)
{
  struct frame f = { .type = FRAME_MOVED, .handle = handle, .id = 7, .at = location_of (home) };
  return give_frame (HOSTILE, f);
}

static void
a_send_once_right_that_moves (void **state)
{
  begin ((struct rights_budget){});
  struct desc right = port_of (HOSTILE, 5, WIRE_SEND_ONCE);
  assert_int_equal (give_message (HOSTILE, &right, 0, 0), DR_OK);
  assert_int_equal (give_moved (5, HONEST), DR_PEER_FAULT);
  assert_int_equal (node.sent[HONEST][FRAME_CLAIM], 0);
  end ();
}

/* An honest relay has named a port as its own.  Then it gets the receive right, and answers a claim
   with the same handle and the port's true identity.  */
static void
a_port_that_moves_to_its_relay (void **state)
{
  begin ((struct rights_budget){});
  struct desc right = port_of (HOSTILE, 5, WIRE_SEND), relayed = port_of (HONEST, 6, WIRE_SEND);
  struct frame claimed = {
    .type = FRAME_CLAIMED, .handle = 6, .key = key_of (HOSTILE), .id = 7, .identity = right.identity
  };
  assert_int_equal (give_message (HOSTILE, &right, 0, 0), DR_OK);
  assert_int_equal (give_message (HONEST, &relayed, 0, 0), DR_OK);
  assert_int_equal (give_moved (5, HONEST), DR_OK);
  assert_int_equal (give_frame (HONEST, claimed), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_DONE], 1);
  assert_false (node.last[HOSTILE][FRAME_DONE].flag);
  assert_int_equal (node.sent[HOSTILE][FRAME_FLUSH], 0);
  end ();
}

/* A server here may have the hostile peer's port already, and would pass its requests on.  */
static void
a_port_that_becomes_an_entrusted_one (void **state)
{
  begin ((struct rights_budget){});
  struct desc right = port_of (HOSTILE, 5, WIRE_SEND);
  struct frame answer = { .type = FRAME_ENTRUSTED,
                          .handle = 6,
                          .key = key_of (HOSTILE),
                          .id = 7,
                          .identity = right.identity };
  assert_false (give_message (HOSTILE, &right, 0, 0) || give_moved (5, HONEST));
  assert_int_equal (give_frame (HONEST, answer), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_DONE], 1);
  assert_false (node.last[HOSTILE][FRAME_DONE].flag);
  assert_int_equal (node.sent[HOSTILE][FRAME_FLUSH], 0);
  end ();
}

static void
a_grant_is_for_one_node_and_one_session (void **state)
{
  struct frame stale
      = { .type = FRAME_CLAIM, .key = key_of (HONEST), .count = SESSION_NUMBER - 1, .id = 1 };
  begin ((struct rights_budget){});
  assert_false (give_grant (HONEST, THIRD, 1) || give_claim (HOSTILE, HONEST, 1));
  assert_int_equal (give_frame (THIRD, stale), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_CLAIM_FAILED], 1);
  assert_int_equal (node.sent[THIRD][FRAME_CLAIM_FAILED], 1);
  assert_int_equal (give_claim (THIRD, HONEST, 1), DR_OK);
  assert_int_equal (node.sent[THIRD][FRAME_CLAIMED], 1);
  end ();
}

static void
a_port_that_was_given_back_is_out_of_reach (void **state)
{
  begin ((struct rights_budget){});
  struct frame release = { .type = FRAME_RELEASE, .handle = node.root, .count = 1 };
  struct desc yours = { .kind = DESC_YOURS, .disposition = WIRE_SEND, .handle = node.root };
  struct desc slots[4] = { [1] = port_of (HOSTILE, 5, WIRE_RECEIVE) };
  assert_false (give_message (HOSTILE, slots, 1, 1) || give_frame (HOSTILE, release));
  assert_int_equal (give_grant (HOSTILE, THIRD, 1), DR_PEER_FAULT);
  node.root = node.last[HOSTILE][FRAME_ACCEPT].handle;
  assert_int_equal (give_message (HOSTILE, &(struct desc){}, 0, 0), DR_OK);
  assert_int_equal (give_message (HOSTILE, &yours, 0, 0), DR_PEER_FAULT);
  end ();
}

/* The granter may still reach the home node.  */
static void
a_claim_outlasts_its_session (void **state)
{
  struct desc right = passed_on (HONEST, 7);
  begin ((struct rights_budget){});
  assert_int_equal (give_message (THIRD, &right, 0, 0), DR_OK);
  rights_session_down (node.rights, node.now_us, node.session[HONEST]);
  act ();
  assert_int_equal (node.delivered, 0);
  assert_int_equal (node.sent[THIRD][FRAME_RELAY], 1);
  end ();
}

static void
only_the_home_node_answers_a_claim (void **state)
{
  struct frame refused = { .type = FRAME_CLAIM_REFUSED, .key = key_of (THIRD), .id = 7 };
  struct desc right = passed_on (HONEST, 7);
  begin ((struct rights_budget){});
  assert_int_equal (give_message (THIRD, &right, 0, 0), DR_OK);
  assert_int_equal (give_frame (HOSTILE, refused), DR_PEER_FAULT);
  assert_int_equal (give_frame (HONEST, refused), DR_OK);
  assert_int_equal (node.sent[THIRD][FRAME_RELAY], 1);
  end ();
}

/* Hand-offs have small numbers, which any peer can guess.  */
static void
only_its_receiver_ends_a_hand_off (void **state)
{
  begin ((struct rights_budget){});
  struct frame relay = { .type = FRAME_RELAY, .id = hand_off (HONEST, THIRD) };
  assert_int_equal (give_frame (HOSTILE, relay), DR_PEER_FAULT);
  end ();
}

/* Has PEER name its port 5 to us.  Returns the proxy.  */
static uint32_t
hold_port (enum peer peer)
{
  struct desc right = port_of (peer, 5, WIRE_SEND);
  assert_int_equal (give_message (peer, &right, 0, 0), DR_OK);
  return node.reply_proxy;
}

/* Sends a message to the proxy TO, with a right to the proxy REPLY.  */
static void
send_right (uint32_t to, uint32_t reply)
{
  struct wire_message m = { .used = WIRE_SEND, .reply = { WIRE_PROXY, WIRE_SEND, .proxy = reply } };
  assert_int_equal (rights_message (node.rights, node.now_us, to, &m), DR_OK);
  act ();
}

static void
only_the_home_node_confirms_a_returned_right (void **state)
{
  enum { TICKETS_MAX = 20 };
  unsigned taken = 0;
  begin ((struct rights_budget){});
  uint32_t proxy = hold_port (HONEST);
  send_right (proxy, proxy);
  for (struct frame f = { .type = FRAME_TAKEN }; f.id < TICKETS_MAX; f.id++)
    {
      assert_int_equal (give_frame (HOSTILE, f), DR_PEER_FAULT);
      taken += give_frame (HONEST, f) == DR_OK;
    }
  assert_int_equal (taken, 1);
  end ();
}

/* Makes us the relay of HOLDER for the port 5 of HOME.  Returns our handle of the port.  */
static uint64_t
relay_for (enum peer holder, enum peer home)
{
  struct frame relay = { .type = FRAME_RELAY, .id = hand_off (home, holder) };
  assert_int_equal (give_frame (holder, relay), DR_OK);
  return node.last[holder][FRAME_RELAYED].handle;
}

/* The peer may be unable to tell that a hand-off leads to the port that it has.  */
static void
a_relay_keeps_its_name_for_a_port (void **state)
{
  begin ((struct rights_budget){});
  relay_for (THIRD, HONEST);
  send_right (hold_port (THIRD), hold_port (HONEST));
  assert_int_equal (node.sent[THIRD][FRAME_MESSAGE], 2);
  assert_int_equal (node.sent[HONEST][FRAME_GRANT], 1);
  end ();
}

static void
only_the_next_node_answers_a_passed_marker (void **state)
{
  begin ((struct rights_budget){});
  struct frame marker = { .type = FRAME_FLUSH, .handle = relay_for (THIRD, HONEST) };
  assert_int_equal (give_frame (THIRD, marker), DR_OK);
  struct frame answer = { .type = FRAME_FLUSHED, .id = node.last[HONEST][FRAME_FLUSH].count };
  assert_int_equal (give_frame (HOSTILE, answer), DR_OK);
  assert_int_equal (node.sent[THIRD][FRAME_FLUSHED], 0);
  assert_int_equal (give_frame (HONEST, answer), DR_OK);
  assert_int_equal (node.sent[THIRD][FRAME_FLUSHED], 1);
  end ();
}

static void
a_confined_peer_gets_no_grant (void **state)
{
  begin ((struct rights_budget){});
  rights_session_confine (node.rights, node.session[HOSTILE]);
  send_right (hold_port (HOSTILE), hold_port (HONEST));
  assert_int_equal (node.sent[HOSTILE][FRAME_MESSAGE], 1);
  assert_int_equal (node.sent[HONEST][FRAME_GRANT], 0);
  end ();
}

static void
moves_without_end (void **state)
{
  enum { MOST = 8 };
  struct frame moved = { .type = FRAME_MOVED, .handle = 5, .at = location_of (HONEST) };
  begin ((struct rights_budget){ .ports_named_max = MOST });
  hold_port (HOSTILE);
  for (moved.id = 1; moved.id <= MOST; moved.id++)
    assert_int_equal (give_frame (HOSTILE, moved), DR_OK);
  assert_int_equal (give_frame (HOSTILE, moved), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_CLAIM], MOST);
  assert_int_equal (node.last[HOSTILE][FRAME_DONE].id, moved.id);
  end ();
}

/* The hostile peer has lost its say when the answer to its second MOVED comes.  */
static void
a_former_route_cannot_move_the_port (void **state)
{
  struct frame moved = { .type = FRAME_MOVED, .handle = 5, .id = 8, .at = location_of (THIRD) };
  begin ((struct rights_budget){});
  struct frame claimed = { .type = FRAME_CLAIMED,
                           .handle = 6,
                           .key = key_of (HOSTILE),
                           .id = 7,
                           .identity = port_of (HOSTILE, 5, WIRE_SEND).identity };
  hold_port (HOSTILE);
  assert_false (give_moved (5, HONEST) || give_frame (HOSTILE, moved));
  assert_int_equal (give_frame (HONEST, claimed), DR_OK);
  struct frame answer = { .type = FRAME_FLUSHED, .id = node.last[HOSTILE][FRAME_FLUSH].count };
  claimed.id = moved.id;
  assert_false (give_frame (HOSTILE, answer) || give_frame (THIRD, claimed));
  assert_int_equal (node.sent[HONEST][FRAME_FLUSH], 0);
  assert_int_equal (node.sent[THIRD][FRAME_RELEASE], 1);
  end ();
}

/* Frames that wait for a claim are not decoded yet, but they count.  */
static void
frames_without_end_behind_a_claim (void **state)
{
  enum { MOST = 8 };
  struct desc right = passed_on (HONEST, 7);
  begin ((struct rights_budget){ .waiting_messages_max = MOST });
  for (int i = 0; i < MOST; i++)
    assert_int_equal (give_message (HOSTILE, &right, 0, 0), DR_OK);
  assert_int_equal (give_message (HOSTILE, &right, 0, 0), DR_PEER_FAULT);
  end ();
}

static void
a_fault_behind_a_claim_ends_the_session (void **state)
{
  struct desc right = passed_on (HONEST, 7);
  struct frame failed = { .type = FRAME_CLAIM_FAILED, .key = key_of (HOSTILE), .id = 7 };
  begin ((struct rights_budget){});
  struct frame release = { .type = FRAME_RELEASE, .handle = node.root, .count = 2 };
  assert_false (give_message (HOSTILE, &right, 0, 0) || give_frame (HOSTILE, release));
  assert_int_equal (give_frame (HONEST, failed), DR_OK);
  assert_int_equal (give_message (HOSTILE, &(struct desc){}, 0, 0), DR_PEER_FAULT);
  end ();
}

/* The kernel has only so many user references for a name.  */
static void
requests_for_the_root_without_end (void **state)
{
  enum { REQUESTS = 1000 };
  begin ((struct rights_budget){});
  for (int i = 0; i < REQUESTS; i++)
    assert_int_equal (give_frame (HOSTILE, (struct frame){ .type = FRAME_GET_ROOT }), DR_OK);
  assert_in_range (node.dropped, REQUESTS / 2, REQUESTS);
  end ();
}

/* The import would end with the send-once right, although the hand-off still needs it.  */
static void
a_handed_off_port_becomes_a_send_once_right (void **state)
{
  begin ((struct rights_budget){});
  hand_off (HOSTILE, HONEST);
  rights_abandon (node.rights, node.now_us, hold_port (HOSTILE));
  struct desc once = port_of (HOSTILE, 5, WIRE_SEND_ONCE);
  assert_int_equal (give_message (HOSTILE, &once, 0, 0), DR_PEER_FAULT);
  end ();
}

static void
markers_of_ended_sessions_wait_for_a_full_link (void **state)
{
  enum { MOST = 8, SESSIONS = 3 };
  struct rights_counts counts;
  struct frame marker = { .type = FRAME_FLUSH };
  begin ((struct rights_budget){ .waiting_messages_max = MOST });
  uint32_t proxy = hold_port (HONEST);
  rights_session_blocked (node.rights, node.session[HONEST], true);
  for (int i = 0; i < SESSIONS; i++)
    {
      send_right (hold_port (HOSTILE), proxy);
      struct frame relay = { .type = FRAME_RELAY, .id = node.last[HONEST][FRAME_GRANT].id };
      assert_int_equal (give_frame (HOSTILE, relay), DR_OK);
      marker.handle = node.last[HOSTILE][FRAME_RELAYED].handle;
      for (int k = 0; k < MOST; k++)
        assert_int_equal (give_frame (HOSTILE, marker), DR_OK);
      meet (HOSTILE);
    }
  rights_count (node.rights, &counts);
  assert_int_equal (counts.messages, MOST);
  end ();
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_hand_off_that_is_repeated),
    cmocka_unit_test (a_hand_off_gains_no_trust),
    cmocka_unit_test (a_right_that_comes_back_gains_no_trust),
    cmocka_unit_test (claims_that_are_never_granted),
    cmocka_unit_test (grants_that_are_never_claimed),
    cmocka_unit_test (a_relay_for_a_peer_at_its_limit),
    cmocka_unit_test (a_claim_that_was_never_made),
    cmocka_unit_test (a_send_once_right_that_moves),
    cmocka_unit_test (a_port_that_moves_to_its_relay),
    cmocka_unit_test (a_port_that_becomes_an_entrusted_one),
    cmocka_unit_test (a_grant_is_for_one_node_and_one_session),
    cmocka_unit_test (a_port_that_was_given_back_is_out_of_reach),
    cmocka_unit_test (a_claim_outlasts_its_session),
    cmocka_unit_test (only_the_home_node_answers_a_claim),
    cmocka_unit_test (only_its_receiver_ends_a_hand_off),
    cmocka_unit_test (only_the_home_node_confirms_a_returned_right),
    cmocka_unit_test (a_relay_keeps_its_name_for_a_port),
    cmocka_unit_test (only_the_next_node_answers_a_passed_marker),
    cmocka_unit_test (a_confined_peer_gets_no_grant),
    cmocka_unit_test (moves_without_end),
    cmocka_unit_test (a_former_route_cannot_move_the_port),
    cmocka_unit_test (frames_without_end_behind_a_claim),
    cmocka_unit_test (a_fault_behind_a_claim_ends_the_session),
    cmocka_unit_test (requests_for_the_root_without_end),
    cmocka_unit_test (a_handed_off_port_becomes_a_send_once_right),
    cmocka_unit_test (markers_of_ended_sessions_wait_for_a_full_link),
  };
  return cmocka_run_group_tests_name ("rights: hostile hand-offs", tests, NULL, NULL);
}
