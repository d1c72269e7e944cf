/* SPDX-License-Identifier: GPL-2.0-or-later */
/* epoll, built on poll.  The list of descriptors is in the process's own memory: a fork copies it,
   and an exec loses it.

   With EPOLLET, a program wants to hear of an event once.  The server's answer has a stamp, which
   the next request repeats.  The server then waits for another event; see edges.h.  */
#define _GNU_SOURCE
#include "epoll.h"
#include "epoll_list.h"
#include "guard.h"
#include "poll_wait.h"
#include "prototypes.h"
#include "signals.h"
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <hurd/io.h>

void
epoll_free (struct epoll *epoll)
{
  vm_deallocate (mach_task_self (), (vm_address_t)epoll, sizeof *epoll);
}

void
epoll_after_fork (struct epoll *epoll)
{
  epoll->lock = 0;
  epoll->waiting = 0;
}

bool
epoll_is_awaited (const struct epoll *epoll)
{
  return __atomic_load_n (&epoll->waiting, __ATOMIC_SEQ_CST) > 0;
}

void
epoll_wake (mach_port_t counter)
{
  uint64_t one = 1;
  vm_size_t written;

  io_write (counter, (char *)&one, sizeof one, -1, &written);
}

/* The descriptor is a counter, whose edges wake the waiting threads when the list changes.  Nobody
   reads the counter, so no thread or child can take a change away from another one.  */
long
sys_epoll_create1 (int flags)
{
  vm_address_t memory = 0;
  struct open_port *open_port;
  long fd;

  if (flags & ~EPOLL_CLOEXEC)
    return -EINVAL;
  fd = sys_socket (AF_UNIX, HURD_SOCK_COUNTER | SOCK_NONBLOCK | flags, HURD_COUNTER_PLAIN);
  if (fd < 0)
    return fd;
  open_port = fd_get (fd);
  if (!open_port || vm_allocate (mach_task_self (), &memory, sizeof (struct epoll), TRUE))
    {
      if (open_port)
        open_port_put (open_port);
      sys_close (fd);
      return -ENOMEM;
    }
  open_port->epoll = (struct epoll *)memory;
  open_port_put (open_port);
  return fd;
}

long
sys_epoll_create (int size)
{
  return size > 0 ? sys_epoll_create1 (0) : -EINVAL;
}

/* ---- the list.  The caller has locked it.  */

static struct watched *
find (struct epoll *epoll, int fd, unsigned serial)
{
  for (int i = 0; i < epoll->count; i++)
    if (epoll->watched[i].fd == fd && epoll->watched[i].serial == serial)
      return &epoll->watched[i];
  return NULL;
}

static void
forget (struct epoll *epoll, struct watched *watched)
{
  *watched = epoll->watched[--epoll->count];
}

/* Removes closed descriptors from the list, and notes replaced ports.  */
static void
update (struct epoll *epoll)
{
  for (int i = epoll->count - 1; i >= 0; i--)
    {
      struct watched *watched = &epoll->watched[i];
      struct open_port *open_port = fd_get_named (watched->fd);

      if (!open_port || open_port->serial != watched->serial)
        forget (epoll, watched);
      else if (watched->port != open_port->port)
        {
          watched->port = open_port->port;
          watched->stamp = 0;
          watched->version = ++epoll->version;
        }
      if (open_port)
        open_port_put (open_port);
    }
}

static long
change (struct epoll *epoll, int operation, int fd, unsigned serial,
        const struct epoll_event *event)
{
  struct watched *watched = find (epoll, fd, serial);

  if (operation == EPOLL_CTL_ADD ? watched != NULL : watched == NULL)
    return watched ? -EEXIST : -ENOENT;
  if (operation == EPOLL_CTL_DEL)
    {
      forget (epoll, watched);
      return 0;
    }
  if (!watched && epoll->count == WATCHED_MAX)
    update (epoll);
  if (!watched && epoll->count == WATCHED_MAX)
    return -ENOSPC;
  if (!watched)
    watched = &epoll->watched[epoll->count++];
  *watched = (struct watched){ .fd = fd,
                               .serial = serial,
                               .events = event->events | EPOLLERR | EPOLLHUP,
                               .version = ++epoll->version,
                               .data = event->data };
  return 0;
}

/* Files and directories are always ready, and epoll refuses them.  */
static bool
can_wait (const struct open_port *open_port)
{
  io_statbuf_t status;

  return open_port->queue || PERSISTENT (io_stat (open_port->port, &status)) != 0
         || !(S_ISREG (status.st_mode) || S_ISDIR (status.st_mode));
}

long
sys_epoll_ctl (int epoll_fd, int operation, int fd, struct epoll_event *event)
{
  struct open_port *own = fd_get (epoll_fd), *other = fd_get (fd);
  bool wants_edges = operation != EPOLL_CTL_DEL && event && event->events & EPOLLET;
  bool wakes = false;
  long result;

  if (!own || !other)
    result = -EBADF;
  else if ((wants_edges && !poll_has_edges (other))
           || (operation == EPOLL_CTL_ADD && !other->has_edges && !can_wait (other)))
    result = -EPERM;
  else if (!own->epoll || own == other || operation < EPOLL_CTL_ADD || operation > EPOLL_CTL_MOD
           || (!event && operation != EPOLL_CTL_DEL))
    result = -EINVAL;
  else if (operation == EPOLL_CTL_ADD && other->epoll
           && epoll_nest_is_too_deep (own->epoll, other->epoll))
    result = -ELOOP;
  else
    {
      other->was_watched = true;
      posix_lock (&own->epoll->lock);
      result = change (own->epoll, operation, fd, other->serial, event);
      wakes = result == 0 && own->epoll->waiting > 0;
      posix_unlock (&own->epoll->lock);
    }
  if (wakes)
    epoll_wake (own->port);
  if (own)
    open_port_put (own);
  if (other)
    open_port_put (other);
  return result;
}

/* ---- waiting */

/* Room for one wait.  The first place is for the epoll descriptor.  */
struct wait
{
  int count;
  struct pollfd fds[FD_MAX];
  int edges[FD_MAX]; /* as in poll_with_port */
  unsigned versions[FD_MAX];
};

int
epoll_wait_begin (struct epoll *epoll)
{
  epoll->waiting++;
  update (epoll);
  return HURD_SELECT_EDGE | epoll->stamp;
}

void
epoll_wait_end (struct epoll *epoll, int stamp)
{
  epoll->waiting--;
  if (stamp)
    epoll->stamp = stamp;
}

static void
list (const struct epoll *epoll, struct wait *wait)
{
  wait->fds[0] = (struct pollfd){ .events = POLLIN };
  wait->count = epoll->count + 1;
  for (int i = 1; i < wait->count; i++)
    {
      const struct watched *watched = &epoll->watched[(epoll->next + i - 1) % epoll->count];

      wait->fds[i] = (struct pollfd){ .fd = watched->events ? watched->fd : -1,
                                      .events = watched->events & EVENT_BITS };
      wait->edges[i] = watched_edge (watched);
      wait->versions[i] = watched->version;
    }
}

/* Returns NULL if another thread has changed or reported the descriptor meanwhile.  */
static struct watched *
find_version (struct epoll *epoll, int fd, unsigned version)
{
  for (int i = 0; i < epoll->count; i++)
    if (epoll->watched[i].fd == fd && epoll->watched[i].version == version)
      return &epoll->watched[i];
  return NULL;
}

/* Writes the events that poll has found to EVENTS, at most MOST.  */
static int
report (struct epoll *epoll, const struct wait *wait, struct epoll_event *events, int most)
{
  int found = 0;

  for (int i = 1; i < wait->count && found < most; i++)
    {
      unsigned got = wait->fds[i].revents & ~POLLNVAL;
      struct watched *watched
          = got ? find_version (epoll, wait->fds[i].fd, wait->versions[i]) : NULL;

      if (!watched)
        continue;
      if (!posix_guarded_write_all (events + found, sizeof *events))
        return found > 0 ? found : -EFAULT;
      events[found++] = (struct epoll_event){ .events = got, .data = watched->data };
      epoll->next = watched - epoll->watched + 1;
      if (!(watched->events & (EPOLLET | EPOLLONESHOT)))
        continue;
      watched->version = ++epoll->version;
      watched->stamp = wait->edges[i];
      if (watched->events & EPOLLONESHOT || (!watched->stamp && port_is_dead (watched->port)))
        watched->events = 0;
    }
  return found;
}

/* Waits once, until END_NS.  Returns the number of events, 0 after a change of the list, or -errno.
   *LATE becomes true when the time is over.  */
static long
wait_once (struct open_port *own, struct wait *wait, long end_ns, struct epoll_event *events,
           int most, bool *late)
{
  struct epoll *epoll = own->epoll;
  long left = end_ns == LONG_MAX ? 0 : end_ns - posix_monotonic_ns ();
  struct timespec time = { .tv_sec = 0 };
  long result;

  if (left > 0)
    time = (struct timespec){ left / NS_PER_SECOND, left % NS_PER_SECOND };
  posix_lock (&epoll->lock);
  wait->edges[0] = epoll_wait_begin (epoll);
  list (epoll, wait);
  posix_unlock (&epoll->lock);

  result = poll_with_port (own, wait->fds, wait->edges, wait->count,
                           end_ns == LONG_MAX ? NULL : &time);
  *late = result == 0 || (end_ns != LONG_MAX && left <= 0); /* the list may keep changing */

  posix_lock (&epoll->lock);
  epoll_wait_end (epoll, wait->edges[0] & HURD_SELECT_STAMP);
  if (result > 0)
    {
      update (epoll); /* another thread may have closed a descriptor */
      result = report (epoll, wait, events, most);
    }
  posix_unlock (&epoll->lock);
  /* The counter of a dead server ends each wait before a signal can.  */
  return result == 0 && !*late && posix_signals_deliverable () ? -EINTR : result;
}

long
sys_epoll_pwait (int fd, struct epoll_event *events, int most, int timeout_ms,
                 const unsigned long *mask, size_t size)
{
  long end_ns = timeout_ms < 0 ? LONG_MAX : posix_monotonic_ns () + timeout_ms * NS_PER_MS;
  struct open_port *open_port = fd_get (fd);
  struct wait wait;
  long result = -EINVAL;
  unsigned long before;
  bool late = false;

  if (!open_port)
    return -EBADF;
  before = poll_mask_begin (mask);
  if (open_port->epoll && most > 0)
    do
      result = wait_once (open_port, &wait, end_ns, events, most, &late);
    while (result == 0 && !late);
  open_port_put (open_port);
  /* Handlers run last, because they may jump out of the call.  */
  return poll_mask_end (mask, before, result);
}

long
sys_epoll_wait (int fd, struct epoll_event *events, int most, int timeout_ms)
{
  return sys_epoll_pwait (fd, events, most, timeout_ms, NULL, 0);
}
