/* SPDX-License-Identifier: GPL-2.0-or-later */
/* precious BOX MIB: has the box map three memory objects, and supplies MIB mebibytes of precious
   pages to them in turn.  Takes no page back.  Prints whether the session outlived that.  */
#include "steps.h"

#include <fcntl.h>
#include <hurd.h>
#include <stdio.h>
#include <stdlib.h>

enum { OBJECTS = 3, MEBIBYTE = 1 << 20, INIT = 2200 };

static bool
have_mapped (mach_port_t *control)
{
  mach_port_t object = new_port ();
  mach_msg_type_name_t disposition;
  int32_t place;

  CHECK (keep (box, object, MACH_MSG_TYPE_MAKE_SEND, &place));
  CHECK (ask_ints (box, BOX_MAP, 0, NULL, 1, place));
  for (;; mach_msg_destroy (&message.header))
    {
      CHECK (message_receive (&message, object, WAIT_MS) == MACH_MSG_SUCCESS);
      if (message.header.msgh_id == INIT)
        break;
    }
  CHECK (message_next_right (&message, control, &disposition));
  CHECK (memory_object_ready (*control, FALSE, MEMORY_OBJECT_COPY_DELAY) == KERN_SUCCESS);
  return true;
}

int
main (int argc, char **argv)
{
  static alignas (4096) char pages[MEBIBYTE];
  mach_port_t controls[OBJECTS];
  mach_port_type_t type = 0;
  long mib = 0;

  box = argc == 3 ? file_name_lookup (argv[1], O_RDONLY, 0) : MACH_PORT_NULL;
  for (int i = 0; i < OBJECTS; i++)
    if (!have_mapped (&controls[i]))
      {
        fprintf (stderr, "precious BOX MIB: %s\n", why);
        return 2;
      }
  /* The box's answer keeps this program from hurrying, which other limits would stop.  */
  for (; mib < atol (argv[2]) && an_empty_message_is_answered (); mib++)
    memory_object_data_supply (controls[mib % OBJECTS], mib * MEBIBYTE, (vm_offset_t)pages,
                               MEBIBYTE, FALSE, VM_PROT_NONE, TRUE, MACH_PORT_NULL);
  mach_port_type (mach_task_self (), box, &type);
  printf ("session %s after %ld MiB\n", type & MACH_PORT_TYPE_DEAD_NAME ? "ended" : "lasts", mib);
  return 0;
}
