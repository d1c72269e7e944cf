/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Receives the messages of the tasks and checks them.  */
#include "sim/world/tasks.h"

#include <string.h>

/* Checks the right GOT against the one that was sent.  DOUBTFUL: the hostile node may have changed
   it.  */
static void
check_right (struct world *w, struct task *t, const struct sent_right *expected,
             struct mk_message_right got, bool doubtful)
{
  if (expected->null && (!doubtful || got.name == MK_NULL || got.name == MK_DEAD))
    {
      if (got.name != MK_NULL && !doubtful)
        world_violate (w, "R1", "task %u got a right where none was sent", t->number);
      return;
    }
  struct port_record *port = &w->port[expected->uid];
  doubtful |= expected->doubtful || port->tainted;
  if (doubtful && (got.name == MK_DEAD || got.name == MK_NULL))
    return;
  if (doubtful)
    hostile_named (w, t, got.name);
  if (got.name == MK_DEAD || got.name == MK_NULL)
    {
      if (got.name == MK_NULL)
        world_violate (w, "R1", "task %u got null for port %u", t->number, expected->uid);
      /* check_at_rest checks later that the port is dead.  Its receive right may have died inside a
         message that was destroyed with its queue.  */
      world_trace (w, "task %u got a dead right for port %u", t->number, expected->uid);
      port->said_dead = true;
      return;
    }
  tasks_learn (w, t, got.name, expected->uid, expected->once, doubtful);
  if (expected->receive && got.name < WORLD_NAMES_MAX)
    {
      if (!(tasks_type (t, got.name) & MK_TYPE_RECEIVE) && !doubtful)
        world_violate (w, "R1", "task %u got no receive right for port %u", t->number,
                       expected->uid);
      port->node = t->node;
    }
}

/* Returns true if a message between LAST and S is missing.  LAST is the last one received from the
   same task.  Destroyed messages are not missing.  */
static bool
missing (struct world *w, const struct sent *s, uint32_t last)
{
  uint32_t gone = 0;
  if (s->sequence == last + 1)
    return false;
  for (size_t i = 0; i < w->sents; i++)
    {
      const struct sent *other = &w->sent[i];
      gone += other->task == s->task && other->destination == s->destination
              && other->relay == s->relay && other->sequence > last && other->sequence < s->sequence
              && (other->lost || (other->doubtful && !other->received));
    }
  return s->sequence != last + 1 + gone;
}

static void
check_message (struct world *w, struct task *t, mk_name name, uid u, const struct mk_message *m)
{
  struct sent *s = tasks_sent (w, m);
  bool doubtful = world_hostile (w, t->node) || world_tainted (w, u) || s == NULL || s->seen;
  if (w->port[u].known && doubtful
      && (s == NULL || s->received || s->destination != u || s->rights != m->rights))
    {
      hostile_message (w, t, m);
      return;
    }
  if (s == NULL)
    {
      world_violate (w, "R1", "task %u got a message that nobody sent", t->number);
      return;
    }
  size_t tag = (size_t)(s - w->sent);
  world_trace (w, "node %u: task %u received message %zu at port %u", t->node, t->number, tag, u);
  if (s->received)
    world_violate (w, "R1", "message %zu was received twice", tag);
  if (s->lost)
    world_violate (w, "R1",
                   "message %zu came, and what it carries came back as if it were destroyed", tag);
  s->received = true;
  w->port[u].onces -= s->once;
  w->result->messages++;
  if (s->destination != u)
    world_violate (w, "R1", "message %zu for port %u came to port %u", tag, s->destination, u);
  if (s->sequence != 0 && !doubtful && !dense_lost_order (w, s))
    {
      struct flow *flow = tasks_flow (w, s->task, u, s->relay);
      if (s->sequence <= flow->received)
        world_violate (w, "R1", "port %u: message %u of task %u after message %u", u, s->sequence,
                       s->task, flow->received);
      else if (missing (w, s, flow->received) && !w->faults)
        world_violate (w, "R1", "port %u: message %u of task %u never came", u, flow->received + 1,
                       s->task);
      flow->received = s->sequence;
    }
  if (m->rights != s->rights)
    {
      world_violate (w, "R1", "message %zu lost rights", tag);
      return;
    }
  for (unsigned i = 0; i < s->rights; i++)
    {
      if (m->right[i].array != s->right[i].array && !doubtful)
        world_violate (w, "R1", "message %zu: a right came out of line, or no more", tag);
      check_right (w, t, &s->right[i], m->right[i], doubtful);
    }
  check_right (w, t, &s->reply, m->remote, doubtful);
}

bool
tasks_receive (struct world *w, struct task *t, mk_name name)
{
  struct mk_message m;
  enum mk_result result = mk_receive (t->mk, name, &m);
  if (result == MK_RCV_IN_SET)
    result = mk_receive (t->mk, t->set, &m);
  if (result != MK_SUCCESS)
    return false;
  uid u = t->names[m.local.name];
  /* A notification is recognized by its size, because tasks use send-once rights too.  */
  bool kernel = m.bytes != sizeof (uint64_t);
  w->port[u].onces -= kernel;
  if (kernel && (world_tainted (w, u) || (w->port[u].known && m.id == 500)))
    hostile_message (w, t, &m);
  else if (kernel && m.id == MK_NOTIFY_NO_SENDERS)
    {
      uint32_t count;
      memcpy (&count, m.data, sizeof count);
      check_no_senders (w, t, m.local.name, u, count);
    }
  else if (kernel && m.id == MK_NOTIFY_DEAD_NAME)
    {
      mk_name dead;
      memcpy (&dead, m.data, sizeof dead);
      mk_deallocate (t->mk, dead);
    }
  else if (kernel && m.id == MK_NOTIFY_PORT_DESTROYED)
    tasks_came_back (w, t, u, &m);
  else if (!kernel)
    check_message (w, t, name, u, &m);
  tasks_forget (t);
  return true;
}
