/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The message by which a netmsg that stops ends its kernel's use of a memory object.

   The kernel sends memory_object_terminate only when the last mapping ends.  If the control port
   dies before that, libpager counts each page as lost that the kernel was allowed to write.  The
   farewell says that the kernel has no pages, and has returned all changes.  */
#ifndef DR_MACH_FAREWELL_H
#define DR_MACH_FAREWELL_H

#include <mach.h>
#include <stdbool.h>

#define FAREWELL_ID 470961
#define FAREWELL_TOO_LATE KERN_FAILURE /* code of the reply: the kernel was no client any more */

struct farewell
{
  mach_msg_header_t header;
  mach_msg_type_t type;
  mach_port_name_inlined_t control; /* a send right to the kernel's control port */
};

/* Returns whether MESSAGE, which the caller has received, is a well-formed farewell.  */
static inline bool
is_farewell (const mach_msg_header_t *message)
{
  const struct farewell *farewell = (const struct farewell *)message;

  return message->msgh_id == FAREWELL_ID && message->msgh_size == sizeof *farewell
         && message->msgh_bits & MACH_MSGH_BITS_COMPLEX
         && farewell->type.msgt_name == MACH_MSG_TYPE_PORT_SEND && farewell->type.msgt_number == 1
         && farewell->type.msgt_inline && !farewell->type.msgt_longform;
}

#endif
