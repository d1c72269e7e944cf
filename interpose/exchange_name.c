/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/exchange_name.h"

#include "interpose/canary.h"
#include "interpose/notification_requests.h"

#include <mach/notify.h>
#include <string.h>

/* Takes the send rights.  If the port has died, none are taken: the references belong to the dead
   name.  */
static void
take_sends (mach_port_t task, mach_port_t name, struct name_state *state)
{
  if (mach_port_get_refs (task, name, MACH_PORT_RIGHT_SEND, &state->sends) != KERN_SUCCESS
      || mach_port_mod_refs (task, name, MACH_PORT_RIGHT_SEND, -(int)state->sends) != KERN_SUCCESS)
    state->sends = 0;
}

/* Makes NAME a dead name, because the right's port has died before it was given back.  The kernel
   may have done so already.  */
static void
give_dead_name (mach_port_t task, mach_port_t name, mach_port_urefs_t urefs)
{
  if (mach_port_allocate_name (task, MACH_PORT_RIGHT_DEAD_NAME, name) == KERN_SUCCESS)
    urefs--;
  if (urefs > 0)
    mach_port_mod_refs (task, name, MACH_PORT_RIGHT_DEAD_NAME, urefs);
}

static kern_return_t
give_sends (mach_port_t task, mach_port_t name, mach_port_t port, mach_msg_type_name_t disposition,
            const struct name_state *state)
{
  if (state->sends == 0)
    return KERN_INVALID_CAPABILITY;
  kern_return_t error = mach_port_insert_right (task, name, port, disposition);
  if (error && error != KERN_RIGHT_EXISTS)
    give_dead_name (task, name, state->sends);
  if (error)
    return error;
  /* The port may have died since then.  */
  if (state->sends > 1 && !CANARY (REFERENCES)
      && mach_port_mod_refs (task, name, MACH_PORT_RIGHT_SEND, state->sends - 1) != KERN_SUCCESS)
    mach_port_mod_refs (task, name, MACH_PORT_RIGHT_DEAD_NAME, state->sends - 1);
  return KERN_SUCCESS;
}

mach_port_t
exchange_take_receive (mach_port_t task, mach_port_t name, mach_port_type_t type,
                       struct name_state *state)
{
  mach_msg_type_name_t disposition;
  mach_port_t port = MACH_PORT_NULL;

  memset (state, 0, sizeof *state);
  if (mach_port_get_receive_status (task, name, &state->status) != KERN_SUCCESS)
    return MACH_PORT_NULL;
  state->set = state->status.mps_pset;
  state->dead_name = request_take (task, name, MACH_NOTIFY_DEAD_NAME);
  if (state->status.mps_nsrequest)
    state->no_senders = request_take (task, name, MACH_NOTIFY_NO_SENDERS);
  if (state->status.mps_pdrequest)
    state->port_destroyed = request_take (task, name, MACH_NOTIFY_PORT_DESTROYED);
  mach_port_extract_right (task, name, MACH_MSG_TYPE_MOVE_RECEIVE, &port, &disposition);
  if (type & MACH_PORT_TYPE_SEND)
    take_sends (task, name, state);
  return port;
}

void
exchange_give_receive (mach_port_t task, mach_port_t name, mach_port_t port,
                       const struct name_state *state)
{
  mach_port_set_qlimit (mach_task_self (), port, state->status.mps_qlimit);
  /* Send rights can be made only while the receive right is ours.  */
  give_sends (task, name, port, MACH_MSG_TYPE_MAKE_SEND, state);
  if (right_was_refused (mach_port_insert_right (task, name, port, MACH_MSG_TYPE_MOVE_RECEIVE)))
    mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_set_mscount (task, name, state->status.mps_mscount);
  mach_port_set_seqno (task, name, state->status.mps_seqno);
  if (state->set != MACH_PORT_NULL)
    mach_port_move_member (task, name, state->set);
}

void
exchange_give_requests (mach_port_t task, mach_port_t name, const struct name_state *state)
{
  request_put (task, name, MACH_NOTIFY_NO_SENDERS, request_sync (&state->status),
               state->no_senders);
  request_put (task, name, MACH_NOTIFY_PORT_DESTROYED, 0, state->port_destroyed);
  request_put (task, name, MACH_NOTIFY_DEAD_NAME, 1, state->dead_name);
}

mach_port_t
exchange_take_send (mach_port_t task, mach_port_t name, struct name_state *state)
{
  mach_msg_type_name_t disposition;
  mach_port_t port = MACH_PORT_NULL;

  memset (state, 0, sizeof *state);
  if (mach_port_extract_right (task, name, MACH_MSG_TYPE_COPY_SEND, &port, &disposition)
          != KERN_SUCCESS
      || !MACH_PORT_VALID (port))
    return MACH_PORT_NULL;
  state->dead_name = request_take (task, name, MACH_NOTIFY_DEAD_NAME);
  take_sends (task, name, state);
  return port;
}

kern_return_t
exchange_give_send (mach_port_t task, mach_port_t name, mach_port_t port,
                    mach_msg_type_name_t disposition, const struct name_state *state)
{
  kern_return_t error = give_sends (task, name, port, disposition, state);

  if (error != KERN_RIGHT_EXISTS && !CANARY (REQUEST))
    request_put (task, name, MACH_NOTIFY_DEAD_NAME, 1, state->dead_name);
  return error;
}

mach_port_t
exchange_take_send_once (mach_port_t task, mach_port_t name, struct name_state *state)
{
  mach_msg_type_name_t disposition;
  mach_port_t port = MACH_PORT_NULL;

  memset (state, 0, sizeof *state);
  state->dead_name = request_take (task, name, MACH_NOTIFY_DEAD_NAME);
  mach_port_extract_right (task, name, MACH_MSG_TYPE_MOVE_SEND_ONCE, &port, &disposition);
  /* The port has died since the names were read, and the kernel has removed the dead name.  */
  if (port == MACH_PORT_DEAD)
    give_dead_name (task, name, 1);
  if (!MACH_PORT_VALID (port))
    request_put (task, name, MACH_NOTIFY_DEAD_NAME, 1, state->dead_name);
  return port;
}

bool
exchange_give_send_once (mach_port_t task, mach_port_t name, mach_port_t port,
                         mach_msg_type_name_t disposition, const struct name_state *state)
{
  kern_return_t result = mach_port_insert_right (task, name, port, disposition);

  if (result != KERN_SUCCESS)
    give_dead_name (task, name, 1);
  if (right_was_refused (result) && disposition == MACH_MSG_TYPE_MOVE_SEND_ONCE)
    mach_port_deallocate (mach_task_self (), port);
  request_put (task, name, MACH_NOTIFY_DEAD_NAME, 1, state->dead_name);
  return result == KERN_SUCCESS;
}

void
exchange_each (mach_port_t task, void (*visit) (void *ctx, mach_port_t name, mach_port_type_t type),
               void *ctx)
{
  mach_port_name_array_t names;
  mach_port_type_array_t types;
  mach_msg_type_number_t count, types_count;

  if (mach_port_names (task, &names, &count, &types, &types_count) != KERN_SUCCESS)
    return;
  for (mach_msg_type_number_t i = 0; i < count; i++)
    visit (ctx, names[i], types[i]);
  vm_deallocate (mach_task_self (), (vm_address_t)names, count * sizeof *names);
  vm_deallocate (mach_task_self (), (vm_address_t)types, types_count * sizeof *types);
}
