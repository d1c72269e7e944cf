/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A message whose memory does not fit into any task.  */
#ifndef TESTS_TOO_MUCH_H
#define TESTS_TOO_MUCH_H

#include <mach.h>

#define TOO_MUCH_BYTES ((vm_size_t)1 << 43) /* a sixteenth of an address space */

/* Sends TO ever shorter regions, which fill the receiver's address space.  An array of rights
   follows, and finds no room.  REPLY is a receive right, or null.  So is CARRIED, which moves at
   the message's end.  */
static inline mach_msg_return_t
send_too_much_with (mach_port_t to, mach_msg_type_name_t disposition, mach_port_t reply,
                    mach_port_t carried)
{
  enum { LONGEST = 15, OF_EACH_SIZE = 3, SIZES = 22, REGIONS = LONGEST + SIZES * OF_EACH_SIZE };
  struct
  {
    mach_msg_header_t head;
    struct
    {
      mach_msg_type_t type;
      vm_address_t address;
    } items[REGIONS + 1];
    mach_msg_type_t type;
    mach_port_name_inlined_t right;
  } all = { { .msgh_bits = MACH_MSGH_BITS_COMPLEX
                           | MACH_MSGH_BITS (disposition, reply ? MACH_MSG_TYPE_MAKE_SEND_ONCE : 0),
              .msgh_remote_port = to,
              .msgh_local_port = reply },
            .type = { MACH_MSG_TYPE_MOVE_RECEIVE, 64, .msgt_number = 1, .msgt_inline = TRUE },
            .right.name = carried };
  vm_address_t zeros = 0;
  vm_size_t bytes = TOO_MUCH_BYTES;
  int error = vm_allocate (mach_task_self (), &zeros, bytes, TRUE);

  if (error)
    return error;
  for (int i = 0; i < REGIONS; i++)
    {
      if (i >= LONGEST && i % OF_EACH_SIZE == 0)
        bytes /= 2;
      all.items[i].type = (mach_msg_type_t){ .msgt_name = MACH_MSG_TYPE_BYTE,
                                             .msgt_size = 8 * vm_page_size,
                                             .msgt_number = bytes / vm_page_size };
      all.items[i].address = zeros;
    }
  all.items[REGIONS].type = (mach_msg_type_t){ .msgt_name = MACH_MSG_TYPE_COPY_SEND,
                                               .msgt_size = 32,
                                               .msgt_number = bytes / sizeof (mach_port_t) };
  all.items[REGIONS].address = zeros;
  error = mach_msg (&all.head, MACH_SEND_MSG, sizeof all, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  vm_deallocate (mach_task_self (), zeros, TOO_MUCH_BYTES);
  return error;
}

static inline mach_msg_return_t
send_too_much (mach_port_t to, mach_msg_type_name_t disposition, mach_port_t reply)
{
  return send_too_much_with (to, disposition, reply, MACH_PORT_NULL);
}

#endif
