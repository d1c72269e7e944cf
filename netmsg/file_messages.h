/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The messages about files that netmsg writes and reads without MIG's stubs.  */
#ifndef NETMSG_FILE_MESSAGES_H
#define NETMSG_FILE_MESSAGES_H

#include "core/cache/promise_types.h"
#include "readonly_requests.h"
#include "hurd_numbers.h"

#include <mach.h>

/* A file that was opened with these flags alone has no state, so everybody may have the same
   port.  */
#define FLAGS_WITHOUT_STATE (WIRE_O_NOLINK | WIRE_O_NOTRANS)
/* The flags of promise_lookup.  Others may change something.  */
#define FLAGS_ASKED                                                                     \
  (FLAGS_WITHOUT_STATE | WIRE_O_READ | WIRE_O_EXEC | WIRE_O_NOFOLLOW | WIRE_O_DIRECTORY \
   | WIRE_O_NONBLOCK | WIRE_O_IGNORE_CTTY | WIRE_O_CLOEXEC)

/* --- Items: a type descriptor and its data --- */

#define ITEM_TYPE(name, bits, count) \
  ((mach_msg_type_t){                \
      .msgt_name = (name), .msgt_size = (bits), .msgt_number = (count), .msgt_inline = TRUE })
#define ITEM_PADDED(bytes) (((bytes) + 7) & ~(size_t)7)

struct int_item
{
  mach_msg_type_t type;
  int32_t number, pad;
};

struct number_item
{
  mach_msg_type_t type;
  uint64_t number;
};

struct port_item
{
  mach_msg_type_t type;
  mach_port_name_inlined_t port;
};

static inline struct int_item
int_item (int32_t number)
{
  return (struct int_item){ ITEM_TYPE (MACH_MSG_TYPE_INTEGER_32, 32, 1), number };
}

static inline struct number_item
number_item (uint64_t number)
{
  return (struct number_item){ ITEM_TYPE (MACH_MSG_TYPE_INTEGER_64, 64, 1), number };
}

static inline struct port_item
port_item (mach_port_t port, mach_msg_type_name_t disposition)
{
  struct port_item item = { ITEM_TYPE (disposition, 8 * sizeof item.port, 1) };

  item.port.name = port;
  return item;
}

/* --- Requests of promise.defs --- */

struct promise_begin_request
{
  mach_msg_header_t header;
  struct port_item cache;
  struct number_item machine;
};

/* The message ends after the name's padding.  */
struct promise_lookup_request
{
  mach_msg_header_t header;
  struct number_item holder;
  struct int_item flags, wants_contents;
  mach_msg_type_t name_type;
  char name[PROMISE_NAME_BYTES];
};

#endif
