/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A keeper is a copy of this task that cleans up after it, however it ends.  The process server
   does not know the keeper, so no signal reaches it.  */
#ifndef INET_KEEPER_H
#define INET_KEEPER_H

#include "mach_calls.h"

struct keeper_order
{
  mach_port_t port;   /* a receive right; the keeper gets it when this task ends */
  mach_port_t device; /* a send right; the keeper has a copy under the same name */
  /* Runs in this task, and gives the task KEEPER whatever else it needs.  */
  kern_return_t (*equip) (void *context, mach_port_t keeper);
  /* Runs in the keeper after this task's end.  PORT is the keeper's name of the receive right.  The
     function may call the kernel, but not the rest of the C library.  */
  void (*clean_up) (void *context, mach_port_t port);
  void *context;
};

/* Starts a keeper, which inherits memory as the child of a fork does.  It ends after its clean-up.
   The rights in ORDER stay the caller's.  After an error there is no keeper.  */
kern_return_t keeper_start (const struct keeper_order *order);

#endif
