/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts a program as a translator: the program sends fsys_startup to its bootstrap port.  */
#ifndef NODE_BIN_START_TRANSLATOR_H
#define NODE_BIN_START_TRANSLATOR_H

#include <sys/types.h>
#include <hurd/hurd_types.h>

struct translator_start
{
  char *const *arguments; /* the program's path and its arguments; NULL at the end */
  unsigned timeout_ms;    /* how long fsys_startup can take; 0 means for ever */
  /* Returns the node that the translator will sit on, opened with the translator's flags, or null.
     The send right goes to the translator. May be NULL.  */
  mach_port_t (*underlying) (int hurd_flags, void *context);
  void *context;
  /* Results.  */
  fsys_t control; /* a send right, which belongs to the caller; null after an error */
  pid_t pid;      /* 0 if the program was not started */
};

/* Returns NULL when START->control is set. Otherwise returns the reason, as text for the user. A
   program that does not answer in time is killed.  Of the caller's descriptors, the program gets
   only standard error.  */
const char *translator_start (struct translator_start *start);

#endif
