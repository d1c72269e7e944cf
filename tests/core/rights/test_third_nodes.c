/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hand-offs and relays involve three nodes.  One of them cannot spoil what the other two have with
   each other.  */
#include "lone_engine.h"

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
  static const uint32_t body[4] = { WIRE_RECEIVE | 64u << 8 | 1u << 29, 1 };
  struct rights_counts counts;
  begin ((struct rights_budget){ 0 });
  uint32_t dest = proxy_of (HONEST, 5), relayed = proxy_of (HONEST, HANDLE);
  struct wire_right right = { WIRE_LOCAL, WIRE_RECEIVE, .name = OURS };
  struct wire_receive receive = { .queue_limit = 5, .senders = true };
  struct wire_message m = { .complex = true,
                            .used = WIRE_SEND,
                            .body = { buf_of ((uint8_t *)body, sizeof body), 0, sizeof body },
                            .rights = &right,
                            .rights_count = 1,
                            .receives = &receive,
                            .receives_count = 1 };
  assert_int_equal (rights_message (node.rights, node.now_us, dest, &m), DR_OK);
  act ();
  struct rights_queue_status moved = { 0 };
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

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_receive_right_goes_to_a_former_relay),
  };
  return cmocka_run_group_tests_name ("rights: third nodes", tests, NULL, NULL);
}
