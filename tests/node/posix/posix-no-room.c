/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A message that does not fit into its receiver is destroyed, and the receiver goes on.  */
#include <hurd.h>
#include <hurd/process.h>
#include "check.h"
#include "silent.h"
#include "tests/node/too_much.h"

static void
check_destroyed (const char *name, mach_port_t receiver)
{
  mach_port_t reply = silent_port ();
  struct message answer;

  check (send_too_much (receiver, MACH_MSG_TYPE_COPY_SEND, reply) == MACH_MSG_SUCCESS
             && receive (reply, &answer, SILENT_LIMIT_MS),
         name, "the reply right stays");
}

int
main (void)
{
  mach_port_t signals = MACH_PORT_NULL;

  check_destroyed ("a server destroys a request that does not fit", getcrdir ());
  check (access ("/", F_OK) == 0, "... and serves on", "%m");
  signal (SIGUSR1, _exit);
  proc_getmsgport (getproc (), getpid (), &signals);
  check_destroyed ("a signal thread destroys it, too", signals);
  return check_result ("posix-no-room");
}
