/* SPDX-License-Identifier: GPL-2.0-or-later */
/* round-trips BOX: sends receive rights to the box and back.  Prints how many came back, and how
   many messages were in them.  Nobody has sent any.  */
#include "box.h"
#include "message.h"

#include "tests/node/new_port.h"

#include <hurd.h>
#include <stdio.h>

enum { PORTS = 8, ANSWER_MS = 30000, LATE_MS = 200 };

int
main (int argc, char **argv)
{
  static struct message message;
  mach_port_t box = file_name_lookup (argv[1], 0, 0), port;
  mach_msg_type_name_t disposition;
  int back, messages = 0;

  for (back = 0; back < PORTS; back++)
    {
      message_begin (&message, BOX_ECHO);
      message_add_right (&message, new_port (), MACH_MSG_TYPE_MOVE_RECEIVE);
      if (message_call (&message, box, ANSWER_MS) != MACH_MSG_SUCCESS
          || !message_next_right (&message, &port, &disposition) || !MACH_PORT_VALID (port))
        break;
      while (message_receive (&message, port, LATE_MS) == MACH_MSG_SUCCESS)
        messages++;
    }
  printf ("%d ports, %d messages\n", back, messages);
  return 0;
}
