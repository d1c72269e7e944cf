/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A hostile peer can send any bytes. Nothing crashes or leaks, and the peer reaches no port that it
   was not given.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/rights/frames.h"
#include "core/rights/message.h"
#include "core/rights/names.h"
#include "kernel.h"
#include "run.h"

static void
tampered_frames (void **state)
{
  run_seeds (&(struct run){ .operations = 2000, .hostile = true }, 1, 250);
}

/* Gives a frame to node 0.  */
static enum dr_status
give_from (struct world *w, int node, uint64_t stream, const void *data, size_t bytes)
{
  struct dr_buf *buf = dr_buf_new (&w->alloc, bytes);
  memcpy (buf->data, data, bytes);
  enum dr_status st
      = rights_frame (w->nodes[0].rights, w->now, w->nodes[0].session[node], stream, buf);
  dr_buf_drop (buf);
  return st;
}

static enum dr_status
give (struct world *w, uint64_t stream, const void *data, size_t bytes)
{
  return give_from (w, 1, stream, data, bytes);
}

static enum dr_status
give_frame (struct world *w, int node, const struct frame *f)
{
  uint8_t bytes[FRAME_CONTROL_BYTES_MAX];
  size_t size = frame_write (f, bytes);
  return give_from (w, node, f->type < FRAME_CREDIT ? f->handle : 0, bytes, size);
}

static void
random_bytes (void **state)
{
  struct world *w = run_new (1, &(struct run){});
  w->hostile = 1;
  unsigned refused = 0;
  for (int i = 0; i < 30000; i++)
    {
      uint8_t bytes[200];
      size_t size = 1 + world_random (w, sizeof bytes);
      for (size_t b = 0; b < size; b++)
        bytes[b] = (uint8_t)world_random (w, 256);
      bytes[0] = (uint8_t)world_random (w, 40);
      refused += give (w, world_random (w, 4), bytes, size) != DR_OK;
    }
  assert_true (refused > 29000);
  w->hostile = -1;
  world_cut (w, 0, 1);
  run_life (w, &(struct run){ .operations = 1 });
  assert_null (run_end (w));
}

/* Builds a message with RIGHT as its reply right.  */
static size_t
message_with (uint64_t handle, const struct desc *right, uint8_t *to)
{
  struct dr_out out = dr_out (to, FRAME_CONTROL_BYTES_MAX);
  struct message_head head = { .handle = handle, .id = 7 };
  message_head_write (&out, &head);
  desc_write (&out, right);
  while ((out.at - to) % 8)
    dr_out_u8 (&out, 0);
  return (size_t)(out.at - to);
}

static size_t
message_for (uint64_t handle, uint8_t *to)
{
  return message_with (handle, &(struct desc){ .kind = DESC_NULL }, to);
}

static void
what_was_not_given (void **state)
{
  struct world *w = run_new (1, &(struct run){});
  struct rights *r = w->nodes[0].rights;
  struct rights_counts before, after;
  uint8_t bytes[FRAME_CONTROL_BYTES_MAX];

  world_settle (w);
  /* Node 0 gave its root to nodes 1 and 2. Node 1 must not reach a port that node 0 gives only to
     node 2.  */
  struct port *secret = task_allocate (w, 0, 1);
  struct kmsg *m = kmsg_new (w, 0, 1);
  kmsg_add (m, w, 0, 1, secret, MAKE_SEND);
  struct port *to = NULL;
  for (int t = 0; t < TASKS; t++)
    for (int i = 0; i < w->nodes[0].held_count[t]; i++)
      if (w->nodes[0].held[t][i].port->ghost == 2)
        to = w->nodes[0].held[t][i].port;
  assert_non_null (to);
  assert_true (task_send (w, 0, 1, to, m));
  world_settle (w);
  rights_count (r, &before);
  unsigned reached = 0;
  for (uint64_t handle = 1; handle < 50; handle++)
    {
      size_t size = message_for (handle, bytes);
      reached += give (w, handle, bytes, size) == DR_OK;
      struct frame f = { .type = FRAME_GRANT, .handle = handle, .id = 1000 + handle };
      memset (f.key.bytes, 'A' + 2, sizeof f.key.bytes);
      size = frame_write (&f, bytes);
      give (w, handle, bytes, size);
      f = (struct frame){ .type = FRAME_RELEASE, .handle = handle, .count = 50 };
      size = frame_write (&f, bytes);
      assert_int_equal (give (w, handle, bytes, size), DR_PEER_FAULT);
      f = (struct frame){ .type = FRAME_ONCE_GONE, .handle = handle };
      size = frame_write (&f, bytes);
      assert_int_equal (give (w, handle, bytes, size), DR_PEER_FAULT);
    }
  /* Only the root was reached.  */
  assert_int_equal (reached, 1);
  assert_int_equal (secret->queued, 0);
  rights_count (r, &after);
  assert_int_equal (before.queues, after.queues);
  assert_int_equal (before.exports, after.exports);
  w->hostile = 1;
  world_cut (w, 0, 1);
  world_settle (w);
  run_life (w, &(struct run){ .operations = 1 });
  assert_null (run_end (w));
}

/* Node 1 lies to node 2 about what it granted, or to node 0 about the receiver of the grant. Node 2
   gets nothing, and is not blamed.  */
static void
claims_of_what_was_not_granted (void **state)
{
  struct world *w = run_new (1, &(struct run){});
  struct rights *r = w->nodes[0].rights;
  struct rights_counts before, after;
  struct frame claim = { .type = FRAME_CLAIM, .id = 500 }, grant = { .type = FRAME_GRANT };
  world_settle (w);
  rights_count (r, &before);
  memset (claim.key.bytes, 'A' + 1, sizeof claim.key.bytes);
  memset (grant.key.bytes, 'Z', sizeof grant.key.bytes);
  claim.count = w->link[0][1];
  /* Find the handle of node 0's root, which node 1 holds.  */
  for (grant.handle = 1; grant.handle < 50; grant.handle++)
    {
      grant.id = 500 + grant.handle;
      if (give_frame (w, 1, &grant) == DR_OK)
        break;
    }
  assert_int_not_equal (grant.handle, 50);
  /* The grant exists, but for another node.  */
  claim.id = grant.id;
  assert_int_equal (give_frame (w, 2, &claim), DR_OK);
  /* The claim comes before the grant.  */
  claim.id = grant.id = 600;
  assert_int_equal (give_frame (w, 2, &claim), DR_OK);
  assert_int_equal (give_frame (w, 2, &claim),
                    DR_PEER_FAULT); /* a second claim is node 2's own fault */
  assert_int_equal (give_frame (w, 1, &grant), DR_OK);
  rights_count (r, &after);
  assert_int_equal (before.exports, after.exports);
  w->hostile = 1;
  world_cut (w, 0, 1);
  world_cut (w, 0, 2); /* node 2 never asked, and would call the answers a fault */
  world_settle (w);
  run_life (w, &(struct run){ .operations = 1 });
  assert_null (run_end (w));
}

static void
note_newest (void *ctx, const struct rights_queue_status *q)
{
  struct identity *newest = ctx;
  if (q->origin.bytes[0] == 'A' + 2 && !q->once && q->serial > newest->serial)
    *newest = (struct identity){ q->origin, q->epoch, q->serial };
}

enum lie {
  SAYS_IT_IS_HOME,
  SAYS_IT_TOOK_OVER,
};

/* Node 1 holds a send right to a port of node 2, and tells node 0 that it is the port's home node
   or has taken it over. Rights that node 2 gives to node 0, before or after, still lead to the real
   port.  */
static void
lies_about_a_port_that_it_holds (void **state)
{
  for (int i = 0; i < 4; i++)
    {
      enum lie lie = i / 2;
      struct world *w = run_new (1, &(struct run){});
      struct identity known = {};
      uint8_t bytes[FRAME_CONTROL_BYTES_MAX];
      uint64_t root = 0;
      world_settle (w);
      struct port *port = task_allocate (w, 2, 1), *right = NULL;
      assert_non_null (run_pass (w, 2, 1, 1, port, MAKE_SEND));
      rights_each_queue (w->nodes[1].rights, note_newest, &known);
      assert_int_not_equal (known.serial, 0);
      if (i % 2)
        right = run_pass (w, 2, 1, 0, port, MAKE_SEND);
      w->hostile = 1;
      do
        assert_in_range (++root, 1, 50);
      while (give (w, root, bytes, message_for (root, bytes)) != DR_OK);
      struct desc mine = {
        .kind = DESC_MINE_FOREIGN, .disposition = WIRE_SEND, .handle = 7777, .identity = known
      };
      if (lie == SAYS_IT_IS_HOME)
        assert_int_equal (give (w, root, bytes, message_with (root, &mine, bytes)), DR_OK);
      else
        {
          struct frame f = { .type = FRAME_ACCEPT, .handle = 7777, .identity = known };
          give_frame (w, 1, &f);
        }
      if (lie == SAYS_IT_TOOK_OVER)
        give_frame (w, 1, &(struct frame){ .type = FRAME_DEAD, .handle = 7777 });
      world_settle (w);
      for (struct kmsg *m; (m = task_receive (w, 0, 0, w->nodes[0].root)) != NULL; free (m))
        ;
      if (!right)
        right = run_pass (w, 2, 1, 0, port, MAKE_SEND);
      assert_non_null (right);
      assert_true (right->live);
      assert_true (task_send (w, 0, 0, right, kmsg_new (w, 0, 0)));
      world_settle (w);
      struct kmsg *m = task_receive (w, 2, 1, port);
      assert_non_null (m);
      free (m);
      world_cut (w, 0, 1);
      world_settle (w);
      run_life (w, &(struct run){ .operations = 1 });
      assert_null (run_end (w));
    }
}

/* Node 1 sends messages that must wait at node 0. With the message that would exceed its budget of
   bytes, its session ends.  */
static void
more_bytes_than_the_budget_allows (void **state)
{
  enum { MESSAGES = 5 }; /* of MESSAGE_OVERHEAD_BYTES and a little more */
  struct world *w
      = run_new (1, &(struct run){ .waiting_bytes_max = MESSAGES * MESSAGE_OVERHEAD_BYTES });
  uint8_t bytes[FRAME_CONTROL_BYTES_MAX];
  struct rights_use use;
  uint64_t root = 0;
  world_settle (w);
  w->hostile = 1;
  rights_session_blocked (w->nodes[0].rights, w->nodes[0].session[1], true);
  do
    assert_in_range (++root, 1, 50);
  while (give (w, root, bytes, message_for (root, bytes)) != DR_OK);
  for (int i = 1; i < MESSAGES; i++)
    assert_int_equal (give (w, root, bytes, message_for (root, bytes)), DR_OK);
  rights_session_use (w->nodes[0].rights, w->nodes[0].session[1], &use);
  assert_int_equal (use.waiting_messages, MESSAGES);
  assert_int_equal (give (w, root, bytes, message_for (root, bytes)), DR_PEER_FAULT);
  world_cut (w, 0, 1);
  world_settle (w);
  run_life (w, &(struct run){ .operations = 1 });
  assert_null (run_end (w));
}

/* Node 1 takes nothing that node 0 sends, so its request waits. Then it gives the port back, which
   an honest node does only after the delivery. The request is delivered when the session ends.  */
static void
a_request_for_a_port_given_back (void **state)
{
  struct world *w = run_new (1, &(struct run){});
  struct port *port = w->nodes[0].root;
  struct frame f = { .type = FRAME_RELEASE, .count = 1 };
  uint8_t bytes[FRAME_CONTROL_BYTES_MAX];
  world_settle (w);
  w->hostile = 1;
  rights_session_blocked (w->nodes[0].rights, w->nodes[0].session[1], true);
  do
    assert_in_range (++f.handle, 1, 50);
  while (give (w, f.handle, bytes, message_for (f.handle, bytes)) != DR_OK);
  world_settle (w);
  assert_int_equal (give_frame (w, 1, &f), DR_OK);
  world_settle (w);
  assert_null (task_receive (w, 0, 0, port));
  world_cut (w, 0, 1);
  world_settle (w);
  struct kmsg *m = task_receive (w, 0, 0, port);
  assert_non_null (m);
  free (m);
  run_life (w, &(struct run){ .operations = 1 });
  assert_null (run_end (w));
}

/* Writes a message to HANDLE that carries the receive right D.  Returns its size in bytes.  */
static size_t
message_with_receive (uint64_t handle, const struct desc *d, uint8_t *to)
{
  struct dr_out out = dr_out (to, 2 * FRAME_CONTROL_BYTES_MAX);
  struct message_head head = {
    .handle = handle, .id = 7, .complex = true, .rights = 1, .receives = 1, .body_bytes = 16
  };
  struct desc none = { .kind = DESC_NULL };
  message_head_write (&out, &head);
  desc_write (&out, &none);
  desc_write (&out, d);
  desc_write (&out, &none);
  desc_write (&out, &none);
  while ((out.at - to) % 8)
    dr_out_u8 (&out, 0);
  dr_out_u32 (&out, WIRE_RECEIVE | 64u << 8 | 1u << 29); /* one right, inline */
  dr_out_u32 (&out, 1);
  dr_out_u64 (&out, 0);
  return (size_t)(out.at - to);
}

/* Returns how many messages wait at the root of node 0, and takes them.  */
static unsigned
receive_all (struct world *w)
{
  unsigned n = 0;
  for (struct kmsg *m; (m = task_receive (w, 0, 0, w->nodes[0].root)) != NULL; free (m))
    n++;
  return n;
}

/* Node 1 names a port to node 0 and sends its receive right after it, but never says that the older
   messages have arrived.  Node 2's messages to the same port must not wait for that.  */
static void
a_receive_right_that_never_arrives (void **state)
{
  struct world *w = run_new (1, &(struct run){});
  uint8_t bytes[2 * FRAME_CONTROL_BYTES_MAX];
  uint64_t root = 0;
  int task = 0;
  world_settle (w);
  w->hostile = 1;
  do
    assert_in_range (++root, 1, 50);
  while (give (w, root, bytes, message_for (root, bytes)) != DR_OK);
  w->mute = true;
  struct desc d = { .disposition = WIRE_SEND, .kind = DESC_MINE, .handle = 7777, .queue_limit = 5 };
  memset (d.identity.origin.bytes, 'A' + 1, sizeof d.identity.origin.bytes);
  d.identity.serial = d.handle;
  struct rights_key reader;
  memset (reader.bytes, 'A', sizeof reader.bytes);
  d.identity.seal = name_seal (w->nodes[1].rights, &d.secret, &reader);
  assert_int_equal (give (w, root, bytes, message_with (root, &d, bytes)), DR_OK);
  d.kind = DESC_RECEIVE;
  d.disposition = WIRE_RECEIVE;
  assert_int_equal (give (w, root, bytes, message_with_receive (root, &d, bytes)), DR_OK);
  struct port *way = run_way (w, 2, 0, &task);
  assert_true (task_send (w, 2, task, way, kmsg_new (w, 2, task)));
  world_settle (w);
  /* The first two of node 1 and that of node 2 have come.  */
  assert_int_equal (receive_all (w), 3);
  w->mute = false;
  world_cut (w, 0, 1);
  world_cut (w, 1, 2);
  world_settle (w);
  assert_int_equal (receive_all (w), 1);
  run_life (w, &(struct run){ .operations = 1 });
  assert_null (run_end (w));
}

/* An open request for a root costs node 0 more than the peer, so their number is limited.  */
static void
roots_without_end (void **state)
{
  struct world *w = run_new (1, &(struct run){});
  struct rights *r = w->nodes[0].rights;
  struct wire_right none = { .disposition = WIRE_SEND };
  struct frame f = { .type = FRAME_GET_ROOT, .id = 1000 };
  struct rights_action a;
  unsigned asked = 0;
  world_settle (w);
  for (; give_frame (w, 1, &f) == DR_OK && asked <= RIGHTS_ROOTS_MAX; asked++)
    f.id++;
  assert_int_equal (asked, RIGHTS_ROOTS_MAX);
  /* An answered request no longer counts.  */
  while (rights_next (r, &a))
    {
      if (a.kind == RIGHTS_ROOT_WANTED)
        assert_int_equal (rights_give_root (r, w->now, a.session, a.request, &none, 1), DR_OK);
      for (uint32_t i = 0; i < a.slices_count; i++)
        dr_buf_drop (a.slices[i].buf);
    }
  assert_int_equal (give_frame (w, 1, &f), DR_OK);
  w->hostile = 1;
  world_cut (w, 0, 1);
  world_settle (w);
  run_life (w, &(struct run){ .operations = 1 });
  assert_null (run_end (w));
}

/* Node 1 takes messages and confirms none of the rights in them.  Node 0 keeps a record for each
   such right, so it sends no more of them than node 1 may hold ports.  HOME: the node of the
   right.  */
static void
send_rights_to_a_silent_peer (int home)
{
  enum { MOST = 4, MESSAGES = 4, EACH = 2 };
  struct world *w = run_new (1, &(struct run){ .exports_max = MOST });
  struct rights_counts counts;
  int task, owner;
  world_settle (w);
  struct port *right = run_way (w, 0, home, &task), *to = run_way (w, 0, 1, &owner);
  w->hostile = 1;
  w->mute = true;
  for (int i = 0; i < MESSAGES; i++)
    {
      struct kmsg *m = kmsg_new (w, 0, task);
      for (int n = 0; n < EACH; n++)
        kmsg_add (m, w, 0, task, right, COPY_SEND);
      assert_true (task_send (w, 0, owner, to, m));
      world_settle (w);
    }
  rights_count (w->nodes[0].rights, &counts);
  if (home == 1)
    assert_int_equal (counts.pins, MOST / EACH);
  else
    assert_int_equal (counts.handoffs, MOST);
  assert_int_equal (counts.messages, MESSAGES - MOST / EACH);
  w->mute = false;
  world_cut (w, 0, 1);
  world_settle (w);
  run_life (w, &(struct run){ .operations = 1 });
  assert_null (run_end (w));
}

static void
rights_that_are_never_confirmed (void **state)
{
  send_rights_to_a_silent_peer (1);
  send_rights_to_a_silent_peer (2);
}

/* Node 1 names one port by ever more handles.  All work for a port grows with the number of its
   handles, so this ends soon.  */
static void
one_port_by_many_handles (void **state)
{
  struct world *w = run_new (1, &(struct run){});
  struct desc d = { .kind = DESC_MINE_FOREIGN, .disposition = WIRE_SEND, .handle = 7777 };
  uint8_t bytes[FRAME_CONTROL_BYTES_MAX];
  uint64_t root = 0;
  unsigned handles = 0;
  world_settle (w);
  w->hostile = 1;
  do
    assert_in_range (++root, 1, 50);
  while (give (w, root, bytes, message_for (root, bytes)) != DR_OK);
  memset (d.identity.origin.bytes, 'A' + 1, sizeof d.identity.origin.bytes);
  d.identity.serial = 99;
  for (; give (w, root, bytes, message_with (root, &d, bytes)) == DR_OK; handles++)
    d.handle++;
  assert_in_range (handles, 2, 100);
  world_cut (w, 0, 1);
  world_settle (w);
  run_life (w, &(struct run){ .operations = 1 });
  assert_null (run_end (w));
}

static void
truncations (void **state)
{
  uint8_t bytes[FRAME_CONTROL_BYTES_MAX];
  struct frame f, g;
  for (int type = FRAME_RELEASE; type <= FRAME_LAST; type++)
    {
      if (type > FRAME_SPARES_WANTED && type < FRAME_CREDIT)
        continue;
      memset (&f, 0, sizeof f);
      f.type = (uint8_t)type;
      f.handle = 77;
      f.count = 3;
      f.id = 99;
      f.flag = true;
      f.error = 5;
      f.credits_count = 2;
      f.credits[1] = (struct credit){ 5, 6, 7 };
      f.at.address.bytes = 6;
      f.at.number = 12;
      f.identity.serial = 8;
      size_t size = frame_write (&f, bytes);
      assert_true (frame_read (bytes, size, &g));
      uint8_t again[FRAME_CONTROL_BYTES_MAX];
      assert_int_equal (frame_write (&g, again), size);
      assert_memory_equal (again, bytes, size);
      for (size_t cut = 0; cut < size; cut++)
        assert_false (frame_read (bytes, cut, &g));
      bytes[size] = 0;
      assert_false (frame_read (bytes, size + 1, &g));
    }
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (truncations),
    cmocka_unit_test (random_bytes),
    cmocka_unit_test (what_was_not_given),
    cmocka_unit_test (claims_of_what_was_not_granted),
    cmocka_unit_test (lies_about_a_port_that_it_holds),
    cmocka_unit_test (a_request_for_a_port_given_back),
    cmocka_unit_test (a_receive_right_that_never_arrives),
    cmocka_unit_test (more_bytes_than_the_budget_allows),
    cmocka_unit_test (roots_without_end),
    cmocka_unit_test (rights_that_are_never_confirmed),
    cmocka_unit_test (one_port_by_many_handles),
    cmocka_unit_test (tampered_frames),
  };
  return cmocka_run_group_tests_name ("rights: hostile peers", tests, NULL, NULL);
}
