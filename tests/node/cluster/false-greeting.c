/* SPDX-License-Identifier: GPL-2.0-or-later */
/* false-greeting PATH [FILE]: a user other than root greets PATH, some node's /servers/spread, as a
   spread server does.  The port for the answer is that of FILE, or else the program's own.  Prints
   "answered" if the own port gets a message, and otherwise "ignored".  */
#include <hurd.h>
#include <hurd/io.h>
#include <stdio.h>
#include <unistd.h>

enum { USER = 1000, GREET = 481000, DATA_BYTES = 16, ANSWER_LIMIT_MS = 300 };

int
main (int argc, char **argv)
{
  mach_port_t own = mach_reply_port (), root;
  uid_t user = USER;
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t port_type;
    mach_port_name_inlined_t port;
    mach_msg_type_t data_type;
    char data[DATA_BYTES];
  } note = {
    .head = { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
              .msgh_id = GREET },
    .port_type = { .msgt_name = argc > 2 ? MACH_MSG_TYPE_COPY_SEND : MACH_MSG_TYPE_MAKE_SEND,
                   .msgt_size = 64,
                   .msgt_number = 1,
                   .msgt_inline = TRUE },
    .data_type = { .msgt_name = MACH_MSG_TYPE_CHAR,
                   .msgt_size = 8,
                   .msgt_number = DATA_BYTES,
                   .msgt_inline = TRUE },
  };

  if (argc < 2 || io_restrict_auth (getcrdir (), &root, &user, 1, &user, 1) != 0)
    return 2;
  note.head.msgh_remote_port = file_name_lookup_under (root, argv[1] + 1, 0, 0);
  note.port.name = argc > 2 ? file_name_lookup_under (root, argv[2] + 1, 0, 0) : own;
  if (note.port.name == MACH_PORT_NULL
      || mach_msg (&note.head, MACH_SEND_MSG, sizeof note, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL))
    {
      perror ("false-greeting");
      return 1;
    }
  puts (mach_msg (&note.head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof note, own, ANSWER_LIMIT_MS,
                  MACH_PORT_NULL)
                == MACH_RCV_TIMED_OUT
            ? "ignored"
            : "answered");
  return 0;
}
