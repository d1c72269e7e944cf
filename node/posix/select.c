/* SPDX-License-Identifier: GPL-2.0-or-later */
/* select, built on poll: converts the sets to a list of descriptors.  */
#define _GNU_SOURCE
#include "files.h"
#include "guard.h"
#include "prototypes.h"
#include <poll.h>
#include <sys/param.h>
#include <sys/select.h>
#include <sys/time.h>

static bool
is_in (const fd_set *set, int fd)
{
  return set && FD_ISSET (fd, set);
}

/* A program need only provide the words of SET that have descriptors below LIMIT.  */
static bool
is_there (fd_set *set, int limit)
{
  return !set || posix_guarded_write_all (set, howmany (limit, NFDBITS) * sizeof (fd_mask));
}

static int
list_sets (int limit, const fd_set *reads, const fd_set *writes, const fd_set *others,
           struct pollfd *fds)
{
  int count = 0;

  for (int fd = 0; fd < limit; fd++)
    {
      short events = (is_in (reads, fd) ? POLLIN : 0) | (is_in (writes, fd) ? POLLOUT : 0)
                     | (is_in (others, fd) ? POLLPRI : 0);

      if (events)
        fds[count++] = (struct pollfd){ .fd = fd, .events = events };
    }
  return count;
}

static int
mark (fd_set *set, const struct pollfd *fd, short events)
{
  if (!set || !(fd->events & events))
    return 0;
  if (fd->revents & (events | POLLERR))
    return 1;
  FD_CLR (fd->fd, set);
  return 0;
}

static long
do_select (int limit, fd_set *reads, fd_set *writes, fd_set *others, const struct timespec *timeout,
           const unsigned long *mask)
{
  struct pollfd fds[FD_SETSIZE];
  int count, result, marked = 0;

  if (limit < 0)
    return -EINVAL;
  if (limit > FD_SETSIZE)
    limit = FD_SETSIZE;
  if (!is_there (reads, limit) || !is_there (writes, limit) || !is_there (others, limit)
      || (mask && !posix_guarded_read_all (mask, sizeof *mask)))
    return -EFAULT;
  count = list_sets (limit, reads, writes, others, fds);
  result = poll_with_mask (fds, count, timeout, mask, 0);
  if (result < 0)
    return result;
  for (int i = 0; i < count; i++)
    if (fds[i].revents & POLLNVAL)
      return -EBADF;
  for (int i = 0; i < count; i++)
    marked += mark (reads, &fds[i], POLLIN) + mark (writes, &fds[i], POLLOUT)
              + mark (others, &fds[i], POLLPRI);
  return marked;
}

long
sys_select (int limit, fd_set *reads, fd_set *writes, fd_set *others, struct timeval *timeout)
{
  struct timespec time;

  if (timeout)
    time = (struct timespec){ timeout->tv_sec, timeout->tv_usec * 1000 };
  return do_select (limit, reads, writes, others, timeout ? &time : NULL, NULL);
}

struct mask_argument
{
  const unsigned long *mask;
  size_t size;
};

long
sys_pselect6 (int limit, fd_set *reads, fd_set *writes, fd_set *others,
              const struct timespec *timeout, const struct mask_argument *argument)
{
  return do_select (limit, reads, writes, others, timeout, argument ? argument->mask : NULL);
}
