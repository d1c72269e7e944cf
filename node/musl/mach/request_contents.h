/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells what a received request contains, and whether it is for a pager.  */
#ifndef MACH_REQUEST_CONTENTS_H
#define MACH_REQUEST_CONTENTS_H

#include "core/pages/many.h"
#include "mach/farewell.h"
#include "mach/memory.h"
#include "mach/memory_ids.h"
#include "touch.h"

/* Returns the size of the pages of REQUEST's memory.  One page is free, so that the longest buffer
   need not be aligned.  */
static inline vm_size_t
bytes_of (const mach_msg_header_t *request)
{
  struct memory memory;
  vm_size_t bytes = 0;

  for (const char *at = posix_touch_body (request); posix_touch_next (request, &at, &memory);)
    bytes += memory_page_bytes ((vm_address_t)memory.address, memory.bytes);
  return bytes > 0 ? bytes - vm_page_size : 0;
}

/* Returns the number of rights in the body of REQUEST, which is complex: ALL, or its receive
   rights.  */
static inline vm_size_t
count_rights (const mach_msg_header_t *request, bool all)
{
  const char *at = posix_touch_body (request), *end = (const char *)request + request->msgh_size;
  vm_size_t rights = 0;

  while (at + sizeof (mach_msg_type_t) <= end)
    {
      const mach_msg_type_t *type = (const mach_msg_type_t *)(const void *)at;
      vm_size_t bits = (vm_size_t)type->msgt_number * type->msgt_size;

      if (all ? MACH_MSG_TYPE_PORT_ANY (type->msgt_name)
              : type->msgt_name == MACH_MSG_TYPE_PORT_RECEIVE)
        rights += type->msgt_number;
      at += sizeof *type + (type->msgt_inline ? (bits + 63) / 64 * 8 : sizeof (char *));
    }
  return rights;
}

static inline vm_size_t
rights_of (const mach_msg_header_t *request)
{
  return count_rights (request, true);
}

static inline bool
has_receive_right (const mach_msg_header_t *request)
{
  return count_rights (request, false) > 0;
}

/* Returns whether REQUEST asks a pager if the pages before it have arrived.  */
static inline bool
is_question (const mach_msg_header_t *request)
{
  return request->msgh_id == PAGES_ARE_FOR_MANY && request->msgh_size == sizeof *request;
}

static inline bool
is_for_pager (const mach_msg_header_t *request)
{
  return (request->msgh_id >= ID_MEMORY_OBJECT_FIRST && request->msgh_id <= ID_MEMORY_OBJECT_LAST)
         || is_farewell (request) || is_question (request);
}

/* Returns the control port that comes first in a request for a pager, or null.  */
static inline mach_port_t
kernel_of (const mach_msg_header_t *request)
{
  const mach_msg_type_t *type = (const mach_msg_type_t *)(const void *)posix_touch_body (request);

  if (!is_for_pager (request) || !(request->msgh_bits & MACH_MSGH_BITS_COMPLEX)
      || request->msgh_size < sizeof *request + sizeof *type + sizeof (mach_port_t)
      || !type->msgt_inline || type->msgt_number == 0 || !MACH_MSG_TYPE_PORT_ANY (type->msgt_name))
    return MACH_PORT_NULL;
  return *(const mach_port_t *)(const void *)(type + 1);
}

#endif
