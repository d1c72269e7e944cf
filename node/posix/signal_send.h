/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends signals to other processes of the caller's home node.  Results are errors of the Hurd.  */
#ifndef POSIX_SIGNAL_SEND_H
#define POSIX_SIGNAL_SEND_H

#include <mach.h>
#include <signal.h>
#include <stdbool.h>

/* Tells whether the terminal of SESSION may signal process PID.  SESSION 0 means that the caller
   signals for itself.  */
bool signal_is_allowed (int session, int pid);

/* Sends INFO to process PID.  SESSION: see signal_is_allowed.  The call waits some seconds for a
   process that does not answer.  */
int signal_send (int pid, const siginfo_t *info, int session);

/* A signal on its way to one of several processes.  The caller sets PID, and zeroes the rest.  */
struct posting
{
  int pid;
  int error;               /* the result, as that of signal_send */
  mach_port_t task, reply; /* REPLY is null once the wait for the answer is over */
  bool is_repeated;
};

/* Sends INFO to COUNT processes, as signal_send does to one.  All that are ready get the signal
   before the call waits for any.  The signal is neither 0 nor SIGKILL.  */
void signal_send_together (struct posting *postings, unsigned count, const siginfo_t *info,
                           int session);

#endif
