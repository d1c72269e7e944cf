/* SPDX-License-Identifier: GPL-2.0-or-later */
/* eventfd and timerfd: counters of the local socket server (node/pflocal/counter.h).  */
#define _GNU_SOURCE
#include "files.h"
#include "prototypes.h"
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <time.h>
#include <hurd/io.h>
#include <hurd/socket.h>

/* The flags for CLOEXEC and NONBLOCK are those of sockets.  */
enum { COMMON_FLAGS = SOCK_CLOEXEC | SOCK_NONBLOCK };

/* Unlike a write, this is not put off for a signal.  */
static long
add_to_counter (int fd, uint64_t number)
{
  struct open_port *counter = fd_get (fd);
  vm_size_t written;
  int error;

  if (!counter)
    return -EBADF;
  error = PERSISTENT (io_write (counter->port, (char *)&number, sizeof number, -1, &written));
  open_port_put (counter);
  return posix_error (error);
}

long
sys_eventfd2 (unsigned number, int flags)
{
  long fd, error;

  if (flags & ~(EFD_SEMAPHORE | COMMON_FLAGS))
    return -EINVAL;
  fd = sys_socket (AF_UNIX, HURD_SOCK_COUNTER | (flags & COMMON_FLAGS),
                   flags & EFD_SEMAPHORE ? HURD_COUNTER_SEMAPHORE : HURD_COUNTER_PLAIN);
  error = fd >= 0 && number > 0 ? add_to_counter (fd, number) : 0;
  if (error)
    sys_close (fd);
  return error ? error : fd;
}

long
sys_eventfd (unsigned number)
{
  return sys_eventfd2 (number, 0);
}

long
sys_timerfd_create (int clock, int flags)
{
  bool monotonic
      = clock == CLOCK_MONOTONIC || clock == CLOCK_BOOTTIME || clock == CLOCK_BOOTTIME_ALARM;

  if ((!monotonic && clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_ALARM)
      || flags & ~COMMON_FLAGS)
    return -EINVAL;
  return sys_socket (AF_UNIX, HURD_SOCK_COUNTER | flags,
                     monotonic ? HURD_COUNTER_MONOTONIC : HURD_COUNTER_REALTIME);
}

/* A descriptor of another kind does not know the request.  */
static long
timer_error (int error)
{
  return error == MIG_BAD_ID || error == HURD_ENOPROTOOPT || error == HURD_EOPNOTSUPP
                 || error == HURD_ENOTSOCK
             ? -EINVAL
             : posix_error (error);
}

static long
get_timer (mach_port_t port, struct itimerspec *to)
{
  struct hurd_timer timer;
  data_t data = (data_t)&timer;
  mach_msg_type_number_t size = sizeof timer;
  int error = socket_getopt (port, HURD_SOL_SOCKET, HURD_SO_TIMER, &data, &size);

  if (error == 0 && data != (data_t)&timer)
    {
      vm_deallocate (mach_task_self (), (vm_address_t)data, size);
      error = HURD_EINVAL;
    }
  if (error || size != sizeof timer)
    return error ? timer_error (error) : -EINVAL;
  *to = (struct itimerspec){
    .it_value = { timer.first_ns / NS_PER_SECOND, timer.first_ns % NS_PER_SECOND },
    .it_interval = { timer.interval_ns / NS_PER_SECOND, timer.interval_ns % NS_PER_SECOND },
  };
  return 0;
}

/* Notes in TIMER how this process's clocks differ from those of a server that IS_NEAR or not.  */
static void
describe_clocks (struct hurd_timer *timer, bool is_near)
{
  struct clock_lead lead = posix_clock_lead ();

  if (!is_near || lead.monotonic_ns)
    timer->uptime_ns = posix_monotonic_ns ();
  if (is_near)
    timer->lead = (struct hurd_date_lead){ lead.date_ns, lead.boot_date_ns };
  else
    timer->date_ns = posix_realtime_ns ();
}

long
sys_timerfd_settime (int fd, int flags, const struct itimerspec *new, struct itimerspec *old)
{
  struct open_port *open_port;
  struct hurd_timer timer;
  long result;

  if (!posix_is_time (&new->it_value) || !posix_is_time (&new->it_interval)
      || flags & ~(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET))
    return -EINVAL;
  open_port = fd_get (fd);
  if (!open_port)
    return -EBADF;
  timer = (struct hurd_timer){ .first_ns = posix_timespec_ns (&new->it_value),
                               .interval_ns = posix_timespec_ns (&new->it_interval),
                               .is_absolute = flags & TFD_TIMER_ABSTIME };
  result = old ? get_timer (open_port->port, old) : 0;
  describe_clocks (&timer, open_port->server.distance == SERVER_NEAR);
  if (result == 0)
    result = timer_error (socket_setopt (open_port->port, HURD_SOL_SOCKET, HURD_SO_TIMER,
                                         (data_t)&timer, sizeof timer));
  open_port_put (open_port);
  return result;
}

long
sys_timerfd_gettime (int fd, struct itimerspec *now)
{
  struct open_port *open_port = fd_get (fd);
  long result;

  if (!open_port)
    return -EBADF;
  result = get_timer (open_port->port, now);
  open_port_put (open_port);
  return result;
}
