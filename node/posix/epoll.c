/* SPDX-License-Identifier: GPL-2.0-or-later */
/* epoll, built on poll.  The list of descriptors is in the process's own memory: a fork copies it,
   and an exec loses it.

   With EPOLLET, a program wants to hear of an event once.  Servers do not tell whether it has
   happened again.  So the event is reported again when the program has used the descriptor since,
   and it still applies.  A use by another thread wakes the threads that wait.  A use by another
   process is not seen.  */
#define _GNU_SOURCE
#include "epoll.h"
#include "files.h"
#include "guard.h"
#include "prototypes.h"
#include <limits.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <hurd/io.h>

enum {
  WATCHED_MAX = FD_MAX - 1, /* poll also gets the epoll descriptor */
  EVENT_BITS = 0xffff,      /* the others are flags; the events have poll's numbers */
};

struct watched
{
  int fd;
  unsigned serial; /* of its open port */
  unsigned events; /* 0 after an event with EPOLLONESHOT */
  unsigned told;   /* with EPOLLET: events that are not reported again yet */
  unsigned uses;   /* of the open port, when they were reported */
  epoll_data_t data;
};

struct epoll
{
  posix_lock_t lock;
  int count, next; /* events of descriptor NEXT are reported first */
  int waiting;     /* threads in epoll_wait */
  int outdated;    /* those of them that have read the list before the last change */
  unsigned changes;
  struct watched watched[WATCHED_MAX];
};

void
epoll_free (struct epoll *epoll)
{
  vm_deallocate (mach_task_self (), (vm_address_t)epoll, sizeof *epoll);
}

void
epoll_after_fork (struct epoll *epoll)
{
  epoll->lock = 0;
  epoll->waiting = epoll->outdated = 0;
}

bool
epoll_is_awaited (const struct epoll *epoll)
{
  return __atomic_load_n (&epoll->waiting, __ATOMIC_SEQ_CST) > 0;
}

static void
fill_counter (mach_port_t counter)
{
  uint64_t one = 1;
  vm_size_t written;

  io_write (counter, (char *)&one, sizeof one, -1, &written);
}

void
epoll_wake (struct epoll *epoll, mach_port_t counter)
{
  posix_lock (&epoll->lock);
  epoll->changes++;
  epoll->outdated = epoll->waiting;
  posix_unlock (&epoll->lock);
  fill_counter (counter);
}

/* The descriptor is a counter, which wakes the waiting threads when the list changes.  */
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
    return -ENOSPC;
  if (!watched)
    watched = &epoll->watched[epoll->count++];
  *watched = (struct watched){
    .fd = fd, .serial = serial, .events = event->events, .data = event->data
  };
  return 0;
}

/* Files and directories are always ready, and epoll refuses them.  */
static bool
can_wait (const struct open_port *open_port)
{
  io_statbuf_t status;

  return PERSISTENT (io_stat (open_port->port, &status)) != 0
         || !(S_ISREG (status.st_mode) || S_ISDIR (status.st_mode));
}

long
sys_epoll_ctl (int epoll_fd, int operation, int fd, struct epoll_event *event)
{
  struct open_port *own = fd_get (epoll_fd), *other = fd_get (fd);
  bool wakes = false;
  long result = -EINVAL;

  if (!own || !other)
    result = -EBADF;
  else if (operation == EPOLL_CTL_ADD && !can_wait (other))
    result = -EPERM;
  else if (own->epoll && !other->epoll && operation >= EPOLL_CTL_ADD && operation <= EPOLL_CTL_MOD
           && (event || operation == EPOLL_CTL_DEL))
    {
      other->was_watched = true;
      posix_lock (&own->epoll->lock);
      result = change (own->epoll, operation, fd, other->serial, event);
      wakes = result == 0 && own->epoll->waiting > 0;
      posix_unlock (&own->epoll->lock);
    }
  if (wakes)
    epoll_wake (own->epoll, own->port);
  if (own)
    open_port_put (own);
  if (other)
    open_port_put (other);
  return result;
}

/* ---- waiting */

/* Removes closed descriptors from the list, and writes the others to FDS.  Returns their
   number.  */
static int
list (struct epoll *epoll, struct pollfd *fds)
{
  int count = 0;

  for (int i = epoll->count - 1; i >= 0; i--)
    {
      struct watched *watched = &epoll->watched[i];
      struct open_port *open_port = fd_get_named (watched->fd);
      bool is_open = open_port && open_port->serial == watched->serial;
      unsigned uses;

      /* The order matters: a use is either counted here, or wakes this thread.  */
      if (is_open && watched->told)
        __atomic_store_n (&open_port->wakes_epolls, true, __ATOMIC_SEQ_CST);
      uses = is_open ? __atomic_load_n (&open_port->uses, __ATOMIC_SEQ_CST) : 0;
      if (open_port)
        open_port_put_unused (open_port);
      if (!is_open)
        {
          forget (epoll, watched);
          continue;
        }
      if (uses != watched->uses)
        watched->told = 0;
      watched->uses = uses;
    }
  for (int i = 0; i < epoll->count; i++)
    {
      const struct watched *watched = &epoll->watched[(epoll->next + i) % epoll->count];
      bool is_silent = watched->events == 0 || watched->told & (EPOLLHUP | EPOLLERR);

      fds[count++] = (struct pollfd){ .fd = is_silent ? -1 : watched->fd,
                                      .events = watched->events & ~watched->told & EVENT_BITS };
    }
  return count;
}

/* Writes the events that poll has found to EVENTS, at most MOST.  SERIALS are those of FDS.  */
static int
report (struct epoll *epoll, const struct pollfd *fds, const unsigned *serials, int count,
        struct epoll_event *events, int most)
{
  int found = 0;

  for (int i = 0; i < count && found < most; i++)
    {
      struct watched *watched = fds[i].revents && !(fds[i].revents & POLLNVAL)
                                    ? find (epoll, fds[i].fd, serials[i])
                                    : NULL;
      /* Another thread may have changed or reported it.  */
      unsigned got = watched && watched->events
                         ? fds[i].revents & (watched->events | EPOLLERR | EPOLLHUP) & ~watched->told
                         : 0;

      if (!got)
        continue;
      events[found++] = (struct epoll_event){ .events = got, .data = watched->data };
      epoll->next = watched - epoll->watched + 1;
      if (watched->events & EPOLLET)
        watched->told |= got;
      if (watched->events & EPOLLONESHOT)
        watched->events = 0;
    }
  return found;
}

/* Empties the counter.  Fills it again if a thread still waits with an old list, so that this
   thread wakes too.  The check comes last, because the list can change during the read.  */
static void
empty_counter (struct epoll *epoll, mach_port_t counter)
{
  uint64_t number;
  data_t data = (data_t)&number;
  mach_msg_type_number_t size = sizeof number;

  if (io_read (counter, &data, &size, -1, sizeof number) == 0)
    posix_take_answer (&number, sizeof number, data, &size);
  if (__atomic_load_n (&epoll->outdated, __ATOMIC_SEQ_CST) > 0)
    fill_counter (counter);
}

/* Room for one wait.  */
struct wait
{
  struct pollfd fds[FD_MAX]; /* the first one is the epoll descriptor */
  unsigned serials[FD_MAX];
};

/* Waits once, until END_NS.  Returns the number of events, 0 after a change of the list, or -errno.
   *LATE becomes true when the time is over.  */
static long
wait_once (struct open_port *own, struct wait *wait, long end_ns, struct epoll_event *events,
           int most, bool *late)
{
  struct epoll *epoll = own->epoll;
  long left = end_ns == LONG_MAX ? 0 : end_ns - posix_monotonic_ns ();
  struct timespec time = { .tv_sec = 0 };
  unsigned changes;
  long result;
  int count;

  if (left > 0)
    time = (struct timespec){ left / NS_PER_SECOND, left % NS_PER_SECOND };
  posix_lock (&epoll->lock);
  epoll->waiting++;
  changes = epoll->changes;
  count = list (epoll, wait->fds + 1);
  for (int i = 0; i < count; i++)
    wait->serials[i] = epoll->watched[(epoll->next + i) % epoll->count].serial;
  posix_unlock (&epoll->lock);

  wait->fds[0] = (struct pollfd){ .events = POLLIN };
  result = poll_with_port (own, wait->fds, count + 1, end_ns == LONG_MAX ? NULL : &time);
  *late = result == 0 || (end_ns != LONG_MAX && left <= 0); /* the counter may stay full */

  posix_lock (&epoll->lock);
  epoll->waiting--;
  epoll->outdated -= changes != epoll->changes;
  if (result > 0)
    result = report (epoll, wait->fds + 1, wait->serials, count, events, most);
  posix_unlock (&epoll->lock);
  if (wait->fds[0].revents && result >= 0)
    empty_counter (epoll, own->port);
  return result;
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
