/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of an epoll descriptor, for epoll.c and epoll_nest.c.  */
#ifndef POSIX_EPOLL_LIST_H
#define POSIX_EPOLL_LIST_H

#include "files.h"
#include <sys/epoll.h>

enum {
  WATCHED_MAX = FD_MAX - 1, /* poll also gets the epoll descriptor */
  EVENT_BITS = 0xffff,      /* the others are flags; the events have poll's numbers */
};

struct watched
{
  int fd;
  unsigned serial;  /* of its open port */
  unsigned events;  /* 0 after the last event, as with EPOLLONESHOT */
  unsigned version; /* answers count only if their request was made for this version */
  int stamp;        /* with EPOLLET: of the last reported event, or 0 */
  mach_port_t port; /* the stamp's origin, without a reference; a connect can replace it */
  epoll_data_t data;
};

struct epoll
{
  posix_lock_t lock;
  int count, next;  /* events of descriptor NEXT are reported first */
  int waiting;      /* threads that wait for its events */
  int stamp;        /* of an answer of the counter, or 0 */
  unsigned version; /* the newest one in WATCHED */
  struct watched watched[WATCHED_MAX];
};

/* Returns the edge for a request about WATCHED, as in poll_with_port.  */
static inline int
watched_edge (const struct watched *watched)
{
  return watched->events & EPOLLET ? HURD_SELECT_EDGE | watched->stamp : 0;
}

/* These two calls surround a wait, and the caller has locked EPOLL for each.  The first brings the
   list up to date.  It returns the edge for a request to the counter, which is the port of the
   epoll descriptor.  Any later change of the list answers that request.  The second call takes the
   STAMP of the answer, or 0.  */
int epoll_wait_begin (struct epoll *epoll);
void epoll_wait_end (struct epoll *epoll, int stamp);

/* (epoll_nest.c) Tells whether OUTER may not watch INNER, which would make a circle or too long a
   chain of epoll descriptors.  Neither is locked.  */
bool epoll_nest_is_too_deep (const struct epoll *outer, struct epoll *inner);

#endif
