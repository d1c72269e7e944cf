/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unread BOX MIB: sends receive rights to a port that the box never reads.  Then sends MIB
   mebibytes to their ports, one to each.  Prints whether the session outlived that.  */
#include "steps.h"

#include <fcntl.h>
#include <hurd.h>
#include <stdio.h>
#include <stdlib.h>

enum { PORTS = 512, MEBIBYTE = 1 << 20 };

/* Stores send rights in PORTS.  */
static bool
hide_ports (mach_port_t *ports)
{
  mach_port_t unread = new_pair ();
  int32_t place;

  CHECK (keep (box, unread, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  for (int i = 0; i < PORTS; i++)
    ports[i] = new_pair ();
  message_begin (&message, ID_PLAIN);
  message_add_rights (&message, ports, PORTS, MACH_MSG_TYPE_MOVE_RECEIVE, true);
  CHECK (message_send (&message, unread, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  return true;
}

static bool
send_mebibyte (mach_port_t port)
{
  static _Alignas (4096) char pages[MEBIBYTE];

  message_begin (&message, ID_PLAIN);
  message_add_memory (&message, pages, MEBIBYTE, false);
  CHECK (message_send (&message, port, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  /* The port's window holds back further messages until this one is delivered.  So this program
     cannot hurry, which other limits would stop.  */
  for (unsigned i = 0; i < MACH_PORT_QLIMIT_DEFAULT + 2; i++)
    CHECK (send_value (port, i, WAIT_MS) == MACH_MSG_SUCCESS);
  return true;
}

int
main (int argc, char **argv)
{
  mach_port_t ports[PORTS];
  mach_port_type_t type = 0;
  int mib = 0;

  box = argc == 3 ? file_name_lookup (argv[1], O_RDONLY, 0) : MACH_PORT_NULL;
  if (!hide_ports (ports))
    {
      fprintf (stderr, "unread BOX MIB: %s\n", why);
      return 2;
    }
  while (mib < atoi (argv[2]) && mib < PORTS && send_mebibyte (ports[mib]))
    mib++;
  an_empty_message_is_answered (); /* the box's proxy may end after the others */
  mach_port_type (mach_task_self (), box, &type);
  printf ("session %s after %d MiB\n", type & MACH_PORT_TYPE_DEAD_NAME ? "ended" : "lasts", mib);
  return 0;
}
