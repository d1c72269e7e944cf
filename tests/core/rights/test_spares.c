/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Spare send-once rights (core/rights/spares.h), with peers that lie about them, ask for too many,
   or vanish.  The simulator covers honest nodes.  */
#include "lone_engine.h"

#include "core/rights/limits.h"
#include "core/rights/port.h"

enum { PORT = 5, OTHER_PORT = 6, NEW_HANDLE = 7, SPARE_HANDLE = 8, MOVING_NAME = 50 };

/* GIVER sends us the receive right of its port HANDLE, which has ONCES send-once rights.  Returns
   our handle for the port.  */
static uint64_t
receive_port (enum peer giver, uint64_t handle, uint32_t onces)
{
  struct desc slots[4] = { [1] = port_of (giver, handle, WIRE_RECEIVE) };
  slots[1].senders = true;
  slots[1].send_onces = onces;
  assert_int_equal (give_message (giver, slots, 1, 1), DR_OK);
  struct frame marker = node.last[giver][FRAME_FLUSH];
  marker.handle = node.last[giver][FRAME_ACCEPT].handle;
  assert_int_equal (give_frame (giver, marker), DR_OK);
  return marker.handle;
}

/* A task sends the receive right NAME, whose port has ONCES send-once rights, to PEER.  */
static void
send_port_to (enum peer peer, uint32_t name, uint32_t onces)
{
  struct desc dest = port_of (peer, PORT, WIRE_SEND);
  assert_int_equal (give_message (peer, &dest, 0, 0), DR_OK);
  send_receive_right_to (node.reply_proxy, name,
                         (struct wire_receive){ .senders = true, .send_onces = onces });
}

static enum dr_status
ask (enum peer peer, uint64_t handle, uint64_t count, uint64_t seal)
{
  return give_frame (peer, (struct frame){ FRAME_SPARES_WANTED, handle, count, .seal = seal });
}

/* Returns whether the engine offers PEER so many spares.  */
static bool
offers (enum peer peer, uint64_t handle, uint64_t count, uint64_t seal)
{
  unsigned before = node.sent[peer][FRAME_SPARES_OFFER];
  struct frame query = { FRAME_SPARES_QUERY, handle, count, .seal = seal };
  assert_int_equal (give_frame (peer, query), DR_OK);
  assert_int_equal (node.sent[peer][FRAME_SPARES_OFFER], before + 1);
  return node.last[peer][FRAME_SPARES_OFFER].flag;
}

/* Sends an empty message to HANDLE, as one that came by a send-once right.  Returns the kind of
   right by which the engine delivers it.  */
static uint8_t
send_by_old_right (enum peer peer, uint64_t handle, uint64_t seal)
{
  uint8_t data[MESSAGE_HEAD_BYTES_MAX + 8] = {};
  struct dr_out out = dr_out (data, sizeof data);
  struct rights_action delivery = {};

  message_head_write (&out, &(struct message_head){ .handle = handle, .once = true, .seal = seal });
  node.stopped = &delivery;
  assert_int_equal (give (peer, handle, buf_of (data, sizeof data)), DR_OK);
  node.stopped = NULL;
  assert_int_equal (delivery.from_former_home, seal == seal_of (SELF));
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  return delivery.to.disposition;
}

static void
a_mere_holder_gets_no_spare (void **state)
{
  begin ((struct rights_budget){});
  uint64_t port = receive_port (HONEST, PORT, 2);
  struct frame grant = { FRAME_GRANT, port, .key = key_of (HOSTILE), .id = 1 };
  struct frame claim = { FRAME_CLAIM, .key = key_of (HONEST), .count = SESSION_NUMBER, .id = 1 };
  assert_false (give_frame (HONEST, grant) || give_frame (HOSTILE, claim));

  assert_int_equal (send_by_old_right (HOSTILE, port, seal_of (HOSTILE)), WIRE_SEND);
  assert_false (offers (HOSTILE, port, 2, seal_of (HOSTILE)));
  assert_int_equal (ask (HOSTILE, port, 2, seal_of (HOSTILE)), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_SPARE], 1);
  assert_int_equal (node.last[HOSTILE][FRAME_SPARE].id, 0);

  assert_int_equal (send_by_old_right (HONEST, port, seal_of (SELF)), WIRE_SEND_ONCE);
  assert_true (offers (HONEST, port, 1, seal_of (SELF)));
  assert_int_equal (ask (HONEST, port, 1, seal_of (SELF)), DR_OK);
  assert_int_not_equal (node.last[HONEST][FRAME_SPARE].id, 0);
  end ();
}

/* The third node claims the hostile peer's port, which then outlives that peer's sessions.  */
static void
hold_for_ever (uint64_t port)
{
  struct frame grant = { FRAME_GRANT, port, .key = key_of (THIRD), .id = 1 };
  struct frame claim = { FRAME_CLAIM, .key = key_of (HOSTILE), .count = SESSION_NUMBER, .id = 1 };
  assert_false (give_frame (HOSTILE, grant) || give_frame (THIRD, claim));
}

static void
spares_count_for_their_giver_across_sessions (void **state)
{
  begin ((struct rights_budget){});
  uint32_t most = node.config.budget.spares_max;
  hold_for_ever (receive_port (HOSTILE, PORT, most));
  assert_int_equal (node.spares, most);
  meet (HOSTILE);
  assert_false (offers (HOSTILE, receive_port (HOSTILE, OTHER_PORT, 1), 1, seal_of (SELF)));
  assert_int_equal (node.spares, most);
  receive_port (HONEST, PORT, 3);
  assert_int_equal (node.spares, most + 3);
  end ();
}

/* The session ends just after the port's queue has come.  */
static void
spares_count_for_a_giver_that_has_gone (void **state)
{
  begin ((struct rights_budget){});
  struct desc slots[4] = { [1] = port_of (HOSTILE, OTHER_PORT, WIRE_RECEIVE) };
  slots[1].senders = true;
  slots[1].send_onces = 1;
  hold_for_ever (receive_port (HOSTILE, PORT, node.config.budget.spares_max));
  assert_int_equal (give_message (HOSTILE, slots, 1, 1), DR_OK);
  struct frame marker = node.last[HOSTILE][FRAME_FLUSH];
  marker.handle = node.last[HOSTILE][FRAME_ACCEPT].handle;
  node.in_datagram = true;
  assert_int_equal (give_frame (HOSTILE, marker), DR_OK);
  node.in_datagram = false;
  meet (HOSTILE);
  assert_int_equal (node.delivered, 2);
  assert_int_equal (node.spares, node.config.budget.spares_max);
  end ();
}

/* The peer may hold two ports, the root and the moved port, and the spares besides.  The node
   answers so also after the port has left, when it makes each right for the peer.  */
static void
spares_have_their_own_room_at_a_peer (void **state)
{
  for (int leaves = 0; leaves < 2; leaves++)
    {
      begin ((struct rights_budget){ .ports_held_max = 2 });
      uint32_t most = node.config.budget.spares_max;
      uint64_t port = receive_port (HONEST, PORT, most);
      if (leaves)
        send_port_to (THIRD, node.closed_name, most);
      assert_true (offers (HONEST, port, most, seal_of (SELF)));
      assert_int_equal (ask (HONEST, port, most, seal_of (SELF)), DR_OK);
      assert_int_equal (node.sent[HONEST][FRAME_SPARE], most);
      assert_int_not_equal (node.last[HONEST][FRAME_SPARE].id, 0);
      assert_int_equal (node.charged_spares, most * (1 + leaves));
      end ();
    }
}

static void
the_spares_of_a_lost_node_are_destroyed (void **state)
{
  begin ((struct rights_budget){});
  receive_port (HONEST, PORT, 3);
  unsigned dropped = node.dropped;
  meet (HONEST);
  assert_int_equal (node.dropped - dropped, 3 + 1); /* and the engine's own send right */
  end ();
}

/* --- On the former home node ---------------------------------------------------------------- */

/* The honest peer accepts the port NAME as HANDLE, and gives back its reference.  */
static void
accept_port (uint32_t name, uint64_t handle)
{
  struct port *port = port_by_name (node.rights, name);
  struct frame accept = { FRAME_ACCEPT, handle, .identity = port->identity };
  assert_int_equal (give_frame (HONEST, (struct frame){ FRAME_RELEASE, port->handle, 1 }), DR_OK);
  assert_int_equal (give_frame (HONEST, accept), DR_OK);
}

/* A task sends a port with ONCES send-once rights to the honest peer, and the proxy loses its
   senders.  Returns the proxy.  */
static uint32_t
leave_with_onces (uint32_t onces)
{
  send_port_to (HONEST, MOVING_NAME, onces);
  accept_port (MOVING_NAME, NEW_HANDLE);
  rights_no_senders (node.rights, node.now_us, node.adopted_proxy, 0);
  act ();
  assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 0);
  return node.adopted_proxy;
}

/* The same, and the proxy takes the offered spares.  */
static uint32_t
leave_remnant (uint32_t onces)
{
  uint32_t proxy = leave_with_onces (onces);
  struct frame offer = { FRAME_SPARES_OFFER, NEW_HANDLE, .flag = true };
  assert_int_equal (give_frame (HOSTILE, offer), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_SPARES_WANTED], 0);
  assert_int_equal (give_frame (HONEST, offer), DR_OK);
  assert_int_equal (node.last[HONEST][FRAME_SPARES_WANTED].count, onces);
  return proxy;
}

static void
a_message_waits_for_its_spare (void **state)
{
  struct wire_message m = { .used = WIRE_SEND_ONCE };
  struct frame spare = { FRAME_SPARE, NEW_HANDLE, .id = SPARE_HANDLE };
  begin ((struct rights_budget){});
  uint32_t remnant = leave_remnant (1);
  assert_int_equal (rights_message (node.rights, node.now_us, remnant, &m), DR_OK);
  act ();
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 1);
  assert_int_equal (give_frame (HONEST, spare), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 2);
  assert_int_equal (node.last[HONEST][FRAME_RELEASE].handle, NEW_HANDLE);
  assert_null (port_by_proxy (node.rights, remnant));
  end ();
}

static void
a_remnant_pauses_while_its_session_is_blocked (void **state)
{
  struct wire_message m = { .used = WIRE_SEND_ONCE };
  begin ((struct rights_budget){});
  uint32_t remnant = leave_remnant (2);
  for (uint64_t id = SPARE_HANDLE; id <= SPARE_HANDLE + 1; id++)
    assert_int_equal (give_frame (HONEST, (struct frame){ FRAME_SPARE, NEW_HANDLE, .id = id }), 0);
  rights_session_blocked (node.rights, node.session[HONEST], true);
  assert_int_equal (rights_message (node.rights, node.now_us, remnant, &m), DR_OK);
  act ();
  assert_true (port_by_proxy (node.rights, remnant)->paused);
  rights_session_blocked (node.rights, node.session[HONEST], false);
  act ();
  assert_false (port_by_proxy (node.rights, remnant)->paused);
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 2);
  end ();
}

static void
a_proxy_without_an_offer_keeps_its_reference (void **state)
{
  struct wire_message m = { .used = WIRE_SEND_ONCE };
  struct frame credit = { FRAME_CREDIT, .credits_count = 1, .credits = { { NEW_HANDLE, 1 } } };
  begin ((struct rights_budget){});
  uint32_t proxy = leave_with_onces (1);
  assert_int_equal (give_frame (HONEST, (struct frame){ FRAME_SPARES_OFFER, NEW_HANDLE }), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 0);
  assert_int_equal (rights_message (node.rights, node.now_us, proxy, &m), DR_OK);
  assert_int_equal (give_frame (HONEST, credit), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 2);
  assert_int_equal (give_frame (HONEST, credit), DR_OK);
  assert_int_equal (node.last[HONEST][FRAME_RELEASE].handle, NEW_HANDLE);
  assert_null (port_by_proxy (node.rights, proxy));
  end ();
}

/* The two ports may form a ring; see REMNANT_DELAY_US.  */
static void
a_port_inside_a_moving_port_keeps_its_proxy_for_a_while (void **state)
{
  begin ((struct rights_budget){});
  send_port_to (HONEST, MOVING_NAME, 0);
  accept_port (MOVING_NAME, NEW_HANDLE);
  send_receive_right_to (node.adopted_proxy, MOVING_NAME + 1,
                         (struct wire_receive){ .senders = true, .send_onces = 1 });
  accept_port (MOVING_NAME + 1, NEW_HANDLE + 1);
  rights_no_senders (node.rights, node.now_us, node.adopted_proxy, 0);
  act ();
  assert_int_equal (node.sent[HONEST][FRAME_SPARES_QUERY], 0);
  assert_true (rights_deadline (node.rights) <= node.now_us + REMNANT_DELAY_US);
  rights_tick (node.rights, node.now_us += REMNANT_DELAY_US);
  act ();
  assert_int_equal (node.sent[HONEST][FRAME_SPARES_QUERY], 1);
  end ();
}

/* Otherwise a hostile peer's ports could fill this node's budget at the honest peer.  */
static void
a_node_asks_one_peer_only_for_so_many_spares (void **state)
{
  begin ((struct rights_budget){});
  leave_with_onces (node.config.budget.spares_max + 1);
  assert_int_equal (node.sent[HONEST][FRAME_SPARES_QUERY], 0);
  end ();
}

/* The remnant would keep the dead spare's record, which counts in no budget.  */
static void
a_remnant_ends_with_any_of_its_spares (void **state)
{
  begin ((struct rights_budget){});
  uint32_t remnant = leave_remnant (2);
  for (uint64_t id = SPARE_HANDLE; id <= SPARE_HANDLE + 1; id++)
    assert_int_equal (give_frame (HONEST, (struct frame){ FRAME_SPARE, NEW_HANDLE, .id = id }), 0);
  assert_int_equal (give_frame (HONEST, (struct frame){ FRAME_DEAD, SPARE_HANDLE }), DR_OK);
  assert_null (port_by_proxy (node.rights, remnant));
  end ();
}

/* The old send-once right must become a dead name.  */
static void
a_remnant_ends_with_its_port_or_its_session (void **state)
{
  for (int dies = 0; dies < 2; dies++)
    {
      begin ((struct rights_budget){});
      uint32_t remnant = leave_remnant (1);
      assert_non_null (port_by_proxy (node.rights, remnant));
      if (dies)
        assert_int_equal (give_frame (HONEST, (struct frame){ FRAME_DEAD, NEW_HANDLE }), DR_OK);
      else
        meet (HONEST);
      assert_null (port_by_proxy (node.rights, remnant));
      end ();
    }
}

static void
a_spare_too_many_is_given_back (void **state)
{
  begin ((struct rights_budget){});
  leave_remnant (1);
  for (uint64_t id = SPARE_HANDLE; id <= SPARE_HANDLE + 1; id++)
    assert_int_equal (give_frame (HONEST, (struct frame){ FRAME_SPARE, NEW_HANDLE, .id = id }), 0);
  assert_int_equal (node.sent[HONEST][FRAME_ONCE_GONE], 1);
  assert_int_equal (node.last[HONEST][FRAME_ONCE_GONE].handle, SPARE_HANDLE + 1);
  end ();
}

static void
a_spare_of_another_peer_is_given_back (void **state)
{
  struct frame spare = { FRAME_SPARE, NEW_HANDLE, .id = SPARE_HANDLE };
  begin ((struct rights_budget){});
  uint32_t remnant = leave_remnant (1);
  assert_int_equal (give_frame (HOSTILE, spare), DR_OK);
  assert_int_equal (node.last[HOSTILE][FRAME_ONCE_GONE].handle, SPARE_HANDLE);
  assert_non_null (port_by_proxy (node.rights, remnant));
  end ();
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_mere_holder_gets_no_spare),
    cmocka_unit_test (spares_count_for_their_giver_across_sessions),
    cmocka_unit_test (spares_count_for_a_giver_that_has_gone),
    cmocka_unit_test (spares_have_their_own_room_at_a_peer),
    cmocka_unit_test (the_spares_of_a_lost_node_are_destroyed),
    cmocka_unit_test (a_message_waits_for_its_spare),
    cmocka_unit_test (a_remnant_pauses_while_its_session_is_blocked),
    cmocka_unit_test (a_proxy_without_an_offer_keeps_its_reference),
    cmocka_unit_test (a_remnant_ends_with_its_port_or_its_session),
    cmocka_unit_test (a_port_inside_a_moving_port_keeps_its_proxy_for_a_while),
    cmocka_unit_test (a_node_asks_one_peer_only_for_so_many_spares),
    cmocka_unit_test (a_remnant_ends_with_any_of_its_spares),
    cmocka_unit_test (a_spare_too_many_is_given_back),
    cmocka_unit_test (a_spare_of_another_peer_is_given_back),
  };
  return cmocka_run_group_tests_name ("rights: spares", tests, NULL, NULL);
}
