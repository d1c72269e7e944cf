/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sockets on their way through sockets.

   A program can send the right to a socket through another socket, or through the same one.  While
   it waits there, this server counts it, and has no send right to its own port.  So the kernel
   still tells when all programs have given the socket up.  If it travels then, it lives only as
   long as some program can receive it.  */
#ifndef PFLOCAL_TRAVEL_H
#define PFLOCAL_TRAVEL_H

#include "socket.h"

/* Tells whether COUNT more rights may travel.  Those of RESTRICTED senders count apart.  */
bool travel_has_room (bool restricted, unsigned count);
/* The rights in CARGO have come with a request.  Counts those to this server's sockets.  */
void travel_begin (struct cargo *cargo);
/* The rights in CARGO are about to leave with a reply.  Makes the send rights again.  */
void travel_end (struct cargo *cargo);
/* Makes *COPY another cargo like CARGO, with references of its own.  False: there is no memory, and
   *COPY is unchanged.  */
bool travel_copy (struct cargo *copy, const struct cargo *cargo);
/* Drops the rights in CARGO, which travelled and were not received.  */
void travel_drop (const struct cargo *cargo);
/* No program has a right to USER any more.  Returns whether it travels; then it is closed
   later.  */
bool travel_without_senders (struct user *user);
/* Closes the sockets that nobody can receive any more.  Called after every message.  Returns
   whether there were any.  Sockets that hold each other can be left for a later call.  */
bool travel_settle (void);
/* Returns when that call is due, on CLOCK_MONOTONIC; -1 for never.  */
int64_t travel_deadline_ns (void);

#endif
