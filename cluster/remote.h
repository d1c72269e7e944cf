/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets this process continue on another node.  remote.c does that on the bare node, and
   hurd/remote.c on a GNU/Hurd.  */
#ifndef CLUSTER_REMOTE_H
#define CLUSTER_REMOTE_H

#include <mach.h>
#include <stdbool.h>

/* Chooses the node for remote_execute.  NAME is the node's name.  ROOT is a send right to its root
   directory, which the caller gives up.  False: errno has the reason.  */
bool remote_choose (const char *name, mach_port_t root);

/* Executes the program WORDS[0] on that node, as execvp does here.  Returns only on failure, with
   errno set.  EPERM: the node runs no programs for us.  EAGAIN: it runs no more of them.
   EHOSTDOWN: it does not answer.  */
void remote_execute (char **words);

#endif
