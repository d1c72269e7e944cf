/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends a child that a test needs no more.  */
#ifndef NODE_TESTS_KILL_AND_WAIT_H
#define NODE_TESTS_KILL_AND_WAIT_H

#include <signal.h>
#include <stddef.h>
#include <sys/wait.h>

static inline void
kill_and_wait (pid_t pid)
{
  kill (pid, SIGKILL);
  waitpid (pid, NULL, 0);
}

#endif
