/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests of io.defs and interrupt.defs for sockets.  */
#include <string.h>
#include <sys/stat.h>
#include <hurd_abi.h>

#include "io_S.h"
#include "interrupt_S.h"
#include "attempt.h"
#include "fifo.h"
#include "limits.h"
#include "lookups.h"
#include "mach/timed_wait.h"
#include "parked.h"

kern_return_t
S_io_write (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, const_data_t data,
            mach_msg_type_number_t count, loff_t offset, vm_size_t *amount)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  if (offset != -1)
    return HURD_ESPIPE;
  struct parked request = parked_request (user, WAIT_WRITE, reply, reply_type);
  request.data = (char *)data;
  request.bytes = count < PFLOCAL_WRITE_BYTES_MAX ? count : PFLOCAL_WRITE_BYTES_MAX;
  return parked_start (&request);
}

kern_return_t
S_io_read (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, data_t *data,
           mach_msg_type_number_t *count, loff_t offset, vm_size_t amount)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  if (offset != -1)
    return HURD_ESPIPE;
  if (!amount)
    {
      *count = 0;
      return 0;
    }
  struct parked request = parked_request (user, WAIT_READ, reply, reply_type);
  request.bytes = amount;
  return parked_start (&request);
}

kern_return_t
S_io_seek (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, loff_t offset,
           int whence, loff_t *position)
{
  return HURD_ESPIPE;
}

kern_return_t
S_io_readable (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
               vm_size_t *amount)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  *amount = socket_readable (user->socket);
  return 0;
}

kern_return_t
S_io_select (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, int *select_type)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  struct parked request = parked_request (user, WAIT_SELECT, reply, reply_type);
  request.never_waits = false;
  request.flags = *select_type;
  return parked_start (&request);
}

kern_return_t
S_io_select_timeout (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                     timespec_t timeout, int *select_type)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  if (timeout.tv_nsec < 0 || timeout.tv_nsec >= 1000000000)
    return HURD_EINVAL;
  struct parked request = parked_request (user, WAIT_SELECT_UNTIL, reply, reply_type);
  request.never_waits = false;
  request.flags = *select_type;
  request.deadline_ns = now_ns () + ns_until (timeout);
  return parked_start (&request);
}

/* The address of a named pipe tells its file server the times of the last read and write.  */
kern_return_t
S_io_stat (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, io_statbuf_t *info)
{
  struct user *user = user_of (port);
  const struct address *address = address_of (port);
  memset (info, 0, sizeof (*info));
  if (address && address->fifo)
    {
      info->st_atim = address->fifo->read;
      info->st_mtim = address->fifo->written;
      return 0;
    }
  info->st_fstype = HURD_FSTYPE_SOCKET;
  info->st_nlink = 1;
  info->st_blksize = PFLOCAL_ATOMIC_BYTES;
  info->st_ino = port;
  info->st_mode = S_IFSOCK | 0666;
  if (!user)
    return is_family (port) || is_control (port) ? 0 : HURD_EOPNOTSUPP;
  const struct socket *socket = user->socket;
  info->st_ino = (uintptr_t)socket >> 4;
  const struct attributes *attributes = socket_attributes (user->socket);
  info->st_mode = (socket->is_pipe ? S_IFIFO : S_IFSOCK) | attributes->mode;
  info->st_uid = attributes->uid;
  info->st_gid = attributes->gid;
  info->st_atim = attributes->accessed;
  info->st_mtim = attributes->modified;
  info->st_ctim = attributes->changed;
  info->st_size = socket->in ? (int64_t)channel_readable (socket->in) : 0;
  return 0;
}

static kern_return_t
set_modes (mach_port_t port, int set, int clear)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  int *modes = user_modes (user);
  *modes = (*modes & ~clear) | (set & SOCKET_MODES);
  return 0;
}

kern_return_t
S_io_set_all_openmodes (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                        int bits)
{
  return set_modes (port, bits, ~bits);
}

kern_return_t
S_io_set_some_openmodes (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                         int bits)
{
  return set_modes (port, bits, 0);
}

kern_return_t
S_io_clear_some_openmodes (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                           int bits)
{
  return set_modes (port, 0, bits);
}

kern_return_t
S_io_get_openmodes (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, int *bits)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  const struct socket *socket = user->socket;
  *bits = *user_modes (user);
  if (socket->end)
    *bits |= socket->end->modes & (HURD_O_READ | HURD_O_WRITE);
  else
    *bits |= (socket->is_pipe && socket->in->reader_gone ? 0 : HURD_O_READ)
             | (socket->is_pipe && socket->out->writer_gone ? 0 : HURD_O_WRITE);
  return 0;
}

kern_return_t
S_io_mod_owner (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, pid_t owner)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  user->socket->owner = owner;
  return 0;
}

kern_return_t
S_io_get_owner (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, pid_t *owner)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  *owner = user->socket->owner;
  return 0;
}

static kern_return_t
duplicate (mach_port_t port, mach_port_t *made, mach_msg_type_name_t *made_type)
{
  struct user *user = user_of (port), *twin;
  *made_type = MACH_MSG_TYPE_MAKE_SEND;
  *made = port;
  if (is_family (port))
    return 0;
  if (!user)
    return HURD_EOPNOTSUPP;
  error_t error = user_make (user->socket, user->socket->restricted, &twin);
  if (error)
    return error;
  twin->is_reopened = user->is_reopened;
  twin->modes = user->modes;
  *made = twin->object.port;
  return 0;
}

kern_return_t
S_io_duplicate (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                mach_port_t *made, mach_msg_type_name_t *made_type)
{
  return duplicate (port, made, made_type);
}

/* Returns another port of the same socket.  Sockets check no permissions, so there is nothing to
   restrict.  */
kern_return_t
S_io_restrict_auth (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                    mach_port_t *made, mach_msg_type_name_t *made_type, const_idarray_t users,
                    mach_msg_type_number_t user_count, const_idarray_t groups,
                    mach_msg_type_number_t group_count)
{
  return duplicate (port, made, made_type);
}

kern_return_t
S_io_server_version (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                     string_t name, int *major_version, int *minor_version, int *edit_level)
{
  strcpy (name, "pflocal");
  *major_version = 1;
  *minor_version = *edit_level = 0;
  return 0;
}

kern_return_t
S_io_pathconf (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, int name,
               int *value)
{
  enum { PATHCONF_PIPE_BUF = 5 };
  if (name != PATHCONF_PIPE_BUF)
    return HURD_EINVAL;
  *value = PFLOCAL_ATOMIC_BYTES;
  return 0;
}

kern_return_t
S_interrupt_operation (mach_port_t port, mach_port_seqno_t seqno)
{
  struct user *user = user_of (port);
  if (!user)
    return HURD_EOPNOTSUPP;
  parked_end_of (user, seqno, HURD_EINTR);
  return 0;
}
