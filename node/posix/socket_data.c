/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends to and receives from sockets.  */
#define _GNU_SOURCE
#include "sockets.h"
#include "guard.h"
#include "prototypes.h"
#include "signals.h"
#include "socket_rights.h"
#include <limits.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <string.h>
#include <sys/param.h>
#include <hurd/io.h>
#include <hurd/socket.h>

enum { SHORT_ANSWER_BYTES = 2048 }; /* MIG's stubs receive longer data out of line */
enum { MSG_REST = 1 << 24 };        /* stands for HURD_MSG_REST; musl has no flag there */

static const struct
{
  int musl, hurd;
} flag_pairs[] = {
  { MSG_OOB, HURD_MSG_OOB },
  { MSG_PEEK, HURD_MSG_PEEK },
  { MSG_DONTROUTE, HURD_MSG_DONTROUTE },
  { MSG_EOR, HURD_MSG_EOR },
  { MSG_TRUNC, HURD_MSG_TRUNC },
  { MSG_CTRUNC, HURD_MSG_CTRUNC },
  { MSG_WAITALL, HURD_MSG_WAITALL },
  { MSG_DONTWAIT, HURD_MSG_DONTWAIT },
  { MSG_NOSIGNAL, HURD_MSG_NOSIGNAL },
  { MSG_REST, HURD_MSG_REST },
};
enum { FLAG_PAIRS = sizeof flag_pairs / sizeof *flag_pairs };

static int
flags_to_hurd (int flags)
{
  int result = 0;

  for (int i = 0; i < FLAG_PAIRS; i++)
    if (flags & flag_pairs[i].musl)
      result |= flag_pairs[i].hurd;
  return result;
}

static int
flags_to_musl (int flags)
{
  int result = 0;

  for (int i = 0; i < FLAG_PAIRS; i++)
    if (flags & flag_pairs[i].hurd)
      result |= flag_pairs[i].musl;
  return result;
}

static int
result_error (int error)
{
  return error == MIG_BAD_ID ? HURD_ENOTSOCK : error;
}

/* Sends a datagram to ADDRESS, which belongs to another node's server.  */
static int
send_elsewhere (mach_port_t socket, mach_port_t address, int flags, const void *data, size_t size,
                struct socket_rights *rights, vm_size_t *amount)
{
  struct stand_in there;
  int error = socket_make_stand_in (socket, address, &there);

  if (error)
    return error;
  error = INTERRUPTIBLE (socket_send (there.port, address, flags_to_hurd (flags), (char *)data,
                                      size, rights->ports, MACH_MSG_TYPE_COPY_SEND, rights->count,
                                      NULL, 0, amount));
  drop_port (there.port);
  return error;
}

/* Like send_elsewhere, to the address that SOCKET is connected to.  */
static int
send_to_far_peer (mach_port_t socket, int flags, const void *data, size_t size,
                  struct socket_rights *rights, vm_size_t *amount)
{
  mach_port_t peer;
  int error;

  if (socket_peername (socket, &peer) != 0)
    return HURD_EADDRNOTAVAIL;
  error = send_elsewhere (socket, peer, flags, data, size, rights, amount);
  drop_port (peer);
  return error;
}

int
socket_write_elsewhere (mach_port_t socket, const void *data, size_t size, vm_size_t *amount)
{
  return send_to_far_peer (socket, 0, data, size, &(struct socket_rights){}, amount);
}

/* Returns the SOCK_* of PORT, or 0 if PORT is no socket.  */
static int
type_of (mach_port_t port)
{
  int type = 0;

  return socket_get_option (port, HURD_SO_TYPE, &type, &(size_t){ sizeof type }) == 0 ? type : 0;
}

bool
socket_keeps_messages (mach_port_t port)
{
  int type = type_of (port);

  return type != 0 && type != SOCK_STREAM;
}

void
socket_raise_broken_pipe (mach_port_t port)
{
  if (type_of (port) != SOCK_DGRAM)
    signal_raise_self (SIGPIPE);
}

static long
send_part (struct open_port *socket, const void *data, size_t size, int flags,
           const struct sockaddr *name, socklen_t name_size, struct socket_rights *rights)
{
  mach_port_t address = MACH_PORT_NULL;
  vm_size_t amount = 0;
  int error = name ? address_port (socket, name, name_size, &address) : 0;

  if (error)
    return posix_error (result_error (error));
  if (size > TRANSFER_MAX_BYTES)
    size = TRANSFER_MAX_BYTES;
  if (rights->count > 0
      || !socket_batch_send (socket, address, flags_to_hurd (flags), data, size, &amount, &error))
    error = INTERRUPTIBLE (socket_send (socket->port, address, flags_to_hurd (flags), (char *)data,
                                        size, rights->ports, MACH_MSG_TYPE_COPY_SEND, rights->count,
                                        NULL, 0, &amount));
  if (error == HURD_EADDRNOTAVAIL && !name)
    error = send_to_far_peer (socket->port, flags, data, size, rights, &amount);
  else if (error == HURD_EADDRNOTAVAIL && name->sa_family == AF_UNIX)
    error = send_elsewhere (socket->port, address, flags, data, size, rights, &amount);
  drop_port (address);
  if (!error && amount > size)
    error = HURD_EIO; /* the caller would go on behind its buffer */
  if (error == HURD_EPIPE && !(flags & MSG_NOSIGNAL))
    socket_raise_broken_pipe (socket->port);
  return error ? posix_error (result_error (error)) : (long)amount;
}

/* Sends DATA, with RIGHTS at its first byte.  A server takes a long write to a stream in parts.  */
static long
send_data (struct open_port *socket, const char *data, size_t size, int flags,
           const struct sockaddr *name, socklen_t name_size, struct socket_rights *rights)
{
  struct send_time time = socket_send_begins ();
  struct socket_rights none = {};
  long sent, more;

  if (name_size == 0)
    name = NULL;
  sent = more = send_part (socket, data, size, flags, name, name_size, rights);
  while (more > 0 && (size_t)sent < size && !socket_send_is_late (socket->port, &time))
    {
      posix_self ()->stage = CALL_PARTLY_DONE;
      more = send_part (socket, data + sent, size - sent, flags | MSG_NOSIGNAL, name, name_size,
                        &none);
      if (more > 0)
        sent += more;
    }
  return sent;
}

/* Moves the received PORTS to RIGHTS, and drops those that have no room there.  OWN is the caller's
   array, in which they may be.  */
static void
keep_ports (mach_port_t *ports, unsigned count, const mach_port_t *own,
            struct socket_rights *rights)
{
  rights->count = 0;
  for (unsigned i = 0; i < count; i++)
    if (rights->count < RIGHTS_MAX)
      rights->ports[rights->count++] = ports[i];
    else
      drop_port (ports[i]);
  if (count && ports != own)
    vm_deallocate (mach_task_self (), (vm_address_t)ports, count * sizeof *ports);
}

/* Returns the size of the datagrams that the server put together (UDP_GRO), or 0.  CONTROL is the
   control message, in the Hurd's layout.  */
static int
segment_size (const char *control, size_t size)
{
  struct hurd_control_number item;

  if (size < sizeof item)
    return 0;
  memcpy (&item, control, sizeof item);
  return item.level == IPPROTO_UDP && item.type == UDP_GRO ? item.value : 0;
}

/* Receives into BUFFER.  NAME may be null.  *FLAGS has musl's numbers, before and after.  The
   caller owns the received RIGHTS.  */
static long
receive_data (struct open_port *socket, void *buffer, size_t size, int *flags,
              struct sockaddr *name, socklen_t *name_size, int *segment,
              struct socket_rights *rights)
{
  mach_port_t address = MACH_PORT_NULL, own_ports[4], *ports = own_ports;
  char own_control[256], own_data[SHORT_ANSWER_BYTES], *control = own_control, *data = own_data;
  mach_msg_type_number_t got, port_count = 4, control_size = sizeof own_control;
  struct batch_result batch;
  size_t missing = 0;
  int out_flags = 0, error;

  if (socket_batch_receive (socket, &batch, flags_to_hurd (*flags), buffer, size, &error))
    {
      if (error)
        return posix_error (result_error (error));
      *segment = segment_size (batch.control, batch.control_size);
      *flags = flags_to_musl (batch.flags);
      return address_tell (socket, batch.address, name, name_size) ? (long)batch.size : -EFAULT;
    }
  if (size > TRANSFER_MAX_BYTES)
    size = TRANSFER_MAX_BYTES;
  got = sizeof own_data;
  error = INTERRUPTIBLE (TAKING (
      socket->port, socket_recv (socket->port, &address, flags_to_hurd (*flags), &data, &got,
                                 &ports, &port_count, &control, &control_size, &out_flags, size)));
  if (error)
    return posix_error (result_error (error));
  keep_ports (ports, port_count, own_ports, rights);
  *segment = posix_take_answer (own_control, sizeof own_control, control, &control_size)
                 ? segment_size (own_control, control_size)
                 : 0;
  size_t given = got;
  if (got > size)
    got = size;
  missing = (data != own_data && posix_has_hole (buffer, got, data, given))
            || posix_guarded_copy (buffer, data, got);
  if (given && data != own_data)
    vm_deallocate (mach_task_self (), (vm_address_t)data, given);
  if (!address_tell (socket, address, name, name_size) || missing)
    return -EFAULT;
  if (*flags & MSG_TRUNC && out_flags & HURD_MSG_TRUNC && HURD_MSG_WHOLE_BYTES (out_flags) > got)
    got = HURD_MSG_WHOLE_BYTES (out_flags);
  *flags = flags_to_musl (out_flags);
  return got;
}

/* Like receive_data.  With MSG_WAITALL a server may answer with a part; the rest is
   received here.  */
static long
receive_all (struct open_port *socket, void *buffer, size_t size, int *flags, struct sockaddr *name,
             socklen_t *name_size, int *segment, struct socket_rights *rights)
{
  const int asked = *flags;
  long done = receive_data (socket, buffer, size, flags, name, name_size, segment, rights);

  if (!(asked & MSG_WAITALL) || asked & (MSG_PEEK | MSG_DONTWAIT) || done <= 0
      || (size_t)done >= size || rights->count > 0 || type_of (socket->port) != SOCK_STREAM)
    return done;
  posix_self ()->stage = CALL_PARTLY_DONE;
  while ((size_t)done < size)
    {
      int again = asked | MSG_REST, none;
      long got = receive_data (socket, (char *)buffer + done, size - done, &again, NULL, NULL,
                               &none, rights);

      if (got <= 0)
        break;
      done += got;
      if (rights->count > 0)
        break;
    }
  return done;
}

long
sys_sendto (int fd, const void *data, size_t size, int flags, const struct sockaddr *name,
            socklen_t name_size)
{
  struct open_port *socket = fd_get (fd);
  struct socket_rights none = {};
  long result;

  if (!socket)
    return -EBADF;
  result = send_data (socket, data, size, flags, name, name_size, &none);
  open_port_put (socket);
  return result;
}

long
sys_recvfrom (int fd, void *buffer, size_t size, int flags, struct sockaddr *name,
              socklen_t *name_size)
{
  struct open_port *socket = fd_get (fd);
  struct socket_rights rights = {};
  long result;
  int segment;

  if (!socket)
    return -EBADF;
  result = receive_all (socket, buffer, size, &flags, name, name_size, &segment, &rights);
  socket_rights_drop (&rights);
  open_port_put (socket);
  return result;
}

/* Returns the length of all parts together.  -EFAULT if the first byte of a part cannot be read, or
   written if WRITTEN.  */
static long
total_size (const struct msghdr *message, bool written)
{
  const struct iovec *parts = message->msg_iov;
  size_t total = 0;

  if (message->msg_iovlen < 0 || message->msg_iovlen > IOV_MAX)
    return -EMSGSIZE;
  if (message->msg_iovlen > 0
      && (!posix_guarded_read_all (parts, message->msg_iovlen * sizeof *parts)
          || !posix_parts_are_there (parts, message->msg_iovlen, written)))
    return -EFAULT;
  for (int i = 0; i < message->msg_iovlen; i++)
    {
      if (message->msg_iov[i].iov_len > INT_MAX - total)
        return -EMSGSIZE;
      total += message->msg_iov[i].iov_len;
    }
  return (long)total;
}

/* Returns a buffer of SIZE bytes for all parts, or NULL if there is no memory.  A single part is
   its own buffer, unless it is empty: then its address may be NULL.  */
static void *
gather_buffer (const struct msghdr *message, size_t size)
{
  vm_address_t memory = 0;

  if (size == 0)
    return (void *)message;
  if (message->msg_iovlen == 1)
    return message->msg_iov[0].iov_base;
  return vm_allocate (mach_task_self (), &memory, size, TRUE) == KERN_SUCCESS ? (void *)memory
                                                                              : NULL;
}

static void
release_buffer (const struct msghdr *message, void *buffer, size_t size)
{
  if (message->msg_iovlen != 1 && size > 0)
    vm_deallocate (mach_task_self (), (vm_address_t)buffer, size);
}

/* Copies SIZE bytes between the parts and BUFFER, which has ROOM bytes.  False if some of the
   program's memory is missing.  */
static bool
copy_parts (const struct msghdr *message, char *buffer, size_t room, size_t size, bool out)
{
  size_t at = 0, missing = 0;

  if (message->msg_iovlen != 1
      && posix_parts_have_hole (message->msg_iov, MIN (size, room), buffer, room))
    return false;
  for (int i = 0; message->msg_iovlen != 1 && i < message->msg_iovlen && at < size; i++)
    {
      size_t part
          = message->msg_iov[i].iov_len < size - at ? message->msg_iov[i].iov_len : size - at;

      if (out)
        missing += posix_guarded_copy (buffer + at, message->msg_iov[i].iov_base, part);
      else
        missing += posix_guarded_copy (message->msg_iov[i].iov_base, buffer + at, part);
      at += part;
    }
  return missing == 0;
}

long
sys_sendmsg (int fd, const struct msghdr *message, int flags)
{
  struct open_port *socket;
  long size = total_size (message, false), result;
  struct socket_rights rights;
  void *buffer;

  if (size < 0)
    return size;
  if (message->msg_name && message->msg_namelen <= SOCKET_ADDRESS_MAX_BYTES
      && !posix_guarded_read_all (message->msg_name, message->msg_namelen))
    return -EFAULT;
  result = socket_rights_take (message, &rights);
  if (result)
    return result;
  socket = fd_get (fd);
  if (!socket)
    {
      socket_rights_drop (&rights);
      return -EBADF;
    }
  buffer = gather_buffer (message, size);
  result = -ENOMEM;
  if (buffer)
    {
      result = copy_parts (message, buffer, size, size, true)
                   ? send_data (socket, buffer, size, flags, message->msg_name,
                                message->msg_namelen, &rights)
                   : -EFAULT;
      release_buffer (message, buffer, size);
    }
  socket_rights_drop (&rights);
  open_port_put (socket);
  return result;
}

static void
put_segment_size (struct msghdr *message, int segment)
{
  struct cmsghdr *item = CMSG_FIRSTHDR (message);

  if (segment == 0 || !item || message->msg_controllen < CMSG_SPACE (sizeof segment))
    {
      message->msg_controllen = 0;
      return;
    }
  *item = (struct cmsghdr){ .cmsg_len = CMSG_LEN (sizeof segment),
                            .cmsg_level = IPPROTO_UDP,
                            .cmsg_type = UDP_GRO };
  memcpy (CMSG_DATA (item), &segment, sizeof segment);
  message->msg_controllen = CMSG_SPACE (sizeof segment);
}

long
sys_recvmsg (int fd, struct msghdr *message, int flags)
{
  struct open_port *socket;
  long size = total_size (message, true), result;
  struct socket_rights rights = {};
  void *buffer;
  int segment = 0, asked = flags;
  size_t room = message->msg_control ? message->msg_controllen : 0;

  if (size < 0)
    return size;
  if ((message->msg_name && message->msg_namelen && !posix_guarded_write (message->msg_name))
      || (message->msg_control && message->msg_controllen
          && !posix_guarded_write_all (message->msg_control, message->msg_controllen)))
    return -EFAULT;
  socket = fd_get (fd);
  if (!socket)
    return -EBADF;
  buffer = gather_buffer (message, size);
  result = -ENOMEM;
  if (buffer)
    {
      result = receive_all (socket, buffer, size, &flags, message->msg_name, &message->msg_namelen,
                            &segment, &rights);
      if (result > 0 && !copy_parts (message, buffer, size, result < size ? result : size, false))
        result = -EFAULT;
      release_buffer (message, buffer, size);
    }
  if (result >= 0)
    {
      message->msg_flags = flags;
      if (rights.count > 0)
        message->msg_flags |= socket_rights_install (message, &rights, asked & MSG_CMSG_CLOEXEC);
      else
        put_segment_size (message, segment);
      if (socket->passes_credentials)
        message->msg_flags |= socket_credentials_add (socket, message, room);
    }
  else
    {
      socket_rights_drop (&rights);
    }
  open_port_put (socket);
  return result;
}

/* As on Linux, TIMEOUT does not end a wait: it is checked after each message.  */
long
sys_recvmmsg (int fd, struct mmsghdr *messages, unsigned count, int flags, struct timespec *timeout)
{
  const bool waits_once = flags & MSG_WAITFORONE;
  unsigned done = 0;

  if (timeout && !posix_is_time (timeout))
    return -EINVAL;
  const long begin_ns = posix_monotonic_ns (), limit_ns = timeout ? posix_timespec_ns (timeout) : 0;
  for (flags &= ~MSG_WAITFORONE; done < count && done < IOV_MAX;)
    {
      long size = posix_guarded_write_all (&messages[done], sizeof *messages)
                      ? sys_recvmsg (fd, &messages[done].msg_hdr, flags)
                      : -EFAULT;

      if (size < 0)
        return done > 0 ? done : size;
      messages[done++].msg_len = size;
      posix_self ()->stage = CALL_PARTLY_DONE;
      if (waits_once)
        flags |= MSG_DONTWAIT;
      if (!timeout)
        continue;
      long left_ns = MAX (limit_ns - (posix_monotonic_ns () - begin_ns), 0);
      *timeout = (struct timespec){ left_ns / NS_PER_SECOND, left_ns % NS_PER_SECOND };
      if (left_ns == 0)
        break;
    }
  return done;
}
