/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/interpose/machine.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/status.h"

/* --- tasks ------------------------------------------------------------------------------------ */

static mk_name
new_kernel_port (struct machine *machine)
{
  mk_name name;
  dr_assert (mk_allocate (machine->own, MK_RECEIVE, &name) == MK_SUCCESS);
  dr_assert (mk_move_member (machine->own, name, machine->set) == MK_SUCCESS);
  dr_assert (mk_insert_right (machine->own, name, machine->own, name, MK_MAKE_SEND) == MK_SUCCESS);
  /* One reference stays the kernel's; the other one is that of `self' or `thread_self'.  */
  dr_assert (mk_mod_refs (machine->own, name, MK_SEND, 1) == MK_SUCCESS);
  return name;
}

struct machine *
machine_create (void)
{
  struct machine *machine = calloc (1, sizeof *machine);
  dr_assert (machine != NULL);
  machine->kernel = mk_create ();
  machine->own = mk_task_create (machine->kernel);
  dr_assert (mk_allocate (machine->own, MK_PORT_SET, &machine->set) == MK_SUCCESS);
  return machine;
}

void
machine_destroy (struct machine *machine)
{
  struct machine_task *task;
  while ((task = machine->tasks) != NULL)
    {
      machine->tasks = task->next;
      free (task);
    }
  mk_destroy (machine->kernel);
  free (machine);
}

struct machine_task *
machine_start_task (struct machine *machine)
{
  struct machine_task *task = calloc (1, sizeof *task);
  dr_assert (task != NULL);
  task->machine = machine;
  task->space = mk_task_create (machine->kernel);
  task->port = task->self = new_kernel_port (machine);
  task->thread = task->thread_self = new_kernel_port (machine);
  task->next = machine->tasks;
  machine->tasks = task;
  return task;
}

void
machine_end_task (struct machine_task *task)
{
  struct mk_task *own = task->machine->own, *space = task->space;
  mk_name told[] = { task->self, task->thread_self };
  task->space = NULL;
  for (unsigned i = 0; i < 2; i++)
    mk_deallocate (own, told[i]);
  for (unsigned i = 0; i < 2; i++)
    mk_destroy_name (own, i == 0 ? task->port : task->thread);
  mk_task_terminate (space);
}

struct machine_task *
machine_task_at (struct machine *machine, struct mk_task *space, mk_name name)
{
  uintptr_t port = mk_port_identity (space, name);
  struct machine_task *task = machine->tasks;
  while (
      task != NULL
      && (port == 0 || task->space == NULL || mk_port_identity (machine->own, task->port) != port))
    task = task->next;
  return task;
}

struct machine_task *
machine_thread_at (struct machine *machine, struct mk_task *space, mk_name name)
{
  uintptr_t port = mk_port_identity (space, name);
  struct machine_task *task = machine->tasks;
  while (task != NULL
         && (port == 0 || task->space == NULL
             || mk_port_identity (machine->own, task->thread) != port))
    task = task->next;
  return task;
}

bool
machine_is_kernel_port (struct machine *machine, struct mk_task *space, mk_name name)
{
  return machine_task_at (machine, space, name) != NULL
         || machine_thread_at (machine, space, name) != NULL;
}

static mk_name
give (struct machine_task *task, mk_name port, struct mk_task *space)
{
  mk_name name = MK_NULL;
  dr_assert (mk_extract_right (task->machine->own, port, MK_COPY_SEND, space, &name) == MK_SUCCESS);
  return name;
}

mk_name
machine_give_port (struct machine_task *task, struct mk_task *space)
{
  return give (task, task->port, space);
}

mk_name
machine_give_thread (struct machine_task *task, struct mk_task *space)
{
  return give (task, task->thread, space);
}

mk_name
machine_self (struct machine_task *task)
{
  return give (task, task->self, task->space);
}

mk_name
machine_thread_self (struct machine_task *task)
{
  return give (task, task->thread_self, task->space);
}

void
machine_set_self (struct machine_task *task, mk_name *self, struct mk_task *space, mk_name name)
{
  mk_name before = *self;
  dr_assert (mk_extract_right (space, name, MK_COPY_SEND, task->machine->own, self) == MK_SUCCESS);
  mk_deallocate (task->machine->own, before);
}

/* --- calls ------------------------------------------------------------------------------------ */

/* The request is TASK's, so the send-once rights in it and in its answer pass through TASK's
   names.  */
static enum mk_result
request_notification (struct machine_task *task, const struct machine_call *call,
                      struct mk_task *caller, mk_name *right, enum mk_disposition *how)
{
  mk_name notify = *right, previous = MK_NULL;
  enum mk_result result;
  if (notify != MK_NULL && caller != task->space)
    {
      if (mk_extract_right (caller, *right, *how, task->space, &notify) != MK_SUCCESS)
        return MK_SEND_INVALID_RIGHT;
      *how = MK_MOVE_SEND_ONCE;
    }
  *right = MK_NULL;
  result = mk_request_notification (task->space, call->name, call->a, (uint32_t)call->b, notify,
                                    *how, &previous);
  *how = MK_MOVE_SEND_ONCE;
  if (result != MK_SUCCESS || previous == MK_NULL)
    return result;
  *right = previous;
  if (caller != task->space && previous != MK_DEAD)
    dr_assert (mk_extract_right (task->space, previous, MK_MOVE_SEND_ONCE, caller, right)
               == MK_SUCCESS);
  return result;
}

static enum mk_disposition
moved (enum mk_disposition how)
{
  switch (how)
    {
    case MK_MOVE_RECEIVE:
      return MK_MOVE_RECEIVE;
    case MK_MOVE_SEND_ONCE:
    case MK_MAKE_SEND_ONCE:
      return MK_MOVE_SEND_ONCE;
    default:
      return MK_MOVE_SEND;
    }
}

enum mk_result
machine_call (struct machine_task *task, int32_t id, struct machine_call *call,
              struct mk_task *caller, mk_name *right, enum mk_disposition *how)
{
  struct mk_task *space = task->space;
  enum mk_result result;
  switch (id)
    {
    case MACHINE_RENAME:
      return mk_rename (space, call->name, (mk_name)call->a);
    case MACHINE_ALLOCATE:
      return mk_allocate (space, (enum mk_right)call->a, &call->name);
    case MACHINE_DESTROY:
      return mk_destroy_name (space, call->name);
    case MACHINE_DEALLOCATE:
      return mk_deallocate (space, call->name);
    case MACHINE_MOD_REFS:
      return mk_mod_refs (space, call->name, (enum mk_right)call->a, call->b);
    case MACHINE_SET_QLIMIT:
      return mk_set_qlimit (space, call->name, (uint32_t)call->a);
    case MACHINE_MOVE_MEMBER:
      return mk_move_member (space, call->name, (mk_name)call->a);
    case MACHINE_REQUEST_NOTIFICATION:
      return request_notification (task, call, caller, right, how);
    case MACHINE_INSERT_RIGHT:
      result = mk_insert_right (space, call->name, caller, *right, *how);
      *right = MK_NULL;
      return result;
    case MACHINE_EXTRACT_RIGHT:
      *how = (enum mk_disposition)call->a;
      result = mk_extract_right (space, call->name, *how, caller, right);
      *how = moved (*how);
      return result;
    default:
      return MK_BAD_ARGUMENTS;
    }
}

/* --- messages to the kernel ------------------------------------------------------------------- */

static void
drop (struct mk_task *own, struct mk_message_right right)
{
  if (right.name == MK_NULL || right.name == MK_DEAD)
    return;
  if (right.disposition == MK_MOVE_RECEIVE)
    mk_mod_refs (own, right.name, MK_RECEIVE, -1);
  else
    mk_deallocate (own, right.name);
}

static void
answer (struct machine *machine, const struct mk_message *request, struct machine_call *call,
        struct mk_message_right right)
{
  struct mk_message *reply = calloc (1, sizeof *reply);
  dr_assert (reply != NULL);
  reply->id = request->id + MACHINE_REPLY;
  reply->remote = request->remote;
  reply->bytes = sizeof *call;
  memcpy (reply->data, call, sizeof *call);
  reply->rights = right.disposition != MK_NONE;
  reply->right[0] = right;
  if (request->remote.name == MK_NULL || request->remote.name == MK_DEAD
      || mk_send (machine->own, reply) != MK_SUCCESS)
    {
      drop (machine->own, right);
      drop (machine->own, request->remote);
    }
  free (reply);
}

static void
serve (struct machine *machine, struct mk_message *request)
{
  struct machine_task *task = machine_task_at (machine, machine->own, request->local.name);
  struct mk_message_right right = {};
  struct machine_call call = {};
  size_t taken = 0;
  if (request->bytes == sizeof call)
    memcpy (&call, request->data, sizeof call);
  if (request->rights > 0 && request->id == MACHINE_INSERT_RIGHT)
    taken = 1;
  if (request->rights > 0 && request->id == MACHINE_REQUEST_NOTIFICATION)
    taken = 1;
  if (taken > 0)
    right = request->right[0];
  if (task == NULL || request->bytes != sizeof call)
    call.a = MK_BAD_ARGUMENTS;
  else
    {
      int32_t id = request->id;
      call.a = machine_call (task, id, &call, machine->own, &right.name, &right.disposition);
      if (call.a != MK_SUCCESS
          || (id != MACHINE_EXTRACT_RIGHT && id != MACHINE_REQUEST_NOTIFICATION))
        right = (struct mk_message_right){};
    }
  call.b = 0;
  answer (machine, request, &call, right);
  for (size_t i = taken; i < request->rights; i++)
    drop (machine->own, request->right[i]);
}

void
machine_serve (struct machine *machine)
{
  struct mk_message *request = calloc (1, sizeof *request);
  dr_assert (request != NULL);
  while (mk_receive (machine->own, machine->set, request) == MK_SUCCESS)
    serve (machine, request);
  free (request);
}
