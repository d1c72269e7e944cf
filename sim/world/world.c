/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/base/random.h"
#include "sim/world/links.h"
#include "sim/world/tasks.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum {
  REST_US = 12000000,    /* after so much time without an event the world is at rest */
  WAIT_US = 300000,      /* while nothing happens, time passes in steps of this length */
  LINK_WAIT_US = 100000, /* the same with links, which end silent sessions early */
  REST_STEPS = 200000,
  STEP_US = 500,
  SLOW_US_MAX = 100000,
  REST_AFTER_ACTIONS_MAX = 5,
  ANSWER_BYTES = 4096,
  ANSWERS_RESERVED_MAX = 4,
  MEMORY_EVERY = 64, /* steps */
};

uint32_t
world_roll (struct world *w, uint32_t n)
{
  return (uint32_t)(dr_random (&w->random) % n);
}

bool
world_failed (const struct world *w)
{
  return w->result->violated[0] != '\0';
}

void
world_trace (struct world *w, const char *format, ...)
{
  if (w->options.trace == NULL)
    return;
  va_list ap;
  va_start (ap, format);
  fprintf (w->options.trace, "%8llu ", (unsigned long long)w->result->steps);
  vfprintf (w->options.trace, format, ap);
  fputc ('\n', w->options.trace);
  va_end (ap);
}

void
world_violate (struct world *w, const char *invariant, const char *format, ...)
{
  if (world_failed (w) || w->result->ring_stays)
    return;
  va_list ap;
  va_start (ap, format);
  snprintf (w->result->violated, sizeof w->result->violated, "%s", invariant);
  vsnprintf (w->result->what, sizeof w->result->what, format, ap);
  va_end (ap);
  world_trace (w, "VIOLATED %s: %s", invariant, w->result->what);
}

/* --- Requests of the nodes ----------------------------------------------------- */

static unsigned
index_of (struct world *w, struct node *node)
{
  for (unsigned n = 0; n < w->options.nodes; n++)
    if (w->node[n].node == node)
      return n;
  dr_assert (false);
  return 0;
}

static void
on_send (void *ctx, struct node *node, uint64_t session, uint64_t stream, struct dr_buf *buf,
         bool lazy)
{
  struct world *w = ctx;
  unsigned i = index_of (w, node);
  if (world_hostile (w, i))
    {
      struct dr_buf *more = hostile_frame (w, session, &stream, &buf);
      if (more != NULL)
        network_send (w, i, session, stream, more, false);
    }
  if (buf != NULL)
    network_send (w, i, session, stream, buf, lazy);
}

static void
on_connect (void *ctx, struct node *node, const struct rights_key *key)
{
  struct world *w = ctx;
  w->connect[index_of (w, node)][key->bytes[0] - 1] = true;
}

/* Returns a copy of any send right of node I's root task, as the root for the peer of SESSION.
   The right can lead to a proxy port, as when netmsg serves a path inside a mount.  MK_NULL: the
   node serves its own root port.  */
static mk_name
mounted_root (struct world *w, unsigned i, uint64_t session)
{
  struct task *t = &w->node[i].root;
  mk_name name, held = tasks_some_name (w, t, MK_TYPE_SEND);
  unsigned peer = 0;
  uint64_t id;

  while (peer < w->options.nodes && !(network_session_between (w, i, peer, &id) && id == session))
    peer++;
  if (peer == w->options.nodes || held == MK_NULL || t->doubtful[held] || world_hostile (w, i)
      || mk_extract_right (t->mk, held, MK_COPY_SEND, node_task (w->node[i].node), &name)
             != MK_SUCCESS)
    return MK_NULL;
  w->node[peer].root_expected = t->names[held];
  w->unreachable = true; /* node I can be a relay now */
  if (world_hostile (w, peer))
    world_tell (w, t->names[held]);
  return name;
}

static mk_name
on_root (void *ctx, struct node *node, uint64_t session)
{
  struct world *w = ctx;
  unsigned i = index_of (w, node);
  struct world_node *n = &w->node[i];
  uint64_t hostile;
  mk_name name, own = n->root_name;
  if (w->options.mounts && (name = mounted_root (w, i, session)) != MK_NULL)
    return name;
  /* The hostile node gets another root port, so that it does not taint everything at once.  */
  if (n->public_uid != 0 && network_session_between (w, i, w->options.nodes - 1, &hostile)
      && hostile == session)
    {
      own = n->public_name;
      world_tell (w, n->public_uid);
    }
  if (mk_extract_right (n->root.mk, own, MK_MAKE_SEND, node_task (node), &name) != MK_SUCCESS)
    return MK_NULL;
  return name;
}

static void
on_root_came (void *ctx, struct node *node, mk_name name)
{
  struct world *w = ctx;
  struct world_node *n = &w->node[index_of (w, node)];
  n->root_asked = false;
  if (name == MK_NULL)
    {
      if (!w->faults && !w->options.memory && !world_hostile (w, n->root_peer)
          && !world_hostile (w, (unsigned)(n - w->node)))
        world_violate (w, "R1", "a root was refused");
      return;
    }
  struct task *t = w->options.dense ? &n->root : &n->task[0];
  if (!t->used || n->root_epoch != w->node[n->root_peer].epoch)
    {
      mk_deallocate (node_task (node), name);
      return;
    }
  mk_name given;
  if (mk_extract_right (node_task (node), name, MK_MOVE_SEND, t->mk, &given) == MK_SUCCESS
      && given != MK_DEAD)
    {
      bool doubtful = world_hostile (w, n->root_peer) || world_hostile (w, (unsigned)(n - w->node));
      if (doubtful)
        hostile_named (w, t, given);
      tasks_learn (w, t, given, n->root_expected, false, doubtful);
    }
}

static void
on_wrong (void *ctx, struct node *node, const char *what)
{
  world_violate (ctx, "driver", "node %u: %s", index_of (ctx, node), what);
}

static void
on_trace (void *ctx, struct node *node, const char *format, ...)
{
  struct world *w = ctx;
  if (w->options.trace == NULL)
    return;
  char text[200];
  va_list ap;
  va_start (ap, format);
  vsnprintf (text, sizeof text, format, ap);
  va_end (ap);
  world_trace (w, "node %u: netmsg: %s", index_of (w, node), text);
}

void
world_met (struct world *w, unsigned node, uint64_t session, unsigned peer)
{
  w->node[node].met[session % WORLD_MET_MAX] = (struct met){ session, peer };
}

/* netmsg judges a message by the key of its sender, also after the session has ended.  */
static void
on_delivers (void *ctx, struct node *node, const struct rights_action *action)
{
  struct world *w = ctx;
  unsigned i = index_of (w, node);
  const struct met *met = &w->node[i].met[action->source % WORLD_MET_MAX];
  if (action->source != 0 && met->session == action->source
      && action->key.bytes[0] != met->peer + 1)
    world_violate (w, "T1", "node %u delivers a message of node %u in another name", i, met->peer);
}

static void
on_forwards (void *ctx, struct node *node, const struct mk_message *m)
{
  struct world *w = ctx;
  struct sent *s = tasks_sent (w, m);
  if (s != NULL && !world_hostile (w, index_of (w, node)))
    s->forwarded = true;
}

/* --- Nodes ------------------------------------------------------------------------ */

static bool
is_odd (void *ctx, uint32_t name)
{
  return name % 2 == 1;
}

static bool
is_any_message (int32_t id)
{
  return true;
}

static uint64_t
any_answer_bytes (const struct wire_message *request)
{
  return ANSWER_BYTES;
}

void
world_boot (struct world *w, unsigned i)
{
  struct world_node *n = &w->node[i];
  uint64_t epoch = n->epoch + 1;
  struct node_world asks = { w,        on_send,  on_connect,  on_root,    on_root_came,
                             on_wrong, on_trace, on_delivers, on_forwards };
  struct rights_config config;
  rights_config_default (&config);
  config.key.bytes[0] = (uint8_t)(i + 1);
  memcpy (config.secret.bytes, &epoch, sizeof epoch);
  config.is_guarded = is_odd;
  if (w->options.awaited)
    config.makes_end_awaited = is_any_message;
  if (w->options.relaying)
    config.needs_one_route = is_any_message;
  if (w->options.scarce)
    config.budget.spares_max = 2;
  if (w->options.reserves)
    {
      config.answer_bytes = any_answer_bytes;
      config.budget.reserved_bytes_max = ANSWERS_RESERVED_MAX * ANSWER_BYTES;
    }
  config.window_messages = 1 + world_roll (w, WORLD_WINDOW_MAX);
  if (w->options.sealed)
    {
      uint64_t secret = (uint64_t)world_roll (w, UINT32_MAX) << 32 | world_roll (w, UINT32_MAX);
      memcpy (config.secret.bytes + sizeof epoch, &secret, sizeof secret);
    }
  unsigned failures = w->allocation_failures;
  w->allocation_failures = 0;
  *n = (struct world_node){ .epoch = epoch };
  memory_open (w, i);
  n->node = node_create (&asks, &config, &w->account[i].engine.alloc);
  if (w->options.far)
    node_use_regions (n->node);
  if (w->options.reserves)
    node_count_answers (n->node);
  if (w->options.rests)
    node_use_rests (n->node, 1 + (unsigned)((w->options.seed + i) % REST_AFTER_ACTIONS_MAX));
  if (w->options.link)
    links_boot (w, i);
  w->allocation_failures = failures;
  tasks_start (w, i, &n->root);
  mk_allocate (n->root.mk, MK_RECEIVE, &n->root_name);
  n->root_uid = tasks_new_uid (w, i);
  n->root.names[n->root_name] = n->root_uid;
  if (w->options.hostile && !world_hostile (w, i))
    {
      mk_allocate (n->root.mk, MK_RECEIVE, &n->public_name);
      n->public_uid = tasks_new_uid (w, i);
      n->root.names[n->public_name] = n->public_uid;
    }
}

void
world_crash (struct world *w, unsigned i)
{
  world_trace (w, "node %u crashes", i);
  w->faults |= !world_hostile (w, i);
  struct world_node *n = &w->node[i];
  for (unsigned k = 0; k <= WORLD_TASKS_MAX; k++)
    {
      struct task *t = k == WORLD_TASKS_MAX ? &n->root : &n->task[k];
      uint32_t type;
      for (mk_name name = 1; t->used && name < WORLD_NAMES_MAX; name++)
        if (t->names[name] != 0 && mk_type (t->mk, name, &type) == MK_SUCCESS
            && (type & MK_TYPE_RECEIVE))
          w->port[t->names[name]].destroyed = true;
    }
  for (size_t s = 0; s < WORLD_SESSIONS_MAX; s++)
    for (unsigned end = 0; end < 2; end++)
      if (w->session[s].used && w->session[s].node[end] == i)
        {
          if (w->session[s].up)
            network_down (w, &w->session[s]);
          w->session[s].known[end] = false;
        }
  for (unsigned k = 0; k < w->options.nodes; k++)
    w->connect[i][k] = false;
  w->result->events += node_events (n->node);
  node_destroy (n->node);
  if (w->links != NULL)
    links_crash (w, i);
  memory_closed (w, i);
  world_boot (w, i);
}

static uint64_t
mixed (uint64_t h, uint64_t word)
{
  h = (h ^ word) * 0x9e3779b97f4a7c15u;
  h ^= h >> 29;
  h *= 0xbf58476d1ce4e5b9u;
  return h ^ h >> 32;
}

/* Absorbs a sum over all messages, without their tags.  Tags follow the order of sending, which
   decides nothing.  */
void
world_digest (struct world *w, void (*absorb) (void *, const void *, size_t), void *ctx)
{
  uint64_t sum = w->faults;
  for (size_t i = 0; i < w->sents; i++)
    {
      const struct sent *s = &w->sent[i];
      sum += mixed (mixed ((uint64_t)s->task << 32 | s->destination, s->sequence), s->received);
    }
  for (size_t i = 0; i < w->flows; i++)
    {
      const struct flow *f = &w->flow[i];
      sum += mixed (mixed ((uint64_t)f->task << 32 | f->destination, f->sent), f->received);
    }
  for (size_t u = 0; u < w->ports; u++)
    {
      const struct port_record *p = &w->port[u];
      uint32_t flags = p->destroyed | p->said_dead << 1 | p->requested << 2;
      sum += mixed (mixed (mixed (u, flags), p->moves), p->back_to);
    }
  absorb (ctx, &sum, sizeof sum);
}

static void
end_session (struct world *w, unsigned a)
{
  if (w->links != NULL)
    {
      links_cut (w, a);
      return;
    }
  for (size_t i = 0; i < WORLD_SESSIONS_MAX; i++)
    if (w->session[i].used && w->session[i].up && w->session[i].node[0] == a)
      {
        network_down (w, &w->session[i]);
        break;
      }
}

static void
fault (struct world *w)
{
  /* A replay may have steps that the recorded run did not reach: they have no faults.  */
  if (!world_turn (w, TURN_FAULT))
    return;
  unsigned a = world_roll (w, w->options.nodes), b = world_roll (w, w->options.nodes);
  if (w->options.crashes && world_turn (w, TURN_CRASH) && world_roll (w, 1500) == 0)
    world_crash (w, a);
  if (w->options.cuts && world_turn (w, TURN_END) && world_roll (w, 300) == 0)
    end_session (w, a);
  if (w->options.cuts && world_turn (w, TURN_CUT) && world_roll (w, 200) == 0)
    w->cut[a][b] = w->cut[b][a] = !w->cut[a][b];
  if (w->options.memory && world_turn (w, TURN_MEMORY) && world_roll (w, 100) == 0)
    w->allocation_failures = world_roll (w, 3) == 0 ? world_roll (w, 300) : 0;
  if (w->options.abandons && world_turn (w, TURN_ABANDON) && world_roll (w, 200) == 0)
    w->faults |= node_abandon (w->node[a].node, world_roll (w, UINT32_MAX), w->now);
  if (w->options.hostile && world_turn (w, TURN_HOSTILE))
    hostile_step (w);
  if (w->options.slow && world_turn (w, TURN_SLOW) && world_roll (w, 100) == 0)
    w->node[a].slow_until = w->now + world_roll (w, SLOW_US_MAX);
  if (w->options.slow && world_turn (w, TURN_DEAF) && world_roll (w, 40) == 0)
    {
      unsigned t = world_roll (w, WORLD_TASKS_MAX + 1);
      (t == WORLD_TASKS_MAX ? &w->node[b].root : &w->node[b].task[t])->deaf_until
          = w->now + world_roll (w, SLOW_US_MAX);
    }
}

static bool
nodes_step (struct world *w)
{
  unsigned i = world_roll (w, w->options.nodes);
  struct node *node = w->node[i].node;
  if (w->now < w->node[i].slow_until && !w->calm)
    return false;
  size_t choices = node_choices (node), start = world_roll (w, (uint32_t)choices);
  for (size_t k = 0; k < choices; k++)
    if (node_choose (node, (start + k) % node_choices (node), w->now))
      return true;
  return false;
}

void
world_pass_time (struct world *w, uint64_t us)
{
  w->now += us;
  for (unsigned i = 0; i < w->options.nodes; i++)
    if (rights_deadline (node_engine (w->node[i].node)) <= w->now)
      {
        rights_tick (node_engine (w->node[i].node), w->now);
        w->result->events++;
        node_run (w->node[i].node, w->now);
      }
  if (w->links != NULL)
    links_tick (w);
}

static void
check_memory (struct world *w)
{
  for (unsigned i = 0; i < w->options.nodes; i++)
    memory_check (w, i);
}

void
world_rest (struct world *w)
{
  uint64_t still = 0, wait = w->links != NULL ? LINK_WAIT_US : WAIT_US;
  for (unsigned step = 0; still < REST_US && !world_failed (w); step++)
    {
      if (step > REST_STEPS)
        {
          world_violate (w, "R5", "the world does not come to rest");
          return;
        }
      if (w->result->steps++ % MEMORY_EVERY == 0)
        check_memory (w);
      bool moved = network_step (w);
      for (unsigned i = 0; i < 4; i++)
        moved |= nodes_step (w);
      if (!moved || step % 16 == 0)
        moved |= tasks_drain (w);
      still = moved ? 0 : still + wait;
      world_pass_time (w, moved ? STEP_US : wait);
    }
  /* The tasks have emptied all ports that they can reach.  */
  for (unsigned i = 0; i < w->options.nodes && w->options.rings; i++)
    w->result->ring_stays |= node_waits_for_room (w->node[i].node);
}

/* Returns true if a replay leaves out the whole step.  */
static bool
left_out (const struct world *w)
{
  const struct turns *t = w->options.turns;
  return t != NULL && t->replay && t->keep[w->step] == 0;
}

/* Lets a task, the network or a node take a step.  A message to another node needs several steps,
   so the tasks of a dense world wait longer.  */
static void
act (struct world *w)
{
  unsigned who = world_roll (w, w->options.dense ? 5 : 3);
  if (who == 0)
    tasks_step (w);
  else if (who % 2 == 1)
    network_step (w);
  else
    nodes_step (w);
}

static void
live (struct world *w)
{
  for (w->step = 0; w->step < w->options.steps && !world_failed (w); w->step++)
    {
      if (w->result->steps++ % MEMORY_EVERY == 0)
        check_memory (w);
      if (left_out (w))
        continue;
      if (world_turn (w, TURN_DO))
        act (w);
      fault (w);
      if (world_turn (w, TURN_TIME))
        world_pass_time (w, world_roll (w, 2 * STEP_US));
    }
  if (!world_failed (w))
    world_turns_end (w);
}

void
world_end_tasks (struct world *w)
{
  for (unsigned n = 0; n < w->options.nodes; n++)
    for (unsigned i = 0; i <= WORLD_TASKS_MAX; i++)
      {
        struct task *t = i == WORLD_TASKS_MAX ? &w->node[n].root : &w->node[n].task[i];
        if (t->used)
          tasks_end (w, t);
      }
}

bool
world_run (const struct world_options *options, struct world_result *result)
{
  struct world *w = calloc (1, sizeof *w);
  dr_assert (w != NULL && options->nodes >= 1 && options->nodes <= WORLD_NODES_MAX);
  *result = (struct world_result){};
  w->options = *options;
  w->result = result;
  w->random = options->seed;
  w->now = 1;
  if (options->hostile)
    hostile_open (w);
  for (unsigned i = 0; i < options->nodes; i++)
    world_boot (w, i);
  live (w);
  w->calm = true;
  w->allocation_failures = 0;
  memset (w->cut, 0, sizeof w->cut);
  if (options->hostile)
    {
      hostile_silence (w, true);
      world_rest (w);
      if (!world_failed (w))
        check_at_rest (w);
      if (!world_failed (w))
        world_use_rights (w);
      hostile_silence (w, false);
      if (!world_failed (w))
        world_crash (w, options->nodes - 1);
    }
  world_rest (w);
  if (!world_failed (w))
    check_at_rest (w);
  if (!world_failed (w))
    world_converge (w);
  if (!world_failed (w))
    {
      world_end_tasks (w);
      world_rest (w);
      if (!world_failed (w))
        check_all_gone (w);
    }
  for (unsigned i = 0; i < options->nodes; i++)
    result->events += node_events (w->node[i].node);
  bool held = !world_failed (w);
  if (!held && options->dump)
    check_dump (w);
  /* After a violation the world may be in any state, so its memory is not freed.  */
  if (held)
    {
      network_free (w);
      for (unsigned i = 0; i < options->nodes; i++)
        {
          node_destroy (w->node[i].node);
          if (w->links != NULL)
            links_crash (w, i);
          memory_closed (w, i);
        }
      links_free (w);
      held = !world_failed (w);
      free (w->hostile);
      free (w->port);
      free (w->sent);
      free (w->flow);
      free (w);
    }
  return held;
}
