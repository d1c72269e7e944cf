/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A hostile peer gains nothing by a hand-off, and cannot make a node blame another peer for it.  */
#include "lone_engine.h"

/* The home node treats a second open claim of one hand-off as a fault.  A granter must not get us
   to send one, not even by a new session.  */
static void
a_hand_off_that_is_repeated (void **state)
{
  begin ((struct rights_budget){ 0 });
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
  begin ((struct rights_budget){ 0 });
  rights_session_trust (node.rights, node.session[HOSTILE], RIGHTS_TRUST_USUAL);
  rights_session_trust (node.rights, node.session[THIRD], RIGHTS_TRUST_USUAL);
  assert_false (give_grant (HOSTILE, HONEST, 1) || give_claim (HONEST, HOSTILE, 1));
  assert_false (give_claim (HONEST, HOSTILE, 2) || give_grant (HOSTILE, HONEST, 2));
  assert_int_equal (node.sent[HONEST][FRAME_CLAIM_REFUSED], 2);
  assert_false (give_grant (HOSTILE, THIRD, 3) || give_claim (THIRD, HOSTILE, 3));
  assert_int_equal (node.sent[THIRD][FRAME_CLAIMED], 1);
  rights_session_trust (node.rights, node.session[HOSTILE], RIGHTS_TRUST_NONE);
  rights_session_trust (node.rights, node.session[THIRD], RIGHTS_TRUST_NONE);
  assert_false (give_grant (HOSTILE, THIRD, 4) || give_claim (THIRD, HOSTILE, 4));
  assert_int_equal (node.sent[THIRD][FRAME_CLAIM_REFUSED], 1);
  end ();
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
  begin ((struct rights_budget){ 0 });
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
  begin ((struct rights_budget){ 0 });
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
  begin ((struct rights_budget){ 0 });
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
  begin ((struct rights_budget){ 0 });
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

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_hand_off_that_is_repeated),
    cmocka_unit_test (a_hand_off_gains_no_trust),
    cmocka_unit_test (claims_that_are_never_granted),
    cmocka_unit_test (grants_that_are_never_claimed),
    cmocka_unit_test (a_relay_for_a_peer_at_its_limit),
    cmocka_unit_test (a_claim_that_was_never_made),
    cmocka_unit_test (a_send_once_right_that_moves),
    cmocka_unit_test (a_port_that_moves_to_its_relay),
    cmocka_unit_test (a_port_that_becomes_an_entrusted_one),
  };
  return cmocka_run_group_tests_name ("rights: hostile hand-offs", tests, NULL, NULL);
}
