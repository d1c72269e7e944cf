/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "keeper.h"
#include <pthread.h>
#include "node/posix/posix.h"

enum { keeper_stack_bytes = 16 << 10 };

/* The keeper's only thread.  */
static void
keep (const struct keeper_order *order, mach_port_t notices)
{
  mach_port_destroyed_notification_t notice;
  if (!mach_msg (&notice.not_header, MACH_RCV_MSG, 0, sizeof notice, notices, 0, MACH_PORT_NULL)
      && notice.not_header.msgh_id == MACH_NOTIFY_PORT_DESTROYED)
    order->clean_up (order->context, notice.not_port);
  task_terminate (mach_task_self ());
}

/* Gives KEEPER the rights that its copy of our memory names.  */
static kern_return_t
give_rights (mach_port_t keeper, mach_port_t device)
{
  kern_return_t error
      = mach_port_insert_right (keeper, mach_task_self (), keeper, MACH_MSG_TYPE_COPY_SEND);
  if (!error)
    error = mach_port_allocate_name (keeper, MACH_PORT_RIGHT_RECEIVE, mig_get_reply_port ());
  return error ? error : mach_port_insert_right (keeper, device, device, MACH_MSG_TYPE_COPY_SEND);
}

/* Makes the port *NOTICES in KEEPER.  The kernel sends PORT there instead of destroying it.  */
static kern_return_t
bequeath (mach_port_t keeper, mach_port_t port, mach_port_t *notices)
{
  mach_port_t once, previous;
  mach_msg_type_name_t type;
  kern_return_t error = mach_port_allocate (keeper, MACH_PORT_RIGHT_RECEIVE, notices);
  if (!error)
    error = mach_port_extract_right (keeper, *notices, MACH_MSG_TYPE_MAKE_SEND_ONCE, &once, &type);
  return error ? error
               : mach_port_request_notification (
                     mach_task_self (), port, MACH_NOTIFY_PORT_DESTROYED, 0, once, type, &previous);
}

static kern_return_t
start_thread (mach_port_t keeper, const struct keeper_order *order, mach_port_t notices)
{
  static char stack[keeper_stack_bytes];
  mach_port_t thread;
  kern_return_t error = thread_create (keeper, &thread);
  if (error)
    return error;
  error = posix_thread_setup (thread, keep, stack + sizeof stack, pthread_self (), (long)order,
                              notices);
  if (!error)
    error = thread_resume (thread);
  mach_port_deallocate (mach_task_self (), thread);
  return error;
}

kern_return_t
keeper_start (const struct keeper_order *order)
{
  mach_port_t keeper, notices;
  kern_return_t error = task_create (mach_task_self (), TRUE, &keeper);
  if (error)
    return error;
  error = give_rights (keeper, order->device);
  if (!error)
    error = order->equip (order->context, keeper);
  if (!error)
    error = bequeath (keeper, order->port, &notices);
  if (!error)
    error = start_thread (keeper, order, notices);
  if (error)
    task_terminate (keeper);
  mach_port_deallocate (mach_task_self (), keeper);
  return error;
}
