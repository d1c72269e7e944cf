/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waits for the events of open ports.  poll and epoll are built on this.  */
#ifndef POSIX_POLL_WAIT_H
#define POSIX_POLL_WAIT_H

#include "files.h"
#include <poll.h>

#define FOREVER (-1l)

/* The caller sets the first two members, and clears the others.  */
struct waited
{
  struct open_port *open_port;
  int types; /* SELECT_* to ask for; 0: ask nothing */
  int stamp; /* of the answer */
  mach_port_t reply;
  /* The question that has no answer yet.  KEPT: the server has seen it, and waits for an event.  */
  enum { QUESTION_NONE, QUESTION_UNSENT, QUESTION_SENT, QUESTION_KEPT } question;
  bool is_optional; /* a direct round does not wait for the answer */
};

/* Returns the SELECT_* that stand for poll's EVENTS.  */
int poll_types (short events);
/* Waits for up to TIMEOUT_NS, or FOREVER, until one of COUNT ports has an event.  FDS[I] has the
   events of WAITED[I]; if it has revents already, nothing is awaited.  The call may change the
   types.  The ports stay the caller's.  Returns the number of FDS with revents, or -errno.  */
int poll_wait (struct waited *waited, struct pollfd *fds, unsigned count, long timeout_ns);
/* Asks whether the server of OPEN_PORT gives the stamps that EPOLLET needs.  Also true if the
   server is dead, or does not answer in time.  Answers without stamps repeat an event, but lose
   none.  */
bool poll_has_edges (struct open_port *open_port);

#endif
