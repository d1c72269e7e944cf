/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends signals to other processes of the caller's home node.  Results are errors of the Hurd.  */
#ifndef POSIX_SIGNAL_SEND_H
#define POSIX_SIGNAL_SEND_H

#include <mach.h>
#include <signal.h>
#include <stdbool.h>

/* A terminal that sends a signal.  */
struct sending_terminal
{
  int session;
  mach_port_t ctty; /* proves to a process that the signal comes from its terminal */
};

/* Tells whether TERMINAL, which may be null, may signal process PID.  The process server sends a
   kept signal with a proof that every process believes.  So the check of the receiver is not
   enough.  */
bool signal_is_allowed (const struct sending_terminal *terminal, int pid);

/* Sends INFO to process PID.  TERMINAL is null if the caller sends it for itself.  The call waits
   some seconds for a process that does not answer.  */
int signal_send (int pid, const siginfo_t *info, const struct sending_terminal *terminal);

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
                           const struct sending_terminal *terminal);

#endif
