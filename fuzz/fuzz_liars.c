/* SPDX-License-Identifier: GPL-2.0-or-later */
/* R7: peers that send well-formed lies do not crash the rights engine, keep it busy for ever, or
   make it leak.  fuzz_rights.c covers malformed frames.

   Input: steps of a peer, the driver or a local task; see struct step.  The first one only chooses
   the limits.  As in netmsg, several frames and events of sessions can come before any action runs.
   To see the steps of a finding, replay it with LIARS_TRACE=1.

   A new call of `choose` changes the meaning of the corpus.  So keep each fault as a unit test.  */
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#include "core/rights/claims.h"
#include "core/rights/exports.h"
#include "fuzz/heap.h"
#include "fuzz/liars/liars.h"
#include "sim/kernel/check.h"
#include "sim/kernel/internal.h"

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t size_max, unsigned seed);

enum { STEPS_MAX = 128, ROUNDS_MAX = 2000, TICKS_MAX = 100 };

struct step
{
  uint8_t kind;
  uint8_t peer_and_pace; /* the pace tells how far the node runs afterwards */
  uint8_t dice[2];       /* for all other choices */
};

struct scene scene;
static bool tracing;
static unsigned allocations_left; /* until one fails; 0: none fails */

static void
trace_line (const char *format, va_list arguments)
{
  if (!tracing)
    return;
  vfprintf (stderr, format, arguments);
  fputc ('\n', stderr);
}

void
scene_trace (const char *format, ...)
{
  va_list arguments;
  va_start (arguments, format);
  trace_line (format, arguments);
  va_end (arguments);
}

/* --- Calls from the node and its engine ---------------------------------------------------- */

void
dr_assert_failed (const char *what, const char *file, int line)
{
  fprintf (stderr, "%s:%d: Assertion failed: %s\n", file, line, what);
  abort ();
}

static void
on_send (void *ctx, struct node *node, uint64_t session, uint64_t stream, struct dr_buf *buf,
         bool lazy)
{
  for (unsigned peer = 0; peer < PEERS; peer++)
    if (scene.session[peer] == session)
      peer_hear (peer, buf);
  dr_buf_drop (buf);
}

/* A later step begins the session, reports a failure, or lets the time run out.  */
static void
on_connect (void *ctx, struct node *node, const struct rights_key *key)
{
}

static void
on_wrong (void *ctx, struct node *node, const char *what)
{
  fprintf (stderr, "fuzz_liars: %s\n", what);
  dr_assert (!"the driver was asked for something impossible");
}

static void
on_trace (void *ctx, struct node *node, const char *format, ...)
{
  va_list arguments;
  va_start (arguments, format);
  trace_line (format, arguments);
  va_end (arguments);
}

static void *
take_or_fail (void *ctx, size_t bytes)
{
  if (allocations_left == 0 || --allocations_left > 0)
    return heap_take (ctx, bytes);
  scene_trace ("no memory");
  return NULL;
}

static bool
makes_end_awaited (int32_t id)
{
  return id == ID_END_AWAITED;
}

static bool
needs_one_route (int32_t id)
{
  return id == ID_ONE_ROUTE;
}

static uint64_t
answer_bytes (const struct wire_message *request)
{
  return request->id == ID_PLAIN ? 1u << 20 : 0;
}

static bool
is_guarded (void *ctx, uint32_t name)
{
  return name % 2;
}

/* --- Sessions ------------------------------------------------------------------------------ */

static void
begin_session (unsigned peer, bool restricted)
{
  struct rights_key key = key_of (peer);

  scene_trace ("peer %u begins a session", peer);
  while (
      rights_session_up (scene.engine, scene.now, &key, SESSION_NUMBER, NULL, &scene.session[peer])
      == DR_NO_MEMORY)
    ;
  if (restricted)
    {
      rights_session_trust (scene.engine, scene.session[peer], choose (RIGHTS_TRUST_FULL));
      if (one_in (2))
        rights_session_confine (scene.engine, scene.session[peer]);
    }
  peer_greet (peer);
}

static void
end_session (unsigned peer)
{
  scene_trace ("peer %u loses its session", peer);
  rights_session_down_within (scene.engine, scene.now, scene.session[peer],
                              one_in (4) ? 0 : UINT64_MAX);
  scene.session[peer] = 0;
}

void
scene_give (unsigned peer, uint64_t stream, const uint8_t *data, size_t bytes)
{
  struct dr_buf *frame = dr_buf_new (&heap, bytes);
  enum dr_status st;

  memcpy (frame->data, data, bytes);
  do
    st = rights_frame (scene.engine, scene.now, scene.session[peer], stream, frame);
  while (st == DR_NO_MEMORY);
  dr_buf_drop (frame);
  dr_assert (st == DR_OK || st == DR_PEER_FAULT);
  if (st == DR_PEER_FAULT)
    end_session (peer);
}

/* --- Steps --------------------------------------------------------------------------------- */

/* The end of a session frees all claims, so the last check cannot see one that has lost its
   message.  */
static void
check_claims (void)
{
  LIST_EACH (c, &scene.engine->claims, struct claim, node)
    {
      const struct session *s = session_find (scene.engine, c->granter_session);
      const struct port *port = port_by_handle (scene.engine, c->waiting);
      const struct export *e = port ? export_find (port, s) : NULL;
      dr_assert (!c->waiting || s->at_fault || (e && !list_empty (&e->deferred)));
    }
}

static void
run_actions (void)
{
  if (!rights_idle (scene.engine))
    scene_trace ("actions run");
  node_run (scene.node, scene.now);
  check_claims ();
}

/* Runs the node until nothing happens any more.  RECEIVING: the task empties its ports.  */
static void
come_to_rest (bool receiving)
{
  bool moved = true;

  run_actions ();
  for (unsigned round = 0; moved; round++)
    {
      dr_assert (round < ROUNDS_MAX);
      uint64_t events = node_events (scene.node);
      moved = receiving && task_receive ();
      for (size_t i = 0; i < node_choices (scene.node); i++)
        moved |= node_choose (scene.node, i, scene.now);
      moved |= events != node_events (scene.node);
    }
}

/* Lets the time pass until the engine's deadline.  Returns false if it has none.  */
static bool
reach_deadline (void)
{
  uint64_t deadline = rights_deadline (scene.engine);

  if (deadline == RIGHTS_NEVER)
    return false;
  if (deadline > scene.now)
    scene.now = deadline;
  rights_tick (scene.engine, scene.now);
  return true;
}

static void
pass_time (unsigned peer)
{
  struct rights_use use;

  scene_trace ("time passes");
  reach_deadline ();
  rights_session_use (scene.engine, scene.session[peer], &use);
  if (use.at_fault)
    end_session (peer);
}

static void
report_event (unsigned peer)
{
  enum { GET_ROOT, DOWN, UP, UNREACHABLE, BLOCKED, CROWDED, ABANDON, ANSWERS, NO_MEMORY, EVENTS };
  unsigned event = choose (EVENTS), argument = choose (16);
  uint64_t session = scene.session[peer], request;
  uint32_t proxy = scene.engine->last_proxy - argument;
  struct rights_key key = key_of (argument % NODES);

  scene_trace ("event %u with %u for peer %u", event, argument, peer);
  if (event == GET_ROOT)
    rights_get_root (scene.engine, scene.now, session, &request);
  else if (event == DOWN)
    end_session (peer);
  else if (event == UP)
    begin_session (peer, argument % 2);
  else if (event == UNREACHABLE)
    rights_connect_failed (scene.engine, scene.now, &key);
  else if (event == BLOCKED)
    rights_session_blocked (scene.engine, session, argument % 2);
  else if (event == CROWDED)
    rights_session_crowded (scene.engine, session, argument % 2);
  else if (event == ABANDON)
    rights_abandon (scene.engine, scene.now, proxy);
  else if (event == ANSWERS)
    rights_answers_go_to (scene.engine, session, proxy);
  else
    allocations_left = 1 + argument;
}

static void
run_task (unsigned peer)
{
  if (one_in (3))
    task_change_right ();
  else
    task_send ();
}

static void
take_step (const struct step *step)
{
  /* A kind stands here several times if it shall be more frequent.  */
  static void (*const kinds[]) (unsigned peer)
      = { peer_send_message, peer_send_message, peer_send_message,  peer_send_message,
          peer_answer,       peer_answer,       peer_answer,        peer_answer,
          peer_send_control, peer_send_control, run_task,           run_task,
          run_task,          run_task,          peer_send_anything, report_event,
          pass_time };
  enum { REST, NO_ACTION, FEW_EVENTS, PACES };
  unsigned peer = step->peer_and_pace % PEERS, pace = step->peer_and_pace / PEERS % PACES;

  scene.dice = step->dice[0] | step->dice[1] << 8;
  if (scene.session[peer])
    kinds[step->kind % (sizeof kinds / sizeof *kinds)](peer);
  else
    begin_session (peer, false);
  states_show ();
  if (pace == REST)
    come_to_rest (!one_in (8));
  else if (pace == FEW_EVENTS)
    {
      run_actions ();
      for (unsigned events = choose (4); events > 0; events--)
        node_choose (scene.node, choose (node_choices (scene.node)), scene.now);
    }
}

/* --- The beginning and the end ------------------------------------------------------------- */

static void
choose_small_limits (struct rights_config *config)
{
  config->window_messages = 1 + choose (4);
  config->budget.ports_named_max = 2 + choose (16);
  config->budget.ports_held_max = 2 + choose (8);
  config->budget.ports_passed_max = choose (4);
  config->budget.spares_max = choose (4);
  config->budget.waiting_messages_max = 2 + choose (16);
  config->budget.reserved_bytes_max = 1 << choose (16);
}

static void
begin (void)
{
  static const struct dr_alloc unreliable = { take_or_fail, heap_give, NULL };
  static const struct node_world world
      = { NULL, on_send, on_connect, task_give_root, task_take_root, on_wrong, on_trace, NULL };
  struct rights_config config;

  rights_config_default (&config);
  config.key = key_of (SELF);
  config.makes_end_awaited = makes_end_awaited;
  config.needs_one_route = needs_one_route;
  config.answer_bytes = answer_bytes;
  config.is_guarded = is_guarded;
  if (one_in (4))
    choose_small_limits (&config);
  scene.node = node_create (&world, &config, &unreliable);
  scene.engine = node_engine (scene.node);
  task_begin ();
  peers_begin ();
  for (unsigned peer = 0; peer < PEERS; peer++)
    begin_session (peer, false);
  run_actions ();
}

static void
trace_port (void *ctx, const struct rights_queue_status *port)
{
  scene_trace ("port %u is left: serial %u state %u name %u proxy %u waiting %u",
               (unsigned)port->handle, (unsigned)port->serial, port->state, port->name, port->proxy,
               port->waiting);
}

/* A ring of receive rights stays if the message that closes it waits for a full port
   (doc/limits.md).  So all ports get room.  Returns false if no delivery waits.  */
static bool
unblock_deliveries (void)
{
  if (scene.engine->tickets.count == 0)
    return false;
  for (struct mk_port *port = node_kernel (scene.node)->ports; port; port = port->next)
    port->qlimit = UINT32_MAX;
  return true;
}

static void
end (void)
{
  struct rights_counts counts;
  unsigned ticks = 0;

  allocations_left = 0;
  for (unsigned peer = 0; peer < PEERS; peer++)
    end_session (peer);
  task_end ();
  for (come_to_rest (false); reach_deadline () || unblock_deliveries (); come_to_rest (false))
    dr_assert (++ticks < TICKS_MAX);
  dr_assert (mk_check (node_kernel (scene.node)) == NULL);
  rights_each_queue (scene.engine, trace_port, NULL);
  rights_count (scene.engine, &counts);
  struct rights_counts none = { .slice_bytes = counts.slice_bytes };
  dr_assert (memcmp (&counts, &none, sizeof none) == 0);
  /* Only the driver's port for notifications is left.  */
  dr_assert (mk_names (node_task (scene.node), &(mk_name){ 0 }, 1) == 1);
  node_destroy (scene.node);
  dr_assert (held == 0);
}

int
LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
  const struct step *steps = (const struct step *)data;

  tracing = getenv ("LIARS_TRACE") != NULL;
  scene = (struct scene){ .dice = size ? data[0] : 0, .now = 1 };
  begin ();
  for (size_t i = 1; i < size / sizeof *steps && i < STEPS_MAX; i++)
    take_step (&steps[i]);
  end ();
  return 0;
}

/* Changes one byte, or removes, repeats or invents one step.  All other steps stay whole.  */
size_t
LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t size_max, unsigned seed)
{
  struct step *steps = (struct step *)data;
  size_t count = MIN (size / sizeof *steps, STEPS_MAX);

  scene.dice = seed;
  if (count > 0 && one_in (4))
    data[choose (size)] = choose (256);
  else if (count > 0 && (count == STEPS_MAX || one_in (4)))
    {
      size_t at = choose (count--);
      memmove (&steps[at], &steps[at + 1], (count - at) * sizeof *steps);
    }
  else if (count < size_max / sizeof *steps)
    {
      size_t at = count - choose (one_in (2) ? count + 1 : count / 8 + 1);
      memmove (&steps[at + 1], &steps[at], (count++ - at) * sizeof *steps);
      memcpy (&steps[at], &scene.dice, sizeof *steps);
      if (one_in (4))
        steps[at] = steps[choose (count)];
    }
  return count * sizeof *steps;
}
