/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes rings of receive rights.  They are rare by chance, because all tasks must send their rights
   before the first one has arrived.  */
#include "sim/world/tasks.h"

enum { RING_PORTS_MAX = 4, SEARCHES = 8 };

/* One message of a ring: TASK sends the receive right NAME to the port TO.  */
struct member
{
  struct task *task;
  mk_name name, to;
};

/* Finds the task that receives from U, and may send it away.  Returns false if there is none.  */
static bool
find_receiver (struct world *w, uid u, struct member *m)
{
  for (unsigned n = 0; n < w->options.nodes; n++)
    for (unsigned i = 0; i <= WORLD_TASKS_MAX; i++)
      {
        m->task = i == WORLD_TASKS_MAX ? &w->node[n].root : &w->node[n].task[i];
        for (m->name = 1; m->task->used && m->name < WORLD_NAMES_MAX; m->name++)
          if (m->task->names[m->name] == u && (tasks_type (m->task, m->name) & MK_TYPE_RECEIVE))
            return !tasks_is_root (w, m->task, m->name);
      }
  return false;
}

/* Follows random send rights from T, until a port comes again.  Fills PATH with the ports on the
   way, and returns their number.  Those from *FIRST on can form a ring.  0: none was found.  */
static unsigned
search (struct world *w, struct task *t, struct member *path, unsigned *first)
{
  for (unsigned count = 0; count <= RING_PORTS_MAX; count++)
    {
      mk_name to = dense_some_name (w, t, MK_TYPE_SEND | MK_TYPE_SEND_ONCE);
      if (to == MK_NULL)
        break;
      if (count > 0)
        path[count - 1].to = to;
      for (*first = 0; *first < count; ++*first)
        if (path[*first].task->names[path[*first].name] == t->names[to])
          return count - *first > 1 ? count : 0;
      if (count == RING_PORTS_MAX || !find_receiver (w, t->names[to], &path[count]))
        break;
      t = path[count].task;
    }
  return 0;
}

void
tasks_make_ring (struct world *w, struct task *t)
{
  struct member path[RING_PORTS_MAX];
  unsigned first = 0, count = 0;

  for (unsigned i = 0; i < SEARCHES && count == 0; i++)
    count = search (w, t, path, &first);
  for (const struct member *m = &path[first]; m < &path[count]; m++)
    {
      bool once = tasks_type (m->task, m->to) & MK_TYPE_SEND_ONCE;
      struct mk_message message = { .remote = { m->to, once ? MK_MOVE_SEND_ONCE : MK_COPY_SEND },
                                    .rights = 1,
                                    .right = { { m->name, MK_MOVE_RECEIVE } } };
      if (!tasks_send (w, m->task, &message))
        return;
    }
}
