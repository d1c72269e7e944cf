/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages that could not be sent.  The kernel leaves such a message untouched, gives it back, or
   destroys a part of it.  */
#ifndef DR_MACH_UNSENT_H
#define DR_MACH_UNSENT_H

#include "mach/drop_port.h"
#include "mach/whole.h"

#include <mach.h>
#include <stdbool.h>
#include <string.h>

/* The kernel waits for a single page, so it always finds room for an array of so many rights.  */
enum { UNSENT_SHORT_ARRAY_RIGHTS = 512 };

/* Returns whether the RESULT of a send means that the kernel has given the message back.  The
   message then owns all its rights and memory, and a moved right can have a new name.  A bit of
   MACH_MSG_MASK means that a part was lost.  Such a message must not be sent again.  */
static inline bool
unsent_came_back (mach_msg_return_t result)
{
  result &= ~MACH_MSG_MASK;
  return result == MACH_SEND_TIMED_OUT || result == MACH_SEND_INTERRUPTED;
}

/* Returns whether the RESULT of a send is an error in the body.  The kernel has then destroyed all
   that came before it.  It does not tell where that was.  */
static inline bool
unsent_is_half_gone (mach_msg_return_t result)
{
  return result == MACH_SEND_INVALID_MEMORY || result == MACH_SEND_INVALID_RIGHT
         || result == MACH_SEND_INVALID_TYPE || result == MACH_SEND_MSG_TOO_SMALL;
}

/* Returns the offset of MESSAGE's last array of rights that may not fit into the kernel, or 0.  */
static inline size_t
unsent_last_long_array (const mach_msg_header_t *message)
{
  size_t last = 0;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return 0;
  for (size_t at = sizeof *message; at + sizeof (mach_msg_type_t) <= message->msgh_size;)
    {
      const mach_msg_type_t *type = (const mach_msg_type_t *)((const char *)message + at);

      if (!type->msgt_inline && MACH_MSG_TYPE_PORT_ANY (type->msgt_name)
          && type->msgt_number > UNSENT_SHORT_ARRAY_RIGHTS)
        last = at;
      at += whole_item_bytes (type);
    }
  return last;
}

/* Leaves in MESSAGE only what the sender surely has after a send that failed with RESULT.  In a
   message with long arrays, only those may cause MACH_SEND_INVALID_MEMORY.  So its memory must be
   mapped, and its port must be a task's.  */
static inline void
unsent_trim (mach_msg_header_t *message, mach_msg_return_t result)
{
  if (unsent_is_half_gone (result))
    {
      size_t from = result == MACH_SEND_INVALID_MEMORY ? unsent_last_long_array (message) : 0;
      size_t bytes = from != 0 ? message->msgh_size - from : 0;

      memmove ((char *)message + sizeof *message, (char *)message + from, bytes);
      message->msgh_size = sizeof *message + bytes;
      message->msgh_bits &= MACH_MSGH_BITS_COMPLEX;
      message->msgh_remote_port = message->msgh_local_port = MACH_PORT_NULL;
    }
  else if (unsent_came_back (result) && result & (MACH_MSG_VM_SPACE | MACH_MSG_VM_KERNEL))
    whole_empty_lost_arrays (message);
}

/* Destroys what unsent_trim leaves of MESSAGE.  mach_msg_destroy alone is for received messages and
   leaves the reply right, so a caller would wait for ever.  If that right leads to MIG's reply
   port, end the port first.  Otherwise the right's notification answers the next request.  */
static inline void
unsent_destroy (mach_msg_header_t *message, mach_msg_return_t result)
{
  mach_msg_type_name_t reply = MACH_MSGH_BITS_LOCAL (message->msgh_bits);

  unsent_trim (message, result);
  if ((result == MACH_SEND_INVALID_DEST || result == MACH_SEND_NO_BUFFER
       || unsent_came_back (result))
      && (reply == MACH_MSG_TYPE_MOVE_SEND || reply == MACH_MSG_TYPE_MOVE_SEND_ONCE))
    drop_port (message->msgh_local_port);
  mach_msg_destroy (message);
}

/* Sends MESSAGE if its port has room within LIMIT_MS milliseconds, and destroys it otherwise.  The
   caller loses the moved rights and the memory in both cases.  */
static inline void
send_or_destroy (mach_msg_header_t *message, mach_msg_timeout_t limit_ms)
{
  mach_msg_return_t result
      = mach_msg (message, MACH_SEND_MSG | MACH_SEND_TIMEOUT, message->msgh_size, 0, MACH_PORT_NULL,
                  limit_ms, MACH_PORT_NULL);

  if (result != MACH_MSG_SUCCESS)
    unsent_destroy (message, result);
}

#endif
