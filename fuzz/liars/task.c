/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A task that keeps, uses, forwards and destroys its rights.  The kernel may refuse its calls.  */
#include "fuzz/liars/liars.h"

enum { NAMES_MAX = 64, RIGHTS_MAX = 2 };

static struct mk_task *task;
static mk_name root; /* the task only receives from it, so that peers always have a way in */

void
task_begin (void)
{
  task = mk_task_create (node_kernel (scene.node));
  mk_allocate (task, MK_RECEIVE, &root);
}

void
task_end (void)
{
  mk_task_terminate (task);
  task = NULL;
}

mk_name
task_give_root (void *ctx, struct node *node, uint64_t session)
{
  mk_name name = MK_NULL;
  if (task)
    mk_extract_right (task, root, MK_MAKE_SEND, node_task (node), &name);
  return name;
}

void
task_take_root (void *ctx, struct node *node, mk_name name)
{
  mk_name kept;
  if (name == MK_NULL || name == MK_DEAD)
    return;
  if (task)
    mk_extract_right (node_task (node), name, MK_COPY_SEND, task, &kept);
  mk_deallocate (node_task (node), name);
}

static uint32_t
type_of (mk_name name)
{
  uint32_t type = 0;
  mk_type (task, name, &type);
  return type;
}

/* Stores the names that have one of TYPES, but not the root.  Returns their number.  */
static unsigned
list_names (uint32_t types, mk_name names[NAMES_MAX])
{
  size_t all = mk_names (task, names, NAMES_MAX);
  unsigned count = 0;
  for (size_t i = 0; i < all && i < NAMES_MAX; i++)
    if (names[i] != root && type_of (names[i]) & types)
      names[count++] = names[i];
  return count;
}

static mk_name
choose_name (uint32_t types)
{
  mk_name names[NAMES_MAX];
  unsigned count = list_names (types, names);
  return count ? names[choose (count)] : MK_NULL;
}

static struct mk_message_right
choose_sending_right (uint32_t types)
{
  mk_name name = choose_name (types);
  uint32_t type = type_of (name);
  if (type & MK_TYPE_RECEIVE)
    return (struct mk_message_right){ name, one_in (3) ? MK_MAKE_SEND_ONCE : MK_MAKE_SEND };
  if (type & MK_TYPE_SEND_ONCE)
    return (struct mk_message_right){ name, MK_MOVE_SEND_ONCE };
  return (struct mk_message_right){ name, one_in (4) ? MK_MOVE_SEND : MK_COPY_SEND };
}

bool
task_receive (void)
{
  mk_name names[NAMES_MAX];
  struct mk_message m;
  if (!task)
    return false;
  bool received = mk_receive (task, root, &m) == MK_SUCCESS;
  for (unsigned i = list_names (MK_TYPE_RECEIVE, names); i-- > 0;)
    received |= mk_receive (task, names[i], &m) == MK_SUCCESS;
  return received;
}

void
task_send (void)
{
  const uint32_t any = MK_TYPE_SEND | MK_TYPE_SEND_ONCE | MK_TYPE_RECEIVE;
  struct mk_message m = { .id = choose_message_id () };

  m.remote = choose_sending_right (MK_TYPE_SEND | MK_TYPE_SEND_ONCE);
  if (one_in (4))
    m.local = choose_sending_right (any);
  scene_trace ("task has reply name %u as %u", m.local.name, m.local.disposition);
  m.rights = choose (RIGHTS_MAX + 1);
  for (size_t i = 0; i < m.rights; i++)
    {
      if (one_in (2))
        m.right[i] = (struct mk_message_right){ choose_name (MK_TYPE_RECEIVE), MK_MOVE_RECEIVE };
      else
        m.right[i] = choose_sending_right (any);
      scene_trace ("  name %u as %u", m.right[i].name, m.right[i].disposition);
    }
  scene_trace ("task sends to name %u: %s", m.remote.name, mk_result_name (mk_send (task, &m)));
}

static void
request_notification (mk_name port, int32_t id)
{
  mk_name to = choose_name (MK_TYPE_RECEIVE | MK_TYPE_SEND_ONCE), previous;
  mk_request_notification (task, port, id, id == MK_NOTIFY_NO_SENDERS, to,
                           type_of (to) & MK_TYPE_RECEIVE ? MK_MAKE_SEND_ONCE : MK_MOVE_SEND_ONCE,
                           &previous);
}

void
task_change_right (void)
{
  enum { DESTROY, DROP, MAKE_SEND, MAKE_SEND_ONCE, NO_SENDERS, PORT_DESTROYED, LIMIT, CHANGES };
  unsigned change = choose (CHANGES);
  mk_name name = choose_name (change <= DROP ? UINT32_MAX : MK_TYPE_RECEIVE), made;

  if (name == MK_NULL || one_in (4))
    mk_allocate (task, MK_RECEIVE, &name);
  scene_trace ("task makes change %u to name %u", change, name);
  if (change == DESTROY)
    mk_destroy_name (task, name);
  else if (change == DROP)
    mk_deallocate (task, name);
  else if (change == MAKE_SEND)
    mk_extract_right (task, name, MK_MAKE_SEND, task, &made);
  else if (change == MAKE_SEND_ONCE)
    mk_extract_right (task, name, MK_MAKE_SEND_ONCE, task, &made);
  else if (change == NO_SENDERS)
    request_notification (name, MK_NOTIFY_NO_SENDERS);
  else if (change == PORT_DESTROYED)
    request_notification (name, MK_NOTIFY_PORT_DESTROYED);
  else
    mk_set_qlimit (task, name, choose (3));
}
