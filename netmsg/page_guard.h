/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The page guard: a second process that discards the peers' pages after netmsg has crashed or was
   killed.  Without it, programs would read these pages for ever (mach/lost_memory.h).

   netmsg requests a port-destroyed notification for each proxy of a memory object.  All of them go
   to one port, the *will*.  The will has such a request too, which goes to the guard.  So the guard
   sleeps until netmsg ends.  Then it gets the will, and finds the proxies in its queue.

   A second will brings the ports of the peers' programs (programs.c).  The guard ends their tasks,
   because no process server of this machine knows them.  */
#ifndef NETMSG_PAGE_GUARD_H
#define NETMSG_PAGE_GUARD_H

#include <mach.h>
#include <stdbool.h>

struct wills
{
  mach_port_t memory, programs;
};

/* Starts the guard, and stores two receive rights in *WILLS, which the caller owns.  Call it before
   the first thread starts.  The guard ends by itself after the caller, once no program has the
   receive right of such a memory object.  False: there was no port or no process, and the caller
   must end.  */
bool page_guard_start (struct wills *wills);

#endif
