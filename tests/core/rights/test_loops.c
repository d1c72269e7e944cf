/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A former home node makes the routes of two honest nodes lead to each other.  */
#include "lone_engine.h"

#include "core/rights/limits.h"
#include "core/rights/port.h"

enum { HANDLE = 5, OTHER_HANDLE = 6, HANDOFF = 7, DEST_HANDLE = 8, PORT_NAME = 500 };

/* Moves a port of ours to the hostile peer, which grants our old handle to the honest one.  Returns
   that handle.  */
static uint64_t
become_relay (void)
{
  struct desc dest = port_of (HOSTILE, DEST_HANDLE, WIRE_SEND);
  assert_int_equal (give_message (HOSTILE, &dest, 0, 0), DR_OK);
  send_receive_right_to (node.reply_proxy, PORT_NAME, (struct wire_receive){ .senders = true });
  const struct port *port = port_by_name (node.rights, PORT_NAME);
  struct frame accept = { .type = FRAME_ACCEPT, .handle = HANDLE, .identity = port->identity };
  struct frame grant
      = { .type = FRAME_GRANT, .handle = port->handle, .key = key_of (HONEST), .id = HANDOFF };
  struct frame claim
      = { .type = FRAME_CLAIM, .key = key_of (HOSTILE), .count = SESSION_NUMBER, .id = HANDOFF };
  assert_int_equal (give_frame (HOSTILE, accept), DR_OK);
  assert_int_equal (give_frame (HOSTILE, grant), DR_OK);
  assert_int_equal (give_frame (HONEST, claim), DR_OK);
  assert_int_equal (node.last[HONEST][FRAME_CLAIMED].handle, port->handle);
  return port->handle;
}

/* The hostile peer says that the port has moved to the honest one, and we follow.  */
static void
follow_to_honest_peer (void)
{
  struct frame moved
      = { .type = FRAME_MOVED, .handle = HANDLE, .id = HANDOFF, .at = location_of (HONEST) };
  struct frame claimed = { .type = FRAME_CLAIMED,
                           .handle = OTHER_HANDLE,
                           .key = key_of (HOSTILE),
                           .id = HANDOFF,
                           .identity = port_by_name (node.rights, PORT_NAME)->identity };
  assert_int_equal (give_frame (HOSTILE, moved), DR_OK);
  assert_int_equal (give_frame (HONEST, claimed), DR_OK);
  struct frame flushed = { .type = FRAME_FLUSHED, .id = node.last[HOSTILE][FRAME_FLUSH].count };
  assert_int_equal (give_frame (HOSTILE, flushed), DR_OK);
}

static enum dr_status
give_hops (enum peer peer, uint64_t handle, uint64_t count)
{
  return give_frame (peer, (struct frame){ .type = FRAME_HOPS, .handle = handle, .count = count });
}

static void
a_loop_ends_its_port (void **state)
{
  begin ((struct rights_budget){});
  uint64_t handle = become_relay ();
  assert_int_equal (node.sent[HONEST][FRAME_HOPS], 0);
  follow_to_honest_peer ();
  assert_int_equal (node.sent[HONEST][FRAME_HOPS], 1);
  meet (HOSTILE);
  /* The honest peer's route leads to us, so it passes each HOPS back.  */
  for (unsigned count = 1; count < LOOP_HOPS; count += 2)
    {
      const struct frame *hops = &node.last[HONEST][FRAME_HOPS];
      assert_int_equal (hops->count, count);
      assert_int_equal (hops->handle, handle);
      assert_int_equal (node.sent[HONEST][FRAME_DEAD], 0);
      assert_int_equal (give_hops (HONEST, OTHER_HANDLE, count + 1), DR_OK);
    }
  assert_int_equal (node.last[HONEST][FRAME_DEAD].handle, handle);
  assert_int_equal (node.last[HONEST][FRAME_RELEASE].handle, OTHER_HANDLE);
  end ();
}

static void
only_the_route_is_believed (void **state)
{
  begin ((struct rights_budget){});
  become_relay ();
  struct desc second = { .kind = DESC_MINE_FOREIGN,
                         .disposition = WIRE_SEND,
                         .handle = HANDLE,
                         .identity = port_by_name (node.rights, PORT_NAME)->identity };
  node.in_datagram = true; /* so we still have the second import */
  assert_int_equal (give_message (THIRD, &second, 0, 0), DR_OK);
  assert_int_equal (give_hops (THIRD, HANDLE, LOOP_HOPS), DR_OK);
  node.in_datagram = false;
  assert_int_equal (give_hops (HOSTILE, HANDLE, 1), DR_OK);
  assert_int_equal (node.last[HONEST][FRAME_HOPS].count, 2);
  assert_int_equal (node.sent[HONEST][FRAME_DEAD], 0);
  assert_int_equal (give_hops (HOSTILE, HANDLE, LOOP_HOPS + 1), DR_PEER_FAULT);
  end ();
}

static void
hops_do_not_pile_up_for_a_slow_holder (void **state)
{
  begin ((struct rights_budget){});
  become_relay ();
  rights_session_blocked (node.rights, node.session[HONEST], true);
  for (unsigned count = LOOP_HOPS - 1; count > 0; count--)
    assert_int_equal (give_hops (HOSTILE, HANDLE, count), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_HOPS], 0);
  rights_session_blocked (node.rights, node.session[HONEST], false);
  act ();
  assert_int_equal (node.sent[HONEST][FRAME_HOPS], 1);
  assert_int_equal (node.last[HONEST][FRAME_HOPS].count, LOOP_HOPS);
  end ();
}

/* Otherwise the old route could end the port for our holders after it has moved on.  */
static void
a_new_route_voids_the_old_count (void **state)
{
  begin ((struct rights_budget){});
  become_relay ();
  rights_session_blocked (node.rights, node.session[HONEST], true);
  assert_int_equal (give_hops (HOSTILE, HANDLE, LOOP_HOPS - 1), DR_OK);
  follow_to_honest_peer ();
  rights_session_blocked (node.rights, node.session[HONEST], false);
  act ();
  assert_int_equal (node.last[HONEST][FRAME_HOPS].count, 1);
  end ();
}

/* HOPS ends at a port that arrives, and our marker never comes out of a loop.  */
static void
a_doubtful_right_does_not_outlast_its_giver (void **state)
{
  begin ((struct rights_budget){});
  become_relay ();
  follow_to_honest_peer ();
  const struct port *port = port_by_name (node.rights, PORT_NAME);
  struct desc slots[4] = { [1] = { .kind = DESC_RECEIVE,
                                   .disposition = WIRE_RECEIVE,
                                   .identity = port->identity,
                                   .secret = port->secret } };
  assert_int_equal (give_message (THIRD, slots, 1, 1), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_FLUSH], 1);
  meet (THIRD);
  assert_int_equal (node.sent[HONEST][FRAME_HOPS], 2);
  assert_int_equal (give_hops (HONEST, OTHER_HANDLE, LOOP_HOPS), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_DEAD], 1);
  end ();
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_loop_ends_its_port),
    cmocka_unit_test (only_the_route_is_believed),
    cmocka_unit_test (hops_do_not_pile_up_for_a_slow_holder),
    cmocka_unit_test (a_new_route_voids_the_old_count),
    cmocka_unit_test (a_doubtful_right_does_not_outlast_its_giver),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
