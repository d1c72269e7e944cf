/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends the messages of the tasks, with random rights.  */
#include "sim/world/tasks.h"

#include <stdlib.h>
#include <string.h>

struct flow *
tasks_flow (struct world *w, uint32_t task, uid destination, unsigned relay)
{
  /* Search from the end: the latest sender is likely to send again.  */
  for (size_t i = w->flows; i-- > 0;)
    if (w->flow[i].task == task && w->flow[i].destination == destination
        && w->flow[i].relay == relay)
      return &w->flow[i];
  if (w->flows == w->flows_room)
    {
      w->flows_room = w->flows_room * 2 + 64;
      w->flow = realloc (w->flow, w->flows_room * sizeof *w->flow);
      dr_assert (w->flow != NULL);
    }
  w->flow[w->flows] = (struct flow){ task, destination, relay, 0, 0 };
  return &w->flow[w->flows++];
}

/* The upper half of the data depends on NUMBER.  So the hostile node can repeat data that it saw,
   but cannot guess other data.  */
static uint64_t
tasks_tag (uint64_t number)
{
  uint64_t z = (number + 1) * 0x9e3779b97f4a7c15u;
  z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
  return number | z >> 32 << 32;
}

struct sent *
tasks_sent (struct world *w, const struct mk_message *m)
{
  uint64_t data;
  memcpy (&data, m->data, sizeof data);
  uint32_t tag = (uint32_t)data;
  return m->bytes == sizeof data && tag < w->sents && data == tasks_tag (tag) ? &w->sent[tag]
                                                                              : NULL;
}

static uint64_t
new_tag (struct world *w)
{
  if (w->sents == w->sents_room)
    {
      w->sents_room = w->sents_room * 2 + 256;
      w->sent = realloc (w->sent, w->sents_room * sizeof *w->sent);
      dr_assert (w->sent != NULL);
    }
  memset (&w->sent[w->sents], 0, sizeof *w->sent);
  return w->sents++;
}

/* Returns a random valid disposition for a right that NAME has, or MK_NONE.  */
static enum mk_disposition
some_disposition (struct world *w, struct task *t, mk_name name, bool may_move)
{
  uint32_t type = tasks_type (t, name);
  bool root = tasks_is_root (w, t, name);
  for (unsigned tries = 0; tries < 20; tries++)
    switch (world_roll (w, 6))
      {
      case 0:
        if (type & MK_TYPE_SEND)
          return MK_COPY_SEND;
        break;
      case 1:
        if ((type & MK_TYPE_SEND) && may_move)
          return MK_MOVE_SEND;
        break;
      case 2:
        if (type & MK_TYPE_RECEIVE)
          return MK_MAKE_SEND;
        break;
      case 3:
        if (type & MK_TYPE_RECEIVE)
          return MK_MAKE_SEND_ONCE;
        break;
      case 4:
        if ((type & MK_TYPE_SEND_ONCE) && may_move)
          return MK_MOVE_SEND_ONCE;
        break;
      case 5:
        if ((type & MK_TYPE_RECEIVE) && may_move && !root && w->options.moves
            && (w->options.dense || world_roll (w, 3) == 0))
          return MK_MOVE_RECEIVE;
        break;
      }
  return MK_NONE;
}

static struct mk_message_right
some_right (struct world *w, struct task *t, const mk_name *used, unsigned count)
{
  struct mk_message_right right = { MK_NULL, MK_COPY_SEND };
  mk_name name = tasks_some_name (w, t, MK_TYPE_SEND | MK_TYPE_RECEIVE | MK_TYPE_SEND_ONCE);
  for (unsigned i = 0; i < count; i++)
    if (used[i] == name)
      name = MK_NULL; /* one right per name keeps the checks simple */
  if (name == MK_NULL || world_roll (w, 10) == 0)
    return right;
  enum mk_disposition d = some_disposition (w, t, name, true);
  return d == MK_NONE ? right : (struct mk_message_right){ name, d };
}

static struct sent_right
record_of (struct task *t, struct mk_message_right right)
{
  if (right.name == MK_NULL)
    return (struct sent_right){ .null = true, .array = right.array };
  return (struct sent_right){
    .array = right.array,
    .uid = t->names[right.name],
    .doubtful = t->doubtful[right.name],
    .made = right.disposition == MK_MAKE_SEND_ONCE,
    .once = right.disposition == MK_MAKE_SEND_ONCE || right.disposition == MK_MOVE_SEND_ONCE,
    .receive = right.disposition == MK_MOVE_RECEIVE,
  };
}

bool
tasks_send (struct world *w, struct task *t, struct mk_message *m)
{
  if (dense_avoids (w, t, m))
    return false;
  bool once = m->remote.disposition == MK_MOVE_SEND_ONCE;
  uid u = t->names[m->remote.name];
  uint64_t tag = new_tag (w), data = tasks_tag (tag);
  struct sent record = { .task = t->number,
                         .node = t->node,
                         .destination = u,
                         .once = once,
                         .relay = tasks_relay (w, t, m->remote.name),
                         .seen = world_hostile (w, t->node) || t->doubtful[m->remote.name],
                         .rights = (unsigned)m->rights,
                         .reply = record_of (t, m->local) };
  for (unsigned i = 0; i < record.rights; i++)
    record.right[i] = record_of (t, m->right[i]);
  m->id = 500;
  m->bytes = sizeof data;
  memcpy (m->data, &data, sizeof data);
  struct flow *flow = tasks_flow (w, t->number, u, record.relay);
  if (mk_send (t->mk, m) != MK_SUCCESS)
    {
      w->sents--;
      return false;
    }
  if (!once && !record.seen)
    record.sequence = ++flow->sent;
  for (unsigned i = 0; i < record.rights; i++)
    if (record.right[i].receive)
      {
        w->port[record.right[i].uid].moves++;
        w->port_moves++;
      }
  w->sent[tag] = record;
  hostile_sent (w, &w->sent[tag]);
  world_trace (w, "node %u: task %u sent message %llu to port %u%s", t->node, t->number,
               (unsigned long long)tag, u, once ? ", once" : "");
  for (unsigned i = 0; i <= record.rights; i++)
    {
      struct sent_right r = i < record.rights ? record.right[i] : record.reply;
      w->port[r.uid].onces += r.made;
      if (!r.null)
        world_trace (w, "  with a %s right to port %u%s",
                     r.receive ? "receive"
                     : r.once  ? "send-once"
                               : "send",
                     r.uid, i < record.rights ? "" : ", to reply");
    }
  tasks_forget (t);
  return true;
}

/* Puts some rights into out-of-line arrays.  Neighbours with the same disposition can share
   one.  */
static void
use_arrays (struct world *w, struct mk_message *m)
{
  uint8_t arrays = 0;
  for (size_t i = 0; i < m->rights; i++)
    if (world_roll (w, 3) == 0)
      m->right[i].array = i > 0 && m->right[i - 1].array != 0
                                  && m->right[i - 1].disposition == m->right[i].disposition
                              ? arrays
                              : ++arrays;
}

/* Returns true if an honest task keeps this right from the hostile node: half of the ports, and all
   receive rights.  Otherwise nearly all ports would soon be tainted, and nothing would be left to
   check.  */
static bool
secret (struct world *w, struct task *t, struct mk_message_right right)
{
  uid u = t->names[right.name];
  return right.disposition == MK_MOVE_RECEIVE || (u % 2 == 0 && !w->port[u].known);
}

void
tasks_send_something (struct world *w, struct task *t)
{
  mk_name to = tasks_some_name (w, t, MK_TYPE_SEND | MK_TYPE_SEND_ONCE);
  /* Often send to the hostile node, so that it knows ports to lie about.  */
  if (w->options.hostile && world_roll (w, 2))
    for (mk_name name = 1; name < WORLD_NAMES_MAX; name++)
      if (t->doubtful[name] && (tasks_type (t, name) & MK_TYPE_SEND))
        to = name;
  if (to == MK_NULL)
    return;
  bool once = tasks_type (t, to) & MK_TYPE_SEND_ONCE;
  struct mk_message m = { .remote = { to, once ? MK_MOVE_SEND_ONCE : MK_COPY_SEND } };
  mk_name used[WORLD_RIGHTS_MAX + 2] = { to };
  unsigned count = 1;
  m.rights = world_roll (w, WORLD_RIGHTS_MAX + 1);
  bool careful = (world_tainted (w, t->names[to]) || t->doubtful[to]) && !world_hostile (w, t->node)
                 && world_roll (w, 8) != 0;
  for (unsigned i = 0; i < m.rights; i++)
    {
      m.right[i] = world_turn (w, TURN_RIGHT + i)
                       ? some_right (w, t, used, count)
                       : (struct mk_message_right){ MK_NULL, MK_COPY_SEND };
      if (careful && secret (w, t, m.right[i]))
        m.right[i] = (struct mk_message_right){ MK_NULL, MK_COPY_SEND };
      used[count++] = m.right[i].name;
    }
  if (w->options.wide && world_turn (w, TURN_ARRAY))
    use_arrays (w, &m);
  if (!world_turn (w, TURN_REPLY))
    {
      tasks_send (w, t, &m);
      return;
    }
  mk_name reply = tasks_some_name (w, t, MK_TYPE_RECEIVE);
  for (unsigned i = 0; i < count; i++)
    if (used[i] == reply)
      reply = MK_NULL;
  if (careful && secret (w, t, (struct mk_message_right){ reply, MK_MAKE_SEND_ONCE }))
    reply = MK_NULL;
  if (reply != MK_NULL && world_roll (w, 2))
    m.local = (struct mk_message_right){ reply, MK_MAKE_SEND_ONCE };
  tasks_send (w, t, &m);
}
