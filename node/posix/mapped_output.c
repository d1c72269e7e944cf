/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "mapped_output.h"
#include "../../core/pages/many.h"
#include "files.h"
#include "prototypes.h"
#include "shared.h"
#include <hurd/io.h>

enum { OUTPUT_LIMIT_MS = 60000 };

mach_port_t
mapped_output_object (unsigned long start, unsigned long *end)
{
  unsigned long output_end = *end;
  mach_port_t file = shared_next_output (&start, &output_end), readable, writable;
  int error;

  if (file == MACH_PORT_NULL)
    return MACH_PORT_NULL;
  *end = output_end;
  unsigned usual_ms = posix_self ()->request_limit_ms;
  posix_self ()->request_limit_ms = OUTPUT_LIMIT_MS;
  error = io_map (file, &readable, &writable);
  posix_self ()->request_limit_ms = usual_ms;
  drop_port (file);
  if (error)
    return MACH_PORT_NULL;
  drop_port (readable);
  return writable;
}

/* Messages to one port keep their order, so the answer to any question will do.  */
void
mapped_output_await (mach_port_t object)
{
  mig_reply_header_t message;
  mach_port_t reply;

  if (object == MACH_PORT_NULL)
    return;
  reply = mig_get_reply_port ();
  message.Head = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_remote_port = object,
    .msgh_local_port = reply,
    .msgh_id = PAGES_ARE_FOR_MANY,
  };
  unsigned usual_ms = posix_self ()->request_limit_ms;
  posix_self ()->request_limit_ms = OUTPUT_LIMIT_MS;
  if (mach_msg (&message.Head, MACH_SEND_MSG | MACH_RCV_MSG, sizeof message.Head, sizeof message,
                reply, 0, MACH_PORT_NULL)
      == MACH_MSG_SUCCESS)
    mach_msg_destroy (&message.Head);
  else if (posix_self ()->reply_port == reply)
    mig_dealloc_reply_port (reply); /* the answer may still come */
  posix_self ()->request_limit_ms = usual_ms;
  drop_port (object);
}

void
mapped_output_end (void)
{
  const unsigned long stack = (unsigned long)__builtin_frame_address (0);
  mach_port_t file;

  for (unsigned long start = 0, end = -1;
       (file = shared_next_output (&start, &end)) != MACH_PORT_NULL; start = end, end = -1)
    {
      drop_port (file);
      if (stack < start || stack >= end)
        sys_munmap ((void *)start, end - start);
    }
}
