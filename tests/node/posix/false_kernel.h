/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A test poses as a kernel that uses a memory object.  */
#ifndef NODE_TESTS_FALSE_KERNEL_H
#define NODE_TESTS_FALSE_KERNEL_H

#include "mach/memory_ids.h"
#include "silent.h"

#include <stdint.h>

/* One inline item of a message.  */
struct item
{
  mach_msg_type_t type;
  uint64_t value;
};

static inline struct item
item (unsigned name, uint64_t value)
{
  bool is_short = name == MACH_MSG_TYPE_INTEGER_32 || name == MACH_MSG_TYPE_BOOLEAN;

  return (struct item){
    { .msgt_name = name, .msgt_size = is_short ? 32 : 64, .msgt_number = 1, .msgt_inline = TRUE },
    value
  };
}

/* Poses as a kernel that gets OBJECT's page at OFFSET with ACCESS.  Returns its control port.  */
static inline mach_port_t
take_page (mach_port_t object, vm_offset_t offset, vm_prot_t access)
{
  mach_port_t control = silent_port ();
  struct message answer;
  struct
  {
    mach_msg_header_t head;
    struct item items[4];
  } request = {};

  request.head.msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0);
  request.head.msgh_remote_port = object;
  request.head.msgh_id = ID_MEMORY_OBJECT_INIT;
  request.items[0] = item (MACH_MSG_TYPE_COPY_SEND, control);
  request.items[1] = item (MACH_MSG_TYPE_COPY_SEND, silent_port ());
  request.items[2] = item (MACH_MSG_TYPE_INTEGER_64, vm_page_size);
  mach_msg (&request.head, MACH_SEND_MSG, sizeof request - sizeof (struct item), 0, 0, 0, 0);
  receive (control, &answer, SILENT_LIMIT_MS);
  request.head.msgh_id = ID_MEMORY_OBJECT_DATA_REQUEST;
  request.items[1] = item (MACH_MSG_TYPE_INTEGER_64, offset);
  request.items[3] = item (MACH_MSG_TYPE_INTEGER_32, access);
  mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, 0, 0, 0);
  receive (control, &answer, SILENT_LIMIT_MS);
  return control;
}

static inline mach_port_t
take_first_page (mach_port_t object, vm_prot_t access)
{
  return take_page (object, 0, access);
}

#endif
