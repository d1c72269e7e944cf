/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The choices of the tasks in a dense world.  tasks.h describes the functions.  */
#include "sim/world/tasks.h"

mk_name
dense_some_name (struct world *w, struct task *t, uint32_t types)
{
  mk_name names[WORLD_NAMES_MAX];
  unsigned count = 0;
  for (mk_name name = 1; name < WORLD_NAMES_MAX; name++)
    if (t->names[name] != 0 && (tasks_type (t, name) & types))
      names[count++] = name;
  return count > 0 ? names[world_roll (w, count)] : MK_NULL;
}

bool
dense_has_movable (struct world *w, struct task *t)
{
  for (mk_name name = 1; name < WORLD_NAMES_MAX; name++)
    if (t->names[name] != 0 && !tasks_is_root (w, t, name)
        && (tasks_type (t, name) & MK_TYPE_RECEIVE))
      return true;
  return false;
}

void
dense_receive (struct world *w, struct task *t)
{
  mk_name start = world_roll (w, WORLD_NAMES_MAX);
  for (mk_name i = 0; i < WORLD_NAMES_MAX; i++)
    {
      mk_name name = (start + i) % WORLD_NAMES_MAX;
      if (t->names[name] != 0 && (tasks_type (t, name) & MK_TYPE_RECEIVE)
          && tasks_receive (w, t, name))
        return;
    }
}

/* Returns the destination of the message that has the receive right of U, or 0.  */
static uid
carrier_of (struct world *w, uid u)
{
  for (size_t i = w->sents; i-- > 0;)
    for (unsigned k = 0; k < w->sent[i].rights; k++)
      if (w->sent[i].right[k].receive && w->sent[i].right[k].uid == u)
        return w->sent[i].received || w->sent[i].lost ? 0 : w->sent[i].destination;
  return 0;
}

/* Returns whether U is OUTER, or its receive right is inside that port or can get there by itself.
   The search ends, because the tasks make no rings.  */
static bool
is_inside (struct world *w, uid u, uid outer)
{
  return u != 0
         && (u == outer || is_inside (w, carrier_of (w, u), outer)
             || is_inside (w, w->port[u].back_to, outer));
}

bool
dense_avoids_ring (struct world *w, uid u, uid to)
{
  return w->options.dense && !w->options.rings && is_inside (w, to, u);
}

bool
dense_avoids (struct world *w, struct task *t, const struct mk_message *m)
{
  uid u = t->names[m->remote.name];
  for (size_t i = 0; i < m->rights; i++)
    if (m->right[i].disposition == MK_MOVE_RECEIVE
        && dense_avoids_ring (w, t->names[m->right[i].name], u))
      return true;
  return false;
}

bool
dense_lost_order (const struct world *w, const struct sent *s)
{
  return w->options.dense && w->port[s->destination].moves > 0 && w->faults;
}

bool
dense_has_lost_names (const struct world *w)
{
  return w->options.dense && w->faults;
}
