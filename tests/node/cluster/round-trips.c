/* SPDX-License-Identifier: GPL-2.0-or-later */
/* round-trips BOX: sends receive rights to the box and back.  Prints how many came back, and how
   many messages were in them.  Nobody has sent any.  */
#include "tests/node/posix/silent.h"

#include "tests/node/rights/box.h"

#include <stddef.h>
#include <stdio.h>

enum { PORTS = 8, LATE_MS = 200 };

/* Returns the name of PORT after its return, or MACH_PORT_NULL.  */
static mach_port_t
send_round (mach_port_t port, mach_port_t box)
{
  mach_port_t reply = mach_reply_port ();
  struct message message
      = { { .msgh_bits = MACH_MSGH_BITS_COMPLEX
                         | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
            .msgh_remote_port = box,
            .msgh_local_port = reply,
            .msgh_id = BOX_ECHO },
          { .msgt_name = MACH_MSG_TYPE_MOVE_RECEIVE,
            .msgt_size = 64,
            .msgt_number = 1,
            .msgt_inline = 1 },
          { .name = port } };

  if (mach_msg (&message.head, MACH_SEND_MSG, offsetof (struct message, rest), 0, MACH_PORT_NULL, 0,
                MACH_PORT_NULL)
      || !receive (reply, &message, SILENT_LIMIT_MS)
      || !(message.head.msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return MACH_PORT_NULL;
  return message.right.name;
}

int
main (int argc, char **argv)
{
  mach_port_t box = file_name_lookup (argv[1], 0, 0);
  int back = 0, messages = 0;
  struct message message;

  for (int i = 0; i < PORTS; i++)
    {
      mach_port_t port = send_round (silent_port (), box);

      back += MACH_PORT_VALID (port);
      while (receive (port, &message, LATE_MS))
        messages++;
    }
  printf ("%d ports, %d messages\n", back, messages);
  return 0;
}
