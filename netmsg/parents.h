/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The directories in which other machines are mounted.

   Another machine's file server gets a right to the directory above its root (file_reparent), and
   gives it to programs that look up "..".  With the right it could read the files of this machine
   itself, although its line in authorized_peers does not permit that.  Only a machine that runs
   programs of ours needs it, because they look up "..", too.

   The file server can also give a parent to a program on a third machine.  That machine then keeps
   it from its own restricted peers (rights_proxy_is_entrusted).  */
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
  struct map ports;  /* send right -> its marks */
  size_t in_use;     /* how many were left when the unused ones were last forgotten */
  uint64_t check_at; /* when to forget them again; 0: nothing has happened since */
};

enum parent_marks {
  PARENT_NOTED = 1,
  /* The parent gives nothing new to a peer that is served the root directory.  Any user can reach
     it from there, or the peer that holds it has done so.  */
  PARENT_PUBLIC = 2,
  /* A mount of this machine has named it.  A relayed request can have any port noted.  */
  PARENT_OF_MOUNT = 4,
};

/* Notes the right in MESSAGE, a file_reparent or fsys_getroot request for another machine.
   BRIDGE must be entered.  MESSAGE keeps its rights.  False: no memory, so do not send it.  */
bool parents_note (struct parents *parents, struct bridge *bridge,
                   const mach_msg_header_t *message);

/* Sets `check_at`, unless it is set or there is no parent.  Call it whenever a peer may have
   released a parent: our right alone would keep the parent's file system busy.  */
void parents_check_soon (struct parents *parents);

/* Forgets the unused parents if `check_at` has come.  BRIDGE must be entered.  */
void parents_tick (struct parents *parents, struct bridge *bridge);

/* Returns the marks of PORT; 0 if it is no such directory.  */
unsigned parents_marks (const struct parents *parents, mach_port_t port);

/* Adds MARKS to PORT.  Does nothing if PORT is not noted, or if there is no memory.  */
void parents_mark (struct parents *parents, mach_port_t port, unsigned marks);

#endif
