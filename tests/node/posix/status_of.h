/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waits for a child without a time limit.  */
#ifndef NODE_TESTS_STATUS_OF_H
#define NODE_TESTS_STATUS_OF_H

#include <sys/wait.h>

/* Returns the status of the child PID, or -1 if the wait fails.  */
static inline int
status_of (pid_t pid)
{
  int status = -1;

  waitpid (pid, &status, 0);
  return status;
}

#endif
