/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The directories in which other machines are mounted.

   Another machine's file server gets a right to the directory above its root (file_reparent), and
   gives it to programs that look up "..".  With the right it could read the files of this machine
   itself, although its line in authorized_peers does not permit that.  Only a machine that runs
   programs of ours needs it, because they look up "..", too.

   A parent is public if any user can reach it from the root directory.  It gives nothing new to a
   peer that is served that root.

   The file server can also give a parent to a program on a third machine.  That machine then
   guards it in the same way (rights_proxy_is_entrusted).  */
#ifndef NETMSG_PARENTS_H
#define NETMSG_PARENTS_H

#include "mach/bridge.h"
#include "mach/map.h"

#include <mach.h>
#include <stdbool.h>

/* A directory stays here for as long as a peer may hold it, so the peers' budgets of ports limit
   the number.  All zero at first.  */
struct parents
{
  struct map ports;  /* the keys are send rights */
  struct map public; /* the parents that any user can reach */
  size_t in_use;     /* how many were left when the unused ones were last forgotten */
};

/* Notes the right in MESSAGE, a file_reparent or fsys_getroot request for another machine.
   BRIDGE must be entered.  MESSAGE keeps its rights.  False: no memory, so do not send it.  */
bool parents_note (struct parents *parents, struct bridge *bridge,
                   const mach_msg_header_t *message);

/* Returns whether PORT is such a directory.  */
bool parents_have (const struct parents *parents, mach_port_t port);

/* Records that the noted directory PORT is public.  Without memory it stays private.  */
void parents_publish (struct parents *parents, mach_port_t port);

/* Returns whether PORT is a noted directory, and not known to be public.  */
bool parents_have_private (const struct parents *parents, mach_port_t port);

#endif
