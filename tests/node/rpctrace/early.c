/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A child asks for an exec that does not wait for the process server.  The parent poses as the exec
   server, and prints the flags that arrive.  */
#include <hurd.h>
#include <hurd/exec.h>
#include <stdio.h>
#include <unistd.h>

enum { EXEC_FAR = 0x10000, LIMIT_MS = 20000 };

int
main (void)
{
  static const string_t path = "early";
  static struct
  {
    mach_msg_header_t head;
    struct
    {
      mach_msg_type_t type;
      int value;
    } file, task, flags;
    char rest[4096];
  } request;
  mach_port_t port = mach_reply_port ();

  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  mach_ports_register (mach_task_self (), &port, 1);
  if (fork () == 0)
    {
      mach_port_t *inherited = NULL;
      mach_msg_type_number_t count = 0;

      mach_ports_lookup (mach_task_self (), &inherited, &count);
      exec_exec_paths (inherited[0], MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, mach_task_self (),
                       EXEC_NEWTASK | EXEC_FAR, path, path, "", 0, "", 0, NULL,
                       MACH_MSG_TYPE_COPY_SEND, 0, NULL, MACH_MSG_TYPE_COPY_SEND, 0, NULL, 0, NULL,
                       0, NULL, 0);
      return 0;
    }
  if (mach_msg (&request.head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof request, port, LIMIT_MS,
                MACH_PORT_NULL))
    return 1;
  printf ("flags %#x\n", request.flags.value);
  return 0;
}
