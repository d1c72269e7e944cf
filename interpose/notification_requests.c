/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/notification_requests.h"

#include <mach/notify.h>

mach_port_t
request_take (mach_port_t task, mach_port_t name, mach_msg_id_t kind)
{
  mach_port_t previous = MACH_PORT_NULL;

  return mach_port_request_notification (task, name, kind, 0, MACH_PORT_NULL,
                                         MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous)
                 == KERN_SUCCESS
             ? previous
             : MACH_PORT_NULL;
}

void
request_drop (mach_port_t name, mach_msg_id_t kind)
{
  mach_port_t notify = request_take (mach_task_self (), name, kind);

  if (MACH_PORT_VALID (notify))
    mach_port_deallocate (mach_task_self (), notify);
}

/* Makes a request whose notification nobody can receive.  The kernel takes no dead right for it.
   The task can still see such a request: it gives a name that dies one more reference.  */
static void
request_for_nobody (mach_port_t task, mach_port_t name, mach_msg_id_t kind,
                    mach_port_mscount_t sync, mach_port_t *previous)
{
  mach_port_t nobody;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &nobody) != KERN_SUCCESS)
    return;
  mach_port_request_notification (task, name, kind, sync, nobody, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                                  previous);
  mach_port_mod_refs (mach_task_self (), nobody, MACH_PORT_RIGHT_RECEIVE, -1);
}

void
request_put (mach_port_t task, mach_port_t name, mach_msg_id_t kind, mach_port_mscount_t sync,
             mach_port_t notify)
{
  mach_port_t previous = MACH_PORT_NULL;
  kern_return_t result = KERN_INVALID_CAPABILITY;

  if (notify == MACH_PORT_NULL)
    return;
  if (notify != MACH_PORT_DEAD)
    result = mach_port_request_notification (task, name, kind, sync, notify,
                                             MACH_MSG_TYPE_MOVE_SEND_ONCE, &previous);
  if (result == KERN_INVALID_CAPABILITY)
    request_for_nobody (task, name, kind, sync, &previous);
  else if (right_was_refused (result))
    mach_port_deallocate (mach_task_self (), notify);
  if (MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
}

mach_port_mscount_t
request_sync (const mach_port_status_t *status)
{
  return status->mps_mscount + !status->mps_srights;
}

bool
right_was_refused (kern_return_t result)
{
  return result >= MACH_SEND_IN_PROGRESS && result < MACH_RCV_IN_PROGRESS;
}
