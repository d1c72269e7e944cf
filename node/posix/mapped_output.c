/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "mapped_output.h"
#include "../../core/pages/many.h"
#include "files.h"
#include "prototypes.h"
#include "regions.h"
#include "shared.h"
#include "usage.h"
#include <hurd/io.h>

enum { OUTPUT_LIMIT_MS = 60000 };

static bool
is_silence (int error)
{
  return error == MACH_SEND_TIMED_OUT || error == MACH_RCV_TIMED_OUT;
}

/* Returns a send right to the memory object of the lowest output between START and *END, or null.
   Lowers *END to the end of that output.  Clears *WAITS if the file's server is silent.  */
static mach_port_t
lowest_object (unsigned long start, unsigned long *end, bool *waits)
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
  *waits = !is_silence (error);
  if (error)
    return MACH_PORT_NULL;
  drop_port (readable);
  return writable;
}

/* Waits until OBJECT's pager has the pages that the kernel has sent so far, and drops the right.
   Messages to one port keep their order, so the answer to any question will do.  Returns false if
   the pager is silent.  */
static bool
await_pager (mach_port_t object)
{
  const mach_port_t reply = mig_get_reply_port ();
  mig_reply_header_t message = {
    .Head = {
      .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
      .msgh_remote_port = object,
      .msgh_local_port = reply,
      .msgh_id = PAGES_ARE_FOR_MANY,
    },
  };
  unsigned usual_ms = posix_self ()->request_limit_ms;

  posix_self ()->request_limit_ms = OUTPUT_LIMIT_MS;
  int error = mach_msg (&message.Head, MACH_SEND_MSG | MACH_RCV_MSG, sizeof message.Head,
                        sizeof message, reply, 0, MACH_PORT_NULL);
  if (error == MACH_MSG_SUCCESS)
    mach_msg_destroy (&message.Head);
  else if (posix_self ()->reply_port == reply)
    mig_dealloc_reply_port (reply); /* the answer may still come */
  posix_self ()->request_limit_ms = usual_ms;
  drop_port (object);
  return !is_silence (error);
}

kern_return_t
mapped_output_unmap (unsigned long start, unsigned long until, bool *waits)
{
  kern_return_t error;

  regions_note_change ();
  usage_before_unmapping (until - start);
  do
    {
      unsigned long end = until;
      mach_port_t object = *waits ? lowest_object (start, &end, waits) : MACH_PORT_NULL;
      shared_remove (start, end);
      error = syscall_vm_deallocate (mach_task_self (), start, end - start);
      if (object != MACH_PORT_NULL)
        *waits = await_pager (object);
      start = end;
    }
  while (!error && start != until);
  return error;
}

void
mapped_output_end (void)
{
  const unsigned long stack = (unsigned long)__builtin_frame_address (0);
  mach_port_t file;
  bool waits = true;

  for (unsigned long start = 0, end = -1;
       waits && (file = shared_next_output (&start, &end)) != MACH_PORT_NULL; start = end, end = -1)
    {
      drop_port (file);
      if (stack < start || stack >= end)
        mapped_output_unmap (start, end, &waits);
    }
}
