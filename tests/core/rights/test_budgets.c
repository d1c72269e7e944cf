/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A hostile peer cannot use more memory or time than its budget allows.  */
#include "lone_engine.h"

#include <unistd.h>

/* Many markers wait behind a long message.  That slows neither the next marker, nor the ports that
   end meanwhile, and another peer's message passes them.  */
static void
frames_behind_a_message_that_waits (void **state)
{
  enum { MARKERS = 30000, PORTS = 10000 };
  clock_t limit = clock () + 2 * CLOCKS_PER_SEC;
  begin ((struct rights_budget){});
  struct frame flush = { .type = FRAME_FLUSH, .handle = node.root };
  assert_int_equal (give_stuck_message (5, WIRE_RIGHTS_MAX), DR_OK);
  for (int i = 0; i < MARKERS; i++)
    {
      assert_int_equal (give_frame (HOSTILE, flush), DR_OK);
      assert_true (clock () < limit);
    }
  struct desc *slots = calloc (1 + PORTS, sizeof *slots);
  for (uint32_t i = 1; i <= PORTS; i++)
    slots[i] = port_of (HONEST, i, WIRE_SEND);
  assert_int_equal (give_message (HONEST, slots, PORTS, 0), DR_OK);
  free (slots);
  assert_int_equal (node.delivered, 1);
  for (uint32_t i = 1; i <= PORTS; i++)
    {
      assert_int_equal (give_frame (HONEST, (struct frame){ .type = FRAME_DEAD, .handle = i }), 0);
      assert_true (clock () < limit);
    }
  assert_int_equal (node.sent[HOSTILE][FRAME_FLUSHED], 0);
  end ();
}

/* Only the kernel can destroy a receive right with a port-destroyed request, so such messages wait
   even at a dead port.  They count for their sender, and those of other peers pass them.  */
static void
messages_that_wait_at_a_dead_port (void **state)
{
  enum { BUDGET_BYTES = 1 << 20, RIGHTS = 1000 };
  struct rights_use use;
  uint64_t handle = 10;
  begin ((struct rights_budget){ .waiting_bytes_max = BUDGET_BYTES });
  assert_int_equal (give_stuck_message (5, 1), DR_OK);
  rights_local_dead (node.rights, node.now_us, ROOT_NAME);
  rights_session_use (node.rights, node.session[HOSTILE], &use);
  assert_int_equal (use.waiting_messages, 1);
  for (; give_stuck_message (handle, RIGHTS) == DR_OK; handle += 2)
    assert_true (node.used_bytes < 4 * BUDGET_BYTES);
  assert_int_not_equal (handle, 10);
  struct desc slots[4]
      = { [1] = port_of (HONEST, 5, WIRE_RECEIVE), [3] = port_of (HONEST, 6, WIRE_SEND_ONCE) };
  assert_int_equal (give_message (HONEST, slots, 1, 1), DR_OK);
  assert_int_equal (node.delivered, 1);
  rights_session_use (node.rights, node.session[HONEST], &use);
  assert_int_equal (use.waiting_messages, 0);
  end ();
}

/* A message that waits keeps the records of its ports, also after DEAD and FORGET.  */
static void
dead_ports_in_messages_that_wait (void **state)
{
  enum { BUDGET_BYTES = 1 << 20, RIGHTS = 100 };
  struct desc slots[1 + RIGHTS] = {};
  uint64_t handle = 10;
  begin ((struct rights_budget){ .waiting_bytes_max = BUDGET_BYTES });
  assert_int_equal (give_stuck_message (5, 1), DR_OK);
  for (;;)
    {
      for (int i = 1; i <= RIGHTS; i++)
        slots[i] = port_of (HOSTILE, handle++, WIRE_SEND);
      if (give_message (HOSTILE, slots, RIGHTS, 0) != DR_OK)
        break;
      for (int i = 1; i <= RIGHTS; i++)
        {
          struct frame f = { .type = FRAME_DEAD, .handle = slots[i].handle };
          assert_int_equal (give_frame (HOSTILE, f), DR_OK);
          f.type = FRAME_FORGET;
          assert_int_equal (give_frame (HOSTILE, f), DR_OK);
        }
      assert_true (node.used_bytes < 2 * BUDGET_BYTES);
    }
  assert_true (node.used_bytes > BUDGET_BYTES / 2);
  end ();
}

/* Many references to one port need one record, so they do not use up the budget.  */
static void
one_port_in_many_slots (void **state)
{
  enum { BUDGET_BYTES = 1 << 20, RIGHTS = 1000, MESSAGES = 10 };
  static struct desc slots[1 + RIGHTS];
  begin ((struct rights_budget){ .waiting_bytes_max = BUDGET_BYTES });
  assert_int_equal (give_stuck_message (5, 1), DR_OK);
  for (int i = 1; i <= RIGHTS; i++)
    slots[i] = port_of (HOSTILE, 10, WIRE_SEND);
  for (int i = 0; i < MESSAGES; i++)
    assert_int_equal (give_message (HOSTILE, slots, RIGHTS, 0), DR_OK);
  assert_int_equal (node.delivered, 0);
  end ();
}

/* The window counts each right as a port's record, so an honest sender waits in time.  A message
   with the most rights still travels, and its credit gives back all that it counted.  */
static void
many_rights_fill_the_window (void **state)
{
  begin ((struct rights_budget){});
  struct desc *slots = calloc (1 + WIRE_RIGHTS_MAX, sizeof *slots);
  for (uint32_t i = 0; i <= WIRE_RIGHTS_MAX; i++)
    slots[i] = port_of (HONEST, 5, WIRE_SEND);
  assert_int_equal (give_message (HONEST, slots, WIRE_RIGHTS_MAX, 0), DR_OK);
  free (slots);
  assert_int_equal (node.delivered, 1);
  assert_true (node.last[HONEST][FRAME_CREDIT].credits[0].bytes
               > WIRE_RIGHTS_MAX * RIGHTS_PORT_BYTES);

  enum { RIGHTS = 1500 }; /* more than half a window */
  static struct wire_right rights[RIGHTS];
  static uint32_t body[2 + 2 * RIGHTS] = { WIRE_SEND | 64u << 8 | 1u << 29, RIGHTS };
  for (int i = 0; i < RIGHTS; i++)
    rights[i].disposition = WIRE_SEND;
  for (int i = 0; i < 2; i++)
    {
      struct wire_message m = { .complex = true,
                                .used = WIRE_SEND,
                                .body = { buf_of ((uint8_t *)body, sizeof body), 0, sizeof body },
                                .rights = rights,
                                .rights_count = RIGHTS };
      assert_int_equal (rights_message (node.rights, node.now_us, node.reply_proxy, &m), DR_OK);
      act ();
    }
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 1);
  end ();
}

/* A message is decoded again only after the last of its claims has ended.  Each decoding allocates
   memory, and nothing else does here.  */
static void
claims_that_end_one_by_one (void **state)
{
  enum { RIGHTS = 500 };
  static struct desc slots[1 + RIGHTS];
  begin ((struct rights_budget){});
  for (uint32_t i = 1; i <= RIGHTS; i++)
    slots[i] = passed_on (STRANGER, i);
  assert_int_equal (give_message (HOSTILE, slots, RIGHTS, 0), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_RELAY], RIGHTS);
  size_t before = node.allocations;
  for (uint32_t i = 1; i <= RIGHTS; i++)
    {
      assert_int_equal (node.delivered, 0);
      assert_int_equal (give_frame (HOSTILE, (struct frame){ .type = FRAME_RELAY_FAILED, .id = i }),
                        DR_OK);
    }
  assert_int_equal (node.delivered, 1);
  /* The test itself allocates each frame.  */
  assert_in_range (node.allocations - before, RIGHTS, RIGHTS + 20);
  end ();
}

/* Lets each peer pass on as many rights as it can, from so many HOMES.  Each connection fails at
   once.  Returns the processor time.  */
static clock_t
pass_on_from_unknown_nodes (uint32_t homes)
{
  static struct desc slots[1 + WIRE_RIGHTS_MAX];
  clock_t began = clock ();
  begin ((struct rights_budget){});
  for (uint32_t i = 1; i <= WIRE_RIGHTS_MAX; i++)
    {
      uint32_t home = 1 + i % homes;
      slots[i] = passed_on (STRANGER, i);
      memcpy (slots[i].at.home.bytes + RIGHTS_KEY_BYTES - sizeof home, &home, sizeof home);
    }
  for (enum peer peer = 0; peer < PEERS; peer++)
    {
      assert_int_equal (give_message (peer, slots, WIRE_RIGHTS_MAX, 0), DR_OK);
      assert_int_equal (node.sent[peer][FRAME_RELAY], WIRE_RIGHTS_MAX);
    }
  clock_t used = clock () - began;
  end ();
  return used;
}

/* A failed connection does not search the claims to all other nodes.  */
static void
rights_of_many_unknown_nodes (void **state)
{
  enum { SLOWER = 8 };
  clock_t usual = pass_on_from_unknown_nodes (1);
  assert_in_range (pass_on_from_unknown_nodes (WIRE_RIGHTS_MAX), 0, SLOWER * usual);
}

/* Lets a local task send a message with BYTES of data to PROXY.  */
static void
send_bytes (uint32_t proxy, uint32_t bytes, bool is_request)
{
  static uint32_t body[2 + RIGHTS_SHORT_BYTES / 2] = { 9 | 8u << 8 | 1u << 29 }; /* inline bytes */
  size_t size = WIRE_ITEM_BYTES + bytes;
  body[1] = bytes;
  struct wire_message m
      = { .used = WIRE_SEND, .body = { buf_of ((uint8_t *)body, size), 0, size } };
  if (is_request)
    m.reply = (struct wire_right){ WIRE_LOCAL, WIRE_SEND, .name = ROOT_NAME };
  assert_int_equal (rights_message (node.rights, node.now_us, proxy, &m), DR_OK);
  act ();
}

static void
crowd (bool crowded)
{
  rights_session_crowded (node.rights, node.session[HONEST], crowded);
}

/* Other messages pass long requests to other ports.  The port that sent a long request last gets
   its next turn last.  */
static void
long_requests_take_turns_in_a_crowded_session (void **state)
{
  enum { FIRST, SECOND, THIRD_PORT, PORTS, HANDLE = 5, LONG_BYTES = RIGHTS_SHORT_BYTES + 8 };
  uint32_t proxy[PORTS];
  struct rights_action a;
  begin ((struct rights_budget){});
  for (int i = 0; i < PORTS; i++)
    {
      struct desc right = port_of (HONEST, HANDLE + i, WIRE_SEND);
      assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
      proxy[i] = node.reply_proxy;
    }
  send_bytes (proxy[FIRST], LONG_BYTES, true);
  crowd (true);
  send_bytes (proxy[FIRST], LONG_BYTES, true);
  send_bytes (proxy[SECOND], LONG_BYTES, true);
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 1);
  send_bytes (proxy[THIRD_PORT], 8, true);
  send_bytes (proxy[THIRD_PORT], LONG_BYTES, false);
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 3);
  crowd (false);
  do
    assert_true (rights_next (node.rights, &a));
  while (a.kind != RIGHTS_SEND);
  assert_int_equal (a.stream, HANDLE + SECOND);
  note_frame (&a);
  act ();
  assert_int_equal (node.sent[HONEST][FRAME_MESSAGE], 5);
  end ();
}

/* Gives the engine a message with RIGHTS null rights, and with REPLY as its reply port.  */
static enum dr_status
give_long_message (enum peer peer, struct desc reply, uint32_t rights)
{
  struct desc *slots = calloc (1 + rights, sizeof *slots);
  slots[0] = reply;
  for (uint32_t i = 1; i <= rights; i++)
    slots[i].disposition = WIRE_SEND;
  enum dr_status st = give_message (peer, slots, rights, 0);
  free (slots);
  return st;
}

/* One message is longer than the whole budget, and waits for a third node.  Short frames still
   come in meanwhile, and a second long message does not.  */
static void
a_message_that_is_longer_than_the_budget (void **state)
{
  enum { BUDGET_BYTES = 100000, RIGHTS = 10000 };
  struct desc none = {};
  struct rights_action stopped;
  begin ((struct rights_budget){ .waiting_bytes_max = BUDGET_BYTES });
  struct frame flush = { .type = FRAME_FLUSH, .handle = node.root };
  assert_int_equal (give_long_message (HONEST, passed_on (STRANGER, 1), RIGHTS), DR_OK);
  assert_int_equal (give_message (HONEST, &none, 0, 0), DR_OK);
  assert_int_equal (give_frame (HONEST, (struct frame){ .type = FRAME_RELAY_FAILED, .id = 1 }), 0);
  assert_int_equal (node.delivered, 2);

  node.stopped = &stopped;
  assert_int_equal (give_message (HONEST, &none, 0, 0), DR_OK);
  assert_int_equal (give_long_message (HONEST, none, RIGHTS), DR_OK);
  assert_int_equal (give_message (HONEST, &none, 0, 0), DR_OK);
  assert_int_equal (give_frame (HONEST, flush), DR_OK);
  assert_int_equal (give_long_message (HONEST, none, RIGHTS), DR_PEER_FAULT);
  node.stopped = NULL;
  rights_delivered (node.rights, node.now_us, stopped.ticket, RIGHTS_DELIVERED);
  act ();
  assert_int_equal (node.delivered, 4);
  end ();
}

/* The last message that the budget allows waits for a third node.  It is not counted twice.  */
static void
a_held_message_that_fills_the_budget (void **state)
{
  begin ((struct rights_budget){ .waiting_messages_max = 1 });
  struct desc right = passed_on (STRANGER, 1);
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  assert_int_equal (give_frame (HONEST, (struct frame){ .type = FRAME_RELAY_FAILED, .id = 1 }), 0);
  assert_int_equal (node.delivered, 1);
  end ();
}

/* Gives the engine a message of the hostile peer to our port HANDLE.  */
static enum dr_status
give_message_to (uint64_t handle, const struct desc *slots, uint32_t rights, uint32_t receives)
{
  uint64_t root = node.root;
  node.root = handle;
  enum dr_status st = give_message (HOSTILE, slots, rights, receives);
  node.root = root;
  return st;
}

/* Returns our marker for the port that arrived last.  The port is then refilled.  */
static void
return_marker (void)
{
  struct frame flush = node.last[HOSTILE][FRAME_FLUSH];
  flush.handle = node.last[HOSTILE][FRAME_ACCEPT].handle;
  assert_int_equal (give_frame (HOSTILE, flush), DR_OK);
}

/* Lets the receive right of the hostile peer's port HANDLE arrive at DEST, and wait for its marker.
   Returns our handle for the port.  */
static uint64_t
give_receive_right (uint64_t dest, uint64_t handle)
{
  struct desc slots[4]
      = { port_of (HOSTILE, handle, WIRE_SEND), port_of (HOSTILE, handle, WIRE_RECEIVE) };
  assert_int_equal (give_message_to (dest, slots, 1, 1), DR_OK);
  return node.last[HOSTILE][FRAME_ACCEPT].handle;
}

static uint32_t
waiting_messages (void)
{
  struct rights_use use;
  rights_session_use (node.rights, node.session[HOSTILE], &use);
  return use.waiting_messages;
}

/* Nobody can receive from a port whose receive right still waits here.  So the messages that are
   put into it count on, also if it goes into another such port.  */
static void
messages_in_ports_that_wait (void **state)
{
  enum { MESSAGES = 10 };
  struct rights_action stopped;
  struct desc none = {};
  begin ((struct rights_budget){});
  node.stopped = &stopped;
  assert_int_equal (give_message (HONEST, &none, 0, 0), DR_OK);
  node.stopped = NULL;
  uint64_t outer = give_receive_right (node.root, 5);
  struct frame outer_flush = node.last[HOSTILE][FRAME_FLUSH];
  uint64_t inner = give_receive_right (outer, 6);
  for (int i = 0; i < MESSAGES; i++)
    assert_int_equal (give_message_to (inner, &none, 0, 0), DR_OK);
  return_marker ();
  assert_int_equal (node.delivered, MESSAGES);
  assert_int_equal (waiting_messages (), MESSAGES + 2);
  outer_flush.handle = outer;
  assert_int_equal (give_frame (HOSTILE, outer_flush), DR_OK);
  assert_int_equal (node.delivered, MESSAGES + 1);
  assert_int_equal (waiting_messages (), MESSAGES + 2);
  rights_delivered (node.rights, node.now_us, stopped.ticket, RIGHTS_DELIVERED);
  act ();
  assert_int_equal (waiting_messages (), 0);

  /* The count also ends with the port.  */
  assert_int_equal (give_stuck_message (7, 1), DR_OK);
  assert_int_equal (give_message_to (give_receive_right (node.root, 9), &none, 0, 0), DR_OK);
  return_marker ();
  assert_int_equal (waiting_messages (), 3);
  rights_local_dead (node.rights, node.now_us, ROOT_NAME);
  assert_int_equal (waiting_messages (), 1);
  end ();
}

/* Lets a local task send the receive right of a port to the hostile peer, which holds the port.
   Returns our handle for the port, and stores in *RIGHT how the peer can send it back.  */
static uint64_t
send_receive_right (uint64_t handle, struct desc *right)
{
  struct desc slots[4]
      = { port_of (HOSTILE, 1, WIRE_SEND), port_of (HOSTILE, handle, WIRE_RECEIVE) };
  assert_int_equal (give_message (HOSTILE, slots, 1, 1), DR_OK);
  send_receive_right_to (node.reply_proxy, node.closed_name, (struct wire_receive){});
  *right = slots[1];
  return node.last[HOSTILE][FRAME_ACCEPT].handle;
}

/* Each of PORTS receive rights comes back in a message to the next one.  WANTED_BACK: they have
   port-destroyed requests, so the kernel must get the messages.  */
static void
close_ring (unsigned ports, bool wanted_back)
{
  struct desc right[3], slots[4] = {}, none = {};
  uint64_t handle[3];
  struct rights_counts counts;
  struct rights_action stopped;
  begin ((struct rights_budget){});
  for (unsigned i = 0; i < ports; i++)
    handle[i] = send_receive_right (10 + i, &right[i]);
  /* The peer uses us as its relay, and the proxies are full.  So its next messages wait until
     their port has arrived.  */
  node.stopped = &stopped;
  uint64_t tickets[3];
  for (unsigned i = 0; i < ports; i++)
    {
      assert_int_equal (give_message_to (handle[i], &none, 0, 0), DR_OK);
      tickets[i] = stopped.ticket;
    }
  node.stopped = NULL;
  node.delivered = 0;
  for (unsigned i = 0; i < ports; i++)
    {
      slots[1] = right[i];
      if (wanted_back)
        slots[3] = port_of (HOSTILE, 20 + i, WIRE_SEND_ONCE);
      assert_int_equal (give_message_to (handle[(i + 1) % ports], slots, 1, 1), DR_OK);
    }
  for (unsigned i = 0; i < ports; i++)
    rights_delivered (node.rights, node.now_us, tickets[i], RIGHTS_DELIVERED);
  act ();
  unsigned destroyed = node.delivered;
  rights_session_down (node.rights, node.now_us, node.session[HOSTILE]);
  act ();
  rights_count (node.rights, &counts);
  assert_int_equal (counts.messages, 0);
  assert_int_equal (counts.queues, 1); /* the root */
  assert_int_equal (destroyed, wanted_back ? ports : 0);
  end ();
}

static void
rings_of_receive_rights (void **state)
{
  for (unsigned ports = 1; ports <= 3; ports++)
    {
      close_ring (ports, true);
      close_ring (ports, false);
    }
}

/* Each message begins a hand-off that reaches the peer's limit, and then has one port too many.  */
static void
two_blocked_messages_do_not_wake_each_other (void **state)
{
  enum { LIMIT_S = 20 };
  uint32_t body[4] = { WIRE_SEND | 64u << 8 | 1u << 29, 1 }; /* one right, inline */
  struct wire_right local = { WIRE_LOCAL, WIRE_SEND, .name = ROOT_NAME + 1 };
  struct wire_message m
      = { .complex = true, .used = WIRE_SEND, .rights = &local, .rights_count = 1 };
  begin ((struct rights_budget){ .ports_held_max = 1 });
  struct desc right = port_of (HONEST, 1, WIRE_SEND);
  assert_int_equal (give_message (HONEST, &right, 0, 0), DR_OK);
  m.reply = (struct wire_right){ WIRE_PROXY, WIRE_SEND, .proxy = node.reply_proxy };
  alarm (LIMIT_S);
  for (uint64_t handle = 1; handle <= 2; handle++)
    {
      right = port_of (HOSTILE, handle, WIRE_SEND);
      assert_int_equal (give_message (HOSTILE, &right, 0, 0), DR_OK);
      m.body = (struct dr_slice){ buf_of ((uint8_t *)body, sizeof body), 0, sizeof body };
      assert_int_equal (rights_message (node.rights, node.now_us, node.reply_proxy, &m), DR_OK);
      act ();
    }
  alarm (0);
  assert_int_equal (node.sent[HOSTILE][FRAME_MESSAGE], 0);
  struct frame release = { .type = FRAME_RELEASE, .handle = node.root, .count = 1 };
  assert_int_equal (give_frame (HOSTILE, release), DR_OK);
  assert_int_equal (node.sent[HOSTILE][FRAME_MESSAGE], 1);
  end ();
}

/* A message that waits keeps its frame.  */
static void
long_descriptors_of_one_port (void **state)
{
  enum { RIGHTS = 1000, BUDGET_BYTES = 4 << 20 };
  static struct desc slots[1 + RIGHTS];
  struct rights_action first;
  begin ((struct rights_budget){ .waiting_bytes_max = BUDGET_BYTES });
  node.stopped = &first;
  for (int i = 1; i <= RIGHTS; i++)
    {
      slots[i] = port_of (THIRD, 5, WIRE_SEND);
      slots[i].kind = DESC_MINE_FOREIGN;
    }
  while (give_message (HOSTILE, slots, RIGHTS, 0) == DR_OK)
    assert_in_range (node.used_bytes, 0, BUDGET_BYTES + BUDGET_BYTES / 8);
  assert_true (node.used_bytes > BUDGET_BYTES / 2);
  end ();
}

static void
others_pass_a_peer_that_rests (void **state)
{
  begin ((struct rights_budget){});
  rights_rest (node.rights, node.session[HOSTILE]);
  assert_int_equal (give_message (HOSTILE, &(struct desc){}, 0, 0), DR_OK);
  assert_int_equal (give_message (HONEST, &(struct desc){}, 0, 0), DR_OK);
  assert_int_equal (node.delivered, 1);
  rights_end_rest (node.rights);
  act ();
  assert_int_equal (node.delivered, 2);
  end ();
}

/* Such a message has no source, but stays in its session's backlog.  */
static void
a_message_for_a_dead_port_rests (void **state)
{
  begin ((struct rights_budget){});
  struct desc slots[4]
      = { [1] = port_of (HOSTILE, 5, WIRE_RECEIVE), [3] = port_of (HOSTILE, 6, WIRE_SEND_ONCE) };
  rights_local_dead (node.rights, node.now_us, ROOT_NAME);
  rights_rest (node.rights, 0);
  assert_int_equal (give_message (HOSTILE, slots, 1, 1), DR_OK);
  assert_int_equal (node.delivered, 0);
  rights_end_rest (node.rights);
  act ();
  assert_int_equal (node.delivered, 1);
  end ();
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (frames_behind_a_message_that_waits),
    cmocka_unit_test (messages_that_wait_at_a_dead_port),
    cmocka_unit_test (dead_ports_in_messages_that_wait),
    cmocka_unit_test (one_port_in_many_slots),
    cmocka_unit_test (long_descriptors_of_one_port),
    cmocka_unit_test (others_pass_a_peer_that_rests),
    cmocka_unit_test (a_message_for_a_dead_port_rests),
    cmocka_unit_test (many_rights_fill_the_window),
    cmocka_unit_test (claims_that_end_one_by_one),
    cmocka_unit_test (rights_of_many_unknown_nodes),
    cmocka_unit_test (long_requests_take_turns_in_a_crowded_session),
    cmocka_unit_test (a_message_that_is_longer_than_the_budget),
    cmocka_unit_test (a_held_message_that_fills_the_budget),
    cmocka_unit_test (messages_in_ports_that_wait),
    cmocka_unit_test (rings_of_receive_rights),
    cmocka_unit_test (two_blocked_messages_do_not_wake_each_other),
  };
  return cmocka_run_group_tests_name ("rights: budgets", tests, NULL, NULL);
}
