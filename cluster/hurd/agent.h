/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent lets a GNU/Hurd's process server manage tasks of another node.

   The process server takes only tasks of its own kernel.  So each remote task has a stand-in here:
   an empty task, which has the pid (stand_ins.h).  The remote task sends its requests to the agent,
   which passes them on in the name of the stand-in.  Signals take the same route in the other
   direction.  When one of the two tasks ends, the agent ends the other one.

   Each `on` starts one agent, which also serves all descendants of the program and ends with the
   last of them.  It is an ordinary process of the user, with one thread.  The agent waits for the
   other node; the process server never does.  */
#ifndef CLUSTER_HURD_AGENT_H
#define CLUSTER_HURD_AGENT_H

#include <errno.h>
#include <mach.h>
#include <stdbool.h>

/* Starts an agent for the node NAME.  ROOT is the node's root directory, and stays the caller's.
   Returns a send right for the caller, which is the process port for an exec request with
   EXEC_NEWTASK.  The new task then takes over the caller's process.  MACH_PORT_NULL: errno has the
   reason.  */
mach_port_t agent_start (const char *name, mach_port_t root);

/* Returns whether ERROR, from a request to a node, means that the node is lost.  */
bool agent_is_loss (error_t error);

#endif
