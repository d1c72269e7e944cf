/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copied-answer BOX: answers a request of its own with memory of a silent pager that has chosen
   MEMORY_OBJECT_COPY_CALL.  The box's machine must have a cache here that lives by notices, so that
   netmsg watches the answer.  Prints how many bytes of the memory netmsg has passed on.  */
#include "paged.h"
#include "steps.h"

#include <fcntl.h>
#include <hurd.h>
#include <stdio.h>

enum { FILE_SYNC = 20013, FILE_SYNC_REPLY = FILE_SYNC + 100 };

/* Sends requests to a port of the box until they wait in this node's netmsg, and then takes that
   port.  So the last request has netmsg's reply right, which is stored in *ONCE.  */
static bool
get_reply_right (mach_port_t reply, mach_port_t *once)
{
  mach_msg_type_name_t disposition;
  mach_port_t port;
  int32_t place;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &port, &disposition));
  do
    message_begin (&message, FILE_SYNC);
  while (message_send (&message, port, reply, SHORT_MS) == MACH_MSG_SUCCESS);
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &port));
  while (message_receive (&message, port, SHORT_MS) == MACH_MSG_SUCCESS)
    *once = message.header.msgh_remote_port;
  return true;
}

static bool
answer_with_copies (struct message_item *passed)
{
  mach_port_t reply = new_port (), once = MACH_PORT_NULL;
  vm_address_t address;

  CHECK (get_reply_right (reply, &once));
  CHECK (paged_new (PAGED_COPIES, vm_page_size, &address) != NULL);
  message_begin (&message, FILE_SYNC_REPLY);
  message_add_memory (&message, (void *)address, vm_page_size, false);
  CHECK (
      message_send_disposed (&message, once, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, WAIT_MS)
      == MACH_MSG_SUCCESS);
  do
    CHECK (message_receive (&message, reply, WAIT_MS) == MACH_MSG_SUCCESS);
  while (message.header.msgh_id != FILE_SYNC_REPLY);
  CHECK (message_next (&message, passed));
  return true;
}

int
main (int argc, char **argv)
{
  struct message_item passed;

  box = argc == 2 ? file_name_lookup (argv[1], O_RDONLY, 0) : MACH_PORT_NULL;
  if (!answer_with_copies (&passed))
    {
      fprintf (stderr, "copied-answer BOX: %s\n", why);
      return 2;
    }
  printf ("%zu bytes\n", passed.bytes);
  return 0;
}
