/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that can wait.  A waiting request is a record with its reply right, and needs no thread.
   It is tried again when a channel that it waits for has changed.

   Most requests wait in one line, which the server walks after each message.  But each program that
   polls leaves a select at each of its sockets.  So selects wait in a queue of their
   socket, and the walk looks only at the first one.  Selects with a deadline or for a timer stay in
   the line.  */
#ifndef PFLOCAL_PARKED_H
#define PFLOCAL_PARKED_H

#include "socket.h"

enum wait_kind {
  WAIT_READ,
  WAIT_WRITE,
  WAIT_OPEN,
  WAIT_ACCEPT,
  WAIT_CONNECT,
  WAIT_SEND,
  WAIT_RECEIVE,
  WAIT_SELECT,
  WAIT_SELECT_UNTIL
};

struct parked
{
  struct parked *next;
  enum wait_kind kind;
  struct user *user;     /* the port that received the request */
  struct socket *socket; /* one reference */
  mach_port_t reply;
  mach_msg_type_name_t reply_type;
  mach_msg_id_t request_id;
  mach_port_seqno_t seqno;
  uint64_t turn;    /* a request that began to wait later has a higher one */
  bool never_waits; /* answer EWOULDBLOCK instead of waiting */
  bool was_cramped; /* at the last try; see channel_is_cramped */
  char *data;       /* of a write; from malloc once the request waits */
  size_t bytes, done;
  struct cargo cargo;
  size_t claimed_bytes; /* from the heap, while the request waits */
  struct address *to;   /* one reference, or NULL */
  int flags;            /* MSG_* of a receive, SELECT_* of a select */
  int64_t deadline_ns;  /* on CLOCK_MONOTONIC; -1 for none */
};

/* The request that is being served.  MIG's stubs do not pass these numbers to the routines.  */
extern struct current_request
{
  mach_msg_id_t id;
  mach_port_seqno_t seqno;
} current_request;

/* Returns the request of KIND that came to USER's port, with the deadline that the socket's
   timeouts demand.  The caller owns its reference to the socket until parked_start.  */
struct parked parked_request (struct user *user, enum wait_kind kind, mach_port_t reply,
                              mach_msg_type_name_t reply_type);
/* Tries REQUEST and answers it, now or later.  Takes everything in it over, except DATA, which is
   copied if the request must wait.  Returns MIG_NO_REPLY, for the stub.  The answer is HURD_EINVAL
   if the reply right is a send right, except for a select.  */
kern_return_t parked_start (struct parked *request);
/* Tries the waiting requests whose sockets have changed.  Called after every message.  */
void parked_retry (void);
/* Answers with ERROR all waiting requests that came to USER's port before message number BEFORE; 0
   means all.  */
void parked_end_of (struct user *user, mach_port_seqno_t before, error_t error);
/* Removes the requests whose clients have died.  Returns how many are left.  */
unsigned parked_sweep (void);
/* Visits the rights that wait to be sent.  */
void parked_for_each_cargo (void (*visit) (const struct cargo *cargo));
/* Returns the milliseconds until the next deadline, of a request or of travel.h;
   MACH_MSG_TIMEOUT_NONE (0) if there is none.  */
mach_msg_timeout_t parked_next_timeout_ms (void);

#endif
