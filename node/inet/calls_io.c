/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The Hurd's io interface (21000), for sockets and for /servers/socket/2 itself.  Calls that make
   no sense for them are missing.  */
#include "call.h"
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <hurd_abi.h>
#include "port.h"

enum {
  io_call_base = 21000,
  io_write_id = 0,
  io_read_id = 1,
  io_seek_id = 2,
  io_readable_id = 3,
  io_set_all_openmodes_id = 4,
  io_get_openmodes_id = 5,
  io_set_some_openmodes_id = 6,
  io_clear_some_openmodes_id = 7,
  io_select_id = 12,
  io_stat_id = 13,
  io_reauthenticate_id = 14,
  io_restrict_auth_id = 15,
  io_duplicate_id = 16,
  io_server_version_id = 17,
  io_select_timeout_id = 31,
  io_call_count = 32,
};

static const uint64_t at_position = -1; /* the offset of read and write */
static const uint64_t select_wait_ms_max = 1000ull * 3600 * 24 * 365;

static kern_return_t
call_write (struct call *call)
{
  struct request_data data = request_data (&call->request);
  uint64_t offset = request_u64 (&call->request);
  struct user *user = call_user (call);
  if (!request_end (&call->request))
    return MIG_BAD_ARGUMENTS;
  if (!user)
    return HURD_EOPNOTSUPP;
  if (offset != at_position)
    return HURD_ESPIPE;
  struct operation operation = call_operation (call, operation_send);
  operation.data = data.bytes;
  operation.length = data.length;
  return operation_start (&operation, call->reply, !user->socket->nonblocking);
}

static kern_return_t
read_status (struct call *call, uint64_t offset, uint64_t amount)
{
  char text[message_stub_bytes_max];
  size_t length = status_text (text, sizeof text);
  struct root *root = (struct root *)call->object;
  bool at_pointer = offset == at_position;
  if (at_pointer)
    offset = root->offset;
  if (offset > length)
    offset = length;
  size_t part = length - offset < amount ? length - offset : amount;
  memcpy (reply_inline (call->reply, part), text + offset, part);
  if (at_pointer)
    root->offset += part;
  return KERN_SUCCESS;
}

static kern_return_t
call_read (struct call *call)
{
  uint64_t offset = request_u64 (&call->request), amount = request_u64 (&call->request);
  struct user *user = call_user (call);
  if (!request_end (&call->request))
    return MIG_BAD_ARGUMENTS;
  if (call->object->kind == object_root)
    return read_status (call, offset, amount);
  if (!user)
    return HURD_EOPNOTSUPP;
  if (offset != at_position)
    return HURD_ESPIPE;
  struct operation operation = call_operation (call, operation_read);
  operation.amount = amount;
  return operation_start (&operation, call->reply, !user->socket->nonblocking);
}

static kern_return_t
call_seek (struct call *call)
{
  return HURD_ESPIPE;
}

static kern_return_t
call_readable (struct call *call)
{
  struct user *user = call_user (call);
  if (!user)
    return HURD_EOPNOTSUPP;
  const struct packet *first = packet_queue_first (&user->socket->input);
  reply_u64 (call->reply, user->socket->type == socket_stream ? user->socket->input.bytes
                          : first                             ? first->pbuf->tot_len
                                                              : 0);
  return KERN_SUCCESS;
}

/* Gives the modes that the request names the value NAMED.
   CLEARS_OTHERS: the rest become false.  */
static kern_return_t
change_modes (struct call *call, bool named, bool clears_others)
{
  int bits = request_int (&call->request);
  struct user *user = call_user (call);
  if (!request_end (&call->request))
    return MIG_BAD_ARGUMENTS;
  if (user && (bits & HURD_O_NONBLOCK || clears_others))
    user->socket->nonblocking = bits & HURD_O_NONBLOCK && named;
  if (user && (bits & HURD_O_APPEND || clears_others))
    user->socket->appends = bits & HURD_O_APPEND && named;
  return KERN_SUCCESS;
}

static kern_return_t
call_set_all_openmodes (struct call *call)
{
  return change_modes (call, true, true);
}

static kern_return_t
call_set_some_openmodes (struct call *call)
{
  return change_modes (call, true, false);
}

static kern_return_t
call_clear_some_openmodes (struct call *call)
{
  return change_modes (call, false, false);
}

static kern_return_t
call_get_openmodes (struct call *call)
{
  struct user *user = call_user (call);
  int modes = HURD_O_READ | HURD_O_WRITE;
  if (user && user->socket->nonblocking)
    modes |= HURD_O_NONBLOCK;
  if (user && user->socket->appends)
    modes |= HURD_O_APPEND;
  reply_int (call->reply, modes);
  return KERN_SUCCESS;
}

static kern_return_t
start_select (struct call *call, int types, uint64_t deadline_ms, bool may_wait)
{
  struct user *user = call_user (call);
  if (!request_end (&call->request))
    return MIG_BAD_ARGUMENTS;
  if (!user)
    {
      reply_int (call->reply, types & (HURD_SELECT_READ | HURD_SELECT_WRITE));
      return KERN_SUCCESS;
    }
  struct operation operation = call_operation (call, operation_select);
  operation.flags = types;
  operation.deadline_ms = deadline_ms;
  kern_return_t code = operation_start (&operation, call->reply, may_wait);
  if (code != HURD_EWOULDBLOCK)
    return code;
  reply_int (call->reply, 0);
  return KERN_SUCCESS;
}

static kern_return_t
call_select (struct call *call)
{
  int types = request_int (&call->request);
  return start_select (call, types, 0, true);
}

/* Waits until a time of the real-time clock.  */
static kern_return_t
call_select_timeout (struct call *call)
{
  uint64_t until[2];
  request_two_u64 (&call->request, until);
  int types = request_int (&call->request);
  struct timespec now;
  clock_gettime (CLOCK_REALTIME, &now);
  /* The caller may send any number, so 64 bits are not enough.  */
  __int128 left_ns
      = ((__int128)(int64_t)until[0] - now.tv_sec) * 1000000000 + (int64_t)until[1] - now.tv_nsec;
  if (left_ns <= 0)
    return start_select (call, types, 0, false);
  __int128 left_ms = left_ns / 1000000 + 1;
  uint64_t wait_ms = left_ms < select_wait_ms_max ? (uint64_t)left_ms : select_wait_ms_max;
  return start_select (call, types, port_milliseconds () + wait_ms, true);
}

static kern_return_t
call_stat (struct call *call)
{
  struct hurd_stat status = {
    .st_fstype = HURD_FSTYPE_SOCKET,
    .st_nlink = 1,
    .st_blksize = message_stub_bytes_max,
    .st_ino = call->object->port,
    .st_mode = (call->object->kind == object_root ? S_IFCHR | HURD_S_IROOT : S_IFSOCK) | 0666,
  };
  reply_u64_array (call->reply, &status, 22);
  return KERN_SUCCESS;
}

/* Makes another port to the same socket.  Each port allows the same, whatever the caller's
   identity.  */
static kern_return_t
call_duplicate (struct call *call)
{
  struct user *user = call_user (call);
  if (!user || user->socket->users >= socket_users_max)
    {
      reply_port (call->reply, call->object->port, MACH_MSG_TYPE_MAKE_SEND);
      return KERN_SUCCESS;
    }
  kern_return_t error = user_create (user->socket, &call->new_user);
  if (!error)
    reply_port (call->reply, call->new_user->object.port, MACH_MSG_TYPE_MAKE_SEND);
  return error;
}

static kern_return_t
call_server_version (struct call *call)
{
  reply_string (call->reply, "inet");
  reply_int (call->reply, 1);
  reply_int (call->reply, 0);
  reply_int (call->reply, 0);
  return KERN_SUCCESS;
}

static kern_return_t
call_reauthenticate (struct call *call)
{
  return call_never_answered (call); /* a one-way call, and there is no auth server */
}

call_function *
io_call (mach_msg_id_t id)
{
  static call_function *const calls[io_call_count] = {
    [io_write_id] = call_write,
    [io_read_id] = call_read,
    [io_seek_id] = call_seek,
    [io_readable_id] = call_readable,
    [io_set_all_openmodes_id] = call_set_all_openmodes,
    [io_get_openmodes_id] = call_get_openmodes,
    [io_set_some_openmodes_id] = call_set_some_openmodes,
    [io_clear_some_openmodes_id] = call_clear_some_openmodes,
    [io_select_id] = call_select,
    [io_stat_id] = call_stat,
    [io_reauthenticate_id] = call_reauthenticate,
    [io_restrict_auth_id] = call_duplicate,
    [io_duplicate_id] = call_duplicate,
    [io_server_version_id] = call_server_version,
    [io_select_timeout_id] = call_select_timeout,
  };
  unsigned index = (unsigned)(id - io_call_base);
  return index < io_call_count ? calls[index] : NULL;
}
