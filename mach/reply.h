/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replies in MIG's format, for code that answers requests without MIG's stubs.  */
#ifndef DR_MACH_REPLY_H
#define DR_MACH_REPLY_H

#include <mach.h>
#include <mach/mig_errors.h>

#define MIG_REPLY_OFFSET 100 /* a reply's id is its request's id plus this */

/* Returns a reply that has only the return code CODE.  REQUEST is the id of the request.  PORT is
   its reply port, and HOW the MACH_MSG_TYPE_... with which the reply uses that right.  */
static inline mig_reply_header_t
reply_with_code (mach_msg_id_t request, mach_port_t port, mach_msg_type_name_t how,
                 kern_return_t code)
{
  return (mig_reply_header_t){
    .Head = { .msgh_bits = MACH_MSGH_BITS (how, 0),
              .msgh_size = sizeof (mig_reply_header_t),
              .msgh_remote_port = port,
              .msgh_id = request + MIG_REPLY_OFFSET },
    .RetCodeType = { .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                     .msgt_size = 32,
                     .msgt_number = 1,
                     .msgt_inline = TRUE },
    .RetCode = code,
  };
}

#endif
