/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A peer's requests wait until there is room for their answers.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "kernel.h"
#include "run.h"

/* Node 0 has messages for node 1 that node 1 does not take. So node 0 delivers no requests of node
   1. Requests of node 2 to the same port pass them, and none is lost.  */
static void
requests_of_a_peer_that_takes_nothing_wait (void **state)
{
  struct world *w = run_new (1, &(struct run){});
  struct port *port = task_allocate (w, 0, 1);
  struct port *slow = run_pass (w, 0, 1, 1, port, MAKE_SEND);
  struct port *good = run_pass (w, 0, 1, 2, port, MAKE_SEND);
  struct rights_use use;
  struct kmsg *m;
  rights_session_blocked (w->nodes[0].rights, w->nodes[0].session[1], true);
  assert_true (task_send (w, 1, 0, slow, kmsg_new (w, 1, 0)));
  world_settle (w);
  assert_true (task_send (w, 2, 0, good, kmsg_new (w, 2, 0)));
  world_settle (w);
  m = task_receive (w, 0, 1, port);
  assert_non_null (m);
  free (m);
  assert_null (task_receive (w, 0, 1, port));
  rights_session_use (w->nodes[0].rights, w->nodes[0].session[1], &use);
  assert_int_equal (use.waiting_messages, 1);
  rights_session_blocked (w->nodes[0].rights, w->nodes[0].session[1], false);
  world_settle (w);
  m = task_receive (w, 0, 1, port);
  assert_non_null (m);
  free (m);
  run_finish (w);
}

enum { ANSWER_BYTES = 500000 };

static uint64_t
long_answer (const struct wire_message *request)
{
  return ANSWER_BYTES;
}

/* Lets task 0 of NODE send a request to TO.  No time passes.  */
static void
ask (struct world *w, int node, struct port *to)
{
  struct kmsg *m = kmsg_new (w, node, 0);
  right_make (&m->reply, task_allocate (w, node, 0), WIRE_SEND_ONCE);
  assert_true (task_send (w, node, 0, to, m));
  while (world_step (w))
    ;
}

/* Receives all messages of PORT on node 0, and returns their number.  Stores the last one's reply
   port in *REPLY.  */
static int
receive_requests (struct world *w, struct port *port, struct port **reply)
{
  int count = 0;
  for (struct kmsg *m; (m = task_receive (w, 0, 1, port)); count++)
    {
      *reply = m->reply.port;
      free (m);
    }
  return count;
}

/* Node 0 has room for two answers to each peer.  */
static void
requests_wait_for_room_for_their_answers (void **state)
{
  struct world *w = run_new (
      1, &(struct run){ .answer_bytes = long_answer, .reserved_bytes_max = 2 * ANSWER_BYTES });
  struct port *port = task_allocate (w, 0, 1), *reply;
  struct port *greedy = run_pass (w, 0, 1, 1, port, MAKE_SEND);
  struct port *modest = run_pass (w, 0, 1, 2, port, MAKE_SEND);
  ask (w, 2, modest);
  assert_int_equal (receive_requests (w, port, &reply), 1);
  for (int i = 0; i < 4; i++)
    ask (w, 1, greedy);
  assert_int_equal (receive_requests (w, port, &reply), 2);

  /* An answer makes room for one more.  */
  struct kmsg *answer = kmsg_new (w, 0, 1);
  answer->used = WIRE_SEND_ONCE;
  assert_true (task_send (w, 0, 1, reply, answer));
  while (world_step (w))
    ;
  assert_int_equal (receive_requests (w, port, &reply), 1);

  /* Another peer does not wait.  */
  ask (w, 2, modest);
  assert_int_equal (receive_requests (w, port, &reply), 1);

  /* Requests that are never answered hold up the last one only for a while.  */
  world_settle (w);
  assert_int_equal (receive_requests (w, port, &reply), 1);
  run_finish (w);
}

static void
requests_without_a_reply_port_need_room_too (void **state)
{
  struct world *w = run_new (
      1, &(struct run){ .answer_bytes = long_answer, .reserved_bytes_max = 2 * ANSWER_BYTES });
  struct port *port = task_allocate (w, 0, 1), *reply;
  struct port *greedy = run_pass (w, 0, 1, 1, port, MAKE_SEND);
  world_settle (w);
  for (int i = 0; i < 3; i++)
    assert_true (task_send (w, 1, 0, greedy, kmsg_new (w, 1, 0)));
  while (world_step (w))
    ;
  assert_int_equal (receive_requests (w, port, &reply), 2);
  world_settle (w);
  assert_int_equal (receive_requests (w, port, &reply), 1);
  run_finish (w);
}

/* Node 1 takes nothing that node 0 sends.  A request of a task of node 0 does not count as an
   answer that node 1 asked for, however long it is.  */
static void
requests_are_no_answers (void **state)
{
  struct world *w = run_new (1, &(struct run){});
  struct rights_use use;
  int owner;
  world_settle (w);
  struct port *there = run_way (w, 0, 1, &owner);
  rights_session_blocked (w->nodes[0].rights, w->nodes[0].session[1], true);
  struct kmsg *m = kmsg_new (w, 0, owner);
  m->region = 100000;
  assert_true (task_send (w, 0, owner, there, m));
  world_settle (w);
  rights_session_use (w->nodes[0].rights, w->nodes[0].session[1], &use);
  assert_int_equal (use.answer_bytes, 0);
  rights_session_blocked (w->nodes[0].rights, w->nodes[0].session[1], false);
  world_settle (w);
  m = task_receive (w, 1, 0, w->nodes[1].root);
  assert_non_null (m);
  free (m);
  run_finish (w);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (requests_of_a_peer_that_takes_nothing_wait),
    cmocka_unit_test (requests_wait_for_room_for_their_answers),
    cmocka_unit_test (requests_without_a_reply_port_need_room_too),
    cmocka_unit_test (requests_are_no_answers),
  };
  return cmocka_run_group_tests_name ("rights: room for answers", tests, NULL, NULL);
}
