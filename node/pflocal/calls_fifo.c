/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file protocol (fs.defs) for named pipes.  Requests about the pipe's file, such as its mode
   and owner, are forwarded to the file server, which answers the client directly.  */
#include <hurd_abi.h>

#include "fifo.h"
#include "fs_S.h"
#include "lookups.h"
#include "mach/kernel_object.h"
#include "mach/unsent.h"
#include "parked.h"

enum {
  FS_FIRST = 20000,
  FS_LAST = 20099,
  FILE_LOCK = 20007,
  DIR_LOOKUP = 20018,
  FILE_RECORD_LOCK = 20036,
  IO_STAT = 21013,
  IO_PATHCONF = 21028,
  IO_IDENTITY = 21029
};

static error_t
hand_out_end (struct socket *end, int flags, mach_port_t *port, mach_msg_type_name_t *type)
{
  struct user *user;
  error_t error = user_make (end, end->restricted, &user);
  if (error)
    return error;
  user->is_reopened = end->is_pipe;
  user->modes = flags & SOCKET_MODES;
  *port = user->object.port;
  *type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

error_t
fifo_get_end (struct address *address, mach_port_t file, int flags, bool restricted,
              retry_type *retry, mach_port_t *port, mach_msg_type_name_t *type)
{
  struct socket *end;
  if (object_find (file)) /* this server's own port would keep itself alive */
    return HURD_EINVAL;
  /* A control port would leave the memory of forwarded requests in this task.  */
  if (!kernel_object_may_be_a_tasks (kernel_object_kind (file)))
    return HURD_EINVAL;
  error_t error = fifo_end_make (address, file, flags, restricted, &end);
  if (error)
    return error;
  error = hand_out_end (end, flags, port, type);
  if (error)
    end->end->file = MACH_PORT_NULL; /* the request still owns the right, and is destroyed */
  socket_drop (end);
  *retry = FS_RETRY_REAUTH; /* makes the client open the pipe with a second lookup */
  return error;
}

/* A pipe without a name is opened again as /dev/fd/N.  It stays the same end.  */
kern_return_t
S_dir_lookup (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
              const_string_t path, int flags, mode_t mode, retry_type *retry, string_t retry_name,
              mach_port_t *made, mach_msg_type_name_t *made_type)
{
  struct user *user = user_of (port);
  struct socket *end;
  if (!user || !(user->socket->end || user->socket->is_pipe))
    return HURD_EOPNOTSUPP;
  if (path[0])
    return HURD_ENOTDIR;
  *retry = FS_RETRY_NORMAL;
  *retry_name = 0;
  if (user->socket->is_pipe || !(flags & (HURD_O_READ | HURD_O_WRITE)))
    return hand_out_end (user->socket, flags, made, made_type);
  error_t error = fifo_end_open (user->socket, flags, &end);
  if (error)
    return error;
  struct parked request = { .kind = WAIT_OPEN,
                            .user = user,
                            .socket = end,
                            .reply = reply,
                            .reply_type = reply_type,
                            .deadline_ns = -1 };
  return parked_start (&request);
}

bool
fifo_passes_on (const struct socket *end, mach_msg_id_t request)
{
  if (request == FILE_LOCK || request == FILE_RECORD_LOCK)
    return false; /* pipes have no locks */
  return (request >= FS_FIRST && request <= FS_LAST && request != DIR_LOOKUP) || request == IO_STAT
         || request == IO_PATHCONF || request == IO_IDENTITY;
}

error_t
fifo_pass_on (const struct socket *end, mach_msg_header_t *request)
{
  mach_msg_header_t came = *request;
  if (unsent_last_long_array (request) != 0)
    return HURD_E2BIG;
  request->msgh_bits
      = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSGH_BITS_REMOTE (came.msgh_bits))
        | (came.msgh_bits & MACH_MSGH_BITS_COMPLEX);
  request->msgh_local_port = came.msgh_remote_port;
  request->msgh_remote_port = end->end->file;
  mach_msg_return_t result = mach_msg (request, MACH_SEND_MSG | MACH_SEND_TIMEOUT, came.msgh_size,
                                       0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  if (result == MACH_SEND_TIMED_OUT)
    {
      /* The kernel has given all rights back, and made one more to the file.  */
      mach_port_deallocate (mach_task_self (), request->msgh_remote_port);
      came.msgh_remote_port = request->msgh_local_port;
      *request = came;
      return HURD_EUSERS;
    }
  if (result)
    unsent_destroy (request, result);
  /* Nothing may remain in the request that could be freed again.  */
  *request = (mach_msg_header_t){ .msgh_size = sizeof (*request) };
  return 0;
}
