/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The processes of all other nodes of the cluster.  */
#ifndef DROVE_HOMES_H
#define DROVE_HOMES_H

#include "cluster/processes.h"

#include <limits.h>

enum home_state { HOME_SILENT, HOME_ANSWERED, HOME_REFUSES, HOME_HIDES, HOME_DOWN };

enum { HOMES_MAX = 256 };

struct home
{
  char name[NAME_MAX + 1]; /* below /n */
  enum home_state state;
  mach_port_t server; /* the node's spread server, if it has answered */
  struct process_facts *processes;
  unsigned count;
};

/* Asks the other nodes at the same time for their processes, and returns what is known after a
   moment, in the order of the names.  WANTED chooses the nodes by their names; NULL chooses all.
   The memory and the rights are never freed, because other threads may still wait.  So the caller
   ends with _exit.  */
struct home *homes_ask (bool (*wanted) (const char *name), unsigned *count);
/* Returns why HOME has listed nothing, as words that follow its name.  NULL: it has answered.  */
const char *home_problem (const struct home *home);
/* Sends SIGNAL to the process or process group PID of HOME.  Returns 0 or an errno.  */
int home_signal (const struct home *home, int pid, int signal);

#endif
