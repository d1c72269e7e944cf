/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hand-offs and relays involve three nodes.  One of them cannot spoil what the other two have with
   each other.  */
#include "lone_engine.h"

#include "core/rights/session.h"

/* Has PEER name its port HANDLE to us.  Returns the port's proxy.  */
static uint32_t
proxy_of (enum peer peer, uint64_t handle)
{
  struct desc right = port_of (peer, handle, WIRE_SEND);
  assert_int_equal (give_message (peer, &right, 0, 0), DR_OK);
  return node.reply_proxy;
}

static void
send_empty (uint32_t proxy, uint32_t messages)
{
  struct wire_message m = { .used = WIRE_SEND };
  for (uint32_t i = 0; i < messages; i++)
    assert_int_equal (rights_message (node.rights, node.now_us, proxy, &m), DR_OK);
  act ();
}

static void
note_leaving (void *ctx, const struct rights_queue_status *status)
{
  if (status->state == RIGHTS_LEAVING)
    *(struct rights_queue_status *)ctx = *status;
}

/* An honest relay has named a port as its own.  We send it that port's receive right, and it
   accepts by the same handle.  Both of our names for the port get their credits, and die.  */
static void
a_receive_right_goes_to_a_former_relay (void **state)
{
  enum { HANDLE = 6, OURS = 50 };
  struct rights_counts counts;
  begin ((struct rights_budget){});
  uint32_t dest = proxy_of (HONEST, 5), relayed = proxy_of (HONEST, HANDLE);
  send_receive_right_to (dest, OURS, (struct wire_receive){ .senders = true });
  struct rights_queue_status moved = {};
  rights_each_queue (node.rights, note_leaving, &moved);
  struct frame accept = { .type = FRAME_ACCEPT,
                          .handle = HANDLE,
                          .identity = { moved.origin, moved.epoch, moved.serial } };
  assert_int_equal (give_frame (HONEST, accept), DR_OK);

  /* The first name always has more to send.  The second one still gets its turn.  */
  uint32_t window = node.config.window_messages;
  struct frame credit = { .type = FRAME_CREDIT, .credits_count = 1, .credits = { { HANDLE, 1 } } };
  send_empty (moved.proxy, 2 * window);
  send_empty (relayed, window + 1);
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 1 + 2 * window);
  for (uint32_t i = 0; i < 2 * window; i++)
    assert_int_equal (give_frame (HONEST, credit), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 2 + 3 * window);

  struct frame f = { .type = FRAME_DEAD, .handle = HANDLE };
  assert_int_equal (give_frame (HONEST, f), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 2);
  f.type = FRAME_FORGET;
  assert_int_equal (give_frame (HONEST, f), DR_OK);
  rights_count (node.rights, &counts);
  assert_int_equal (counts.imports, 1);
  assert_int_equal (counts.messages, 0);
  end ();
}

/* The driver replaces a port without senders.  The message's other right would then be invalid.  */
static void
a_peer_denies_the_senders_of_a_moving_port (void **state)
{
  struct rights_action delivery = {};
  begin ((struct rights_budget){});
  assert_int_equal (give_stuck_message (5, 1), DR_OK);
  node.stopped = &delivery;
  struct frame marker = node.last[HOSTILE][FRAME_FLUSH];
  marker.handle = node.last[HOSTILE][FRAME_ACCEPT].handle;
  assert_int_equal (give_frame (HOSTILE, marker), DR_OK);
  assert_non_null (delivery.message);
  assert_int_equal (delivery.message->reply.reference, WIRE_PROXY);
  assert_true (delivery.message->receives[0].senders);
  node.stopped = NULL;
  rights_delivered (node.rights, node.now_us, delivery.ticket, RIGHTS_DELIVERED);
  end ();
}

static void
wait_for_the_home_node (void)
{
  node.now_us += node.config.connect_us;
  rights_tick (node.rights, node.now_us);
  act ();
}

/* An honest peer passes on ever more rights to ports of the hostile one, which answers no claim.
   Only the first messages wait for that, and only their claims stay.  */
static void
claims_that_are_never_answered (void **state)
{
  enum { RIGHTS = 20, CLAIMS = 2 };
  struct rights_counts counts;
  struct desc right;
  begin ((struct rights_budget){});
  for (uint64_t id = 1; id <= RIGHTS; id++)
    {
      right = passed_on (HOSTILE, id);
      assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
      if (id <= CLAIMS)
        wait_for_the_home_node ();
      assert_int_equal (node.sent[HONEST][FRAME_RELAY], id);
      assert_int_equal (give_frame (HONEST, (struct frame){ .type = FRAME_RELAY_FAILED, .id = id }),
                        DR_OK);
    }
  rights_count (node.rights, &counts);
  assert_int_equal (counts.claims, CLAIMS);

  /* A home node that was only slow is asked again.  */
  for (uint64_t id = 1; id <= CLAIMS; id++)
    {
      struct frame failed = { .type = FRAME_CLAIM_FAILED, .key = key_of (HONEST), .id = id };
      assert_int_equal (give_frame (HOSTILE, failed), DR_OK);
    }
  right = passed_on (HOSTILE, RIGHTS + 1);
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_CLAIM], CLAIMS + 1);
  end ();
}

/* The honest peer's hand-off ends, and counts in no budget of that peer.  If the peer is GONE, the
   port dies: messages that name it must not wait for a route.  */
static void
move_to_a_silent_node (bool gone)
{
  struct frame moved = { .type = FRAME_MOVED, .handle = 5, .id = 7, .at = location_of (HOSTILE) };
  struct rights_counts counts;
  struct rights_use use;
  begin ((struct rights_budget){});
  proxy_of (HONEST, 5);
  assert_int_equal (give_frame (HONEST, moved), DR_OK);
  if (gone)
    meet (HONEST);
  wait_for_the_home_node ();
  wait_for_the_home_node ();
  assert_int_equal (node.sent[HONEST][FRAME_DONE], !gone);
  rights_session_use (node.rights, node.session[HONEST], &use);
  assert_int_equal (use.ports_named, !gone);
  rights_count (node.rights, &counts);
  assert_int_equal (counts.proxies, !gone);
  struct frame late = { .type = FRAME_CLAIMED, .handle = 9, .key = key_of (HONEST), .id = 7 };
  assert_int_equal (give_frame (HOSTILE, late), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_RELEASE], 1);
  end ();
}

static void
a_port_moves_to_a_silent_node (void **state)
{
  move_to_a_silent_node (false);
  move_to_a_silent_node (true);
}

/* The honest peer sends us the receive right of its port 5.  Returns our handle for the port.  */
static uint64_t
give_receive_right (void)
{
  struct desc slots[4] = { [1] = port_of (HONEST, 5, WIRE_RECEIVE) };
  assert_int_equal (give_message (HONEST, slots, 1, 1), DR_OK);
  return node.last[HONEST][FRAME_ACCEPT].handle;
}

static void
return_marker (uint64_t handle)
{
  struct frame marker = node.last[HONEST][FRAME_FLUSH];
  marker.handle = handle;
  assert_int_equal (give_frame (HONEST, marker), DR_OK);
}

/* The port was at the third node before it came to us, so that node's route may lead to us.  */
static void
a_claim_is_answered_after_the_port_was_here (void **state)
{
  begin ((struct rights_budget){});
  struct identity identity = port_of (HONEST, 5, WIRE_SEND).identity;
  struct frame moved = { .type = FRAME_MOVED, .handle = 5, .id = 7, .at = location_of (THIRD) };
  struct frame accept = { .type = FRAME_ACCEPT, .handle = 5, .identity = identity };
  struct frame late = {
    .type = FRAME_CLAIMED, .handle = 9, .key = key_of (HONEST), .id = 7, .identity = identity
  };
  proxy_of (HONEST, 5);
  assert_int_equal (give_frame (HONEST, moved), DR_OK);
  return_marker (give_receive_right ());
  send_receive_right_to (proxy_of (HONEST, 6), node.closed_name,
                         (struct wire_receive){ .senders = true });
  assert_false (give_frame (HONEST, accept) || give_frame (THIRD, late));
  assert_int_equal (node.sent[HONEST][FRAME_FLUSH], 1);
  assert_int_equal (node.sent[THIRD][FRAME_RELEASE], 1);
  end ();
}

/* The honest peer sends to our HANDLE for as long as it gets credits, but at most MOST messages.
   Returns their number.  */
static unsigned
send_while_credited (uint64_t handle, unsigned most)
{
  unsigned sent = 0, credits = 0;
  node.root = handle;
  node.sent[HONEST][FRAME_CREDIT] = 0;
  for (; sent < most && sent == credits; sent++)
    {
      assert_int_equal (give_message (HONEST, &(struct desc){}, 0, 0), DR_OK);
      node.now_us += node.config.credit_us;
      rights_tick (node.rights, node.now_us);
      act ();
      credits = node.sent[HONEST][FRAME_CREDIT];
    }
  return sent;
}

static void
senders_wait_with_the_receive_right (void **state)
{
  struct rights_action full;
  begin ((struct rights_budget){});
  proxy_of (HONEST, 5);
  send_while_credited (node.root, 1);
  node.stopped = &full;
  assert_int_equal (give_message (THIRD, &(struct desc){}, 0, 0), DR_OK);
  node.stopped = NULL;
  uint64_t handle = give_receive_right ();
  return_marker (handle);
  assert_int_equal (send_while_credited (handle, 100), 1);
  rights_delivered (node.rights, node.now_us, full.ticket, RIGHTS_DELIVERED);
  end ();
}

static void
a_moving_queue_exceeds_the_budget (void **state)
{
  enum { MOST = 100 };
  begin ((struct rights_budget){ .waiting_messages_max = MOST });
  proxy_of (HONEST, 5);
  uint64_t handle = give_receive_right ();
  assert_int_equal (send_while_credited (handle, 2 * MOST), 2 * MOST);
  return_marker (handle);
  assert_int_equal (node.delivered, 2 + 2 * MOST);
  end ();
}

/* We have no right to the port, nor has the third node until the port arrives.  But earlier
   messages of both may be in the port's queue.  */
static void
a_moved_queue_comes_first (void **state)
{
  struct rights_action first = {};
  struct frame grant = { .type = FRAME_GRANT, .key = key_of (THIRD), .id = 1 };
  struct frame claim
      = { .type = FRAME_CLAIM, .key = key_of (HONEST), .count = SESSION_NUMBER, .id = 1 };
  begin ((struct rights_budget){});
  struct desc slots[4] = { [1] = port_of (HONEST, 5, WIRE_RECEIVE) }, none = {};
  slots[1].senders = true;
  assert_int_equal (give_message (HONEST, slots, 1, 1), DR_OK);
  assert_int_equal (node.delivered, 0);
  node.root = grant.handle = node.last[HONEST][FRAME_ACCEPT].handle;
  assert_false (give_frame (HONEST, grant) || give_frame (THIRD, claim));
  node.never_homed = true;
  assert_int_equal (give_message (THIRD, &none, 0, 0), DR_OK);
  node.never_homed = false;
  assert_int_equal (give_message (HONEST, &none, 0, 0), DR_OK);
  node.stopped = &first;
  return_marker (node.root);
  assert_int_equal (first.source, node.session[HONEST]);
  rights_delivered (node.rights, node.now_us, first.ticket, RIGHTS_DELIVERED);
  end ();
}

static void
a_holder_waits_for_messages_that_were_passed_on (void **state)
{
  struct frame credit
      = { .type = FRAME_CREDIT, .credits_count = 1, .credits = { { 5, 1, .passed_on = true } } };
  begin ((struct rights_budget){});
  uint32_t proxy = proxy_of (HONEST, 5);
  send_empty (proxy, 1);
  rights_no_senders (node.rights, node.now_us, proxy, 1);
  assert_int_equal (give_frame (HONEST, credit), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 0);
  assert_int_equal (node.last[HONEST][FRAME_FLUSH].seal, 0); /* we may use this route again */
  struct frame answer = { .type = FRAME_FLUSHED, .id = node.last[HONEST][FRAME_FLUSH].count };
  assert_int_equal (give_frame (HONEST, answer), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 1);
  end ();
}

/* The driver does this at a sync, while the last pages of an object travel.  */
static void
a_right_that_the_driver_makes_keeps_an_idle_proxy (void **state)
{
  struct frame credit = { .type = FRAME_CREDIT, .credits_count = 1, .credits = { { 5, 1 } } };
  begin ((struct rights_budget){});
  uint32_t proxy = proxy_of (HONEST, 5);
  send_empty (proxy, 1);
  rights_no_senders (node.rights, node.now_us, proxy, 1);
  rights_made (node.rights, proxy);
  assert_int_equal (give_frame (HONEST, credit), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 0);
  assert_int_equal (node.armed_sync, 2);
  rights_no_senders (node.rights, node.now_us, proxy, 2);
  act ();
  assert_int_equal (node.sent[HONEST][FRAME_RELEASE], 1);
  end ();
}

static void
only_a_former_home_node_credits_as_passed_on (void **state)
{
  begin ((struct rights_budget){});
  uint32_t dest = proxy_of (THIRD, 5);
  uint64_t handle = give_receive_right ();
  send_while_credited (handle, 1);
  assert_false (node.last[HONEST][FRAME_CREDIT].credits[0].passed_on);
  send_receive_right_to (dest, node.closed_name, (struct wire_receive){ .senders = true });
  send_while_credited (handle, 1);
  assert_true (node.last[HONEST][FRAME_CREDIT].credits[0].passed_on);
  end ();
}

enum { FIRST_PASSED = 100 }; /* a handle */

/* GRANTER passes on rights to COUNT new ports of the honest node.  Returns whether we claimed them,
   and did not ask for a relay.  */
static bool
pass_ports (enum peer granter, uint32_t count)
{
  static struct desc slots[1 + WIRE_RIGHTS_MAX];
  unsigned claims = node.sent[HONEST][FRAME_CLAIM];
  uint64_t first = FIRST_PASSED + claims + node.sent[HOSTILE][FRAME_RELAY];
  for (uint32_t i = 0; i < count; i++)
    slots[1 + i] = passed_on (HONEST, first + i);
  assert_int_equal (give_message (granter, slots, count, 0), DR_OK);
  bool claimed = node.sent[HONEST][FRAME_CLAIM] > claims;
  for (uint64_t handle = first; handle < first + count; handle++)
    {
      struct frame f = { .type = claimed ? FRAME_CLAIMED : FRAME_RELAYED,
                         .handle = handle,
                         .key = key_of (granter),
                         .id = handle,
                         .identity = port_of (HONEST, handle, WIRE_SEND).identity };
      assert_int_equal (give_frame (claimed ? HONEST : granter, f), DR_OK);
    }
  return claimed;
}

/* The hostile peer passes ports of an honest one to us, in messages that wait.  They take only a
   part of what the honest peer lets us hold, also by MOVED or after a new session.  */
static void
many_ports_of_an_honest_node (void **state)
{
  begin ((struct rights_budget){});
  uint64_t most = node.config.budget.ports_held_max / 4;
  proxy_of (HOSTILE, 8);
  assert_int_equal (give_stuck_message (5, 1), DR_OK);
  for (int i = 0; i < 2; i++)
    assert_true (pass_ports (HOSTILE, most / 2));
  assert_false (pass_ports (HOSTILE, 1));
  assert_true (pass_ports (THIRD, 1));
  struct frame moved = { .type = FRAME_MOVED, .handle = 8, .id = 7, .at = location_of (HONEST) };
  assert_int_equal (give_frame (HOSTILE, moved), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_CLAIM], most + 1);
  meet (HOSTILE);
  assert_false (pass_ports (HOSTILE, 1));

  /* A port that ends makes room for another one.  */
  struct frame f = { .type = FRAME_DEAD, .handle = FIRST_PASSED };
  assert_int_equal (give_frame (HONEST, f), DR_OK);
  f.type = FRAME_FORGET;
  assert_int_equal (give_frame (HONEST, f), DR_OK);
  assert_true (pass_ports (HOSTILE, 1));
  assert_false (pass_ports (HOSTILE, 1));
  end ();
}

/* The hostile peer's markers wait at one port.  They do not slow receive rights that arrive for
   another port.  */
static void
receive_rights_pass_a_long_queue (void **state)
{
  enum { MARKERS = 60000, RIGHTS = 5000 };
  clock_t limit = clock () + 2 * CLOCKS_PER_SEC;
  begin ((struct rights_budget){});
  struct desc slots[4] = { [1] = port_of (HONEST, 5, WIRE_RECEIVE) };
  assert_int_equal (give_message (HONEST, slots, 1, 1), DR_OK);
  struct frame flush = { .type = FRAME_FLUSH, .handle = node.root };
  assert_int_equal (give_stuck_message (5, 1), DR_OK);
  for (int i = 0; i < MARKERS; i++)
    assert_int_equal (give_frame (HOSTILE, flush), DR_OK);
  node.root = node.last[HONEST][FRAME_ACCEPT].handle;
  for (int i = 0; i < RIGHTS; i++)
    {
      slots[1] = port_of (HONEST, 10 + i, WIRE_RECEIVE);
      assert_int_equal (give_message (HONEST, slots, 1, 1), DR_OK);
      assert_true (clock () < limit);
    }
  assert_int_equal (node.delivered, 1 + RIGHTS);
  end ();
}

/* We are the hostile peer's relay to a full port.  Its markers use up its own budget here, and only
   a part of ours at the home node.  */
static void
markers_through_a_relay (void **state)
{
  begin ((struct rights_budget){});
  struct frame f = { .type = FRAME_RELAY, .id = hand_off (HONEST, HOSTILE) };
  assert_int_equal (give_frame (HOSTILE, f), DR_OK);
  f = (struct frame){ .type = FRAME_FLUSH, .handle = node.last[HOSTILE][FRAME_RELAYED].handle };
  for (uint32_t i = 0; i < node.config.budget.waiting_messages_max; i++)
    assert_int_equal (give_frame (HOSTILE, f), DR_OK);
  assert_int_equal (give_frame (HOSTILE, f), DR_PEER_FAULT);
  unsigned passed = node.sent[HONEST][FRAME_FLUSH];
  assert_in_range (passed, 1, node.config.budget.waiting_messages_max / 4);
  f = (struct frame){ .type = FRAME_FLUSHED, .id = node.last[HONEST][FRAME_FLUSH].count };
  assert_int_equal (give_frame (HONEST, f), DR_OK);
  assert_int_equal (node.sent[HONEST][FRAME_FLUSH], passed + 1);
  end ();
}

/* An honest relay passes on one marker for each of our ports that it holds.  They lead on to the
   hostile peer, which answers none.  The relay's next message is still welcome.  */
static void
a_marker_for_each_port (void **state)
{
  enum { PORTS = SESSION_WINDOW_MARKERS + 2000 };
  begin ((struct rights_budget){ .waiting_messages_max = PORTS - 1000 });
  struct wire_message m = { .used = WIRE_SEND, .reply = { WIRE_PROXY, WIRE_SEND } };
  struct frame credit = { .type = FRAME_CREDIT, .credits_count = 1, .credits = { { 5, 1 } } };
  struct frame flush = { .type = FRAME_FLUSH };
  uint32_t dest = proxy_of (HONEST, 5);
  for (uint32_t i = 0; i < PORTS; i++)
    {
      m.reply.proxy = proxy_of (HOSTILE, 10 + i);
      assert_int_equal (rights_message (node.rights, node.now_us, dest, &m), DR_OK);
      act ();
      assert_int_equal (give_frame (HONEST, credit), DR_OK);
      struct frame relay = { .type = FRAME_RELAY, .id = node.last[HOSTILE][FRAME_GRANT].id };
      assert_int_equal (give_frame (HONEST, relay), DR_OK);
      flush.handle = node.last[HONEST][FRAME_RELAYED].handle;
      assert_int_equal (give_frame (HONEST, flush), DR_OK);
    }
  assert_int_equal (node.sent[HOSTILE][FRAME_FLUSH], PORTS);

  /* An answer makes room for the port's next marker.  */
  for (uint32_t i = 0; i < 2000; i++)
    {
      struct frame f = { .type = FRAME_FLUSHED, .id = node.last[HOSTILE][FRAME_FLUSH].count };
      assert_int_equal (give_frame (HOSTILE, f), DR_OK);
      assert_int_equal (give_frame (HONEST, flush), DR_OK);
    }
  struct rights_use use;
  rights_session_use (node.rights, node.session[HONEST], &use);
  assert_int_equal (use.waiting_messages, SESSION_WINDOW_MARKERS);
  proxy_of (HONEST, 6);
  end ();
}

/* The hostile peer fills its budget at a port whose server has stopped, and begins a new session,
   again and again.  Only the messages of its first session stay, and those of other peers.  */
static void
fill_and_return (struct rights_budget budget, bool markers)
{
  struct rights_counts counts;
  struct rights_action stopped;
  struct desc none = {};
  uint64_t kept = 0;
  begin (budget);
  node.stopped = &stopped;
  for (int i = 0; i < 2; i++)
    assert_int_equal (give_message (HONEST, &none, 0, 0), DR_OK);
  struct frame flush = { .type = FRAME_FLUSH, .handle = node.root };
  for (uint64_t round = 0, handle = 5; round < 5; round++)
    {
      assert_int_equal (give_stuck_message (handle, 1), DR_OK);
      do
        handle += 2;
      while ((markers ? give_frame (HOSTILE, flush) : give_stuck_message (handle, 1)) == DR_OK);
      meet (HOSTILE);
      rights_count (node.rights, &counts);
      kept = round ? kept : counts.messages;
      assert_int_equal (counts.messages, kept);
    }
  assert_in_range (kept, 10, 1000);
  node.stopped = NULL;
  rights_delivered (node.rights, node.now_us, stopped.ticket, RIGHTS_DELIVERED);
  act ();
  assert_int_equal (node.delivered, markers ? 2 : kept - 1);
  rights_count (node.rights, &counts);
  assert_int_equal (counts.messages, 0);
  end ();
}

static void
messages_of_ended_sessions (void **state)
{
  fill_and_return ((struct rights_budget){ .waiting_bytes_max = 100000 }, false);
  fill_and_return ((struct rights_budget){ .waiting_messages_max = 100 }, true);
}

/* The honest peer passes on many ports of the hostile one, which is slow to answer our claims.  We
   still claim the third node's ports that the honest peer passes on.  */
static void
open_claims_at_another_node (void **state)
{
  begin ((struct rights_budget){});
  uint32_t most = node.config.budget.ports_passed_max, id = 1;
  proxy_of (HONEST, 5);
  for (; id <= most; id++)
    {
      struct frame f = { .type = FRAME_MOVED, .handle = 5, .id = id, .at = location_of (HOSTILE) };
      assert_int_equal (give_frame (HONEST, f), DR_OK);
    }
  assert_int_equal (node.sent[HOSTILE][FRAME_CLAIM], most);
  struct desc right = passed_on (THIRD, id);
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  assert_int_equal (node.sent[THIRD][FRAME_CLAIM], 1);
  assert_int_equal (node.sent[HONEST][FRAME_RELAY], 0);
  end ();
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_receive_right_goes_to_a_former_relay),
    cmocka_unit_test (claims_that_are_never_answered),
    cmocka_unit_test (a_port_moves_to_a_silent_node),
    cmocka_unit_test (a_claim_is_answered_after_the_port_was_here),
    cmocka_unit_test (senders_wait_with_the_receive_right),
    cmocka_unit_test (a_moving_queue_exceeds_the_budget),
    cmocka_unit_test (a_moved_queue_comes_first),
    cmocka_unit_test (a_holder_waits_for_messages_that_were_passed_on),
    cmocka_unit_test (a_right_that_the_driver_makes_keeps_an_idle_proxy),
    cmocka_unit_test (only_a_former_home_node_credits_as_passed_on),
    cmocka_unit_test (many_ports_of_an_honest_node),
    cmocka_unit_test (a_peer_denies_the_senders_of_a_moving_port),
    cmocka_unit_test (receive_rights_pass_a_long_queue),
    cmocka_unit_test (markers_through_a_relay),
    cmocka_unit_test (a_marker_for_each_port),
    cmocka_unit_test (messages_of_ended_sessions),
    cmocka_unit_test (open_claims_at_another_node),
  };
  return cmocka_run_group_tests_name ("rights: third nodes", tests, NULL, NULL);
}
