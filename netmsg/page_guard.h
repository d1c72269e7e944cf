/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The page guard: a second process that discards the peers' pages after netmsg has crashed or was
   killed.  Without it, programs would read these pages for ever (mach/lost_memory.h).

   netmsg requests a port-destroyed notification for each proxy of a memory object.  All of them go
   to one port, the *will*.  The will has such a request too, which goes to the guard.  So the guard
   sleeps until netmsg ends.  Then it gets the will, and finds the proxies in its queue.  */
#ifndef NETMSG_PAGE_GUARD_H
#define NETMSG_PAGE_GUARD_H

#include <mach.h>

/* Starts the guard, and returns the receive right of the will, which the caller owns.  Call it
   before the first thread starts.  The guard ends by itself after the caller, once no program has
   the receive right of such an object.  MACH_PORT_NULL: there was no port or no process, and the
   caller must end.  */
mach_port_t page_guard_start (void);

#endif
