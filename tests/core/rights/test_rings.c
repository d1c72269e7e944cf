/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Peers put receive rights into ports from which no task can receive.  */
#include "lone_engine.h"

#include "core/rights/limits.h"
#include "core/rights/port.h"

enum { OUTER = 5, INNER = 6, SECOND_INNER = 7, FIRST_OF_MANY = 100, MANY = 1000 };

static const struct port *
record_of (enum peer peer, uint64_t handle)
{
  struct desc right = port_of (peer, handle, WIRE_SEND);
  return port_by_identity (node.rights, &right.identity);
}

/* Makes us the relay for the honest peer's port OUTER, and returns our handle for it.  */
static uint64_t
relay_outer (void)
{
  struct frame relay = { .type = FRAME_RELAY, .id = hand_off (HONEST, HOSTILE) };
  assert_int_equal (give_frame (HOSTILE, relay), DR_OK);
  return node.last[HOSTILE][FRAME_RELAYED].handle;
}

/* The peer FROM sends RIGHT to our handle DEST.  */
static void
give_receive_right (enum peer from, uint64_t dest, struct desc right)
{
  struct desc slots[4] = { [1] = right };
  uint64_t root = node.root;

  slots[1].senders = true;
  node.root = dest;
  assert_int_equal (give_message (from, slots, 1, 1), DR_OK);
  node.root = root;
}

/* The hostile peer moves its port HANDLE to our handle DEST.  Returns our handle for the port.  */
static uint64_t
move_here (uint64_t handle, uint64_t dest)
{
  give_receive_right (HOSTILE, dest, port_of (HOSTILE, handle, WIRE_RECEIVE));
  return node.last[HOSTILE][FRAME_ACCEPT].handle;
}

/* The hostile peer returns our last marker, so that the port of our HANDLE is ready.  */
static void
return_marker (uint64_t handle)
{
  struct frame marker = node.last[HOSTILE][FRAME_FLUSH];
  marker.handle = handle;
  assert_int_equal (give_frame (HOSTILE, marker), DR_OK);
}

static void
step (void)
{
  rights_tick (node.rights, node.now_us += RING_STEP_US);
  act ();
}

static void
give_outer_hops (uint64_t count)
{
  struct frame hops = { .type = FRAME_HOPS, .handle = OUTER, .count = count };
  assert_int_equal (give_frame (HONEST, hops), DR_OK);
}

static void
a_ring_of_waiting_rights_ends (void **state)
{
  begin ((struct rights_budget){});
  uint64_t inner = move_here (INNER, relay_outer ());
  /* OUTER waits at INNER on the other side, so each HOPS comes back.  */
  for (unsigned count = 1; count < LOOP_HOPS; count += 2)
    {
      step ();
      assert_int_equal (node.last[HOSTILE][FRAME_HOPS].count, count);
      assert_int_equal (node.sent[HOSTILE][FRAME_DEAD], 0);
      give_outer_hops (count + 1);
    }
  assert_null (record_of (HOSTILE, INNER));
  assert_int_equal (port_by_handle (node.rights, inner)->state, STATE_DEAD);
  end ();
}

static void
an_ordinary_move_causes_no_hops (void **state)
{
  begin ((struct rights_budget){});
  uint64_t inner = move_here (INNER, node.root);
  step ();
  return_marker (inner);
  step ();
  assert_int_equal (node.delivered, 1);
  assert_int_equal (node.sent[HOSTILE][FRAME_HOPS], 0);
  end ();
}

/* The kernel keeps the message while the proxy pauses, as for a full port on the other side.  */
static void
hops_reach_a_right_in_the_queue_of_a_proxy (void **state)
{
  begin ((struct rights_budget){});
  uint64_t inner = move_here (INNER, relay_outer ());
  return_marker (inner);
  uint64_t innermost = move_here (SECOND_INNER, inner);
  return_marker (innermost);
  struct frame release = { .type = FRAME_RELEASE, .handle = inner, .count = 1 };
  assert_int_equal (give_frame (HOSTILE, release), DR_OK);
  assert_int_equal (record_of (HOSTILE, SECOND_INNER)->state, STATE_HOME);
  give_outer_hops (7);
  step ();
  assert_int_equal (node.last[HOSTILE][FRAME_HOPS].handle, innermost);
  assert_int_equal (node.last[HOSTILE][FRAME_HOPS].count, 8);
  end ();
}

/* The kernel would not destroy that message if INNER were full.  */
static void
a_ring_through_the_kernel_is_not_delivered (void **state)
{
  begin ((struct rights_budget){});
  uint64_t inner = move_here (INNER, relay_outer ());
  return_marker (inner);
  give_receive_right (HOSTILE, inner, port_of (HONEST, OUTER, WIRE_RECEIVE));
  assert_true (list_empty (&record_of (HOSTILE, INNER)->in));
  end ();
}

/* The task that has got OUTER may take INNER out, and then send OUTER to INNER.  */
static void
a_task_can_unpack_its_ports (void **state)
{
  begin ((struct rights_budget){});
  uint64_t outer = move_here (OUTER, node.root);
  struct frame marker = node.last[HOSTILE][FRAME_FLUSH];
  uint64_t inner = move_here (INNER, outer);
  return_marker (inner);
  node.last[HOSTILE][FRAME_FLUSH] = marker;
  return_marker (outer);
  struct desc dest = port_of (HOSTILE, SECOND_INNER, WIRE_SEND);
  assert_int_equal (give_message (HOSTILE, &dest, 0, 0), DR_OK);
  send_receive_right_to (node.reply_proxy, record_of (HOSTILE, OUTER)->name,
                         (struct wire_receive){ .senders = true });
  unsigned delivered = node.delivered;
  move_here (OUTER, inner);
  return_marker (outer);
  assert_int_equal (node.delivered, delivered + 1);
  end ();
}

/* The third peer forges the receive right of OUTER.  The hostile one holds OUTER and INNER.  */
static void
a_forged_right_passes_hops_only_to_its_giver (void **state)
{
  begin ((struct rights_budget){});
  uint64_t outer = relay_outer ();
  move_here (INNER, outer);
  step ();
  unsigned sent = node.sent[HOSTILE][FRAME_HOPS];
  give_receive_right (THIRD, node.root, port_of (THIRD, OUTER, WIRE_RECEIVE));
  uint64_t forgers = node.last[THIRD][FRAME_ACCEPT].handle;
  give_receive_right (THIRD, forgers, port_of (HONEST, OUTER, WIRE_RECEIVE));
  step ();
  assert_int_equal (node.last[THIRD][FRAME_HOPS].handle, outer);
  assert_int_equal (node.sent[HOSTILE][FRAME_HOPS], sent);
  end ();
}

/* The hostile peer has given one receive right to us and to two relays.  Each of the three nodes
   passes its copy on to the next one, and waits for that node's ACCEPT.  */
static void
a_copy_does_not_wait_for_ever (void **state)
{
  begin ((struct rights_budget){});
  struct desc dest = port_of (HONEST, OUTER, WIRE_SEND);
  assert_int_equal (give_message (HONEST, &dest, 0, 0), DR_OK);
  uint32_t next_node = node.reply_proxy;
  return_marker (move_here (INNER, node.root));
  send_receive_right_to (next_node, node.closed_name, (struct wire_receive){ .senders = true });
  unsigned delivered = node.delivered;
  give_receive_right (THIRD, node.root, port_of (HOSTILE, INNER, WIRE_RECEIVE));
  assert_int_equal (node.delivered, delivered);
  struct frame answer = node.last[HONEST][FRAME_ACCEPT_QUERY];
  answer.type = FRAME_ACCEPTS_SENT;
  assert_int_equal (give_frame (HOSTILE, answer), DR_OK);
  struct frame stale = answer;
  stale.id--;
  assert_int_equal (give_frame (HONEST, stale), DR_OK);
  assert_int_equal (node.delivered, delivered);
  assert_int_equal (give_frame (HONEST, answer), DR_OK);
  assert_int_equal (node.delivered, delivered + 1);
  assert_int_equal (node.sent[THIRD][FRAME_DEAD], 1);
  end ();
}

/* Both frames come in one datagram, so the ACCEPT is not sent yet.  */
static void
the_answer_to_a_query_follows_the_accept (void **state)
{
  struct frame query = { .type = FRAME_ACCEPT_QUERY, .handle = INNER, .id = 1 };
  struct rights_action a;

  begin ((struct rights_budget){});
  node.in_datagram = true;
  move_here (INNER, node.root);
  assert_int_equal (give_frame (HOSTILE, query), DR_OK);
  while (node.sent[HOSTILE][FRAME_ACCEPTS_SENT] == 0)
    {
      assert_true (rights_next (node.rights, &a));
      if (a.kind == RIGHTS_SEND)
        note_frame (&a);
    }
  assert_int_equal (node.sent[HOSTILE][FRAME_ACCEPT], 1);
  assert_int_equal (node.last[HOSTILE][FRAME_ACCEPTS_SENT].id, query.id);
  end ();
}

/* The engine could not tell to which port a message by a spare goes.  */
static void
a_restricted_peer_gets_no_spare (void **state)
{
  begin ((struct rights_budget){});
  struct desc right = port_of (HOSTILE, INNER, WIRE_RECEIVE);
  right.send_onces = 2;
  give_receive_right (HOSTILE, node.root, right);
  struct frame wanted = { .type = FRAME_SPARES_WANTED,
                          .handle = node.last[HOSTILE][FRAME_ACCEPT].handle,
                          .count = 1,
                          .seal = seal_of (SELF) };
  return_marker (wanted.handle);
  assert_int_equal (give_frame (HOSTILE, wanted), DR_OK);
  assert_int_not_equal (node.last[HOSTILE][FRAME_SPARE].id, 0);
  rights_session_trust (node.rights, node.session[HOSTILE], RIGHTS_TRUST_USUAL);
  assert_int_equal (give_frame (HOSTILE, wanted), DR_OK);
  assert_int_equal (node.last[HOSTILE][FRAME_SPARE].id, 0);
  end ();
}

/* The peer gives each handle back, so no other budget counts these ports.  */
static void
ports_inside_a_proxy_have_a_budget (void **state)
{
  struct rights_counts counts;

  begin ((struct rights_budget){});
  uint64_t outer = relay_outer ();
  for (unsigned i = 0; i < DEFAULT_PORTS_PASSED + MANY; i++)
    {
      struct frame release
          = { .type = FRAME_RELEASE, .handle = move_here (FIRST_OF_MANY + i, outer), .count = 1 };
      if (i < DEFAULT_PORTS_PASSED)
        return_marker (release.handle);
      assert_int_equal (give_frame (HOSTILE, release), DR_OK);
    }
  rights_count (node.rights, &counts);
  assert_in_range (counts.queues, DEFAULT_PORTS_PASSED, DEFAULT_PORTS_PASSED + MANY / 2);
  assert_int_equal (node.sent[HOSTILE][FRAME_DEAD], MANY);
  end ();
}

static void
one_frame_causes_few_frames_at_a_time (void **state)
{
  begin ((struct rights_budget){});
  uint64_t outer = relay_outer ();
  for (unsigned i = 0; i < MANY; i++)
    move_here (FIRST_OF_MANY + i, outer);
  for (unsigned i = 0; i < 100; i++)
    {
      give_outer_hops (1);
      step ();
    }
  assert_in_range (node.sent[HOSTILE][FRAME_HOPS], MANY, 100 * RING_STEP_US / RING_PORT_US);
  end ();
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_ring_of_waiting_rights_ends),
    cmocka_unit_test (an_ordinary_move_causes_no_hops),
    cmocka_unit_test (hops_reach_a_right_in_the_queue_of_a_proxy),
    cmocka_unit_test (a_ring_through_the_kernel_is_not_delivered),
    cmocka_unit_test (a_task_can_unpack_its_ports),
    cmocka_unit_test (a_forged_right_passes_hops_only_to_its_giver),
    cmocka_unit_test (a_copy_does_not_wait_for_ever),
    cmocka_unit_test (the_answer_to_a_query_follows_the_accept),
    cmocka_unit_test (a_restricted_peer_gets_no_spare),
    cmocka_unit_test (ports_inside_a_proxy_have_a_budget),
    cmocka_unit_test (one_frame_causes_few_frames_at_a_time),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
