/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One sender's messages keep their order when their route changes (R1).  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "run.h"

enum { OLD_HOME, SENDER, NEW_HOME };
enum { EARLY_MESSAGES = 3, WORLDS = 20 };

static void
block_old_home (struct world *w, bool blocked)
{
  rights_session_blocked (w->nodes[NEW_HOME].rights, w->nodes[NEW_HOME].session[OLD_HOME], blocked);
}

static void
send_and_settle (struct world *w, struct port *port)
{
  assert_true (task_send (w, SENDER, 0, port, kmsg_new (w, SENDER, 0)));
  world_settle (w);
}

/* The sender's marker comes while the receive right waits at its new home.  Then the right is
   delivered, and the messages that the old home has passed on wait again.  */
static void
run_world (uint64_t seed)
{
  struct world *w = run_new (seed, &(struct run){});
  struct port *port = task_allocate (w, OLD_HOME, 1), *root = w->nodes[NEW_HOME].root;
  struct port *held = run_pass (w, OLD_HOME, 1, SENDER, port, MAKE_SEND);
  struct kmsg *carrier = kmsg_new (w, OLD_HOME, 1);
  int task;

  for (int i = 0; i < EARLY_MESSAGES; i++)
    send_and_settle (w, held);
  block_old_home (w, true);
  kmsg_add (carrier, w, OLD_HOME, 1, port, MOVE_RECEIVE);
  assert_true (task_send (w, OLD_HOME, 1, run_way (w, OLD_HOME, NEW_HOME, &task), carrier));
  world_settle (w);
  send_and_settle (w, held);

  block_old_home (w, false);
  while (root->queued == 0)
    assert_true (world_step (w));
  block_old_home (w, true);
  world_settle (w);
  block_old_home (w, false);
  run_life (w, &(struct run){ .operations = 0 });
  assert_string_equal (run_end (w) ?: "in order", "in order");
}

static void
a_new_route_does_not_pass_a_blocked_one (void **state)
{
  for (uint64_t seed = 1; seed <= WORLDS; seed++)
    run_world (seed);
}

/* Only one early message fits into a window.  */
enum { BUDGET_BYTES = 200000, LONG_BYTES = BUDGET_BYTES * 3 / 5, EARLY_BYTES = 12000 };

static void
send_bytes (struct world *w, int node, struct port *port, uint32_t bytes)
{
  struct kmsg *m = kmsg_new (w, node, 0);
  m->region = bytes;
  assert_true (task_send (w, node, 0, port, m));
  world_settle (w);
}

/* The sender has its relay, the old home node, pass a long message on to a full port.  */
static void
fill_half_of_the_budget (struct world *w)
{
  struct port *full = task_allocate (w, NEW_HOME, 1);
  struct port *direct = run_pass (w, NEW_HOME, 1, SENDER, full, MAKE_SEND);
  w->unreachable = true; /* the checker allows a second name */
  rights_session_confine (w->nodes[OLD_HOME].rights, w->nodes[OLD_HOME].session[SENDER]);
  full = run_pass (w, NEW_HOME, 1, OLD_HOME, full, MAKE_SEND);
  full = run_pass (w, OLD_HOME, 0, SENDER, full, COPY_SEND);
  for (int i = 0; i < QLIMIT; i++)
    send_bytes (w, SENDER, full, 0);
  send_bytes (w, SENDER, direct, 0); /* a message that is being delivered counts in no budget */
  send_bytes (w, SENDER, full, LONG_BYTES);
}

/* A task on the new home node has messages in the port's queue.  It sends one more as soon as the
   receive right is there.  */
static void
move_beside_a_full_port (uint64_t seed)
{
  struct world *w = run_new (seed, &(struct run){ .waiting_bytes_max = BUDGET_BYTES });
  struct port *port = task_allocate (w, OLD_HOME, 1);
  struct port *held = run_pass (w, OLD_HOME, 1, NEW_HOME, port, MAKE_SEND);
  int task;

  fill_half_of_the_budget (w);
  for (int i = 0; i < EARLY_MESSAGES; i++)
    send_bytes (w, NEW_HOME, held, EARLY_BYTES);
  struct kmsg *carrier = kmsg_new (w, OLD_HOME, 1);
  kmsg_add (carrier, w, OLD_HOME, 1, port, MOVE_RECEIVE);
  assert_true (task_send (w, OLD_HOME, 1, run_way (w, OLD_HOME, NEW_HOME, &task), carrier));
  while (w->nodes[NEW_HOME].root->queued == 0)
    assert_true (world_step (w));
  send_bytes (w, NEW_HOME, held, 0);
  run_life (w, &(struct run){ .operations = 0 });
  assert_string_equal (run_end (w) ?: "in order", "in order");
}

static void
messages_to_other_ports_do_not_change_the_order (void **state)
{
  for (uint64_t seed = 1; seed <= WORLDS; seed++)
    move_beside_a_full_port (seed);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_new_route_does_not_pass_a_blocked_one),
    cmocka_unit_test (messages_to_other_ports_do_not_change_the_order),
  };
  return cmocka_run_group_tests_name ("rights: order", tests, NULL, NULL);
}
