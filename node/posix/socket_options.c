/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "guard.h"
#include "socket_rights.h"
#include "sockets.h"
#include "prototypes.h"
#include <string.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <sys/time.h>
#include <hurd/socket.h>

#define OPTION_MAX_BYTES 256

static const struct
{
  int musl, hurd;
} option_pairs[] = {
  { SO_DEBUG, HURD_SO_DEBUG },         { SO_ACCEPTCONN, HURD_SO_ACCEPTCONN },
  { SO_REUSEADDR, HURD_SO_REUSEADDR }, { SO_KEEPALIVE, HURD_SO_KEEPALIVE },
  { SO_DONTROUTE, HURD_SO_DONTROUTE }, { SO_BROADCAST, HURD_SO_BROADCAST },
  { SO_LINGER, HURD_SO_LINGER },       { SO_OOBINLINE, HURD_SO_OOBINLINE },
  { SO_REUSEPORT, HURD_SO_REUSEPORT }, { SO_SNDBUF, HURD_SO_SNDBUF },
  { SO_RCVBUF, HURD_SO_RCVBUF },       { SO_SNDLOWAT, HURD_SO_SNDLOWAT },
  { SO_RCVLOWAT, HURD_SO_RCVLOWAT },   { SO_SNDTIMEO, HURD_SO_SNDTIMEO },
  { SO_RCVTIMEO, HURD_SO_RCVTIMEO },   { SO_ERROR, HURD_SO_ERROR },
  { SO_TYPE, HURD_SO_TYPE },           { SO_PEERCRED, HURD_SO_PEERCRED },
};
enum { OPTION_PAIRS = sizeof option_pairs / sizeof *option_pairs };

enum { HURD_IP_TOS = 3, HURD_IP_TTL = 4 };

enum { EARLY_PART = 16 }; /* a server's clock can end a wait so much before ours */

/* This process has met SO_SNDTIMEO.  Until then, its writes do not read the clock.  */
static bool knows_send_limit;

/* The Hurd has BSD's numbers for the first options of IPPROTO_IP.  Later ones keep Linux's.  */
static bool
convert_ip (int *option)
{
  if (*option == HURD_IP_TOS || *option == HURD_IP_TTL)
    return false; /* IP_HDRINCL and IP_OPTIONS */
  if (*option == IP_TOS)
    *option = HURD_IP_TOS;
  else if (*option == IP_TTL)
    *option = HURD_IP_TTL;
  return true;
}

/* Converts the level and option of musl's to the Hurd's.  */
static bool
convert (int *level, int *option)
{
  if (*level == IPPROTO_IP)
    return convert_ip (option);
  if (*level != SOL_SOCKET)
    return true;
  *level = HURD_SOL_SOCKET;
  for (int i = 0; i < OPTION_PAIRS; i++)
    if (option_pairs[i].musl == *option)
      {
        *option = option_pairs[i].hurd;
        return true;
      }
  return false;
}

long
sys_setsockopt (int fd, int level, int option, const void *given, socklen_t size)
{
  struct open_port *socket = fd_get (fd);
  int value[OPTION_MAX_BYTES / sizeof (int)], error;

  if (!socket)
    return -EBADF;
  size = size < sizeof value ? size : sizeof value;
  if (posix_guarded_copy (value, given, size))
    error = HURD_EFAULT;
  else if (level == SOL_SOCKET && option == SO_PASSCRED && size >= sizeof (int))
    {
      socket->passes_credentials = value[0];
      error = 0;
    }
  else if (!convert (&level, &option))
    error = HURD_ENOPROTOOPT;
  else
    error = socket_setopt (socket->port, level, option, (char *)value, size);
  if (error == 0 && level == IPPROTO_UDP && (option == UDP_SEGMENT || option == UDP_GRO))
    socket_batch_enable (socket);
  if (error == 0 && level == HURD_SOL_SOCKET && option == HURD_SO_SNDTIMEO)
    knows_send_limit = true;
  open_port_put (socket);
  return error == MIG_BAD_ID ? -ENOTSOCK : posix_error (error);
}

/* Converts the value of SO_ERROR, which travels as the Hurd's error code, and of SO_PEERCRED.
   VALUE has room for OPTION_MAX_BYTES.  Returns its size.  */
static socklen_t
fix_value (int level, int option, void *value, socklen_t size)
{
  int number;

  if (level != HURD_SOL_SOCKET || size < sizeof number)
    return size;
  memcpy (&number, value, sizeof number);
  if (option == HURD_SO_PEERCRED)
    {
      socket_credentials_convert (value, value, size);
      return sizeof (struct ucred);
    }
  if (option != HURD_SO_ERROR)
    return size;
  if (number > 0 && number < 0x4000)
    number = HURD_ERRNO (number);
  number = hurd_to_errno (number);
  memcpy (value, &number, sizeof number);
  return size;
}

/* Finds out SO_DOMAIN and SO_PROTOCOL, which the Hurd does not know.  */
static long
kind_of_socket (int fd, int option, int *number)
{
  struct sockaddr_storage name;
  socklen_t size = sizeof name, type_size = sizeof (int);
  int type = 0;
  long error = sys_getsockname (fd, (struct sockaddr *)&name, &size);

  if (error == 0 && option == SO_PROTOCOL)
    error = sys_getsockopt (fd, SOL_SOCKET, SO_TYPE, &type, &type_size);
  *number = option == SO_DOMAIN         ? name.ss_family
            : name.ss_family == AF_UNIX ? 0
            : type == SOCK_STREAM       ? IPPROTO_TCP
            : type == SOCK_DGRAM        ? IPPROTO_UDP
                                        : IPPROTO_ICMP;
  return error;
}

long
sys_getsockopt (int fd, int level, int option, void *value, socklen_t *size)
{
  if (level == SOL_SOCKET && (option == SO_DOMAIN || option == SO_PROTOCOL))
    {
      int number;
      long result = kind_of_socket (fd, option, &number);

      if (*size > sizeof number)
        *size = sizeof number;
      return result == 0 && posix_guarded_copy (value, &number, *size) != 0 ? -EFAULT : result;
    }
  struct open_port *socket = fd_get (fd);
  char own[OPTION_MAX_BYTES], *data = own;
  mach_msg_type_number_t got = sizeof own;
  int error = HURD_ENOPROTOOPT;

  if (!socket)
    return -EBADF;
  if (convert (&level, &option))
    error = socket_getopt (socket->port, level, option, &data, &got);
  open_port_put (socket);
  if (error)
    return error == MIG_BAD_ID ? -ENOTSOCK : posix_error (error);
  if (!posix_take_answer (own, sizeof own, data, &got))
    return -EIO;
  got = fix_value (level, option, own, got);
  if (got < *size)
    *size = got;
  return posix_guarded_copy (value, own, *size) == 0 ? 0 : -EFAULT;
}

/* Like socket_get_option, for the Hurd's LEVEL.  */
static int
get_option (mach_port_t socket, int level, int option, void *value, size_t *size)
{
  data_t data = value;
  mach_msg_type_number_t got = *size;
  int error = socket_getopt (socket, level, option, &data, &got);

  if (error)
    return error;
  if (!posix_take_answer (value, *size, data, &got))
    return HURD_EIO;
  *size = got;
  return 0;
}

int
socket_get_option (mach_port_t socket, int option, void *value, size_t *size)
{
  return get_option (socket, HURD_SOL_SOCKET, option, value, size);
}

/* Like get_option, but fails if the answer is late, because handlers wait meanwhile.  */
static int
get_soon (mach_port_t port, int level, int option, void *value, size_t size)
{
  struct posix_thread *self = posix_self ();
  const unsigned before_ms = self->request_limit_ms;

  self->request_limit_ms = posix_grace_ms (self);
  int error = get_option (port, level, option, value, &size);
  self->request_limit_ms = before_ms;
  return error;
}

/* Returns the limit OPTION of PORT: HURD_SO_RCVTIMEO or HURD_SO_SNDTIMEO.  0: there is none, or the
   answer is late.  */
static long
limit_ns (mach_port_t port, int option)
{
  struct timeval limit = {};

  get_soon (port, HURD_SOL_SOCKET, option, &limit, sizeof limit);
  return posix_timespec_ns (&(struct timespec){ limit.tv_sec, limit.tv_usec * 1000 });
}

bool
socket_has_time_limit (int fd, int option)
{
  struct open_port *socket = fd_get (fd);

  if (!socket)
    return false;
  long ns = limit_ns (socket->port, option == SO_RCVTIMEO ? HURD_SO_RCVTIMEO : HURD_SO_SNDTIMEO);
  open_port_put (socket);
  return ns > 0;
}

struct send_time
socket_send_begins (void)
{
  return (struct send_time){ .begun_ns = knows_send_limit ? posix_monotonic_ns () : 0,
                             .limit_ns = -1 };
}

bool
socket_send_is_late (mach_port_t port, struct send_time *time)
{
  if (time->limit_ns < 0)
    {
      time->limit_ns = limit_ns (port, HURD_SO_SNDTIMEO);
      time->is_tcp = time->limit_ns > 0
                     && get_soon (port, IPPROTO_TCP, TCP_NODELAY, &(int){}, sizeof (int)) == 0;
    }
  if (time->limit_ns <= 0)
    return false;
  knows_send_limit = true;
  const long begun_ns = time->begun_ns, now_ns = posix_monotonic_ns ();
  if (!time->is_tcp || begun_ns == 0)
    time->begun_ns = now_ns;
  return begun_ns != 0 && now_ns - begun_ns >= time->limit_ns - time->limit_ns / EARLY_PART;
}
