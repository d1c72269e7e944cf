/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The promises of the protocol, one in each test.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "kernel.h"
#include "run.h"

static struct world *
fresh (uint64_t seed)
{
  struct world *w = run_new (seed, &(struct run){});
  assert_null (w->failed);
  return w;
}

static void
one_name_by_any_path (void **state)
{
  for (uint64_t seed = 1; seed < 40; seed++)
    {
      struct world *w = fresh (seed);
      struct port *q = task_allocate (w, 0, 1);
      struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
      struct port *c = run_pass (w, 0, 1, 2, q, MAKE_SEND);
      assert_non_null (b);
      /* The right arrives again, and through the third node, too.  */
      assert_ptr_equal (run_pass (w, 0, 1, 1, q, MAKE_SEND), b);
      assert_ptr_equal (run_pass (w, 1, 0, 2, b, COPY_SEND), c);
      assert_ptr_equal (run_pass (w, 2, 0, 1, c, COPY_SEND), b);
      /* On its home node it is the port itself.  */
      assert_ptr_equal (run_pass (w, 1, 0, 0, b, COPY_SEND), q);
      assert_ptr_equal (run_pass (w, 2, 0, 0, c, MOVE_SEND), q);
      run_finish (w);
    }
}

static void
no_chain_through_the_node_between (void **state)
{
  struct world *w = fresh (5);
  struct port *q = task_allocate (w, 0, 1);
  struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
  struct port *c = run_pass (w, 1, 0, 2, b, MOVE_SEND);
  world_cut (w, 0, 1);
  world_cut (w, 1, 2);
  world_settle (w);
  assert_true (c->live);
  assert_true (task_send (w, 2, 0, c, kmsg_new (w, 2, 0)));
  world_settle (w);
  struct kmsg *m = task_receive (w, 0, 1, q);
  assert_non_null (m);
  free (m);
  run_finish (w);
}

static void
no_senders_when_the_last_one_goes (void **state)
{
  for (uint64_t seed = 1; seed < 40; seed++)
    {
      struct world *w = fresh (seed);
      struct port *q = task_allocate (w, 0, 1), *note = task_allocate (w, 0, 1);
      struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
      struct port *c = run_pass (w, 1, 0, 2, b, COPY_SEND);
      task_request_no_senders (w, 0, q, note);
      task_drop (w, 1, 0, b, WIRE_SEND);
      world_settle (w);
      assert_null (task_receive (w, 0, 1, note));
      task_drop (w, 2, 0, c, WIRE_SEND);
      world_settle (w);
      struct kmsg *m = task_receive (w, 0, 1, note);
      assert_non_null (m);
      assert_int_equal (m->kind, NO_SENDERS);
      free (m);
      run_finish (w);
    }
}

static bool
always (int32_t id)
{
  return true;
}

/* No timer runs here, and the release is the one frame that hurries.  */
static void
an_awaited_end_is_not_delayed (void **state)
{
  for (int awaited = 0; awaited < 2; awaited++)
    {
      struct world *w = run_new (7, &(struct run){ .makes_end_awaited = awaited ? always : NULL });
      struct port *q = task_allocate (w, 0, 1), *note = task_allocate (w, 0, 1);
      struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
      task_request_no_senders (w, 0, q, note);
      assert_true (task_send (w, 1, 0, b, kmsg_new (w, 1, 0)));
      while (world_step (w))
        ;
      uint64_t urgent = w->urgent_frames;
      task_drop (w, 1, 0, b, WIRE_SEND);
      while (world_step (w))
        ;
      struct kmsg *m = task_receive (w, 0, 1, note);
      assert_int_equal (m && m->kind == NO_SENDERS, awaited);
      assert_int_equal (w->urgent_frames - urgent, awaited);
      free (m);
      run_finish (w);
    }
}

/* The only frame that hurries tells of the death.  */
static void
an_awaited_death_is_not_delayed (void **state)
{
  for (int awaited = 0; awaited < 2; awaited++)
    {
      struct world *w = run_new (7, &(struct run){ .makes_end_awaited = awaited ? always : NULL });
      struct port *q = task_allocate (w, 0, 1);
      struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
      uint64_t urgent = w->urgent_frames;
      task_drop (w, 0, 1, q, WIRE_RECEIVE);
      while (world_step (w))
        ;
      assert_false (b->live);
      assert_int_equal (w->urgent_frames - urgent, awaited);
      run_finish (w);
    }
}

static void
send_once_dies_once (void **state)
{
  struct world *w = fresh (3);
  struct port *q = task_allocate (w, 0, 1);
  struct port *used = run_pass (w, 0, 1, 1, q, MAKE_SEND_ONCE);
  struct port *unused = run_pass (w, 0, 1, 1, q, MAKE_SEND_ONCE);
  assert_ptr_not_equal (used, unused);
  struct kmsg *m = kmsg_new (w, 1, 0);
  m->used = WIRE_SEND_ONCE;
  assert_true (task_send (w, 1, 0, used, m));
  task_drop (w, 1, 0, unused, WIRE_SEND_ONCE);
  world_settle (w);
  int plain = 0, gone = 0;
  while ((m = task_receive (w, 0, 1, q)))
    {
      plain += m->kind == PLAIN;
      gone += m->kind == SEND_ONCE_GONE;
      free (m);
    }
  assert_int_equal (plain, 1);
  assert_int_equal (gone, 1);
  assert_int_equal (q->onces, 0);
  run_finish (w);
}

static void
death_is_seen (void **state)
{
  struct world *w = fresh (4);
  struct port *q = task_allocate (w, 0, 1);
  struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
  struct port *c = run_pass (w, 1, 0, 2, b, COPY_SEND);
  struct port *once = run_pass (w, 0, 1, 1, q, MAKE_SEND_ONCE);
  task_drop (w, 0, 1, q, WIRE_RECEIVE);
  world_settle (w);
  assert_false (b->live);
  assert_false (c->live);
  assert_false (once->live);
  run_finish (w);
}

static void
a_lost_node_is_death (void **state)
{
  struct world *w = fresh (6);
  struct port *q = task_allocate (w, 0, 1), *reply = task_allocate (w, 1, 1);
  struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
  run_pass (w, 1, 1, 0, reply, MAKE_SEND_ONCE);
  w->faults = true;
  world_cut (w, 0, 1);
  world_settle (w);
  assert_false (b->live);
  struct kmsg *m = task_receive (w, 1, 1, reply);
  assert_non_null (m);
  assert_int_equal (m->kind, SEND_ONCE_GONE);
  free (m);
  run_finish (w);
}

static void
a_moved_queue_keeps_names_and_order (void **state)
{
  for (uint64_t seed = 1; seed < 60; seed++)
    {
      struct world *w = fresh (seed);
      struct port *q = task_allocate (w, 0, 1);
      int task;
      struct port *at[NODES]
          = { q, run_pass (w, 0, 1, 1, q, MAKE_SEND), run_pass (w, 0, 1, 2, q, MAKE_SEND) };
      task_make_send (w, 0, 1, q);
      /* All nodes send while the receive right moves.  */
      for (int i = 0; i < 30; i++)
        {
          int node = (int)world_random (w, NODES);
          int sender = node == 0 ? 1 : 0;
          if (!port_full (at[node]))
            task_send (w, node, sender, at[node], kmsg_new (w, node, sender));
          for (uint64_t n = world_random (w, 6); n; n--)
            world_step (w);
          if (i == 10)
            {
              struct port *dest = run_way (w, 0, 1, &task);
              struct kmsg *m = kmsg_new (w, 0, 1);
              kmsg_add (m, w, 0, 1, q, MOVE_RECEIVE);
              assert_true (task_send (w, 0, 1, dest, m));
            }
        }
      world_settle (w);
      struct kmsg *m = task_receive (w, 1, 0, w->nodes[1].root);
      assert_non_null (m);
      /* It is the port that the tasks of node 1 already know.  */
      assert_ptr_equal (m->rights[0].port, at[1]);
      assert_int_equal (m->rights[0].disposition, WIRE_RECEIVE);
      free (m);
      assert_true (at[0]->live && at[2]->live);
      assert_ptr_equal (run_pass (w, 0, 1, 1, at[0], COPY_SEND), at[1]);
      /* finish () receives the other messages in order and counts them.  */
      run_finish (w);
    }
}

static void
a_request_moves_with_its_queue (void **state)
{
  struct world *w = fresh (9);
  struct port *q = task_allocate (w, 0, 1), *note = task_allocate (w, 0, 1);
  struct port *c = run_pass (w, 0, 1, 2, q, MAKE_SEND);
  task_request_no_senders (w, 0, q, note);
  struct port *moved = run_pass (w, 0, 1, 1, q, MOVE_RECEIVE);
  assert_non_null (moved);
  assert_null (task_receive (w, 0, 1, note));
  task_drop (w, 2, 0, c, WIRE_SEND);
  world_settle (w);
  struct kmsg *m = task_receive (w, 0, 1, note);
  assert_non_null (m);
  assert_int_equal (m->kind, NO_SENDERS);
  free (m);
  run_finish (w);
}

static void
a_full_queue_stops_its_senders_only (void **state)
{
  struct world *w = fresh (11);
  struct port *q = task_allocate (w, 0, 1), *other = task_allocate (w, 0, 1);
  struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
  struct port *o = run_pass (w, 0, 1, 1, other, MAKE_SEND);
  int sent = 0;
  for (int i = 0; i < 200; i++)
    {
      if (!port_full (b))
        sent += task_send (w, 1, 0, b, kmsg_new (w, 1, 0));
      world_settle (w);
    }
  /* At most: both queues, the window, one delivery, and what the engine holds.  */
  assert_true (sent < 2 * QLIMIT + 4 + 12);
  assert_true (port_full (b));
  assert_true (task_send (w, 1, 0, o, kmsg_new (w, 1, 0)));
  world_settle (w);
  struct kmsg *m = task_receive (w, 0, 1, other);
  assert_non_null (m);
  free (m);
  run_finish (w);
}

static void
unreachable_homes_are_relayed (void **state)
{
  struct run run = { .unreachable = true };
  struct world *w = run_new (2, &run);
  struct port *q = task_allocate (w, 0, 1);
  struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
  struct port *c = run_pass (w, 1, 0, 2, b, MOVE_SEND);
  assert_non_null (c);
  assert_true (c->live);
  assert_true (task_send (w, 2, 0, c, kmsg_new (w, 2, 0)));
  world_settle (w);
  struct kmsg *m = task_receive (w, 0, 1, q);
  assert_non_null (m);
  free (m);
  run_finish (w);
}

static void
a_relayed_right_comes_home_by_another_route (void **state)
{
  struct world *w = run_new (2, &(struct run){ .unreachable = true });
  struct port *q = task_allocate (w, 0, 1);
  struct port *relayed = run_pass (w, 1, 0, 2, run_pass (w, 0, 1, 1, q, MAKE_SEND), MOVE_SEND);
  world_link (w, 0, 2);
  assert_true (task_root (w, 2, 0, 0));
  assert_ptr_equal (run_pass (w, 2, 0, 0, relayed, MOVE_SEND), q);
  run_finish (w);
}

static void
a_port_moves_to_its_relay (void **state)
{
  struct world *w = run_new (2, &(struct run){ .unreachable = true });
  struct port *q = task_allocate (w, 0, 1);
  struct port *relayed = run_pass (w, 1, 0, 2, run_pass (w, 0, 1, 1, q, MAKE_SEND), MOVE_SEND);
  q = run_pass (w, 0, 1, 1, q, MOVE_RECEIVE);
  assert_ptr_equal (run_pass (w, 1, 0, 2, q, MOVE_RECEIVE), relayed);
  q = run_pass (w, 2, 0, 1, relayed, MOVE_RECEIVE);
  for (int i = 0; i < 20; i++)
    {
      assert_true (task_send (w, 2, 0, relayed, kmsg_new (w, 2, 0)));
      world_settle (w);
      struct kmsg *m = task_receive (w, 1, 0, q);
      assert_non_null (m);
      free (m);
    }
  run_finish (w);
}

static void
null_and_dead_rights (void **state)
{
  struct world *w = fresh (12);
  int task;
  struct port *dest = run_way (w, 0, 1, &task);
  struct kmsg *m = kmsg_new (w, 0, task);
  kmsg_add (m, w, 0, task, NULL, 0);
  kmsg_add (m, w, 0, task, NULL, 1);
  assert_true (task_send (w, 0, task, dest, m));
  world_settle (w);
  m = task_receive (w, 1, 0, w->nodes[1].root);
  assert_non_null (m);
  assert_true (!m->rights[0].port && !m->rights[0].dead);
  assert_true (!m->rights[1].port && m->rights[1].dead);
  assert_true (!m->reply.port && !m->reply.dead);
  free (m);
  run_finish (w);
}

/* Node 1 holds as many ports of node 0 as it may. A task that sends it another right waits, and
   nobody else does.  */
static void
too_many_exports_hold_up_their_sender_only (void **state)
{
  enum { MOST = 6, MESSAGES = 8 }; /* the root, two for each message, and room for one more */
  struct world *w = run_new (1, &(struct run){ .exports_max = MOST });
  int owner, arrived = 0;
  struct kmsg *m;
  for (int i = 0; i < MESSAGES; i++)
    {
      m = kmsg_new (w, 0, 1);
      kmsg_add (m, w, 0, 1, task_allocate (w, 0, 1), MAKE_SEND);
      kmsg_add (m, w, 0, 1, task_allocate (w, 0, 1), MAKE_SEND);
      assert_true (task_send (w, 0, 1, run_way (w, 0, 1, &owner), m));
      world_settle (w);
    }
  assert_non_null (run_pass (w, 0, 1, 2, task_allocate (w, 0, 1), MAKE_SEND));
  while ((m = task_receive (w, 1, 0, w->nodes[1].root)))
    {
      /* Each right that is given back makes room for the next.  */
      task_drop (w, 1, 0, m->rights[0].port, WIRE_SEND);
      task_drop (w, 1, 0, m->rights[1].port, WIRE_SEND);
      free (m);
      world_settle (w);
      arrived++;
    }
  assert_int_equal (arrived, MESSAGES);
  run_finish (w);
}

/* Node 0 takes no message with contents.  The sender learns that its request has failed.  */
static void
too_long_for_the_peer (void **state)
{
  for (uint64_t seed = 1; seed < 40; seed++)
    {
      struct world *w = fresh (seed);
      struct port *q = task_allocate (w, 0, 1), *note = task_allocate (w, 1, 1);
      struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
      struct kmsg *m = kmsg_new (w, 1, 1);
      w->terse = true;
      rights_session_takes (w->nodes[1].rights, w->nodes[1].session[0], 0);
      kmsg_add (m, w, 1, 1, note, MAKE_SEND_ONCE);
      assert_true (task_send (w, 1, 1, b, m));
      world_settle (w);
      assert_null (task_receive (w, 0, 1, q));
      m = task_receive (w, 1, 1, note);
      assert_non_null (m);
      assert_int_equal (m->kind, SEND_ONCE_GONE);
      free (m);
      run_finish (w);
    }
}

/* The same for a message that waited while its port moved to another node.  Here the node's limit
   changes instead.  */
static void
too_long_for_the_next_peer (void **state)
{
  struct world *w = fresh (1);
  struct port *q = task_allocate (w, 0, 1), *note = task_allocate (w, 1, 1);
  struct port *b = run_pass (w, 0, 1, 1, q, MAKE_SEND);
  struct kmsg *m = kmsg_new (w, 1, 1);
  rights_session_blocked (w->nodes[1].rights, w->nodes[1].session[0], true);
  kmsg_add (m, w, 1, 1, note, MAKE_SEND_ONCE);
  assert_true (task_send (w, 1, 1, b, m));
  world_settle (w);
  assert_null (task_receive (w, 1, 1, note));
  rights_session_takes (w->nodes[1].rights, w->nodes[1].session[0], 0);
  w->ghosts[q->ghost].lost = true;
  rights_session_blocked (w->nodes[1].rights, w->nodes[1].session[0], false);
  world_settle (w);
  assert_null (task_receive (w, 0, 1, q));
  m = task_receive (w, 1, 1, note);
  assert_non_null (m);
  assert_int_equal (m->kind, SEND_ONCE_GONE);
  free (m);
  run_finish (w);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (one_name_by_any_path),
    cmocka_unit_test (no_chain_through_the_node_between),
    cmocka_unit_test (no_senders_when_the_last_one_goes),
    cmocka_unit_test (an_awaited_end_is_not_delayed),
    cmocka_unit_test (an_awaited_death_is_not_delayed),
    cmocka_unit_test (send_once_dies_once),
    cmocka_unit_test (death_is_seen),
    cmocka_unit_test (a_lost_node_is_death),
    cmocka_unit_test (a_moved_queue_keeps_names_and_order),
    cmocka_unit_test (a_request_moves_with_its_queue),
    cmocka_unit_test (a_full_queue_stops_its_senders_only),
    cmocka_unit_test (unreachable_homes_are_relayed),
    cmocka_unit_test (a_relayed_right_comes_home_by_another_route),
    cmocka_unit_test (a_port_moves_to_its_relay),
    cmocka_unit_test (null_and_dead_rights),
    cmocka_unit_test (too_many_exports_hold_up_their_sender_only),
    cmocka_unit_test (too_long_for_the_peer),
    cmocka_unit_test (too_long_for_the_next_peer),
  };
  return cmocka_run_group_tests_name ("rights: promises", tests, NULL, NULL);
}
