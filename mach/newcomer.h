/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The message by which netmsg tells a pager which machine sends the next memory_object_init.

   A pager cannot see where a client's messages come from.  It must know that, or one machine's
   false kernels could use up the budget for all clients (core/pages/budget.h).  netmsg asks
   PAGES_ARE_FOR_MANY before each memory_object_init of a peer, so this is a longer form of that
   request.  No message of a peer comes between the two, and no peer may send this form.  */
#ifndef DR_MACH_NEWCOMER_H
#define DR_MACH_NEWCOMER_H

#include "core/pages/many.h"

#include <mach.h>
#include <stdbool.h>
#include <stdint.h>

#define NEWCOMER_LOCAL 0 /* the machine of a client that netmsg has not announced */

struct newcomer
{
  mach_msg_header_t header;
  mach_msg_type_t type;
  uint64_t machine; /* netmsg's number for the peer; it outlasts a session */
};

/* Returns the request that announces a client of MACHINE to OBJECT.  REPLY is a receive right for
   the answer, or null.  Both rights stay the caller's.  */
static inline struct newcomer
newcomer_request (mach_port_t object, uint32_t machine, mach_port_t reply)
{
  mach_msg_type_name_t reply_type = reply != MACH_PORT_NULL ? MACH_MSG_TYPE_MAKE_SEND_ONCE : 0;

  return (struct newcomer){
    .header = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, reply_type),
                .msgh_size = sizeof (struct newcomer),
                .msgh_remote_port = object,
                .msgh_local_port = reply,
                .msgh_id = PAGES_ARE_FOR_MANY },
    .type = { .msgt_name = MACH_MSG_TYPE_INTEGER_64,
              .msgt_size = 64,
              .msgt_number = 1,
              .msgt_inline = TRUE },
    .machine = machine,
  };
}

/* Returns whether REQUEST is a struct newcomer.  A server's error reply has the same size, and a
   peer could direct one to the pager.  */
static inline bool
newcomer_is_announced (const mach_msg_header_t *request)
{
  const struct newcomer *newcomer = (const struct newcomer *)request;

  return request->msgh_id == PAGES_ARE_FOR_MANY && request->msgh_size == sizeof *newcomer
         && newcomer->type.msgt_name == MACH_MSG_TYPE_INTEGER_64;
}

#endif
