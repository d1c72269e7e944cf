/* SPDX-License-Identifier: GPL-2.0-or-later */
/* poll and ppoll: finds the ports of the descriptors, and sets the signal mask.  */
#define _GNU_SOURCE
#include "epoll.h"
#include "poll_wait.h"
#include "prototypes.h"
#include "resources.h"
#include "signals.h"
#include <time.h>

/* poll reports these even if the program does not ask for them.  select does not.  */
#define SELECT_UNASKED HURD_SELECT_ENDS

/* Longer waits have no limit.  */
#define FOREVER_SECONDS (3600l * 24 * 365)

/* UNASKED: SELECT_* to ask for besides the wanted ones.  FIRST and EDGES: null, or as in
   poll_with_port.  */
static int
do_poll (struct open_port *first, struct pollfd *fds, int *edges, unsigned long count,
         long timeout_ns, int unasked)
{
  vm_address_t memory = 0;
  struct waited few[16] = {}, *waited = few;
  bool has_epoll = false;

  if (count > FD_MAX)
    return -EINVAL;
  if (count > sizeof few / sizeof *few)
    {
      if (vm_allocate (mach_task_self (), &memory, count * sizeof *waited, TRUE) != KERN_SUCCESS)
        return -ENOMEM;
      waited = (struct waited *)memory;
    }
  for (unsigned i = 0; i < count; i++)
    {
      fds[i].revents = 0;
      if (fds[i].fd < 0)
        continue;
      waited[i].open_port = first && i == 0 ? first : fd_get_named (fds[i].fd);
      if (!waited[i].open_port)
        fds[i].revents = POLLNVAL;
      else if (waited[i].open_port->epoll && !(first && i == 0))
        has_epoll = true;
      else
        waited[i].types = poll_types (fds[i].events) | unasked | (edges ? edges[i] : 0);
    }
  int result = (has_epoll ? epoll_nest_wait : poll_wait) (waited, fds, count, timeout_ns);
  for (unsigned i = 0; edges && i < count; i++)
    edges[i] = waited[i].stamp;
  for (unsigned i = first ? 1 : 0; i < count; i++)
    if (waited[i].open_port)
      open_port_put (waited[i].open_port);
  if (memory)
    vm_deallocate (mach_task_self (), memory, count * sizeof *waited);
  return result;
}

static long
timespec_ns (const struct timespec *t)
{
  if (!t)
    return FOREVER;
  return t->tv_sec >= FOREVER_SECONDS ? FOREVER : t->tv_sec * NS_PER_SECOND + t->tv_nsec;
}

/* Returns what is left of the running call's TIMEOUT_NS.  */
static long
left_ns (long timeout_ns)
{
  if (timeout_ns == 0 || timeout_ns == FOREVER)
    return timeout_ns;
  long now_ns = posix_monotonic_ns ();
  long end_ns = posix_call_end_ns (posix_self (), now_ns + timeout_ns);
  return end_ns > now_ns ? end_ns - now_ns : 0;
}

long
sys_poll (struct pollfd *fds, unsigned long count, int timeout_ms)
{
  if (count > (unsigned long)limits_descriptors ())
    return -EINVAL;
  return do_poll (NULL, fds, NULL, count,
                  timeout_ms < 0 ? FOREVER : left_ns (timeout_ms * NS_PER_MS), SELECT_UNASKED);
}

long
poll_with_port (struct open_port *first, struct pollfd *fds, int *edges, unsigned count,
                const struct timespec *timeout)
{
  return do_poll (first, fds, edges, count, timespec_ns (timeout), SELECT_UNASKED);
}

/* ---- ppoll: another signal mask during the wait */

unsigned long
poll_mask_begin (const unsigned long *mask)
{
  unsigned long before = posix_self ()->blocked_signals;

  if (mask)
    {
      signals_set_mask (*mask);
      signals_take_unhandled ();
    }
  return before;
}

long
poll_mask_end (const unsigned long *mask, unsigned long before, long result)
{
  if (!mask)
    return result;
  if (posix_signals_deliverable ())
    {
      signals_take_and_restore (before);
      if (result == 0)
        result = -EINTR;
    }
  signals_set_mask (before);
  return result;
}

long
poll_with_mask (struct pollfd *fds, unsigned long count, const struct timespec *timeout,
                const unsigned long *mask, int unasked)
{
  if (timeout && !posix_is_time (timeout))
    return -EINVAL;
  unsigned long before = poll_mask_begin (mask);

  return poll_mask_end (mask, before,
                        do_poll (NULL, fds, NULL, count, left_ns (timespec_ns (timeout)), unasked));
}

long
sys_ppoll (struct pollfd *fds, unsigned long count, const struct timespec *timeout,
           const unsigned long *mask, size_t size)
{
  if (count > (unsigned long)limits_descriptors ())
    return -EINVAL;
  return poll_with_mask (fds, count, timeout, mask, SELECT_UNASKED);
}
