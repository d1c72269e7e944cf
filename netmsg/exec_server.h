/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes requests on to this machine's exec server, which may be slow or silent.  */
#ifndef NETMSG_EXEC_SERVER_H
#define NETMSG_EXEC_SERVER_H

#include "mach/bridge.h"

#include <mach.h>
#include <pthread.h>
#include <stdbool.h>

struct exec_server
{
  pthread_mutex_t lock;
  mach_port_t port; /* a send right, a dead name, or null */
};

/* A job that `spread' has placed here.  If netmsg refuses it, the home node runs it.  */
struct placed_job
{
  mach_port_t port;   /* the program's port, a receive right */
  mach_port_t parent; /* an empty task that has registered that port */
  mach_port_t slot;   /* the request's PROGRAM_SLOT */
};

/* Looks up the exec server at once, because the lookup hangs when that server is silent.  */
void exec_server_init (struct exec_server *exec);

/* Sends REQUEST, and waits for the error code of the answer.  Then the rights in REQUEST's body are
   gone.  DELIVERY has brought REQUEST from a peer, or is NULL.  False: REQUEST could not be sent,
   and the caller must destroy it; *CODE says why.  */
bool exec_server_call (struct exec_server *exec, mach_msg_header_t *request,
                       struct delivery *delivery, int *code);

/* Like exec_server_call, for JOB, whose rights stay the caller's.  A job that has no task after
   PLACED_START_MS never runs.  Its request gets EAGAIN at that time, as by exec_answer.  */
bool exec_server_place (struct exec_server *exec, const struct placed_job *job,
                        mach_msg_header_t *request, struct delivery *delivery, int *code);

/* Sends CODE to the reply port of REQUEST, if it still has one.  That is the local port of the
   header, which becomes MACH_PORT_NULL.  */
void exec_answer (mach_msg_header_t *request, int code);

#endif
