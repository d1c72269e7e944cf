/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An io_write for which the caller does not wait.  */
#ifndef NODE_TESTS_WRITE_REQUEST_H
#define NODE_TESTS_WRITE_REQUEST_H

#include <mach.h>
#include <stdio.h>
#include <stdlib.h>

/* Asks FILE to write BYTES of DATA at its position.  The data travels out of line, and stays the
   caller's.  The answer comes to the receive right REPLY.  Ends the program if the send fails.  */
static inline void
ask_write (mach_port_t file, const char *data, size_t bytes, mach_port_t reply)
{
  enum { IO_WRITE_ID = 21000 };
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t data_type;
    const char *data;
    mach_msg_type_t offset_type;
    long offset;
  } request = {
    { .msgh_bits = MACH_MSGH_BITS_COMPLEX
                   | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
      .msgh_remote_port = file,
      .msgh_local_port = reply,
      .msgh_id = IO_WRITE_ID },
    { .msgt_name = MACH_MSG_TYPE_CHAR, .msgt_size = 8, .msgt_number = bytes, .msgt_longform = 1 },
    data,
    { .msgt_name = MACH_MSG_TYPE_INTEGER_64, .msgt_size = 64, .msgt_number = 1, .msgt_inline = 1 },
    -1,
  };
  mach_msg_return_t error = mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0,
                                      MACH_PORT_NULL, 0, MACH_PORT_NULL);

  if (error)
    {
      printf ("FAIL a write is sent: error %#x\n", error);
      exit (1);
    }
}

#endif
