/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "call.h"
#include "address.h"
#include <stdlib.h>
#include <hurd_abi.h>

enum { interrupt_operation_id = 33000, fs_call_first = 20000, fs_call_last = 20999 };

static call_function *
find (mach_msg_id_t id)
{
  call_function *function = socket_call (id);
  if (!function)
    function = io_call (id);
  return function ? function : fsys_call (id);
}

void
call_release_new (struct call *call)
{
  if (call->new_user)
    user_release (call->new_user);
  if (call->new_root)
    root_release (call->new_root);
}

/* Handles a no-senders notification.  Any sender of a socket's port can send such a message too, so
   the kernel is asked whether it is true.  Asking requests a notification, which other ports must
   not get.  */
static void
no_senders (struct object *object)
{
  if (object->kind == object_socket && mach_port_has_no_senders (object->port))
    user_release ((struct user *)object);
  else if (object->kind == object_root && mach_port_has_no_senders (object->port))
    root_release ((struct root *)object);
}

/* Ends a call to an object that does not answer it.  The caller learns it from the dropped reply
   right.  */
kern_return_t
call_never_answered (struct call *call)
{
  if (MACH_PORT_VALID (call->reply_port))
    mach_port_deallocate (mach_task_self (), call->reply_port);
  return MIG_NO_REPLY;
}

static kern_return_t
interrupt_operation (struct call *call)
{
  struct user *user = call_user (call);
  if (user)
    operations_cancel (user->socket, user, HURD_EINTR);
  return KERN_SUCCESS;
}

static kern_return_t
dispatch (struct call *call)
{
  mach_msg_id_t id = call->request.header->msgh_id;
  if (id == MACH_NOTIFY_NO_SENDERS)
    {
      no_senders (call->object);
      return call_never_answered (call);
    }
  if (id == interrupt_operation_id)
    return interrupt_operation (call);
  call_function *function = find (id);
  if (function)
    return function (call);
  /* A file operation fails, because a socket is not a file.  */
  return id >= fs_call_first && id <= fs_call_last ? HURD_EOPNOTSUPP : MIG_BAD_ID;
}

kern_return_t
call_serve (struct call *call)
{
  if (call->object->kind != object_address) /* the request may have used its last right */
    addresses_trim ();
  kern_return_t code = dispatch (call);
  call->request.header->msgh_remote_port = MACH_PORT_NULL; /* it is the reply's */
  mach_msg_destroy (call->request.header);
  return code;
}
