/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The programs that peers run on this machine.

   A peer runs a program by a request to the exec server. netmsg lets the request pass if the peer's
   line in authorized_peers says run=N, and at most N of the peer's programs run. A program belongs
   to two sessions: that of the peer which asked for it, and that of its home node, whose process
   server knows it. They can differ: a program of node 1 that runs on node 2 starts another one
   here. The program's tasks end when either session ends.  */
#ifndef NETMSG_PROGRAMS_H
#define NETMSG_PROGRAMS_H

#include "mach/bridge.h"

#include <mach/message.h>
#include <stdbool.h>
#include <stdint.h>

struct programs;

/* Creates the record of the peers' programs.  When netmsg ends, the port of each program goes to
   WILL (page_guard.h).  That receive right stays the caller's.  NULL: no resources.  */
struct programs *programs_create (mach_port_t will);

struct program_session
{
  const void *peer; /* NULL: this machine */
  uint64_t number;
};

/* The rights that a request to run a program brings for the program, in the order of the Hurd's
   INIT_PORT_*.  */
enum program_port {
  PROGRAM_DIRECTORY = 0,
  PROGRAM_ROOT = 1,
  PROGRAM_PROCESS = 3,
  PROGRAM_SLOT = 9, /* only under `spread' */
};
/* Returns one of them.  The right stays the request's.  MACH_PORT_NULL: there is none.  */
mach_port_t programs_port (const mach_msg_header_t *request, enum program_port which);

/* Passes REQUEST on to this machine's exec server, which may take long, and sends its answer.  The
   peer may have sent REQUEST to any port.  So it can use this machine's root directory, and need
   not look up the exec server.  ASKING is the session in which REQUEST came, and its peer may have
   LIMIT programs.  HOME is the session of the home node.  Returns the error code that the caller
   must answer, or sets REQUEST's local port to MACH_PORT_NULL if it has been answered.
   DELIVERY is passed to bridge_rights_gone.  A program with a slot that has no task after
   PLACED_START_MS is refused with EAGAIN at that time, and never runs.  */
int programs_run (struct programs *programs, struct program_session asking,
                  struct program_session home, unsigned limit, mach_msg_header_t *request,
                  struct delivery *delivery);

/* Calls exec_server_call for a request of netmsg's own.  */
bool programs_call (struct programs *programs, mach_msg_header_t *request, int *code);

/* Makes programs_run answer EHOSTDOWN from now on.  A netmsg that stops brings no more pages, so a
   new program would only wait.  */
void programs_close (struct programs *programs);

/* Returns how many programs run for all peers together.  */
unsigned programs_count (struct programs *programs);

/* Ends all programs that belong to SESSION. Returns at once.  */
void programs_end (struct programs *programs, struct program_session session);

#endif
