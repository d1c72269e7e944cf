/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "core/base/random.h"
#include "sim/interpose/messages.h"
#include "sim/interpose/world.h"
#include "sim/kernel/internal.h"

enum { NAMES_MAX = 256, RIGHTS_MAX = 4, PORTS_MAX = 24 };

/* The chooser knows these facts about the world.  */
struct chooser
{
  struct machine_task *task;
  struct mk_task *space;
  uint64_t *random;
  mk_name names[NAMES_MAX];
  size_t count;
  mk_name moved[RIGHTS_MAX + 2]; /* names that the message takes a right from */
  unsigned moves;
};

static uint64_t
below (struct chooser *c, uint64_t limit)
{
  return dr_random (c->random) % limit;
}

static uint32_t
type_of (struct chooser *c, mk_name name)
{
  uint32_t type = 0;
  mk_type (c->space, name, &type);
  return type;
}

/* Returns a name with one of the rights in TYPE, or MK_NULL.  */
static mk_name
choose_name (struct chooser *c, uint32_t type)
{
  size_t start = c->count > 0 ? below (c, c->count) : 0;
  for (size_t i = 0; i < c->count; i++)
    {
      mk_name name = c->names[(start + i) % c->count];
      if (name >= NAMES_KEPT && type_of (c, name) & type)
        return name;
    }
  return MK_NULL;
}

/* --- messages --------------------------------------------------------------------------------- */

static bool
is_moved (const struct chooser *c, mk_name name)
{
  for (unsigned i = 0; i < c->moves; i++)
    if (c->moved[i] == name)
      return true;
  return false;
}

/* Chooses a way to send NAME's right.  A name from which a right is moved appears once in a
   message.  */
static enum mk_disposition
choose_way (struct chooser *c, mk_name name)
{
  uint32_t type = type_of (c, name);
  enum mk_disposition ways[8];
  unsigned count = 0;
  if (type & MK_TYPE_RECEIVE)
    {
      ways[count++] = MK_MAKE_SEND;
      ways[count++] = MK_MAKE_SEND_ONCE;
      ways[count++] = MK_MAKE_SEND_ONCE;
      if (!is_moved (c, name))
        ways[count++] = MK_MOVE_RECEIVE;
    }
  if (type & (MK_TYPE_SEND | MK_TYPE_DEAD_NAME))
    ways[count++] = MK_COPY_SEND;
  if (type & MK_TYPE_SEND && !is_moved (c, name))
    ways[count++] = MK_MOVE_SEND;
  if (type & MK_TYPE_SEND_ONCE && !is_moved (c, name))
    ways[count++] = MK_MOVE_SEND_ONCE;
  return count > 0 ? ways[below (c, count)] : MK_NONE;
}

static struct mk_message_right
choose_right (struct chooser *c, uint32_t type)
{
  struct mk_message_right right = {};
  right.name = choose_name (c, type);
  if (right.name == MK_NULL || is_moved (c, right.name)
      || (right.disposition = choose_way (c, right.name)) == MK_NONE)
    return (struct mk_message_right){};
  c->moved[c->moves++] = right.name;
  return right;
}

/* Returns whether the port NAME has no room for a message after AHEAD more.  */
static bool
is_full (struct chooser *c, struct machine_task *const tasks[], mk_name name, unsigned ahead)
{
  uintptr_t port = mk_port_identity (c->space, name);
  for (unsigned t = 0; t < TASKS_MAX; t++)
    {
      mk_name names[NAMES_MAX];
      struct mk_receive_status status;
      size_t count = tasks[t]->space == NULL ? 0 : mk_names (tasks[t]->space, names, NAMES_MAX);
      for (size_t i = 0; i < count && i < NAMES_MAX; i++)
        if (mk_port_identity (tasks[t]->space, names[i]) == port
            && mk_get_receive_status (tasks[t]->space, names[i], &status) == MK_SUCCESS)
          return status.msgcount + ahead >= status.qlimit;
    }
  return true; /* the receive right is in a message */
}

static bool
needs_room (const struct mk_message *m)
{
  return m->remote.disposition != MK_MOVE_SEND_ONCE && m->remote.disposition != MK_MAKE_SEND_ONCE;
}

/* Returns 1 if sending RIGHT deletes its name, and the port-deleted notification goes to PORT.  */
static unsigned
notifies (struct chooser *c, struct mk_message_right right, const struct mk_port *port)
{
  const struct mk_entry *entry = mk_lookup (c->space, right.name);
  if (entry == NULL || entry->request == NULL || entry->request->notify != port)
    return 0;
  return right.disposition == MK_MOVE_SEND_ONCE
         || (right.disposition == MK_MOVE_RECEIVE && !(entry->type & MK_TYPE_SEND))
         || (right.disposition == MK_MOVE_SEND && !(entry->type & MK_TYPE_RECEIVE)
             && entry->urefs == 1);
}

/* Counts the notifications that sending M causes to M's own port.  GNU Mach sends them before it
   looks for room, so M can have to wait behind them.  The model looks first.  */
static unsigned
notifications_ahead (struct chooser *c, const struct mk_message *m)
{
  const struct mk_port *port = mk_lookup (c->space, m->remote.name)->port;
  unsigned count = notifies (c, m->remote, port) + notifies (c, m->local, port);
  for (size_t i = 0; i < m->rights; i++)
    count += notifies (c, m->right[i], port);
  return count;
}

static void
choose_message (struct chooser *c, struct machine_task *const tasks[], struct operation *o)
{
  struct mk_message *m = &o->message;
  m->remote = choose_right (c, MK_TYPE_SEND | MK_TYPE_SEND_ONCE | MK_TYPE_RECEIVE);
  if (m->remote.disposition == MK_NONE || m->remote.disposition == MK_MOVE_RECEIVE
      || machine_is_kernel_port (c->task->machine, c->space, m->remote.name)
      || (needs_room (m) && is_full (c, tasks, m->remote.name, 0)))
    return;
  o->verb = SEND;
  m->id = (int32_t)below (c, 1000) + 1000;
  if (below (c, 2) == 0)
    m->local = choose_right (c, MK_TYPE_SEND | MK_TYPE_SEND_ONCE | MK_TYPE_RECEIVE);
  if (m->local.disposition == MK_MOVE_RECEIVE)
    m->local.disposition = MK_MAKE_SEND_ONCE;
  for (size_t wanted = below (c, RIGHTS_MAX); m->rights < wanted;)
    {
      struct mk_message_right right = below (c, 8) == 0
                                          ? (struct mk_message_right){ NAME_SELF, MK_COPY_SEND }
                                          : choose_right (c, UINT32_MAX);
      if (right.disposition == MK_NONE
          || (right.disposition == MK_MOVE_RECEIVE
              && type_of (c, m->remote.name) & MK_TYPE_RECEIVE))
        break; /* a task does not hide its port in another one */
      m->right[m->rights++] = right;
    }
  m->bytes = sizeof (uint32_t);
  memcpy (m->data, &(uint32_t){ (uint32_t)below (c, 1000000) }, sizeof (uint32_t));
  if (needs_room (m) && is_full (c, tasks, m->remote.name, notifications_ahead (c, m)))
    o->verb = NOTHING;
}

/* --- calls of the kernel ---------------------------------------------------------------------- */

/* Returns whether the task has told nobody of its port NAME.  */
static bool
is_private (struct chooser *c, mk_name name)
{
  struct mk_receive_status s;
  return mk_get_receive_status (c->space, name, &s) == MK_SUCCESS && !s.srights && s.sorights == 0;
}

static void
choose_request (struct chooser *c, struct operation *o)
{
  static const int32_t kinds[]
      = { MK_NOTIFY_DEAD_NAME, MK_NOTIFY_NO_SENDERS, MK_NOTIFY_PORT_DESTROYED };
  unsigned kind = (unsigned)below (c, 3);
  o->id = MACHINE_REQUEST_NOTIFICATION;
  o->call.name = choose_name (c, kind == 0 ? MK_TYPE_SEND | MK_TYPE_SEND_ONCE | MK_TYPE_RECEIVE
                                           : MK_TYPE_RECEIVE);
  o->call.a = kinds[kind];
  /* A request that waits for the first sender comes before that one.  */
  o->call.b = kind == 0 ? (int32_t)below (c, 2) : kind == 1 && is_private (c, o->call.name);
  o->right.name = choose_name (c, MK_TYPE_RECEIVE);
  o->right.disposition = MK_MAKE_SEND_ONCE;
}

static void
choose_call (struct chooser *c, struct operation *o)
{
  static const uint32_t right_types[]
      = { MK_TYPE_SEND, MK_TYPE_RECEIVE, MK_TYPE_SEND_ONCE, MK_TYPE_PORT_SET, MK_TYPE_DEAD_NAME };
  mk_name name = choose_name (c, UINT32_MAX);
  uint32_t type = type_of (c, name);
  o->verb = CALL;
  o->port = NAME_SELF;
  o->call.name = name;
  switch (below (c, 12))
    {
    case 0:
    case 1:
      if (c->count > PORTS_MAX)
        break;
      o->id = MACHINE_ALLOCATE;
      o->call.a = below (c, 4) == 0 ? MK_PORT_SET : MK_RECEIVE;
      return;
    case 2:
    case 3:
      o->id = MACHINE_INSERT_RIGHT;
      o->call.name = o->right.name = choose_name (c, MK_TYPE_RECEIVE);
      o->right.disposition = MK_MAKE_SEND;
      return;
    case 4:
    case 5:
    case 6:
      choose_request (c, o);
      return;
    case 7:
      o->id = MACHINE_RENAME;
      o->call.a = (int32_t)(NAMES_KEPT + below (c, 60));
      return;
    case 8:
      o->id = MACHINE_MOVE_MEMBER;
      o->call.name = choose_name (c, MK_TYPE_RECEIVE);
      o->call.a = below (c, 3) == 0 ? 0 : (int32_t)choose_name (c, MK_TYPE_PORT_SET);
      return;
    case 9:
      o->id = MACHINE_MOD_REFS;
      while (o->call.a < MK_DEAD_NAME && !(type & right_types[o->call.a]))
        o->call.a++;
      o->call.b = below (c, 3) == 0 ? 1 : -1;
      return;
    case 10:
      o->id = MACHINE_EXTRACT_RIGHT;
      o->call.name = choose_name (c, MK_TYPE_SEND | MK_TYPE_RECEIVE | MK_TYPE_SEND_ONCE);
      o->call.a = choose_way (c, o->call.name);
      return;
    default:
      break;
    }
  o->id = below (c, 4) == 0 ? MACHINE_DESTROY : MACHINE_DEALLOCATE;
}

/* --- a step ----------------------------------------------------------------------------------- */

void
program_choose (struct machine_task *const tasks[], unsigned t, uint64_t *random,
                struct operation *o)
{
  struct chooser c = { .task = tasks[t], .random = random };
  memset (o, 0, sizeof *o);
  o->task = t;
  if ((c.space = c.task->space) == NULL)
    return;
  c.count = mk_names (c.space, c.names, NAMES_MAX);
  switch (below (&c, 16))
    {
    case 0:
      o->verb = below (&c, 12) == 0 ? END_TASK : LOOK_AT_SELF;
      return;
    case 1 ... 5:
      o->name = choose_name (&c, MK_TYPE_RECEIVE | MK_TYPE_PORT_SET);
      o->verb = o->name != MK_NULL ? RECEIVE : NOTHING;
      return;
    case 6 ... 11:
      choose_message (&c, tasks, o);
      return;
    default:
      choose_call (&c, o);
      if (o->call.name == MK_NULL && o->id != MACHINE_ALLOCATE)
        o->verb = NOTHING;
    }
}

/* --- text ------------------------------------------------------------------------------------- */

static const char *
way_text (enum mk_disposition how)
{
  static const char *const texts[]
      = { "receive", "send", "send-once", "copy-send", "make-send", "make-send-once" };
  return how >= MK_MOVE_RECEIVE && how <= MK_MAKE_SEND_ONCE ? texts[how - MK_MOVE_RECEIVE] : "-";
}

void
program_describe (const struct operation *o, char *text)
{
  int at = sprintf (text, "task %u ", o->task);
  switch (o->verb)
    {
    case NOTHING:
      sprintf (text + at, "does nothing");
      break;
    case RECEIVE:
      sprintf (text + at, "receives from %u", o->name);
      break;
    case SEND:
      at += sprintf (text + at, "sends %d to %u by %s, reply %u %s", o->message.id,
                     o->message.remote.name, way_text (o->message.remote.disposition),
                     o->message.local.name, way_text (o->message.local.disposition));
      for (size_t i = 0; i < o->message.rights; i++)
        at += sprintf (text + at, ", %u %s", o->message.right[i].name,
                       way_text (o->message.right[i].disposition));
      break;
    case CALL:
      sprintf (text + at, "calls %d (%u, %d, %d), right %u %s", o->id, o->call.name, o->call.a,
               o->call.b, o->right.name, way_text (o->right.disposition));
      break;
    case LOOK_AT_SELF:
      sprintf (text + at, "asks for its own port");
      break;
    case END_TASK:
      sprintf (text + at, "ends");
    }
}
