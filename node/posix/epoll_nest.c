/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waits for an epoll descriptor, as poll does, or another epoll descriptor that watches it.

   No server knows an epoll's events.  So the wait also asks for all descriptors in its list, and in
   their lists.  An epoll descriptor is readable if one of these has an event.  That event is not
   taken: its stamp and EPOLLONESHOT stay as they are.  */
#define _GNU_SOURCE
#include "epoll.h"
#include "epoll_list.h"
#include "poll_wait.h"

enum {
  PLACES_MAX = 4 * FD_MAX, /* descriptors in one wait, with those in all lists */
  DEPTH_MAX = 4,           /* epoll descriptors below another one, as on Linux */
};

struct place
{
  struct place *outer; /* the epoll descriptor that watches this one, or null */
  bool is_entered;     /* an epoll descriptor whose wait has begun; its counter is asked */
  bool has_event;      /* of a descriptor in its list */
};

/* The caller's descriptors come first.  Each later one has a reference, and follows its outer.  */
struct nest
{
  unsigned count;
  struct place places[PLACES_MAX];
  struct waited waited[PLACES_MAX];
  struct pollfd fds[PLACES_MAX];
};

static bool
leads_to (struct epoll *from, const struct epoll *to, int depth)
{
  bool found = from == to || depth > DEPTH_MAX;

  for (int i = 0; !found && i < __atomic_load_n (&from->count, __ATOMIC_SEQ_CST); i++)
    {
      posix_lock (&from->lock);
      struct watched watched = from->watched[i];
      posix_unlock (&from->lock);
      struct open_port *inner = fd_get_named (watched.fd);
      if (!inner)
        continue;
      found = inner->epoll && inner->serial == watched.serial
              && leads_to (inner->epoll, to, depth + 1);
      open_port_put (inner);
    }
  return found;
}

bool
epoll_nest_is_too_deep (const struct epoll *outer, struct epoll *inner)
{
  return leads_to (inner, outer, 1);
}

static void
add (struct nest *nest, struct place *outer, const struct watched *watched)
{
  struct open_port *open_port = watched->events ? fd_get_named (watched->fd) : NULL;
  short events = watched->events & EVENT_BITS;

  if (!open_port)
    return;
  int types = poll_types (events) | HURD_SELECT_ENDS | watched_edge (watched);
  nest->places[nest->count] = (struct place){ .outer = outer };
  nest->waited[nest->count] = (struct waited){ open_port, open_port->epoll ? 0 : types };
  nest->fds[nest->count++] = (struct pollfd){ .events = events };
}

/* Adds the list of the epoll descriptor at place I.  False if there is no room.  */
static bool
enter (struct nest *nest, unsigned i)
{
  struct epoll *epoll = nest->waited[i].open_port->epoll;
  struct place *place = &nest->places[i];

  posix_lock (&epoll->lock);
  place->is_entered = true;
  nest->waited[i].types = SELECT_READ | epoll_wait_begin (epoll);
  bool fits = nest->count + epoll->count <= PLACES_MAX;
  for (int k = 0; fits && k < epoll->count; k++)
    add (nest, place, &epoll->watched[k]);
  posix_unlock (&epoll->lock);
  return fits;
}

/* Replaces the events of the counter at place I by those of its epoll descriptor.  */
static void
leave (struct nest *nest, unsigned i)
{
  struct open_port *open_port = nest->waited[i].open_port;
  struct pollfd *fd = &nest->fds[i];

  posix_lock (&open_port->epoll->lock);
  epoll_wait_end (open_port->epoll, nest->waited[i].stamp);
  posix_unlock (&open_port->epoll->lock);
  nest->waited[i].stamp = 0;
  fd->revents &= POLLERR; /* the counter's server has died */
  if (nest->places[i].has_event)
    fd->revents |= fd->events & (POLLIN | POLLRDNORM);
}

/* Waits once for the first COUNT places.  Returns the result of poll_wait, which also counts
   changed lists.  */
static int
wait_once (struct nest *nest, unsigned count, long timeout_ns)
{
  bool fits = true;

  nest->count = count;
  for (unsigned i = 0; fits && i < nest->count; i++)
    if (nest->waited[i].open_port && nest->waited[i].open_port->epoll && !nest->waited[i].types
        && poll_types (nest->fds[i].events) & SELECT_READ)
      fits = enter (nest, i);
  int result = fits ? poll_wait (nest->waited, nest->fds, nest->count, timeout_ns) : -ENOMEM;
  for (unsigned i = nest->count; i-- > 0;)
    {
      if (nest->places[i].is_entered)
        leave (nest, i);
      if (i < count)
        continue;
      nest->places[i].outer->has_event |= nest->fds[i].revents != 0;
      open_port_put (nest->waited[i].open_port);
    }
  return result;
}

int
epoll_nest_wait (struct waited *waited, struct pollfd *fds, unsigned count, long timeout_ns)
{
  const long end_ns = posix_monotonic_ns () + timeout_ns;
  vm_address_t memory = 0;
  int result, ready = 0;

  if (vm_allocate (mach_task_self (), &memory, sizeof (struct nest), TRUE) != KERN_SUCCESS)
    return -ENOMEM;
  struct nest *nest = (struct nest *)memory;
  for (;;)
    {
      for (unsigned i = 0; i < count; i++)
        {
          nest->places[i] = (struct place){};
          nest->waited[i] = waited[i];
          nest->fds[i] = fds[i];
        }
      result = wait_once (nest, count, timeout_ns);
      for (unsigned i = 0; i < count; i++)
        ready += nest->fds[i].revents != 0;
      if (ready || result <= 0 || timeout_ns == 0)
        break;
      if (timeout_ns != FOREVER && (timeout_ns = end_ns - posix_monotonic_ns ()) < 0)
        timeout_ns = 0;
    }
  for (unsigned i = 0; i < count; i++)
    {
      fds[i].revents = nest->fds[i].revents;
      waited[i].stamp = nest->waited[i].stamp;
    }
  vm_deallocate (mach_task_self (), memory, sizeof *nest);
  return result < 0 ? result : ready;
}
