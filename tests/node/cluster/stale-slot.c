/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stale-slot PROGRAM...: runs PROGRAM as spread does, and poses as the spread server.  The first
   job gets a slot that node 2 has taken back.  If it asks again, it gets a slot of node 3.  */
#include "spread_reply_user.h"

#include <hurd.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { WAIT_MS = 20000 };

static bool
grant (mach_port_t server, int number, mach_port_t slot)
{
  mach_msg_header_t request;
  string_t node, root, exec;

  sprintf (node, "node%d", number);
  sprintf (root, "/n/node%d", number);
  sprintf (exec, "/n/node%d/servers/exec", number);
  return mach_msg (&request, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof request, server, WAIT_MS,
                   MACH_PORT_NULL)
             == MACH_MSG_SUCCESS
         && spread_slot_reply (request.msgh_remote_port, MACH_MSG_TYPE_MOVE_SEND_ONCE, 0, node,
                               file_name_lookup (root, 0, 0), MACH_MSG_TYPE_MOVE_SEND,
                               file_name_lookup (exec, 0, 0), MACH_MSG_TYPE_MOVE_SEND, slot,
                               MACH_MSG_TYPE_MAKE_SEND)
                == 0;
}

int
main (int argc, char **argv)
{
  mach_port_t server = mach_reply_port ();

  if (argc < 2
      || mach_port_insert_right (mach_task_self (), server, server, MACH_MSG_TYPE_MAKE_SEND))
    return 2;
  if (fork () == 0)
    {
      setspread (server, false);
      execvp (argv[1], argv + 1);
      _exit (127);
    }
  return !grant (server, 2, MACH_PORT_DEAD) || !grant (server, 3, mach_reply_port ())
         || wait (NULL) < 0;
}
