/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes of a remote task's user and groups.

   A task proves new ids by meeting the process server at the auth server, and gets a new process
   port there.  A remote task must keep the proxy.  So the agent meets the task, and then proves the
   same ids to the process server.  */
#ifndef CLUSTER_HURD_IDENTITY_H
#define CLUSTER_HURD_IDENTITY_H

#include "stand_ins.h"

/* Waits until the remote side brings RENDEZVOUS to the auth server, or RENDEZVOUS dies.  The right
   stays the caller's.  The process keeps its old ids if the agent may not have the new ones.  If
   STAND_IN is NULL, the remote side gets no port and so fails.  */
void identity_change (struct stand_in *stand_in, mach_port_t rendezvous);

#endif
