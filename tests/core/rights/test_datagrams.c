/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine acts on some frames late.  netmsg passes in all frames of a datagram before any action
   runs, and a frame can wait for a third node.  A peer's lies in between do no harm (R7).  */
#include "lone_engine.h"

#include "core/rights/handoff.h"

enum { HANDLE = 5, HANDOFF = 77 };

/* The hostile peer sends the receive right of the honest peer's port.  */
static void
forge (void)
{
  struct desc slots[4] = { [1] = port_of (HONEST, HANDLE, WIRE_RECEIVE) };
  assert_int_equal (give_message (HOSTILE, slots, 1, 1), DR_OK);
}

/* The honest peer answers our marker, so the port is still there.  */
static void
expose_forgery (void)
{
  struct frame answer = { .type = FRAME_FLUSHED, .id = node.last[HONEST][FRAME_FLUSH].count };
  assert_int_equal (give_frame (HONEST, answer), DR_OK);
}

/* Returns the handle of a live port for which the hostile peer has one reference, and got DEAD.  */
static uint64_t
disowned_handle (void)
{
  struct desc right = port_of (HONEST, HANDLE, WIRE_SEND);
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  forge ();
  expose_forgery ();
  assert_int_equal (node.sent[HOSTILE][FRAME_DEAD], 1);
  return node.last[HOSTILE][FRAME_DEAD].handle;
}

/* The hostile peer sends a message to HANDLE that names one hand-off once or twice.  */
static enum dr_status
name_handoff (uint64_t handle, uint32_t times)
{
  struct desc slots[2] = { passed_on (STRANGER, HANDOFF), passed_on (STRANGER, HANDOFF) };
  uint64_t root = node.root;
  node.root = handle;
  enum dr_status st = give_message (HOSTILE, slots, times - 1, 0);
  node.root = root;
  return st;
}

static void
refuse_to_relay (void)
{
  struct frame refusal = { .type = FRAME_RELAY_FAILED, .id = HANDOFF };
  assert_int_equal (give_frame (HOSTILE, refusal), DR_OK);
}

static void
a_new_reference_postpones_forget (void **state)
{
  begin ((struct rights_budget){});
  struct frame release = { .type = FRAME_RELEASE, .handle = disowned_handle (), .count = 1 };
  node.in_datagram = true;
  assert_int_equal (give_frame (HOSTILE, release), DR_OK);
  forge ();
  node.in_datagram = false;
  assert_int_equal (name_handoff (release.handle, 1), DR_OK);
  refuse_to_relay ();
  expose_forgery ();
  forge ();
  assert_int_equal (name_handoff (release.handle, 2), DR_PEER_FAULT);
  assert_int_equal (node.sent[HOSTILE][FRAME_FORGET], 0);
  release.count = 2;
  assert_int_equal (give_frame (HOSTILE, release), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_FORGET], 1);
  end ();
}

/* No frame is known to leave a claim without its message, so the test makes the claim itself.  */
static void
an_answered_claim_is_named_twice (void **state)
{
  struct location at = location_of (STRANGER);
  begin ((struct rights_budget){});
  struct session *s = session_find (node.rights, node.session[HOSTILE]);
  claim_start (node.rights, claim_new (node.rights, s, HANDOFF, &at), NULL, node.root);
  act ();
  refuse_to_relay ();
  assert_int_equal (name_handoff (node.root, 2), DR_PEER_FAULT);
  assert_int_equal (name_handoff (node.root, 1), DR_OK);
  end ();
}

static bool
is_at_fault (enum peer peer)
{
  struct rights_use use;
  rights_session_use (node.rights, node.session[peer], &use);
  return use.at_fault;
}

static void
a_late_fault_shows_without_another_frame (void **state)
{
  begin ((struct rights_budget){});
  struct frame too_many = { .type = FRAME_RELEASE, .handle = node.root, .count = 2 };
  assert_int_equal (name_handoff (node.root, 1), DR_OK);
  assert_int_equal (give_frame (HOSTILE, too_many), DR_OK);
  assert_false (is_at_fault (HOSTILE));
  refuse_to_relay ();
  assert_true (is_at_fault (HOSTILE));
  assert_false (is_at_fault (HONEST));
  meet (HOSTILE);
  assert_false (is_at_fault (HOSTILE));
  end ();
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_new_reference_postpones_forget),
    cmocka_unit_test (an_answered_claim_is_named_twice),
    cmocka_unit_test (a_late_fault_shows_without_another_frame),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
