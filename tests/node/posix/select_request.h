/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends io_select, and does not wait for the answer.  */
#ifndef NODE_TESTS_SELECT_REQUEST_H
#define NODE_TESTS_SELECT_REQUEST_H

#include <hurd_abi.h>
#include <mach.h>
#include "check.h"

enum { IO_SELECT = 21012 };

/* Asks FILE whether it has input.  The answer goes to REPLY, by a right that DISPOSITION makes.  */
static inline void
ask_select (mach_port_t file, mach_port_t reply, mach_msg_type_name_t disposition)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    int wanted;
  } request = {
    { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, disposition),
      .msgh_remote_port = file,
      .msgh_local_port = reply,
      .msgh_id = IO_SELECT },
    { .msgt_name = MACH_MSG_TYPE_INTEGER_32, .msgt_size = 32, .msgt_number = 1, .msgt_inline = 1 },
    HURD_SELECT_READ,
  };
  int error = mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0,
                        MACH_PORT_NULL);

  if (error)
    check (false, "a request is sent", "error %#x", error);
}

#endif
