/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The controlling terminal.  A process knows it by a port, which fork and exec hand on.  The port
   dies when the session's leader ends or gives the terminal up, or when the terminal is gone.  */
#define _GNU_SOURCE
#include "files.h"
#include "process.h"
#include "prototypes.h"
#include "signals.h"
#include <hurd/process_identity.h>
#include <hurd/term.h>
#include <hurd/terminal.h>
#include <hurd/tioctl.h>

void
controlling_set (mach_port_t ctty)
{
  mach_port_t old = posix_process.ctty;

  posix_process.ctty = ctty;
  /* Other threads may still use the name, so a process with threads keeps the old right.  */
  if (signal_is_only_thread ())
    drop_port (old);
  fd_forget_terminals ();
}

bool
controlling_is (mach_port_t terminal)
{
  mach_port_t ctty = MACH_PORT_NULL;

  if (!MACH_PORT_VALID (posix_process.ctty) || term_getctty (terminal, &ctty) != 0)
    return false;
  drop_port (ctty);
  return ctty == posix_process.ctty;
}

int
controlling_claim (mach_port_t terminal)
{
  mach_port_t leader = MACH_PORT_NULL, ctty = MACH_PORT_NULL;
  int error;

  if (MACH_PORT_VALID (posix_process.ctty) && !port_is_dead (posix_process.ctty))
    return HURD_EPERM;
  if (!posix_process.proc || sys_getsid (0) != sys_getpid ())
    return HURD_EPERM;
  error = proc_identity (posix_process.proc, &leader);
  if (error)
    return error;
  error = terminal_claim (terminal, leader, MACH_MSG_TYPE_COPY_SEND, sys_getpid (), &ctty);
  drop_port (leader);
  if (error == 0)
    controlling_set (ctty);
  return error;
}

/* A program may ignore SIGHUP just for this call, so the leader sends the signals itself.  */
void
controlling_leave (mach_port_t terminal)
{
  mach_port_t leader = MACH_PORT_NULL;
  int foreground = 0;
  bool hangs_up = sys_getsid (0) == sys_getpid ()
                  && proc_identity (posix_process.proc, &leader) == 0
                  && tioctl_tiocgpgrp (terminal, &foreground) == 0
                  && terminal_release (posix_process.ctty, leader, MACH_MSG_TYPE_COPY_SEND) == 0;

  drop_port (leader);
  controlling_set (MACH_PORT_NULL);
  if (hangs_up && foreground > 0)
    {
      const unsigned long mask = posix_self ()->blocked_signals;

      signals_set_mask (mask | SIGNAL_BIT (SIGHUP)); /* the caller may be in that group */
      posix_signal_from_terminal (-foreground, SIGHUP, sys_getpid ());
      posix_signal_from_terminal (-foreground, SIGCONT, sys_getpid ());
      signals_set_mask (mask);
    }
}

int
controlling_open (int flags, mach_port_t *terminal)
{
  int error = MACH_PORT_VALID (posix_process.ctty)
                  ? termctty_open_terminal (posix_process.ctty, flags, terminal)
                  : HURD_ENXIO;

  return error == MACH_SEND_INVALID_DEST || error == MIG_SERVER_DIED ? HURD_ENXIO : error;
}
