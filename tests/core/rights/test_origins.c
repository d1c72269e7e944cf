/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A driver trusts a port as it trusts the port's home node, unless the port has moved.  So the peer
   that brings a receive right must not be able to hide that move.  */
#include "lone_engine.h"

enum { HANDLE = 5, OTHER_HANDLE = 6, OUR_NAME = 50 };

/* Has the honest peer name RIGHT to us.  Returns whether its port counts as moved.  */
static bool
seems_moved (struct desc right)
{
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  return rights_proxy_has_moved (node.rights, node.reply_proxy);
}

static void
moves_are_seen (void **state)
{
  begin ((struct rights_budget){});
  struct desc lent = port_of (HOSTILE, 1, WIRE_SEND), returned = port_of (HONEST, 2, WIRE_SEND);
  lent.kind = returned.kind = DESC_MINE_FOREIGN;
  returned.handle = OTHER_HANDLE;
  assert_true (seems_moved (lent));
  assert_true (seems_moved (returned));
  assert_false (seems_moved (port_of (HONEST, HANDLE, WIRE_SEND)));
  send_receive_right_to (node.reply_proxy, OUR_NAME, (struct wire_receive){ .senders = true });
  assert_true (rights_proxy_has_moved (node.rights, node.adopted_proxy));
  end ();
}

/* The hostile peer passes on a port for which we are its relay.  */
static void
a_relay_tells_every_holder (void **state)
{
  begin ((struct rights_budget){});
  uint64_t handoff = hand_off (THIRD, HOSTILE);
  assert_int_equal (give_frame (HOSTILE, (struct frame){ .type = FRAME_RELAY, .id = handoff }),
                    DR_OK);
  struct frame grant = { .type = FRAME_GRANT,
                         .handle = node.last[HOSTILE][FRAME_RELAYED].handle,
                         .key = key_of (HONEST),
                         .id = 1 };
  struct frame claim
      = { .type = FRAME_CLAIM, .count = SESSION_NUMBER, .key = key_of (HOSTILE), .id = 1 };
  assert_int_equal (give_frame (HOSTILE, grant), DR_OK);
  assert_int_equal (give_frame (HONEST, claim), DR_OK);
  assert_int_equal (node.last[HONEST][FRAME_CLAIMED].identity.serial,
                    grant.handle | SERIAL_OF_RELAY);

  struct desc relayed = port_of (HONEST, OTHER_HANDLE, WIRE_SEND);
  relayed.kind = DESC_MINE_FOREIGN;
  relayed.identity.serial |= SERIAL_OF_RELAY;
  assert_false (seems_moved (relayed));
  assert_true (rights_proxy_is_relayed (node.rights, node.reply_proxy));
  end ();
}

/* A receive right claims that we have made its port, and guesses our handle for it.  The peer may
   have NAMED the port before, as a relay does.  */
static void
guess_handles (bool named)
{
  for (uint64_t guess = 1; guess < 8; guess++)
    {
      begin ((struct rights_budget){});
      struct desc right = port_of (HOSTILE, HANDLE, WIRE_SEND);
      struct desc slots[4] = { [1] = port_of (HOSTILE, HANDLE, WIRE_RECEIVE) };
      slots[1].identity = (struct identity){ key_of (SELF), 0, guess };
      slots[1].senders = true;
      if (named)
        assert_int_equal (give_message (HOSTILE, &right, 0, 0), DR_OK);
      assert_int_equal (give_message (HOSTILE, slots, 1, 1), DR_OK);
      assert_int_equal (node.sent[HOSTILE][FRAME_ACCEPT], 1);
      assert_int_not_equal (node.last[HOSTILE][FRAME_ACCEPT].handle, guess);
      end ();
    }
}

static void
a_new_port_does_not_become_ours (void **state)
{
  guess_handles (false);
}

static void
a_known_port_does_not_become_ours (void **state)
{
  guess_handles (true);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (moves_are_seen),
    cmocka_unit_test (a_relay_tells_every_holder),
    cmocka_unit_test (a_new_port_does_not_become_ours),
    cmocka_unit_test (a_known_port_does_not_become_ours),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
